/** How often a slot was restarted, and why. */
import { shortId } from '#lib';
import { TaskStateNames } from '#proto';
import type { Task } from '#proto';
import { firstFailureOf } from '../../../leader/orchestrator/restart.ts';
import { isEndedByItself, stateOf } from '../../../base/tasks/task-state.ts';

/** The error of a task, or how it ended. */
export function errorOf(task: Task): string {
  const { status, stopReason } = task;
  const exit = status?.containers.find(({ exitCode }) => exitCode !== 0);
  if (stopReason !== '' && !isEndedByItself(task)) return stopReason;
  if (status?.error) return status.error;
  if (exit !== undefined) return `container ${exit.name} exited with code ${exit.exitCode}`;
  return status?.message || (TaskStateNames[stateOf(task)] ?? '').toLowerCase();
}

/** The failures in a row before this task. `slot`: oldest first. `isDelayed`: the task waits for its restart delay. */
export function restartDetails(
  task: Task,
  slot: readonly Task[],
  isDelayed: boolean,
): readonly string[] {
  const { restartCount } = task;
  if (restartCount === 0) return [];
  const before = slot.slice(0, slot.indexOf(task));
  const last = before.findLast(isEndedByItself);
  const first = firstFailureOf(before);
  const times = restartCount === 1 ? 'one failure' : `${restartCount} failures in a row`;
  const count = `${isDelayed ? 'restart back-off' : 'restarted'} after ${times}`;
  const details = [last === undefined ? count : `${count}; the last: ${errorOf(last)}`];
  if (first !== undefined && first !== last)
    details.push(
      `the first failure: ${errorOf(first)}; see 'tsctl service logs ${shortId(first.id)}'`,
    );
  return details;
}
