/**
 * The leader's loop that has ingress nodes connect to the tasks of routes, and reads how their requests were answered. It
 * keeps a verdict for each service with routes, and sleeps while there is none.
 */
import { Wakeup, mapBounded, messageOf, sleep } from '#lib';
import type { Ms } from '#lib';
import { ListRoutesRequest, PortState, RouteProbe, WorkCheckProxy } from '#proto';
import type { ListRoutesResponse, ProxyReport, RouteStatus } from '#proto';
import { routedServices } from '../../ingress/routes.ts';
import { listRoutes, readyTasks, taskTargets } from '../insight/route-status.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { routesOf } from '../../store/route-keys.ts';
import type { Subscription } from '../../store/types.ts';
import { routeFailing, withAnswers } from './rules/routes.ts';
import type { Answers, ErrorStreak } from './rules/routes.ts';
import { firingAlert } from './rules/verdict.ts';
import type { Verdict } from './rules/verdict.ts';

const periodMs: Ms = 30_000;
const servicesPerRequest = 25;
const countedTasksMax = 40;
const nodesMax = 64;
const concurrentNodesMax = 16;
/** Of those nodes, this many connect to tasks. */
const probingNodesMax = 3;

/** Undefined if the node does not answer in time. */
export type AskProxy = (
  nodeId: string,
  request: WorkCheckProxy,
  signal: AbortSignal,
) => Promise<ProxyReport | undefined>;

export interface RouteWatchOptions extends LoopDependencies {
  readonly askProxy: AskProxy;
  readonly onChange: (serviceId: string) => void;
}

/** By node, agent's start and task. */
type Counts = ReadonlyMap<string, Answers>;

interface Watched {
  readonly verdict: Verdict;
  readonly streak: ErrorStreak;
  readonly counts: Counts;
}

type Ingress = Pick<ListRoutesResponse, 'nodes' | 'nodeLabel'>;

/** Counters that have started anew are left out. */
function answersBetween(before: Counts, now: Counts): Answers {
  let [requests, good] = [0, 0];
  for (const [key, one] of now) {
    const old = before.get(key);
    if (old === undefined || one.requests < old.requests) continue;
    requests += one.requests - old.requests;
    good += Math.max(0, one.good - old.good);
  }
  return { requests, good };
}

export class RouteWatch implements LeaderLoop {
  readonly #options: RouteWatchOptions;
  readonly #abort = new AbortController();
  readonly #wakeup = new Wakeup();
  readonly #watched = new Map<string, Watched>();
  #watch: Subscription | undefined;
  #ended: Promise<void> = Promise.resolve();

  constructor(options: RouteWatchOptions) {
    this.#options = options;
  }

  start(): void {
    this.#watch = this.#options.store.watch(
      ({ events }) => {
        if (events.some((one) => one.table === 'service' && routesOf(one.object).length > 0))
          this.#wakeup.trigger();
      },
      { name: 'route-alerts' },
    );
    this.#ended = this.#run().catch(() => undefined);
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    this.#abort.abort();
    await this.#ended;
  }

  /** For a service with routes. */
  verdictOf(serviceId: string): Verdict {
    return this.#watched.get(serviceId)?.verdict ?? { isUndecided: true };
  }

  /** Rejects when it is stopped. */
  async #run(): Promise<never> {
    const { store, clock, log } = this.#options;
    const { signal } = this.#abort;
    for (;;) {
      if (store.view((tx) => Iterator.from(routedServices(tx)).next().done)) {
        this.#watched.clear();
        await this.#wakeup.wait(signal);
      }
      await sleep(clock, periodMs, signal);
      await this.#pass().catch((error: unknown) => {
        signal.throwIfAborted();
        log.warn('checking routes failed', { reason: messageOf(error) });
      });
    }
  }

  async #pass(): Promise<void> {
    const { store, clock } = this.#options;
    const routes: RouteStatus[] = [];
    let page: ListRoutesResponse;
    do {
      const request = ListRoutesRequest.create({ afterHost: routes.at(-1)?.route?.host ?? '' });
      page = store.view((tx) => listRoutes(tx, request, clock.now()));
      routes.push(...page.routes);
      await sleep(clock, 0, this.#abort.signal);
    } while (page.hasMore);
    const services = Map.groupBy(routes, ({ serviceId }) => serviceId);
    services.delete('');
    for (const id of this.#watched.keys()) if (!services.has(id)) this.#watched.delete(id);
    const all = [...services];
    for (let at = 0; at < all.length; at += servicesPerRequest)
      await this.#check(new Map(all.slice(at, at + servicesPerRequest)), page);
  }

  /** An alert that an earlier leader has fired may be about errors that this one has not counted. */
  #firstStreak(serviceId: string, nowMs: Ms): ErrorStreak {
    const subject = `service/${serviceId}`;
    const fired = this.#options.store.view((tx) => firingAlert(tx, subject, 'route-failing'));
    return { count: 0, atMs: nowMs, isInDoubt: fired !== undefined };
  }

  async #check(
    services: ReadonlyMap<string, readonly RouteStatus[]>,
    { nodes, nodeLabel }: Ingress,
  ): Promise<void> {
    const { store, clock, askProxy, onChange } = this.#options;
    const ids = [...services.keys()];
    const targets = store.view((tx) => taskTargets(tx, ids));
    const counted = store.view((tx) =>
      ids.flatMap((id) => readyTasks(tx, id).slice(0, countedTasksMax)),
    );
    const owners = new Map(counted.map(([{ id, serviceId }]) => [id, serviceId]));
    const asked = nodes.filter(({ isIngress, isReady }) => isIngress && isReady).slice(0, nodesMax);
    const answers = await mapBounded(asked, concurrentNodesMax, async (node) => {
      const tried = asked.indexOf(node) < probingNodesMax ? targets : [];
      const probes = tried.map(({ address, port }) => ({ address, port }));
      const request = WorkCheckProxy.create({ taskIds: [...owners.keys()], probes });
      const { nodeId } = node;
      return { nodeId, tried, report: await askProxy(nodeId, request, this.#abort.signal) };
    });
    const probes = answers.flatMap(({ nodeId, tried, report }) =>
      tried.map((one, at) =>
        RouteProbe.create({ ...one, nodeId, state: report?.probes[at] ?? PortState.UNKNOWN }),
      ),
    );
    const nowMs = clock.now();
    for (const [id, routes] of services) {
      const counts: Counts = new Map(
        answers.flatMap(({ nodeId, report }) =>
          (report?.tasks ?? [])
            .filter(({ taskId }) => owners.get(taskId) === id)
            .map(({ taskId, requests, errors, answered = requests - errors }) => [
              `${nodeId} ${report?.agentStartedAtMs} ${taskId}`,
              { requests, good: answered },
            ]),
        ),
      );
      const before = this.#watched.get(id);
      const streak =
        before === undefined
          ? this.#firstStreak(id, nowMs)
          : withAnswers(before.streak, answersBetween(before.counts, counts), nowMs);
      const own = probes.filter(({ serviceId }) => serviceId === id);
      const verdict = routeFailing({ nodes, nodeLabel, routes, probes: own, streak, nowMs });
      this.#watched.set(id, { verdict, streak, counts });
      if (JSON.stringify(verdict) !== JSON.stringify(before?.verdict)) onChange(id);
    }
  }
}
