import { sleep } from './clock.ts';
import type { Clock, Ms } from './clock.ts';

export interface PacerLimits {
  /** Items per slice, i.e. between two yields to the event loop. */
  readonly itemsMax: number;
  /** Bytes per slice, so that slices with large items hold fewer of them. */
  readonly bytesMax: number;
}

/**
 * A slice ends after this time, regardless of its counts: while V8's garbage collector marks, the same hundred objects
 * can take fifty times as long.
 */
export const sliceMaxMs: Ms = 3;

/**
 * Cuts long work into slices and yields to the event loop between them. Simulated time does not pass during a slice, so
 * in simulations only the counts matter, and the slices are deterministic.
 */
export class Pacer {
  readonly #clock: Clock;
  readonly #limits: PacerLimits;
  #items = 0;
  #bytes = 0;
  #since: Ms;

  constructor(clock: Clock, limits: PacerLimits) {
    this.#clock = clock;
    this.#limits = limits;
    this.#since = clock.monotonic();
  }

  /** Counts one more item of `bytes`; true when the slice is full and the caller has to `await yield()`. */
  shouldYield(bytes = 0): boolean {
    this.#items++;
    this.#bytes += bytes;
    if (this.#items >= this.#limits.itemsMax || this.#bytes >= this.#limits.bytesMax) return true;
    return this.isLate();
  }

  /** Whether the slice has used up its time; for callers that do their own counting. */
  isLate(): boolean {
    return this.#clock.monotonic() - this.#since >= sliceMaxMs;
  }

  /** Yields to the event loop and starts the next slice. Rejects with the signal's reason. */
  async yield(signal?: AbortSignal): Promise<void> {
    await this.#nextTurn(signal);
    this.#items = 0;
    this.#bytes = 0;
    this.#since = this.#clock.monotonic();
  }

  #nextTurn(signal: AbortSignal | undefined): Promise<void> {
    const clock = this.#clock;
    // Preferred to a timer, which sleeps for at least 1 ms: longer than a short slice takes.
    if (clock.soon === undefined) return sleep(clock, 0, signal);
    return new Promise((resolve, reject) => {
      clock.soon?.(() => {
        if (signal?.aborted === true) reject(signal.reason as Error);
        else resolve();
      });
    });
  }
}
