/** Aborts a transfer whose store trickles bytes for hours, which an idle timeout does not catch. */
import type { Ms } from '#lib';

/** A transfer that stays below this rate is aborted. */
const bytesPerMs = 16;

/** The time budget for waiting on the store. Waiting uses it up, and transferred bytes replenish it. */
export class WaitBudget {
  /** Aborted when the budget runs out, or when the transfer's signal is aborted. */
  readonly signal: AbortSignal;
  readonly #maxMs: Ms;
  readonly #over = new AbortController();
  readonly #reason: () => Error;
  #leftMs: Ms;
  #sinceMs: Ms = 0;
  #timer: NodeJS.Timeout | undefined;

  /** `bytes`: the size of the body to send to the store. */
  constructor(signal: AbortSignal, waitMs: Ms, bytes: number, reason: () => Error) {
    this.signal = AbortSignal.any([signal, this.#over.signal]);
    this.#maxMs = waitMs + bytes / bytesPerMs;
    this.#leftMs = this.#maxMs;
    this.#reason = reason;
  }

  /** Starts waiting for the store. */
  begin(): void {
    this.#sinceMs = performance.now();
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#over.abort(this.#reason()), this.#leftMs);
  }

  /** Stops waiting; the store has sent `bytes`. */
  end(bytes = 0): void {
    clearTimeout(this.#timer);
    const usedMs = performance.now() - this.#sinceMs;
    this.#leftMs = Math.min(this.#maxMs, this.#leftMs - usedMs + bytes / bytesPerMs);
  }
}
