/** A clock that advances by 1 ms on each read, to simulate slow code, for example during garbage collection. */
import type { Clock } from '#lib';

export class SlowClock implements Clock {
  readonly #clock: Clock;
  #lateMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  now = (): number => this.#clock.now();
  monotonic = (): number => this.#clock.monotonic() + ++this.#lateMs;
  after: Clock['after'] = (delayMs, fn) => this.#clock.after(delayMs, fn);
}
