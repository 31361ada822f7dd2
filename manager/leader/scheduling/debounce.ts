import type { Clock, Ms, Timer } from '#lib';

export interface DebounceLimits {
  /** Fires after this time without a call ... */
  readonly quietMs: Ms;
  /** ... and at the latest this long after the first call. */
  readonly latestMs: Ms;
}

/**
 * Debounces calls so that bursts are handled together. The first call after `quietMs` of silence
 * fires immediately.
 */
export class Debounce {
  readonly #clock: Clock;
  readonly #limits: DebounceLimits;
  readonly #fire: () => void;
  #firedAt = -Infinity;
  #firstAt = 0;
  #lastAt = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, limits: DebounceLimits, fire: () => void) {
    this.#clock = clock;
    this.#limits = limits;
    this.#fire = fire;
  }

  /** Requests a call. `isEnough`: fire now, do not wait for more. */
  touch(isEnough = false): void {
    const now = this.#clock.monotonic();
    this.#lastAt = now;
    if (this.#timer === undefined) this.#firstAt = now;
    if (isEnough || (this.#timer === undefined && now - this.#firedAt >= this.#limits.quietMs))
      this.#end();
    else this.#timer ??= this.#wait(this.#limits.quietMs);
  }

  /** Requests a call without extending a delay that is running. */
  nudge(): void {
    if (this.#timer === undefined) this.touch();
  }

  /** Marks the pending work as handled: counts as fired. */
  handled(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#firedAt = this.#clock.monotonic();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** One timer for any number of calls; when it ends, it checks whether to wait longer. */
  #wait(delayMs: Ms): Timer {
    return this.#clock.after(delayMs, () => {
      const { quietMs, latestMs } = this.#limits;
      const dueAt = Math.min(this.#lastAt + quietMs, this.#firstAt + latestMs);
      const leftMs = dueAt - this.#clock.monotonic();
      if (leftMs > 0) this.#timer = this.#wait(leftMs);
      else this.#end();
    });
  }

  #end(): void {
    this.handled();
    this.#fire();
  }
}
