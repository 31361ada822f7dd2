import type { Clock } from '#lib';

/** For the functions of `client/` that wait: pass `{ clock, signal }`. */
export const clock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  after(delayMs, fn) {
    const handle = setTimeout(fn, delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
};
