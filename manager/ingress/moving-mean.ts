import type { Ms } from '#lib';

const bucketMs: Ms = 1_000;
const bucketCountMax = 61;

/** The mean over time of a value that changes in steps, for up to a minute. Times must not go backwards. */
export class MovingMean {
  /** Value times milliseconds in each second since the start. The last one is the current second. */
  readonly #areas: number[] = [0];
  readonly #startMs: Ms;
  /** Since the start. */
  #elapsedMs: Ms = 0;
  #value = 0;

  constructor(nowMs: Ms) {
    this.#startMs = nowMs;
  }

  set(value: number, nowMs: Ms): void {
    this.#advance(nowMs);
    this.#value = value;
  }

  /** The window grows to the start of a second, and does not reach before the first one. */
  over(windowMs: Ms, nowMs: Ms): number {
    this.#advance(nowMs);
    const partMs = this.#elapsedMs % bucketMs;
    const areas = this.#areas.slice(-1 - Math.max(0, Math.ceil((windowMs - partMs) / bucketMs)));
    const coveredMs = (areas.length - 1) * bucketMs + partMs;
    return coveredMs === 0 ? this.#value : areas.reduce((a, b) => a + b) / coveredMs;
  }

  #advance(nowMs: Ms): void {
    // Whole milliseconds keep the sums exact.
    const endMs = Math.floor(nowMs - this.#startMs);
    const skipped = Math.floor((endMs - this.#elapsedMs) / bucketMs) - bucketCountMax;
    if (skipped > 0) this.#elapsedMs += skipped * bucketMs;
    while (this.#elapsedMs < endMs) {
      const stepMs = Math.min(endMs - this.#elapsedMs, bucketMs - (this.#elapsedMs % bucketMs));
      this.#areas.push((this.#areas.pop() ?? 0) + this.#value * stepMs);
      this.#elapsedMs += stepMs;
      if (this.#elapsedMs % bucketMs === 0) this.#areas.push(0);
      if (this.#areas.length > bucketCountMax) this.#areas.shift();
    }
  }
}
