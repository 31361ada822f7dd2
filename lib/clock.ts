/**
 * The clock interface. Code that waits or reads the time gets a `Clock`, so that the simulator
 * can run everything from one event queue (docs/internals/testing.md).
 */

/** Milliseconds: a duration, or a point in time since the Unix epoch for names ending in `At`. */
export type Ms = number;

export interface Timer {
  /** Idempotent; a cancelled timer never fires. */
  cancel(): void;
}

export interface Clock {
  /** Wall clock, milliseconds since the Unix epoch. May jump; use it for times shown to users. */
  now(): Ms;
  /** Milliseconds since an arbitrary start; never goes backwards. Use it for durations. */
  monotonic(): Ms;
  /** Calls `fn` once, `delayMs` (>= 0) from now, never synchronously. */
  after(delayMs: Ms, fn: () => void): Timer;
  /**
   * Calls `fn` in a later turn of the event loop, first in, first out; a long queue is spread over several turns.
   * Optional: without it, callers use `after(0, fn)`.
   */
  soon?(fn: () => void): void;
}

/** Calls `fn` in a later turn of the event loop, as early as possible. */
export function callSoon(clock: Clock, fn: () => void): void {
  if (clock.soon === undefined) clock.after(0, fn);
  else clock.soon(fn);
}

/** Resolves after `delayMs`; rejects with the signal's reason when it is aborted first. */
export function sleep(clock: Clock, delayMs: Ms, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(signal.reason as Error);
      return;
    }
    const onAbort = (): void => {
      timer.cancel();
      reject(signal?.reason as Error);
    };
    const timer = clock.after(delayMs, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}
