import { callSoon } from './clock.ts';
import type { Clock, Ms } from './clock.ts';
import { sliceMaxMs } from './pacer.ts';

/**
 * A FIFO queue of values by key that processes at most `perTurn` of them, for at most `sliceMaxMs`, in one turn of the event
 * loop; the first ones synchronously. A new value for a queued key replaces the old one. Besides keeping the event loop
 * responsive, this spreads the responses that thousands of clients send back.
 */
export class KeyedWorkQueue<Key, Value> {
  readonly #clock: Clock;
  readonly #process: (key: Key, value: Value) => void;
  readonly #perTurn: number;
  readonly #queued = new Map<Key, Value>();
  #doneThisTurn = 0;
  #turnEndsAt: Ms = 0;
  #isTurnScheduled = false;
  #isRunning = false;

  /** `perTurn` >= 1. */
  constructor(clock: Clock, perTurn: number, process: (key: Key, value: Value) => void) {
    this.#clock = clock;
    this.#perTurn = perTurn;
    this.#process = process;
  }

  /** Number of queued values. */
  get size(): number {
    return this.#queued.size;
  }

  add(key: Key, value: Value): void {
    this.#queued.set(key, value);
    this.#run();
  }

  delete(key: Key): void {
    this.#queued.delete(key);
  }

  clear(): void {
    this.#queued.clear();
  }

  #run(): void {
    // Values added by `process` are queued behind the others.
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      for (const [key, value] of this.#queued) {
        if (this.#isTurnOver()) break;
        this.#doneThisTurn++;
        this.#queued.delete(key);
        if (!this.#isTurnScheduled) callSoon(this.#clock, () => this.#nextTurn());
        this.#isTurnScheduled = true;
        this.#process(key, value);
      }
    } finally {
      this.#isRunning = false;
    }
  }

  #isTurnOver(): boolean {
    const now = this.#clock.monotonic();
    if (this.#doneThisTurn === 0) this.#turnEndsAt = now + sliceMaxMs;
    return this.#doneThisTurn >= this.#perTurn || now >= this.#turnEndsAt;
  }

  #nextTurn(): void {
    this.#isTurnScheduled = false;
    this.#doneThisTurn = 0;
    this.#run();
  }
}
