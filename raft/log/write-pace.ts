/** Larger writes always use the thread pool, whose overhead is then small in comparison. */
const BLOCKING_BYTES_MAX = 4_096;
/** The disk counts as fast after this many consecutive writes within this time. */
const FAST_WRITES = 32;
const FAST_MS = 1;
/** After a longer time without a write, another program may have made the disk slow. */
const IDLE_MS = 20;
/** A slower synchronous write has blocked the event loop: pause synchronous writes. */
const SLOW_MS = 10;
const REST_WRITES = 256;
const REST_WRITES_MAX = 16_384;
/** After this many synchronous writes without a slow one, the pause is reset. */
const FORGIVING_WRITES = 4_096;

/**
 * Decides which writes are synchronous, i.e. block the event loop: small ones to a disk that has just been fast many times, because a
 * round trip to the thread pool takes as long as such a write. After each slow synchronous write the pause doubles. A disk that
 * starts to hang can block the event loop once, and only in a burst of writes.
 */
export class WritePace {
  #fastInARow = 0;
  #resting = 0;
  #nextRest = REST_WRITES;
  #inPlace = 0;

  /** Called before each write with its size, and the time since the last one. */
  isInPlace(bytes: number, idleMs = 0): boolean {
    if (idleMs > IDLE_MS) this.#fastInARow = 0;
    if (this.#resting > 0) this.#resting--;
    return this.#resting === 0 && this.#fastInARow >= FAST_WRITES && bytes <= BLOCKING_BYTES_MAX;
  }

  /** Called after each write; for asynchronous ones, the time includes the round trip to the thread pool. */
  took(ms: number, wasInPlace: boolean): void {
    this.#fastInARow = ms <= FAST_MS || (wasInPlace && ms <= SLOW_MS) ? this.#fastInARow + 1 : 0;
    if (!wasInPlace) return;
    if (ms <= SLOW_MS) {
      this.#inPlace++;
      if (this.#inPlace >= FORGIVING_WRITES) this.#nextRest = REST_WRITES;
      return;
    }
    this.#inPlace = 0;
    this.#resting = this.#nextRest;
    this.#nextRest = Math.min(2 * this.#nextRest, REST_WRITES_MAX);
  }
}
