import type { Clock, Ms } from '#lib';
import { systemClock } from '#lib/clock-io';

/** A clock whose time is set by the test; timers fire immediately. */
export interface ManualClock extends Clock {
  at: Ms;
}

export function manualClock(): ManualClock {
  const timers = systemClock();
  const clock: ManualClock = {
    at: 0,
    now: () => clock.at,
    monotonic: () => clock.at,
    after: (_delayMs, run) => timers.after(0, run),
  };
  return clock;
}
