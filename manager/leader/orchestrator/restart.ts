/**
 * Restart policy: whether and when a slot gets a new task after its last one ended. Computed from
 * stored tasks, so that a new leader continues where the old one stopped.
 */
import { backoffMs } from '#lib';
import type { Ms, Random } from '#lib';
import { RestartCondition, TaskState, isStoppedForVolume, stableAfterMs } from '#proto';
import type { Task } from '#proto';
import { restartConfigOf } from '../../base/tasks/service-config.ts';
import type { RestartConfig } from '../../base/tasks/service-config.ts';
import { changedAtMs, createdAtMs, isEndedByItself, stateOf } from '../../base/tasks/task-state.ts';

/** Random share of a delay, so that tasks that failed together do not restart together. */
const jitter = 0.1;
/** As in Docker. */
const standaloneStableMs: Ms = 10_000;

export type RestartDecision =
  /** No new task until the service changes. */
  | { readonly kind: 'leave' }
  | { readonly kind: 'restart'; readonly delayMs: Ms; readonly restartCount: number };

/** When the task started running, as far as known. */
export function ranSinceMs(task: Task): Ms {
  return task.status?.runningAtMs || Math.max(createdAtMs(task), task.runNotBeforeMs);
}

/** When the task's restart delay expires; 0 = it has none, or the expiry was set by a clock that was ahead. */
export function delayedUntilMs({ spec, runNotBeforeMs }: Task, nowMs: Ms): Ms {
  const { delayMaxMs } = restartConfigOf(spec);
  return runNotBeforeMs > nowMs + delayMaxMs * (1 + jitter) ? 0 : runNotBeforeMs;
}

/** Whether the task ran long enough to reset the restart count. */
function wasStable(task: Task, config: RestartConfig): boolean {
  // It started, but no health check has passed.
  if (!task.status?.runningAtMs) return false;
  const ranMs = changedAtMs(task) - ranSinceMs(task);
  if (task.spec?.standalone !== undefined) return ranMs >= standaloneStableMs;
  return ranMs >= stableAfterMs(config, task.restartCount);
}

/**
 * Restart count of the successor of `last`, which ended on its own: the number of failures in a
 * row.
 */
function nextRestartCount(last: Task, config: RestartConfig): number {
  return wasStable(last, config) ? 1 : last.restartCount + 1;
}

/** The failure with which the slot's current run of failures began, if it has one. `members`: oldest first. */
export function firstFailureOf(members: readonly Task[]): Task | undefined {
  const last = members.at(-1);
  if (last === undefined || (last.restartCount === 0 && !isEndedByItself(last))) return undefined;
  return members.findLast(
    (task) => isEndedByItself(task) && nextRestartCount(task, restartConfigOf(task.spec)) === 1,
  );
}

export function restartDelayOf(config: RestartConfig, restartCount: number, random: Random): Ms {
  const options = { baseMs: config.delayMs, maxMs: config.delayMaxMs, jitter };
  return Math.round(backoffMs(options, Math.max(0, restartCount - 1), random));
}

/** Restart attempts of the same version within the window that ends with `last`. */
function attemptCount(tasks: readonly Task[], last: Task, config: RestartConfig): number {
  const sinceMs = config.windowMs > 0 ? changedAtMs(last) - config.windowMs : -1;
  const same = tasks.filter(({ specVersion }) => specVersion === last.specVersion);
  const ended = same.filter((task) => isEndedByItself(task) && changedAtMs(task) > sinceMs);
  const byNodes = same
    .flatMap(({ status }) => status?.localRestarts ?? [])
    .map(({ count, endedAtMs }) =>
      config.windowMs > 0 ? endedAtMs.filter((atMs) => atMs > sinceMs).length : count,
    );
  return byNodes.reduce((sum, count) => sum + count, ended.length);
}

/** Whether a task that ended on its own gets no successor. `tasks`: all tasks of its slot. */
export function isGivenUp(tasks: readonly Task[], last: Task, config: RestartConfig): boolean {
  const { condition, attemptsMax } = config;
  if (last.preemptedBy !== undefined) return false;
  if (isStoppedForVolume(last) && !isEndedByItself(last)) return false;
  if (condition === RestartCondition.NONE) return true;
  if (condition === RestartCondition.ON_FAILURE && stateOf(last) === TaskState.COMPLETE)
    return true;
  return (
    isEndedByItself(last) && attemptsMax > 0 && attemptCount(tasks, last, config) > attemptsMax
  );
}

/**
 * Decides whether to restart a slot whose newest task `last` has ended or is being stopped. `tasks`: all tasks
 * of the slot, including `last`.
 */
export function decideRestart(
  tasks: readonly Task[],
  last: Task,
  config: RestartConfig,
  random: Random,
): RestartDecision {
  if (isGivenUp(tasks, last, config)) return { kind: 'leave' };
  // Preempted, stopped by the cluster or lost with its node: not a failure of the task.
  if (!isEndedByItself(last))
    return { kind: 'restart', delayMs: 0, restartCount: last.restartCount };
  const restartCount = nextRestartCount(last, config);
  return { kind: 'restart', delayMs: restartDelayOf(config, restartCount, random), restartCount };
}
