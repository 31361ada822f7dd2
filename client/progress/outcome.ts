/** Decides whether a task, or an update of a service, has finally succeeded or failed. */
import { RestartCondition, TaskState, UpdateState } from '#proto';
import type { RestartPolicy, Task } from '#proto';

export interface PlaceView {
  /** "2/3" for the second of three replicas, or the node name for a global service. */
  readonly label: string;
  /** "running", "preparing", ...; "new" before there is a task. */
  readonly state: string;
  /** Why it is not running: the error of this task or of the previous one. */
  readonly error: string;
  readonly isDone: boolean;
  /** It failed and will not be restarted. */
  readonly isLost: boolean;
  /** Why a task has failed to listen on the port of a route, since the service was changed. */
  readonly routeError?: string;
}

export interface ConvergenceView {
  readonly exists: boolean;
  readonly done: number;
  readonly desired: number;
  readonly places: readonly PlaceView[];
  /** All tasks are running and no update is in progress. */
  readonly isSettled: boolean;
  /** Why the service will not converge: a paused or reverted update, or tasks that are not restarted. */
  readonly failure: string | undefined;
  /** The update status message, if it is about this spec. */
  readonly updateMessage: string;
  /** The update has replaced its canary tasks and is waiting to be promoted. */
  readonly isWaiting?: boolean;
  /** Names of the dependencies that the service is waiting for. */
  readonly waitingFor?: readonly string[];
  /** For jobs and services without tasks: what to print when it is settled, which is final. */
  readonly endText?: string;
}

const stateOf = (task: Task): TaskState => task.status?.state ?? TaskState.NEW;

/** Whether the task completed successfully and is not meant to run forever. */
export function hasSucceeded(task: Task, restart: RestartPolicy | undefined): boolean {
  const condition = restart?.condition ?? RestartCondition.ANY;
  return stateOf(task) === TaskState.COMPLETE && condition !== RestartCondition.ANY;
}

/** Why the task does not run; '' if there is no reason yet. Call this only for tasks that should run forever. */
export function reasonOf(task: Task): string {
  const isComplete = stateOf(task) === TaskState.COMPLETE;
  const ended = isComplete ? 'the command exited: a service needs a long-running command' : '';
  return task.status?.error || ended;
}

const exitedStates: ReadonlySet<TaskState> = new Set([
  TaskState.COMPLETE,
  TaskState.FAILED,
  TaskState.REJECTED,
]);

/**
 * Whether the newest task of a slot has ended and the restart policy does not allow another one. `tasks`: the known tasks
 * of the slot. Older ones may have been removed, so the restart count of the task is checked, too.
 */
export function isGivenUp(
  newest: Task,
  tasks: readonly Task[],
  restart: RestartPolicy | undefined,
): boolean {
  if (!exitedStates.has(stateOf(newest))) return false;
  if (restart?.condition === RestartCondition.NONE) return true;
  const attemptsMax = restart?.attemptsMax ?? 0;
  if (attemptsMax === 0) return false;
  const ended = tasks.filter((task) => exitedStates.has(stateOf(task))).length;
  return newest.restartCount >= attemptsMax || ended > attemptsMax;
}

/** Why the update has failed; undefined if it can still succeed. */
export function failureOf(
  state: UpdateState,
  message: string,
  places: readonly PlaceView[],
  isRollback: boolean,
): string | undefined {
  if (state === UpdateState.PAUSED) return `update paused: ${message}`;
  if (state === UpdateState.ROLLBACK_PAUSED) return `rollback paused: ${message}`;
  if (state === UpdateState.ROLLBACK_COMPLETED && !isRollback) return `rolled back: ${message}`;
  // An update has a failure action of its own.
  const deaf = places.find(({ routeError }) => routeError !== undefined);
  if (state === UpdateState.NONE && deaf !== undefined) return `${deaf.label}: ${deaf.routeError}`;
  const lost = places.filter((place) => place.isLost);
  const isOpen = places.some((place) => !place.isLost && !place.isDone);
  if (lost.length === 0 || isOpen) return undefined;
  const [first] = lost;
  return (
    `${lost.length} of ${places.length} tasks failed and will not be restarted: ` +
    `${first?.label}: ${first?.error || first?.state}`
  );
}
