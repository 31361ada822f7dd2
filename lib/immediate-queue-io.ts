import type { Ms } from './clock.ts';

/** Time for queued callbacks in one turn of the event loop. A callback that has started is not interrupted. */
const turnMs: Ms = 5;

/**
 * A FIFO queue in front of `setImmediate`: each turn of the event loop runs callbacks for up to `turnMs`, and at least
 * one. Each component already cuts its own work into slices, but the slices of a dozen components in the same turn would
 * still block the event loop for too long.
 */
export class ImmediateQueue {
  readonly #queue: (() => void)[] = [];
  readonly #now: () => Ms;
  #startedAt: Ms | undefined;

  /** `now`: a monotonic clock; tests pass their own. */
  constructor(now: () => Ms = () => performance.now()) {
    this.#now = now;
  }

  add(fn: () => void): void {
    this.#queue.push(fn);
    setImmediate(this.#runNext);
  }

  /** Scheduled once per callback, so that the promises of one callback settle before the next one runs. */
  readonly #runNext = (): void => {
    const now = this.#now();
    if (this.#startedAt === undefined) {
      this.#startedAt = now;
      setImmediate(this.#endTurn);
    } else if (now - this.#startedAt >= turnMs) {
      setImmediate(this.#runNext);
      return;
    }
    this.#queue.shift()?.();
  };

  readonly #endTurn = (): void => {
    this.#startedAt = undefined;
  };
}
