import type { Clock, Ms, Timer } from '#lib';

/** Maximum wait, in case the network state cannot be applied. */
export const settleMaxMs: Ms = 5_000;

/**
 * Tracks whether this host's routing is up to date. It is stale from the start of a session until that session's first
 * network state is applied, because the rules lack all changes made while the node was disconnected.
 */
export class Settling {
  readonly #clock: Clock;
  readonly #onSettled: () => void;
  #timer: Timer | undefined;

  constructor(clock: Clock, onSettled: () => void) {
    this.#clock = clock;
    this.#onSettled = onSettled;
  }

  get isSettled(): boolean {
    return this.#timer === undefined;
  }

  /** A session has started, possibly before the previous one had settled. */
  begin(): void {
    this.cancel();
    this.#timer = this.#clock.after(settleMaxMs, () => this.done());
  }

  /** The network state is applied, or the wait has timed out. */
  done(): void {
    if (this.isSettled) return;
    this.cancel();
    this.#onSettled();
  }

  /** Stops waiting without a notification. */
  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
