/** A leader loop that runs jobs for volumes in the background. */
import { hasCode, messageOf, sleep } from '#lib';
import type { Ms } from '#lib';
import { clusterMountsOf } from '#proto';
import type { Service } from '#proto';
import type { LeaderLoop, LoopDependencies } from '../base/loops/leader-loops.ts';
import { isRelevantNodeChange } from '../base/loops/node-table.ts';
import { ReconcileLoop } from '../base/loops/reconcile-loop.ts';
import type { ReadTransaction, StoreEvent, Subscription } from '../store/types.ts';

export interface VolumeJob {
  /** A job waits for the running ones that have one of its volumes. */
  readonly volumeIds: readonly string[];
  /** Equal for jobs that do the same work. A running job that is no longer planned is aborted. */
  readonly key: string;
  /** Wall-clock time. */
  readonly dueMs: Ms;
  readonly run: (signal: AbortSignal) => Promise<void>;
}

const jobsMax = 32;
const pauseAfterErrorMs: Ms = 5_000;

/** Its spec says which nodes may have the standby copies of its volumes. */
const isRelevantServiceChange = (old: Service | undefined, service: Service): boolean =>
  old?.specVersion !== service.specVersion && clusterMountsOf(service.spec?.task).length > 0;

export class VolumeJobs implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #name: string;
  readonly #plan: (image: ReadTransaction) => readonly VolumeJob[];
  readonly #loop: ReconcileLoop;
  readonly #running = new Map<string, AbortController>();
  readonly #busy = new Set<string>();
  #isStopped = false;
  #watch: Subscription | undefined;

  /** `plan` is called after every change of a volume, a node or a service with volumes, and when a job is due or has ended. */
  constructor(
    options: LoopDependencies,
    name: string,
    plan: (image: ReadTransaction) => readonly VolumeJob[],
  ) {
    this.#options = options;
    this.#name = name;
    this.#plan = plan;
    this.#loop = new ReconcileLoop({
      ...options,
      name,
      pass: () => Promise.resolve(this.#pass()),
      onFailure: () => this.#loop.trigger(),
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    const isRelevant = (event: StoreEvent): boolean =>
      event.table === 'volume' ||
      (event.table === 'service' && isRelevantServiceChange(event.old, event.object)) ||
      (event.table === 'node' &&
        (event.kind !== 'update' || isRelevantNodeChange(event.old, event.object)));
    this.#watch = this.#options.store.watch(
      ({ events }) => {
        if (events.some(isRelevant)) this.#loop.trigger();
      },
      { name: this.#name },
    );
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#watch?.cancel();
    for (const abort of this.#running.values()) abort.abort();
    await this.#loop.stop();
  }

  #pass(): Ms {
    const { clock, store } = this.#options;
    const startedAt = clock.monotonic();
    const jobs = this.#plan(store.readSnapshot()).toSorted((a, b) => a.dueMs - b.dueMs || 0);
    const keys = new Set(jobs.map(({ key }) => key));
    for (const [key, abort] of this.#running) if (!keys.has(key)) abort.abort();
    for (const job of jobs)
      if (job.dueMs > clock.now()) this.#loop.triggerAt(job.dueMs);
      else if (this.#running.size < jobsMax && !job.volumeIds.some((id) => this.#busy.has(id)))
        void this.#run(job);
    return clock.monotonic() - startedAt;
  }

  async #run({ key, volumeIds, run }: VolumeJob): Promise<void> {
    const { clock, log } = this.#options;
    const abort = new AbortController();
    this.#running.set(key, abort);
    for (const id of volumeIds) this.#busy.add(id);
    try {
      await run(abort.signal);
    } catch (error) {
      if (!abort.signal.aborted && !hasCode(error, 'NOT_LEADER'))
        log.warn(`${this.#name}: a step failed, retrying`, { volumeIds, err: messageOf(error) });
      // It only fails when it is aborted.
      await sleep(clock, pauseAfterErrorMs, abort.signal).catch(() => undefined);
    } finally {
      this.#running.delete(key);
      for (const id of volumeIds) this.#busy.delete(id);
      if (!this.#isStopped) this.#loop.trigger();
    }
  }
}
