import { Wakeup, hasCode, messageOf } from '#lib';
import type { Clock, Gauge, Logger, Metrics, Ms, Timer } from '#lib';
import { LeaderLoops } from '../base/loops/leader-loops.ts';
import type { LoopFactories } from '../base/loops/leader-loops.ts';
import type { Replication } from './replication.ts';
import type { Store, Subscription } from '../store/types.ts';

/** Delay before starting the loops is retried. */
const retryMs: Ms = 100;

export interface LeadershipOptions {
  readonly replicator: Replication;
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Runs before the loops start: creates the initial objects of a new cluster. */
  readonly prepare: () => Promise<void>;
  readonly loops: LoopFactories;
}

/**
 * Runs the control loops while, and only while, this manager is the leader. They start once
 * everything committed by earlier leaders is applied here, and stop before the loops of another
 * term start.
 */
export class Leadership {
  readonly #options: LeadershipOptions;
  readonly #wakeup = new Wakeup();
  readonly #stopping = new AbortController();
  readonly #active: Gauge;
  #loops: LeaderLoops | undefined;
  /** Term of the running loops; 0 = not running. */
  #term = 0;
  #timer: Timer | undefined;
  #subscription: Subscription | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(options: LeadershipOptions) {
    this.#options = options;
    this.#active = options.metrics.gauge(
      'tessera_manager_loops_running',
      "1 while the leader's loops run on this manager, else 0.",
    );
  }

  /**
   * True if the loops are running: this manager is the leader and has applied all earlier writes.
   */
  get isActive(): boolean {
    return this.#loops !== undefined && this.#isStillLeader();
  }

  start(): void {
    this.#active.set(0);
    this.#subscription = this.#options.replicator.onChange(() => this.#wakeup.trigger());
    this.#wakeup.trigger();
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#timer?.cancel();
    this.#subscription?.cancel();
    await this.#running;
    await this.#stopLoops();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      try {
        await this.#wakeup.wait(signal);
        await this.#syncLeadership(signal);
      } catch (error) {
        if (signal.aborted) return;
        const { log, clock } = this.#options;
        const fields = { reason: messageOf(error) };
        if (hasCode(error, 'NOT_LEADER')) log.debug('leader loops not started', fields);
        else log.warn('leader loops not started', fields);
        this.#timer?.cancel();
        this.#timer = clock.after(retryMs, () => this.#wakeup.trigger());
      }
    }
  }

  #isStillLeader(): boolean {
    const { isLeader, term } = this.#options.replicator.status();
    return isLeader && term === this.#term;
  }

  async #syncLeadership(signal: AbortSignal): Promise<void> {
    if (this.#loops !== undefined && !this.#isStillLeader()) await this.#stopLoops();
    const { replicator, store, prepare, loops, log, clock } = this.#options;
    const { isLeader, term } = replicator.status();
    if (!isLeader || this.#loops !== undefined || signal.aborted) return;
    await store.readBarrier(signal);
    await prepare();
    if (replicator.status().term !== term || signal.aborted) return;
    log.info('became leader', { term });
    this.#term = term;
    this.#loops = new LeaderLoops(log, clock);
    this.#active.set(1);
    await this.#loops.start(loops);
  }

  /** Stops the loops if they are running. */
  async #stopLoops(): Promise<void> {
    const loops = this.#loops;
    if (loops === undefined) return;
    await loops.stop();
    this.#loops = undefined;
    this.#options.log.info('lost leadership', { term: this.#term });
    this.#term = 0;
    this.#active.set(0);
  }
}
