/** Runs a reconcile loop: triggered by events and timers, one pass at a time, rate-limited, retried with backoff. */
import { AssertionError, Wakeup, backoffMs, hasCode, messageOf, sleep } from '#lib';
import type { Basics, Counter, Histogram, Ms, Timer } from '#lib';
import { durationBuckets } from '#lib';

/**
 * After a pass that took `c` of CPU time, the next one starts at least this many times `c` later.
 */
const restFactor = 2;
/** A cheaper pass is followed by the next one immediately. */
const cheapPassMs: Ms = 2;
/** Maximum delay between passes. */
const restMaxMs: Ms = 1_000;
/** Number of cheap passes before sockets and timers get a turn. */
const passesPerTurn = 16;
const retry = { baseMs: 50, maxMs: 5_000, jitter: 0.5 };
/** Maximum timer for a pass that is due at a wall-clock time, since the clock may be changed in the meantime. */
const timerMaxMs: Ms = 60_000;
/** Smaller backward jumps of the wall clock are ignored. */
const setBackMinMs: Ms = 10_000;

export interface LoopOptions extends Basics {
  /** E.g. "orchestrator"; used in logs and metrics. */
  readonly name: string;
  /**
   * Processes everything that is due and writes the results. Returns the CPU time of its decisions.
   * Unfinished work must stay marked, and the loop be triggered again.
   */
  readonly pass: (signal: AbortSignal) => Promise<Ms>;
  /**
   * A pass failed and its writes may or may not have happened, or the wall clock was set back, so that what is due now is
   * planned for later: recheck everything.
   */
  readonly onFailure: () => void;
  /** Resolves once the local state includes whatever a failed pass may have written. */
  readonly catchUp: (signal: AbortSignal) => Promise<void>;
}

export class ReconcileLoop {
  readonly #options: LoopOptions;
  readonly #wakeup = new Wakeup();
  readonly #abort = new AbortController();
  readonly #passes: Counter;
  readonly #failures: Counter;
  readonly #seconds: Histogram;
  /** How far the wall clock was ahead of the monotonic clock at the last pass. */
  #aheadMs: Ms = -Infinity;
  #timer: { readonly atMs: Ms; readonly timer: Timer } | undefined;
  #ended: Promise<void> = Promise.resolve();

  constructor(options: LoopOptions) {
    this.#options = options;
    const { metrics } = options;
    const labels = ['loop'];
    this.#passes = metrics.counter('tessera_loop_passes_total', 'Passes of a leader loop.', labels);
    this.#failures = metrics.counter(
      'tessera_loop_failures_total',
      'Passes of a leader loop that failed and were repeated.',
      labels,
    );
    this.#seconds = metrics.histogram(
      'tessera_loop_decision_seconds',
      'CPU time of the decisions in one pass.',
      durationBuckets,
      labels,
    );
  }

  start(): void {
    this.#ended = this.#run();
    this.trigger();
  }

  /** Resolves when the running pass has ended. */
  async stop(): Promise<void> {
    this.#abort.abort();
    this.#timer?.timer.cancel();
    await this.#ended;
  }

  trigger(): void {
    this.#wakeup.trigger();
  }

  /** Triggers at a wall-clock time, unless an earlier one is pending; Infinity does nothing. */
  triggerAt(atMs: Ms): void {
    if (atMs === Infinity || this.#abort.signal.aborted) return;
    if (this.#timer !== undefined && this.#timer.atMs <= atMs) return;
    this.#timer?.timer.cancel();
    const delayMs = Math.max(0, atMs - this.#options.clock.now());
    // May fire early, for a pass that finds nothing due.
    const timer = this.#options.clock.after(Math.min(delayMs, timerMaxMs), () => {
      this.#timer = undefined;
      this.trigger();
    });
    this.#timer = { atMs, timer };
  }

  #wasSetBack(): boolean {
    const { clock } = this.#options;
    const beforeMs = this.#aheadMs;
    this.#aheadMs = clock.now() - clock.monotonic();
    return beforeMs - this.#aheadMs > setBackMinMs;
  }

  async #run(): Promise<void> {
    const { signal } = this.#abort;
    const { clock, name } = this.#options;
    let failureCount = 0;
    try {
      for (let passCount = 1; ; passCount++) {
        await this.#wakeup.wait(signal);
        const costMs = await this.#tryPass(signal, failureCount > 0);
        if (costMs === undefined) {
          await sleep(clock, backoffMs(retry, failureCount, this.#options.random), signal);
          failureCount++;
          this.trigger();
          continue;
        }
        failureCount = 0;
        this.#seconds.observe(costMs / 1000, { loop: name });
        if (costMs >= cheapPassMs)
          await sleep(clock, Math.min(restMaxMs, costMs * restFactor), signal);
        else if (passCount % passesPerTurn === 0) await sleep(clock, 0, signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** The CPU time of the pass; undefined if it failed and must be repeated. */
  async #tryPass(signal: AbortSignal, isRepeated: boolean): Promise<Ms | undefined> {
    const { name, log, pass, onFailure, catchUp } = this.#options;
    this.#passes.inc({ loop: name });
    try {
      if (isRepeated) {
        await catchUp(signal);
        onFailure();
      } else if (this.#wasSetBack()) onFailure();
      return await pass(signal);
    } catch (error) {
      if (signal.aborted) throw error;
      if (error instanceof AssertionError) throw error;
      this.#failures.inc({ loop: name });
      // A manager that lost leadership is about to stop the loop.
      const isExpected = hasCode(error, 'NOT_LEADER') || hasCode(error, 'NO_LEADER');
      const fields = { loop: name, error: messageOf(error) };
      if (isExpected) log.debug('pass discarded', fields);
      else log.warn('pass failed, retrying', fields);
      return undefined;
    }
  }
}
