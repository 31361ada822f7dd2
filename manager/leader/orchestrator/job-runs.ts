/** The runs of a job: when they start, and which are kept. Pure functions of the stored status and the time. */
import type { Ms } from '#lib';
import { ConcurrencyPolicy, JobRun, JobRunState, JobStatus } from '#proto';
import type { JobSchedule, Service } from '#proto';
import { lastDueMs, nextStartMs } from '#spec/validation';
import { runsKeptOf, scheduleOf } from '../../base/tasks/job-config.ts';
import { clockDifferenceMaxMs } from '../../base/tasks/past-time.ts';
import { isGlobal } from '../../base/tasks/service-config.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';

/** Maximum runs in progress per job; further starts are skipped. */
export const activeRunsMax = 100;

export const isActive = ({ state }: JobRun): boolean => state === JobRunState.RUNNING;

export interface RunStart {
  readonly nowMs: Ms;
  /** 0 = not scheduled. */
  readonly scheduledAtMs: Ms;
  /** Whether it stops the runs in progress. */
  readonly isReplacing: boolean;
}

export function withNewRun(status: JobStatus, start: RunStart): JobStatus {
  const { nowMs, scheduledAtMs, isReplacing } = start;
  const number = status.lastRun + 1;
  const kept = isReplacing ? status.runs.filter((run) => !isActive(run)) : status.runs;
  const run = JobRun.create({ number, scheduledAtMs, startedAtMs: nowMs });
  return { ...status, lastRun: number, lastStartAtMs: nowMs, runs: [...kept, run] };
}

/**
 * A job after the user has created or updated it: an unscheduled one runs again, which stops and
 * discards its previous run.
 */
export function withJobStatus(service: Service, before: Service | undefined, nowMs: Ms): Service {
  const status = before?.jobStatus ?? JobStatus.create();
  const schedule = scheduleOf(service.spec);
  // Jobs have no rolling updates.
  const job = { ...service, updateStatus: undefined };
  if (schedule === undefined) {
    const start = { nowMs, scheduledAtMs: 0, isReplacing: true };
    const jobStatus = withNewRun({ ...status, runs: [], nextStartAtMs: 0 }, start);
    return { ...job, jobStatus };
  }
  if (isSameTime(scheduleOf(before?.spec), schedule)) return { ...job, jobStatus: status };
  const nextStartAtMs = schedule.isSuspended ? 0 : nextStartMs(schedule, nowMs);
  return { ...job, jobStatus: { ...status, nextStartAtMs } };
}

/**
 * An unscheduled job after a rollback, which does not run it: an old migration must not meet a new schema. A run that
 * has not completed is replaced by a skipped one, so that nothing waits for the job.
 */
export function withoutRun(service: Service, before: Service | undefined, nowMs: Ms): Service {
  const status = before?.jobStatus ?? JobStatus.create();
  const job = { ...service, updateStatus: undefined, dependencyStatus: undefined };
  const isComplete = status.runs.at(-1)?.state === JobRunState.COMPLETE;
  // A global job would run the restored spec on the nodes that join.
  const isSettled = !isGlobal(service) || before?.specVersion === service.specVersion;
  if (isComplete && isSettled && scheduleOf(before?.spec) === undefined)
    return { ...job, jobStatus: status };
  const lastRun = status.lastRun + 1;
  const run = JobRun.create({
    number: lastRun,
    state: JobRunState.COMPLETE,
    isSkipped: true,
    startedAtMs: nowMs,
    finishedAtMs: nowMs,
  });
  return { ...job, jobStatus: { ...status, lastRun, nextStartAtMs: 0, runs: [run] } };
}

/**
 * The status of a job whose stack starts again. Scheduled starts that were missed are not made up for. An unscheduled job
 * runs again unless it had completed.
 */
export function jobStatusAtStart(service: Service, nowMs: Ms): JobStatus {
  const status = service.jobStatus ?? JobStatus.create();
  const schedule = scheduleOf(service.spec);
  if (schedule === undefined)
    return status.runs.at(-1)?.state === JobRunState.COMPLETE
      ? status
      : withRequestedRun(service, nowMs);
  const nextStartAtMs = schedule.isSuspended ? 0 : nextStartMs(schedule, nowMs);
  return { ...status, nextStartAtMs, runs: status.runs.filter((run) => !isActive(run)) };
}

/** The status with a run that the user has asked for. */
export function withRequestedRun({ spec, jobStatus }: Service, nowMs: Ms): JobStatus {
  const status = jobStatus ?? JobStatus.create();
  const schedule = scheduleOf(spec);
  const start = { nowMs, scheduledAtMs: 0 };
  return schedule === undefined
    ? withNewRun({ ...status, runs: [] }, { ...start, isReplacing: true })
    : withNewRun(status, { ...start, isReplacing: isReplacing(schedule) });
}

/** Why the runs in progress prevent a new run; undefined if they do not. */
export function whyNotStarted({ spec, jobStatus }: Service): string | undefined {
  const schedule = scheduleOf(spec);
  const active = (jobStatus?.runs ?? []).filter(isActive);
  const [first] = active;
  if (schedule === undefined || first === undefined || isReplacing(schedule)) return undefined;
  if (schedule.concurrency === ConcurrencyPolicy.FORBID)
    return `run ${first.number} was still in progress`;
  return active.length < activeRunsMax ? undefined : `${active.length} runs were still in progress`;
}

const isReplacing = ({ concurrency }: JobSchedule): boolean =>
  concurrency === ConcurrencyPolicy.REPLACE;

function isSameTime(a: JobSchedule | undefined, b: JobSchedule): boolean {
  const timeOf = ({ cron, timezone, isSuspended }: JobSchedule): unknown => ({
    cron,
    timezone,
    isSuspended,
  });
  return a !== undefined && isSame(timeOf(a), timeOf(b));
}

/**
 * Starts or skips the scheduled run that is due. After a period without a leader, only the last missed
 * run is started.
 */
export function withDueStart(service: Service, status: JobStatus, nowMs: Ms): JobStatus {
  const schedule = scheduleOf(service.spec);
  const { nextStartAtMs } = status;
  if (schedule === undefined || nextStartAtMs === 0) return status;
  if (nowMs < nextStartAtMs) return withoutGap(schedule, status, nowMs);
  const dueMs = lastDueMs(schedule, nextStartAtMs, nowMs);
  const next = { ...status, nextStartAtMs: nextStartMs(schedule, nowMs) };
  const skippedReason =
    whyTooLate(schedule, nowMs - dueMs) ?? whyNotStarted({ ...service, jobStatus: status });
  return skippedReason === undefined
    ? withNewRun(next, { nowMs, scheduledAtMs: dueMs, isReplacing: isReplacing(schedule) })
    : { ...next, skippedAtMs: dueMs, skippedReason };
}

/** If a clock that was ahead skipped starts that are still in the future, moves the next start back to the first. */
function withoutGap(schedule: JobSchedule, status: JobStatus, nowMs: Ms): JobStatus {
  const { nextStartAtMs } = status;
  if (nextStartAtMs <= nowMs + clockDifferenceMaxMs) return status;
  const firstMs = nextStartMs(schedule, nowMs);
  const lastMs = firstMs < nextStartAtMs ? lastDueMs(schedule, firstMs, nextStartAtMs - 1) : 0;
  const isGap = lastMs > nowMs + clockDifferenceMaxMs;
  return isGap ? { ...status, nextStartAtMs: firstMs } : status;
}

function whyTooLate({ startingDeadlineMs }: JobSchedule, lateMs: Ms): string | undefined {
  return startingDeadlineMs > 0 && lateMs > startingDeadlineMs
    ? `it was ${Math.round(lateMs / 1_000)} s late, more than the starting deadline`
    : undefined;
}

/** Drops finished runs beyond the history limits, and those older than `ttlMs`. */
export function withoutOldRuns(
  status: JobStatus,
  schedule: JobSchedule,
  ttlMs: Ms,
  nowMs: Ms,
): JobStatus {
  const kept = runsKeptOf(schedule);
  const left = { [JobRunState.COMPLETE]: kept.completed, [JobRunState.FAILED]: kept.failed };
  const runs = status.runs
    .toReversed()
    .filter((run) => {
      if (run.state === JobRunState.RUNNING) return true;
      return run.finishedAtMs + ttlMs > nowMs && left[run.state]-- > 0;
    })
    .toReversed();
  return runs.length === status.runs.length ? status : { ...status, runs };
}
