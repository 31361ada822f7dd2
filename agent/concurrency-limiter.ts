export type Priority = 'urgent' | 'normal';

interface Waiting {
  readonly start: () => void;
}

/** Limits how many calls run concurrently. Urgent calls jump the queue; the queue itself is unbounded. */
export class ConcurrencyLimiter {
  readonly #limit: number;
  readonly #urgent: Waiting[] = [];
  readonly #normal: Waiting[] = [];
  #running = 0;

  /** `limit`: maximum concurrent calls, >= 1. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  get runningCount(): number {
    return this.#running;
  }

  /** Rejects with the signal's reason when it is aborted before `work` starts. */
  async run<T>(priority: Priority, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    if (this.#running >= this.#limit) {
      const turn = Promise.withResolvers<void>();
      (priority === 'urgent' ? this.#urgent : this.#normal).push({ start: turn.resolve });
      await turn.promise;
    } else {
      this.#running++;
    }
    try {
      signal.throwIfAborted();
      return await work();
    } finally {
      const next = this.#urgent.shift() ?? this.#normal.shift();
      if (next === undefined) this.#running--;
      else next.start();
    }
  }
}
