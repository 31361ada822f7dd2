/** Predicates on the state of a task. */
import { HealthState, TaskState, TaskStatus, hasFailedContainer } from '#proto';
import type { Task } from '#proto';

/** The observed state; NEW for a task without a status. */
export function stateOf(task: Task): TaskState {
  return task.status?.state ?? TaskState.NEW;
}

/** Has stopped: no container is left running. */
export function isStopped(task: Task): boolean {
  return stateOf(task) >= TaskState.COMPLETE;
}

/** Ended on its own, successfully or not, and not because the cluster stopped it. */
export function isEndedByItself(task: Task): boolean {
  // The exit of a preempted task is not its own failure.
  if (task.preemptedBy !== undefined) return false;
  const state = stateOf(task);
  return state === TaskState.COMPLETE || state === TaskState.FAILED || state === TaskState.REJECTED;
}

/** The cluster wants it to run, now or after a delay. */
export function isWanted(task: Task): boolean {
  return task.desiredState <= TaskState.COMPLETE;
}

/** Too many health checks of a container have failed: its node is stopping the task. */
function isUnhealthy({ spec, status }: Task): boolean {
  if (spec?.standalone !== undefined) return false;
  return status?.containers.some(({ health }) => health?.state === HealthState.UNHEALTHY) === true;
}

/** Too many readiness checks of a container have failed: the task gets no connections until one passes. */
export function isUnready({ status }: Task): boolean {
  const { UNHEALTHY } = HealthState;
  return status?.containers.some(({ readiness }) => readiness?.state === UNHEALTHY) === true;
}

/** RUNNING, and neither unhealthy, unready nor being restarted by its node: it serves clients. */
export function isRunning(task: Task): boolean {
  if (task.status?.localRestarts?.isStarting === true) return false;
  if (hasFailedContainer(task.spec, task.status)) return false;
  return stateOf(task) === TaskState.RUNNING && !isUnhealthy(task) && !isUnready(task);
}

/** The most ends in a row of a container that is being restarted inside the task; 0 if none is. */
export function crashStreakOf({ status }: Task): number {
  const streaks = status?.containers.map(({ restarts }) =>
    restarts?.isPending ? restarts.streak : 0,
  );
  return Math.max(0, ...(streaks ?? []));
}

/** It has ended by itself, or one of its containers has and is being restarted. */
export const hasCrashed = (task: Task): boolean => isEndedByItself(task) || crashStreakOf(task) > 0;

/** Assigned to a node and not known to have stopped. */
export function isOnNode(task: Task): boolean {
  const state = stateOf(task);
  return state >= TaskState.ASSIGNED && state < TaskState.COMPLETE;
}

/** Creation time, ms since the epoch. */
export function createdAtMs(task: Task): number {
  return task.meta?.createdAtMs ?? 0;
}

/** Time of the last state change, ms since the epoch. */
export function changedAtMs(task: Task): number {
  return task.status?.changedAtMs ?? 0;
}

/** A copy of the status with these changes. */
export function statusWith({ status }: Task, changes: Partial<TaskStatus>): TaskStatus {
  return status === undefined ? TaskStatus.create(changes) : { ...status, ...changes };
}

/** Whether the scheduler is trying to place the task. */
export function isWaitingForNode(task: Task): boolean {
  return stateOf(task) === TaskState.PENDING && isWanted(task);
}
