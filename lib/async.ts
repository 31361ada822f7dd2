import type { Clock, Ms } from './clock.ts';
import { ClusterError } from './errors.ts';

/** A promise and its handles. */
export interface Deferred<T> {
  readonly promise: Promise<T>;
  resolve(value: T): void;
  reject(error: unknown): void;
}

export function deferred<T>(): Deferred<T> {
  return Promise.withResolvers<T>();
}

/**
 * An auto-reset event: `trigger` marks that there is work, `wait` returns immediately if it was triggered
 * since the last `wait`. Several triggers before a wait count as one.
 */
export class Wakeup {
  #isTriggered = false;
  #waiter: Deferred<void> | undefined;

  trigger(): void {
    this.#isTriggered = true;
    this.#waiter?.resolve();
    this.#waiter = undefined;
  }

  /** Resolves when triggered; rejects with the signal's reason when aborted. One waiter at a time. */
  async wait(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (!this.#isTriggered) {
      const waiter = deferred<void>();
      this.#waiter = waiter;
      const onAbort = (): void => waiter.reject(signal.reason);
      signal.addEventListener('abort', onAbort, { once: true });
      try {
        await waiter.promise;
      } finally {
        signal.removeEventListener('abort', onAbort);
        if (this.#waiter === waiter) this.#waiter = undefined;
      }
    }
    this.#isTriggered = false;
  }
}

/**
 * Rejects pending waits when `end` is called. Unlike `Promise.race` against a long-lived promise, which retains memory
 * for each wait until that promise settles, it leaks nothing.
 */
export class Ending {
  readonly #waiting = new Set<(error: unknown) => void>();
  #end: { readonly error: unknown } | undefined;

  /** All waits reject with the error of the first call. */
  end(error: unknown): void {
    this.#end ??= { error };
    for (const reject of this.#waiting) reject(this.#end.error);
  }

  /** Settles like `work`, unless `end` is called first. */
  async orEnd<T>(work: Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.#waiting.add(reject);
    work.then(resolve, reject);
    if (this.#end !== undefined) reject(this.#end.error);
    try {
      return await promise;
    } finally {
      this.#waiting.delete(reject);
    }
  }
}

/** Maps `items` with at most `concurrency` calls of `work` in flight; results are in the order of the items. */
export async function mapBounded<T, R>(
  items: readonly T[],
  concurrency: number,
  work: (item: T, index: number) => Promise<R>,
): Promise<R[]> {
  const results = new Array<R>(items.length);
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < items.length) {
      const index = next++;
      results[index] = await work(items[index] as T, index);
    }
  };
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, worker));
  return results;
}

/** Rejects with DEADLINE_EXCEEDED if `promise` is not settled after `deadlineMs`. The work itself is not cancelled. */
export async function withDeadline<T>(
  clock: Clock,
  deadlineMs: Ms,
  what: string,
  promise: Promise<T>,
): Promise<T> {
  const expired = deferred<never>();
  const timer = clock.after(deadlineMs, () =>
    expired.reject(
      new ClusterError('DEADLINE_EXCEEDED', `${what} took longer than ${deadlineMs} ms`),
    ),
  );
  try {
    return await Promise.race([promise, expired.promise]);
  } finally {
    timer.cancel();
  }
}
