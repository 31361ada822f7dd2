import type { Ms } from '#lib';

/** Clocks of managers may differ by this much. */
export const clockDifferenceMaxMs: Ms = 60_000;

/**
 * A stored time that should be in the past; 0 (long ago) if it is in the future. Such a time was written by a clock that
 * was ahead, e.g. on a host that had just booted, and a timeout measured from it would not expire for hours.
 */
export function pastTime(atMs: Ms, nowMs: Ms): Ms {
  return atMs > nowMs + clockDifferenceMaxMs ? 0 : atMs;
}
