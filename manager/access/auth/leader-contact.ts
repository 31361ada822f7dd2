import type { Clock, Ms } from '#lib';

/** Tracks how old a manager's state may be, and brings it up to date. At most one request to the leader is in flight. */
export class LeaderContact {
  readonly #clock: Clock;
  readonly #catchUp: () => Promise<void>;
  /** Everything committed before this time is in the local state. */
  #currentAtMs: Ms = Number.NEGATIVE_INFINITY;
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<void> | undefined;

  constructor(clock: Clock, catchUp: () => Promise<void>) {
    this.#clock = clock;
    this.#catchUp = catchUp;
  }

  get ageMs(): Ms {
    return this.#clock.monotonic() - this.#currentAtMs;
  }

  /** Resolves once everything committed before this call is in the local state. */
  refresh(): Promise<void> {
    // A request that is already in flight may have been answered before the commit that the caller needs.
    this.#next ??= this.#running.then(async () => {
      this.#next = undefined;
      const startedAtMs = this.#clock.monotonic();
      await this.#catchUp();
      this.#currentAtMs = startedAtMs;
    });
    this.#running = this.#next.catch(() => undefined);
    return this.#next;
  }
}
