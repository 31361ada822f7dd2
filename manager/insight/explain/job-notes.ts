import type { Ms } from '#lib';
import { JobRunState } from '#proto';
import type { JobRun, Service } from '#proto';
import { scheduleOf } from '../../tasks/job-config.ts';

const minuteMs: Ms = 60_000;

/** What a job is currently doing, and when it runs next. */
export function jobNotes({ spec, jobStatus }: Service, nowMs: Ms): readonly string[] {
  if (jobStatus === undefined) return [];
  const schedule = scheduleOf(spec);
  const last = jobStatus.runs.at(-1);
  const notes = last === undefined ? ['the job has not run yet'] : [runNote(last)];
  const { skippedAtMs, skippedReason, nextStartAtMs } = jobStatus;
  if (skippedAtMs > (last?.startedAtMs ?? 0))
    notes.push(`the last scheduled run was skipped: ${skippedReason}`);
  if (schedule?.isSuspended === true) notes.push('its schedule is suspended');
  else if (nextStartAtMs > 0) {
    const minutes = Math.max(0, Math.ceil((nextStartAtMs - nowMs) / minuteMs));
    notes.push(`the next run starts in ${minutes} min`);
  }
  return notes;
}

function runNote({ number, state, completed, message, isSkipped }: JobRun): string {
  if (isSkipped) return 'a rollback restored the job without running it';
  if (state === JobRunState.RUNNING) return `run ${number} is in progress`;
  return state === JobRunState.COMPLETE
    ? `run ${number} is complete: ${completed} tasks completed`
    : `run ${number} failed: ${message}`;
}
