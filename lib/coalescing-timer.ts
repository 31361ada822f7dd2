import type { Clock, Ms, Timer } from './clock.ts';

/** One timer for many requests: fires once, at the earliest time that any of them asked for. */
export class CoalescingTimer {
  readonly #clock: Clock;
  readonly #onFire: () => void;
  #pending: { readonly timer: Timer; readonly atMs: Ms } | undefined;

  constructor(clock: Clock, onFire: () => void) {
    this.#clock = clock;
    this.#onFire = onFire;
  }

  /** Fires no later than `delayMs` from now. */
  fireWithin(delayMs: Ms): void {
    const atMs = this.#clock.monotonic() + delayMs;
    if (this.#pending !== undefined && this.#pending.atMs <= atMs) return;
    this.#pending?.timer.cancel();
    const timer = this.#clock.after(delayMs, () => {
      this.#pending = undefined;
      this.#onFire();
    });
    this.#pending = { timer, atMs };
  }

  cancel(): void {
    this.#pending?.timer.cancel();
    this.#pending = undefined;
  }
}
