/** Reads the proxies' counts while canary tasks have a share of the requests, and rolls back a version that fails more. */
import { hasCode, mapBounded, messageOf, sleep, Wakeup } from '#lib';
import type { Counter, Ms } from '#lib';
import { NodeState, ProxyReport, UpdateState, WorkCheckProxy } from '#proto';
import type { CanaryCounts, Service } from '#proto';
import { canaryText } from '#spec/service/canary-text';
import { firstAnswer } from '../../base/agent-requests/first-answer.ts';
import type { AgentRequestRouter } from '../../base/agent-requests/index.ts';
import { ingressSpecOf, isIngressNode, routedServices } from '../../ingress/routes.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { canaryOf, canaryPercentOf } from '../../base/tasks/canary.ts';
import type { CanaryTasks } from '../../base/tasks/canary.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { isRunning } from '../../base/tasks/task-state.ts';
import { updateStateOf } from '../../base/tasks/update-state.ts';
import { applyStep } from './apply-step.ts';
import { CanaryTally, isNewVersionWorse } from './canary-counts.ts';
import { rollbackStep } from './plan-update.ts';

const periodMs: Ms = 5_000;
/** The counts are stored this often, for `why` and for the next leader. */
const storePeriodMs: Ms = 15_000;
const timeoutMs: Ms = 4_000;
const concurrentNodesMax = 64;

interface Options extends LoopDependencies {
  readonly work: AgentRequestRouter;
}

interface Canary extends CanaryTasks {
  readonly service: Service;
}

interface Watched {
  readonly tally: CanaryTally;
  storedAtMs: Ms;
}

const isWatched = (service: Service): boolean =>
  canaryPercentOf(service) > 0 && updateStateOf(service) !== UpdateState.NONE;

const keyOf = ({ id, specVersion }: Service): string => `${id} ${specVersion}`;

/** The ingress nodes, and those of the canary tasks, whose answers show that they are alive. */
function nodesToAsk(tx: ReadTransaction, canaries: readonly Canary[]): readonly string[] {
  const spec = ingressSpecOf(tx);
  const own = new Set(canaries.flatMap(({ newTasks }) => newTasks.map(({ nodeId }) => nodeId)));
  return [...tx.list('node')]
    .filter((node) => node.status?.state === NodeState.READY)
    .filter((node) => own.has(node.id) || isIngressNode(node, spec))
    .map(({ id }) => id);
}

/** Whether it has rolled back. Writes nothing if the update was promoted or replaced since `seen`. */
function record(tx: WriteTransaction, seen: Service, counts: CanaryCounts, nowMs: Ms): boolean {
  const service = tx.get('service', seen.id);
  if (service?.specVersion !== seen.specVersion || !isWatched(service)) return false;
  const { previousSpec, updateStatus } = service;
  if (previousSpec === undefined || updateStatus === undefined) return false;
  const isWorse = isNewVersionWorse(counts);
  if (isWorse)
    applyStep(tx, rollbackStep(service, previousSpec, nowMs, canaryText(counts), counts));
  else
    tx.update('service', { ...service, updateStatus: { ...updateStatus, canaryCounts: counts } });
  return isWorse && tx.get('service', seen.id)?.specVersion !== seen.specVersion;
}

export class CanaryWatcher implements LeaderLoop {
  readonly #options: Options;
  readonly #abort = new AbortController();
  readonly #wakeup = new Wakeup();
  readonly #watched = new Map<string, Watched>();
  readonly #rollbacks: Counter;
  #ended: Promise<void> = Promise.resolve();

  constructor(options: Options) {
    this.#options = options;
    this.#rollbacks = options.metrics.counter(
      'tessera_canary_rollbacks_total',
      'Updates that were rolled back because their canary tasks failed more requests than the other tasks.',
    );
  }

  start(): void {
    this.#ended = this.#run();
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await this.#ended;
  }

  async #run(): Promise<void> {
    const { store, clock, log } = this.#options;
    const { signal } = this.#abort;
    const watch = store.watch(
      ({ events }) => {
        if (events.some((event) => event.table === 'service' && isWatched(event.object)))
          this.#wakeup.trigger();
      },
      { only: { kind: 'table', table: 'service' }, name: 'canaries' },
    );
    try {
      for (;;) {
        const services = store.view((tx) => [...routedServices(tx)].filter(isWatched));
        const keys = new Set(services.map(keyOf));
        for (const key of this.#watched.keys()) if (!keys.has(key)) this.#watched.delete(key);
        if (services.length === 0) {
          await this.#wakeup.wait(signal);
          continue;
        }
        await this.#pass(services).catch((error: unknown) => {
          if (!signal.aborted) log.warn('checking canaries failed', { err: messageOf(error) });
        });
        await sleep(clock, periodMs, signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      watch.cancel();
    }
  }

  async #pass(services: readonly Service[]): Promise<void> {
    const { store } = this.#options;
    const canaries = store.view((tx) =>
      services.flatMap((service) => {
        const tasks = canaryOf(tx, service);
        return tasks === undefined ? [] : [{ service, ...tasks }];
      }),
    );
    if (canaries.length === 0) return;
    const taskIds = canaries
      .flatMap((one) => [...one.newTasks, ...one.oldTasks])
      .map(({ id }) => id);
    const reports = new Map<string, ProxyReport>();
    const nodeIds = store.view((tx) => nodesToAsk(tx, canaries));
    await mapBounded(nodeIds, concurrentNodesMax, async (nodeId) => {
      const report = await this.#ask(nodeId, taskIds);
      if (report !== undefined) reports.set(nodeId, report);
    });
    this.#abort.signal.throwIfAborted();
    for (const canary of canaries) await this.#judge(canary, reports);
  }

  async #ask(nodeId: string, taskIds: readonly string[]): Promise<ProxyReport | undefined> {
    const kind = { kind: 'checkProxy', checkProxy: WorkCheckProxy.create({ taskIds }) } as const;
    const limits = { what: 'counting requests', timeoutMs, signal: this.#abort.signal };
    try {
      const answer = await firstAnswer(this.#options, nodeId, kind, limits);
      return answer?.kind === 'proxyReport' ? answer.proxyReport : undefined;
    } catch (error) {
      // An older agent has no proxy, but it is alive.
      return hasCode(error, 'UNIMPLEMENTED') ? ProxyReport.create() : undefined;
    }
  }

  async #judge(canary: Canary, reports: ReadonlyMap<string, ProxyReport>): Promise<void> {
    const { store, clock, log } = this.#options;
    const { service, newTasks, oldTasks } = canary;
    const stored = service.updateStatus?.canaryCounts;
    const watched = this.#watched.getOrInsertComputed(keyOf(service), () => ({
      tally: new CanaryTally(stored),
      storedAtMs: -Infinity,
    }));
    // Requests to a node that has failed say nothing about the version.
    const newIds = new Set(
      newTasks.filter((task) => isRunning(task) && reports.has(task.nodeId)).map(({ id }) => id),
    );
    const ids = newIds.union(new Set(oldTasks.filter(isRunning).map(({ id }) => id)));
    const own = [...reports].map(([nodeId, report]) => {
      const tasks = report.tasks.filter(({ taskId }) => ids.has(taskId));
      return [nodeId, { ...report, tasks }] as const;
    });
    const counts = watched.tally.take(new Map(own), newIds);
    const isNews = counts.newRequests + counts.oldRequests > 0 && !isSame(counts, stored);
    const isDue = isNews && clock.monotonic() - watched.storedAtMs >= storePeriodMs;
    if (!isDue && !isNewVersionWorse(counts)) return;
    watched.storedAtMs = clock.monotonic();
    let isRolledBack = false;
    await store.update((tx) => {
      isRolledBack = record(tx, service, counts, clock.now());
    });
    if (!isRolledBack) return;
    this.#rollbacks.inc();
    log.warn('canary rolled back', { serviceId: service.id, ...counts });
  }
}
