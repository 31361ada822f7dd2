/** Minimums by schedule. */
import type { Ms } from '#lib';
import { JobSchedule } from '#proto';
import type { AutoscaleSchedule } from '#proto';
import { lastDueMs, nextStartMs } from '#spec/validation';

/** The highest minimum that applies from `fromMs` until before `untilMs`; 0 = none. */
export interface ScheduledMin {
  readonly min: number;
  readonly fromMs: Ms;
  readonly untilMs: Ms;
}

/** A schedule applies if it has started since it last ended. */
export function scheduledMinAt(schedules: readonly AutoscaleSchedule[], nowMs: Ms): ScheduledMin {
  let [highest, untilMs] = [0, Infinity];
  for (const { start, end, timezone, min } of schedules) {
    const starts = JobSchedule.create({ cron: start, timezone });
    const ends = JobSchedule.create({ cron: end, timezone });
    if (lastDueMs(starts, 0, nowMs) > lastDueMs(ends, 0, nowMs)) highest = Math.max(highest, min);
    for (const one of [starts, ends])
      untilMs = Math.min(untilMs, nextStartMs(one, nowMs) || Infinity);
  }
  return { min: highest, fromMs: nowMs, untilMs };
}
