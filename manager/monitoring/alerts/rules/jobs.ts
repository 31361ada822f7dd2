/** The rules for jobs. Pure. */
import type { Ms } from '#lib';
import { ConcurrencyPolicy, JobRun, JobRunState } from '#proto';
import type { Service, Task } from '#proto';
import { dateOf } from '../../../ingress/certificates/status.ts';
import { isActive, whyNotStarted } from '../../../leader/orchestrator/job-runs.ts';
import type { ReadTransaction } from '../../../store/types.ts';
import { isWaiting } from '../../../base/tasks/dependencies.ts';
import { runsKeptOf, scheduleOf } from '../../../base/tasks/job-config.ts';
import { isRunning } from '../../../base/tasks/task-state.ts';
import { hourMs, minuteMs } from '../kinds.ts';
import { isPartOfDeployment } from './deployments.ts';
import { isDown } from './nodes.ts';
import { failuresMin } from './task-tally.ts';
import type { TaskTally } from './task-tally.ts';
import { hostOf, namesText, taskName, taskText, well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

/** A run may take longer than its schedule's period. One that still holds up others after this long is taken to hang. */
const overlapMaxMs: Ms = hourMs;
/** A job with short tasks makes progress although none runs at the moment. */
const completedWithinMs: Ms = minuteMs;
/** A task that has run this long since its last failure no longer counts as failing. */
const calmAfterMs: Ms = 10 * minuteMs;

/** The newest run that has ended; undefined if none has, or its outcome is no longer known. */
function lastResultOf({ spec, jobStatus }: Service): JobRun | undefined {
  const { RUNNING, COMPLETE, FAILED } = JobRunState;
  const { runs = [], lastRun = 0 } = jobStatus ?? {};
  const listed = runs.findLast(({ state }) => state !== RUNNING);
  const active = runs.filter(
    ({ state, number }) => state === RUNNING && number > (listed?.number ?? 0),
  );
  const number = lastRun - active.length;
  const schedule = scheduleOf(spec);
  if (schedule === undefined || number <= (listed?.number ?? 0)) return listed;
  // A later run was not kept, which tells its outcome if those with the other outcome are.
  const kept = runsKeptOf(schedule);
  if (kept.completed === 0) return JobRun.create({ number, state: COMPLETE });
  const mayBeDropped =
    spec?.job?.ttlMs !== undefined || schedule.concurrency === ConcurrencyPolicy.REPLACE;
  return kept.failed === 0 && !mayBeDropped ? JobRun.create({ number, state: FAILED }) : listed;
}

function jobFailed(tx: ReadTransaction, service: Service): Verdict {
  const run = lastResultOf(service);
  if (run?.state !== JobRunState.FAILED)
    return {
      isUndecided: run === undefined,
      resolution: run?.isSkipped ? 'a rollback restored the job without running it' : '',
    };
  const name = service.spec?.name ?? '';
  const mayStart = !service.isStopped && whyNotStarted(service) === undefined;
  const again = mayStart ? `, and run it again with 'tsctl service trigger ${name}'` : '';
  return {
    condition: {
      summary: `job ${name} has failed`,
      cause: `run ${run.number} has failed${run.message && `: ${run.message}`}`,
      remedy: `read its output with 'tsctl service logs ${name}'${again}`,
      isInhibited: scheduleOf(service.spec) === undefined && isPartOfDeployment(tx, service),
    },
  };
}

/** Why no task of the job makes progress; undefined if one does. */
function obstacleOf(tx: ReadTransaction, service: Service, tally: TaskTally): string | undefined {
  const { jobTasks: tasks, lastEnded } = tally;
  const lostWith = ({ nodeId }: Task) => [tx.get('node', nodeId)].find(isDown);
  const isFailing = ({ jobFailures, status }: Task): boolean =>
    jobFailures + (status?.localRestarts?.streak ?? 0) >= failuresMin;
  if (tasks.some((task) => isRunning(task) && !isFailing(task) && !lostWith(task)))
    return undefined;
  const task = tasks.find(isFailing) ?? tasks[0];
  if (task === undefined)
    return isWaiting(service)
      ? `it waits for ${namesText(service.dependencyStatus?.waitingFor ?? [])}`
      : 'it has no task';
  const node = lostWith(task);
  if (node !== undefined) return `task ${taskName(task)} is on node ${hostOf(node)}, which is down`;
  const reason = task.status?.localRestarts?.lastReason ?? lastEnded?.status?.error;
  return isFailing(task)
    ? `task ${taskName(task)} keeps failing${reason ? `: ${reason}` : ''}`
    : taskText(task);
}

function jobStuck(tx: ReadTransaction, service: Service, tally: TaskTally, nowMs: Ms): Verdict {
  const { runs = [], skippedAtMs = 0, lastStartAtMs = 0 } = service.jobStatus ?? {};
  if (service.isStopped) return { resolution: 'its stack was stopped' };
  const run = runs.find(isActive);
  if (run === undefined) return well;
  const name = service.spec?.name ?? '';
  const summary = `job ${name} makes no progress`;
  if (skippedAtMs > lastStartAtMs && skippedAtMs - run.startedAtMs >= overlapMaxMs)
    return {
      condition: {
        summary,
        cause: `run ${run.number} has been in progress since ${dateOf(run.startedAtMs)}, so later runs are skipped`,
        remedy: `see 'tsctl why ${name}' and 'tsctl service logs ${name}'`,
      },
    };
  const cause = obstacleOf(tx, service, tally);
  if (cause === undefined) return well;
  const recheckAtMs = tally.completedAtMs + completedWithinMs;
  if (recheckAtMs > nowMs) return { recheckAtMs };
  // A run that retries may be in its last, successful attempt.
  const isRetrying = tally.jobTasks.some(
    (task) => isRunning(task) && !isDown(tx.get('node', task.nodeId)),
  );
  const calmAtMs = tally.failedAtMs + calmAfterMs;
  if (isRetrying && calmAtMs <= nowMs) return well;
  const condition = { summary, cause, remedy: `see 'tsctl why ${name}'` };
  return { condition, recheckAtMs: isRetrying ? calmAtMs : Infinity };
}

export const judgeJob = (
  tx: ReadTransaction,
  service: Service,
  tally: TaskTally,
  nowMs: Ms,
): Verdicts => ({
  'job-failed': jobFailed(tx, service),
  'job-stuck': jobStuck(tx, service, tally, nowMs),
});
