/**
 * While a node has no managers, it restarts its tasks that ended, by their restart policy. A task fails and is released as
 * always; if the managers have not replaced it, it then starts again with the same id, addresses and logs. Pure.
 */
import type { Ms } from '#lib';
import { containerRestartCount, fullDelayMs, restartConfigOf, stableAfterMs } from '#proto';
import { LocalRestarts, MountKind, RestartCondition, TaskState, TaskStatus } from '#proto';
import type { RestartConfig, Task } from '#proto';
import type { Step } from './steps.ts';
import type { TaskView } from './task-record.ts';
import { containersOf, isFinal } from './task-spec.ts';

/** Maximum number of times that are kept for the policy's window. */
const endsMax = 64;
/** Maximum length of a reason, in characters: managers limit the size of a status. */
const reasonLengthMax = 200;
const writerPauseMs: Ms = 1_000;

/** For a finished task that holds nothing on the host; undefined = it stays as it is. */
export function restartStep(view: TaskView, nowMs: Ms): Step | undefined {
  const { task, status } = view;
  // Jobs are left to the managers: a job whose exit status was lost may have completed.
  if (view.aloneAtMs === Infinity || task.desiredState !== TaskState.RUNNING) return undefined;
  const config = restartConfigOf(task.spec);
  if (!isRestarted(view, config) || view.isSuperseded) return undefined;
  if (nowMs < view.aloneAtMs) return { kind: 'wait', untilMs: view.aloneAtMs };
  const obstacle = obstacleOf(task);
  if (obstacle !== undefined) {
    const message = `not restarted without managers: ${obstacle}`;
    return status.message === message ? undefined : { kind: 'leave', message };
  }
  const streak = streakOf(view, config);
  const dueAtMs = view.endedAtMs + fullDelayMs(config, streak);
  if (nowMs < dueAtMs) return { kind: 'wait', untilMs: dueAtMs };
  if (view.busyMount !== '') return { kind: 'wait', untilMs: nowMs + writerPauseMs };
  return { kind: 'restart', status: restartedStatus(status, streak) };
}

function isRestarted({ task, status }: TaskView, config: RestartConfig): boolean {
  const { condition, attemptsMax, windowMs } = config;
  if (condition === RestartCondition.NONE) return false;
  const isFailed = status.state === TaskState.FAILED || status.state === TaskState.REJECTED;
  const isComplete = status.state === TaskState.COMPLETE;
  if (!isFailed && !(isComplete && condition === RestartCondition.ANY)) return false;
  const sinceMs = windowMs > 0 ? status.changedAtMs - windowMs : -1;
  const earlier = (task.meta?.createdAtMs ?? 0) > sinceMs ? task.restartCount : 0;
  const { count, endedAtMs } = status.localRestarts ?? LocalRestarts.create();
  const own = windowMs > 0 ? endedAtMs.filter((atMs) => atMs > sinceMs).length : count;
  return attemptsMax === 0 || earlier + own < attemptsMax;
}

/**
 * The node cannot tell a lost quorum from being cut off. In the second case the slot may have a new task elsewhere: on the
 * same mounted storage, on a restored backup or on an empty volume.
 */
function obstacleOf(task: Task): string | undefined {
  if (task.spec?.isAtMostOne === true) return 'the slot may have only one task (--at-most-one)';
  // Not compared by name, which may be a template.
  const isWriter = containersOf(task).some(({ spec }) =>
    spec.mounts.some(({ kind, isReadOnly }) => kind === MountKind.CLUSTER && !isReadOnly),
  );
  return isWriter ? 'it writes to a cluster volume, which may be in use elsewhere' : undefined;
}

/** Failures in a row, including this one. */
function streakOf({ task, status, ranMs }: TaskView, config: RestartConfig): number {
  const before = status.localRestarts?.streak ?? task.restartCount;
  return ranMs >= stableAfterMs(config, before) ? 1 : before + 1;
}

function restartedStatus(ended: TaskStatus, streak: number): TaskStatus {
  return TaskStatus.create({
    state: TaskState.STARTING,
    message: 'restarting',
    runningAtMs: ended.runningAtMs,
    localRestarts: countRestart(ended, streak),
  });
}

/** Adds a restart, whose reason and time are those of the status. */
export function countRestart(ended: TaskStatus, streak: number): LocalRestarts {
  const before = ended.localRestarts ?? LocalRestarts.create();
  const reason = ended.error.slice(0, reasonLengthMax) || 'exited with code 0';
  return LocalRestarts.create({
    count: before.count + 1,
    firstReason: before.firstReason || reason,
    lastReason: reason,
    endedAtMs: [...before.endedAtMs, ended.changedAtMs].slice(-endsMax),
    streak,
    ranMs: before.ranMs,
  });
}

/** A new task is saved before the desired state of the one that it replaces, which may therefore be lost in a crash. */
export const supersedes = (other: Task, task: Task): boolean =>
  other.serviceId === task.serviceId &&
  other.slot === task.slot &&
  other.desiredState === TaskState.RUNNING &&
  (other.meta?.createdAtMs ?? 0) > (task.meta?.createdAtMs ?? 0);

/** For the managers a state never goes down: a task that has been RUNNING stays so while it starts again. */
export function reportedStatus(status: TaskStatus): TaskStatus {
  const { state, localRestarts, runningAtMs } = status;
  if (localRestarts === undefined || state >= TaskState.RUNNING || runningAtMs === 0) return status;
  const starting = { ...localRestarts, isStarting: true };
  return { ...status, state: TaskState.RUNNING, localRestarts: starting };
}

/**
 * Whether a restarted task still runs although the managers had stored its end before they were lost. They do not wait
 * for it to stop before they start the next one, which may use the same files. The tasks of a standalone container always do.
 */
export const isOverdue = ({ task, status, isDropped, containers }: TaskView): boolean =>
  ((status.localRestarts?.count ?? 0) > containerRestartCount(status) ||
    task.spec?.standalone !== undefined) &&
  (isFinal(status.state) || isDropped) &&
  containers.values().some(({ phase }) => phase === 'running' || phase === 'created');
