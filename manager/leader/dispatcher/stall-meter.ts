import type { Clock, Ms, Timer } from '#lib';

const pulseMs: Ms = 250;
/** A timer that is later than this shows that the process did not run. */
const stallMs: Ms = 200;

/** Measures how long this process was stalled, during which it could not read messages. */
export class StallMeter {
  readonly #clock: Clock;
  #timer: Timer | undefined;
  #dueAt: Ms = Infinity;
  #totalMs: Ms = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** All stalls up to the last call of `runningMs`. */
  get totalMs(): Ms {
    return this.#totalMs;
  }

  /** A monotonic clock that stands still during stalls. */
  runningMs(): Ms {
    const now = this.#clock.monotonic();
    if (now - this.#dueAt > stallMs) {
      this.#totalMs += now - this.#dueAt;
      this.#dueAt = now;
    }
    return now - this.#totalMs;
  }

  /** Idempotent. */
  start(): void {
    if (this.#timer === undefined) this.#pulse();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#dueAt = Infinity;
  }

  #pulse(): void {
    this.runningMs();
    this.#dueAt = this.#clock.monotonic() + pulseMs;
    this.#timer = this.#clock.after(pulseMs, () => this.#pulse());
  }
}
