/** The leader's loop: collects measurements, decides for each autoscaled service that is due, and writes what has changed. */
import { Pacer, Wakeup, messageOf, sleep } from '#lib';
import type { Counter, Labels, Ms } from '#lib';
import { AutoscaleStatus, replicasOf } from '#proto';
import type { AutoscaleSchedule, AutoscaleSpec, Service, Task } from '#proto';
import { takesRequests } from '#spec/validation';
import type { Demand } from '../ingress/demand.ts';
import { DelayQueue } from '../base/loops/delay-queue.ts';
import type { LeaderLoop, LoopDependencies } from '../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../base/loops/reconcile-loop.ts';
import type { Commit, ReadTransaction, Subscription, WriteTransaction } from '../store/types.ts';
import { isHalted } from '../base/tasks/halted.ts';
import { isSame } from '../base/tasks/task-comparer.ts';
import { isOnNode } from '../base/tasks/task-state.ts';
import type { TaskUsage } from '../monitoring/usage/index.ts';
import type { Calculations } from './calculations.ts';
import { decide, firstMemory, withChange } from './decide.ts';
import type { Decision, Memory } from './decide.ts';
import { liveTasksOf, observe } from './observe.ts';
import { scheduledMinAt } from './schedules.ts';
import type { ScheduledMin } from './schedules.ts';

/** How often the use of tasks is read from their nodes. Each reading is followed by a decision. */
const samplePeriodMs: Ms = 15_000;
/** Between decisions for services that depend on requests, which the proxies report by themselves. */
const requestsPeriodMs: Ms = 2_000;
/** Between decisions for the others, if nothing else causes one. */
const periodMs: Ms = 30_000;
/** Services per pass; a pass also ends when its time slice is over. */
const servicesPerPass = 250;

export interface AutoscalerOptions extends LoopDependencies {
  /** By task id; tasks without a sample are absent. Must end within `samplePeriodMs`. */
  readonly readUsage: (
    tasks: readonly Task[],
    signal: AbortSignal,
  ) => Promise<ReadonlyMap<string, TaskUsage>>;
  readonly demand: Pick<Demand, 'of' | 'onHeld'>;
  /** Written here, and emptied when the loop stops. */
  readonly calculations: Calculations;
}

interface Watched {
  service: Service;
  /** Undefined until the first decision. */
  memory?: Memory;
  scheduled?: ScheduledMin & { readonly schedules: readonly AutoscaleSchedule[] };
}

interface Write {
  readonly seen: Service;
  readonly status: AutoscaleStatus;
  isDone: boolean;
}

const isAutoscaled = (service: Service): boolean =>
  service.spec?.autoscale !== undefined && !service.isRemoving;

const needsSamples = (service: Service): boolean =>
  !isHalted(service) &&
  (service.spec?.autoscale?.cpu ?? service.spec?.autoscale?.memory) !== undefined;

const needsRequests = ({ min, requests }: AutoscaleSpec): boolean => min === 0 || requests > 0;

/** Undefined if it stays as it is. */
function statusAfter(
  service: Service,
  { replicas, reason, isAtMax }: Pick<Decision, 'replicas' | 'reason' | 'isAtMax'>,
  nowMs: Ms,
): AutoscaleStatus | undefined {
  const current = replicasOf(service);
  const old = service.autoscaleStatus ?? AutoscaleStatus.create({ replicas: current });
  const atMaxSinceMs = isAtMax ? old.atMaxSinceMs || nowMs : 0;
  if (replicas !== current)
    return { replicas, previousReplicas: current, changedAtMs: nowMs, reason, atMaxSinceMs };
  return atMaxSinceMs === old.atMaxSinceMs ? undefined : { ...old, atMaxSinceMs };
}

/** Writes nothing if the service has changed since the decision: that change causes the next one. */
function writeStatus(tx: WriteTransaction, write: Write): void {
  const { seen, status } = write;
  const service = tx.get('service', seen.id);
  write.isDone = service !== undefined && isSame(service, seen);
  if (write.isDone) tx.update('service', { ...seen, autoscaleStatus: status });
}

export class Autoscaler implements LeaderLoop {
  readonly #options: AutoscalerOptions;
  readonly #loop: ReconcileLoop;
  readonly #abort = new AbortController();
  readonly #watched = new Map<string, Watched>();
  readonly #dirty = new Set<string>();
  readonly #rechecks = new DelayQueue();
  readonly #samplesWanted = new Wakeup();
  readonly #changes: Counter;
  #samples: ReadonlyMap<string, TaskUsage> = new Map();
  #sampling: Promise<void> = Promise.resolve();
  #subscriptions: readonly Subscription[] = [];

  constructor(options: AutoscalerOptions) {
    this.#options = options;
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'autoscaler',
      pass: () => this.#pass(),
      onFailure: () => this.#mark(this.#watched.keys()),
      catchUp: (signal) => options.store.readBarrier(signal),
    });
    const { metrics } = options;
    this.#changes = metrics.counter(
      'tessera_autoscaler_changes_total',
      'Changes of a number of replicas by the autoscaler, up or down.',
      ['direction'],
    );
    metrics.observedGauges(
      'tessera_autoscaler_replicas',
      'The number of replicas that an autoscaled service should have now.',
      ['service'],
      () => this.#byService(replicasOf),
    );
    metrics.observedGauges(
      'tessera_autoscaler_at_maximum',
      '1 if the load of an autoscaled service needs more replicas than its maximum.',
      ['service'],
      () => this.#byService((one) => Number((one.autoscaleStatus?.atMaxSinceMs ?? 0) > 0)),
    );
  }

  start(): void {
    const { store, demand } = this.#options;
    store.view((tx) => {
      for (const service of tx.list('service')) if (isAutoscaled(service)) this.#note(service);
    });
    this.#subscriptions = [
      store.watch((commit) => this.#onCommit(commit), {
        only: { kind: 'table', table: 'service' },
        name: 'autoscaler',
      }),
      demand.onHeld((id) => {
        const service = this.#watched.get(id)?.service;
        if (service !== undefined && replicasOf(service) === 0) this.#mark([id]);
      }),
    ];
    this.#sampling = this.#sample();
    this.#loop.start();
  }

  async stop(): Promise<void> {
    for (const one of this.#subscriptions) one.cancel();
    this.#abort.abort();
    await this.#loop.stop();
    await this.#sampling;
    this.#watched.clear();
    this.#options.calculations.clear();
  }

  #byService(read: (service: Service) => number): readonly (readonly [Labels, number])[] {
    return [...this.#watched.values()].map(({ service }) => [
      { service: service.spec?.name ?? '' },
      read(service),
    ]);
  }

  #mark(ids: Iterable<string>): void {
    for (const id of ids) this.#dirty.add(id);
    if (this.#dirty.size > 0) this.#loop.trigger();
  }

  #note(service: Service): void {
    this.#watched.getOrInsert(service.id, { service }).service = service;
    if (needsSamples(service)) this.#samplesWanted.trigger();
    this.#mark([service.id]);
  }

  #onCommit({ events }: Commit): void {
    for (const { table, kind, object } of events) {
      if (table !== 'service') continue;
      if (kind !== 'remove' && isAutoscaled(object)) this.#note(object);
      else if (this.#watched.delete(object.id)) {
        this.#rechecks.set(object.id, Infinity);
        this.#options.calculations.delete(object.id);
      }
    }
  }

  /** Apart from the passes, so that a slow node never delays the start of a service from 0. */
  async #sample(): Promise<void> {
    const { store, clock, log, readUsage } = this.#options;
    const { signal } = this.#abort;
    try {
      for (;;) {
        const services = [...this.#watched.values()].map((one) => one.service).filter(needsSamples);
        if (services.length === 0) {
          this.#samples = new Map();
          await this.#samplesWanted.wait(signal);
          continue;
        }
        const tasks = store.view((tx) => services.flatMap((one) => liveTasksOf(tx, one)));
        this.#samples = await readUsage(tasks.filter(isOnNode), signal).catch((error: unknown) => {
          if (!signal.aborted)
            log.warn('reading the use of tasks failed', { err: messageOf(error) });
          return new Map();
        });
        this.#mark(services.map(({ id }) => id));
        await sleep(clock, samplePeriodMs, signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async #pass(): Promise<Ms> {
    const { clock, store } = this.#options;
    const startedAtMs = clock.monotonic();
    for (const id of this.#rechecks.takeDue(clock.now())) this.#dirty.add(id);
    const slice = new Pacer(clock, { itemsMax: servicesPerPass, bytesMax: Infinity });
    const writes: Write[] = [];
    store.view((tx) => {
      for (const id of this.#dirty) {
        this.#dirty.delete(id);
        const watched = this.#watched.get(id);
        if (watched === undefined) continue;
        const seen = watched.service;
        const status = statusAfter(seen, this.#decide(tx, watched), clock.now());
        if (status !== undefined) writes.push({ seen, status, isDone: false });
        if (slice.shouldYield()) break;
      }
    });
    const costMs = clock.monotonic() - startedAtMs;
    if (this.#dirty.size > 0) this.#loop.trigger();
    this.#loop.triggerAt(this.#rechecks.nextAtMs);
    if (writes.length > 0) await store.batch(writes, writeStatus);
    for (const write of writes) if (write.isDone) this.#onWritten(write);
    return costMs;
  }

  #onWritten({ seen, status: { replicas, reason } }: Write): void {
    const from = replicasOf(seen);
    if (replicas === from) return;
    this.#changes.inc({ direction: replicas > from ? 'up' : 'down' });
    this.#options.log.info('service scaled', { serviceId: seen.id, from, to: replicas, reason });
    const watched = this.#watched.get(seen.id);
    const change = { atMs: this.#options.clock.monotonic(), replicas: from };
    if (watched?.memory !== undefined) watched.memory = withChange(watched.memory, change);
  }

  #decide(
    tx: ReadTransaction,
    watched: Watched,
  ): Pick<Decision, 'replicas' | 'reason' | 'isAtMax'> {
    const { clock, demand, calculations } = this.#options;
    const { service } = watched;
    const spec = service.spec?.autoscale;
    if (spec === undefined || isHalted(service)) {
      // A stopped service keeps its count, and begins afresh when its stack is started.
      delete watched.memory;
      calculations.delete(service.id);
      return { replicas: replicasOf(service), reason: '', isAtMax: false };
    }
    const [wallMs, nowMs] = [clock.now(), clock.monotonic()];
    const scheduled = scheduledOf(watched, spec, wallMs);
    const hasDemand = needsRequests(spec) && takesRequests(service.spec);
    const situation = observe(tx, service, {
      samples: this.#samples,
      demand: hasDemand ? demand.of(tx, service) : undefined,
      nowMs: wallMs,
    });
    const memory = watched.memory ?? firstMemory(service, wallMs, nowMs);
    const decision = decide({ ...situation, nowMs, scheduledMin: scheduled.min }, memory);
    watched.memory = decision.memory;
    calculations.set(service.id, decision.steps);
    const nextMs = wallMs + (hasDemand && decision.replicas > 0 ? requestsPeriodMs : periodMs);
    this.#rechecks.set(service.id, Math.min(nextMs, scheduled.untilMs));
    return decision;
  }
}

/** Kept until the next start or end, since time zones make cron expressions slow. */
function scheduledOf(watched: Watched, { schedules }: AutoscaleSpec, nowMs: Ms): ScheduledMin {
  const known = watched.scheduled;
  const isValid = known !== undefined && known.fromMs <= nowMs && nowMs < known.untilMs;
  if (isValid && isSame(known.schedules, schedules)) return known;
  watched.scheduled = { ...scheduledMinAt(schedules, nowMs), schedules };
  return watched.scheduled;
}
