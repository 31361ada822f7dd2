import { UpdateState } from '#proto';
import type { Service, Task } from '#proto';

/** An update whose tasks were not scheduled in time: the only way an update can fail in a simulation. */
export interface FailedUpdate {
  /** Otherwise the service is rolled back. */
  readonly isPaused: boolean;
  /** Tasks without a node, and why. */
  readonly count: number;
  readonly reason: string;
}

/** Undefined unless the update of the service has just failed. `waiting`: all tasks without a node. */
export function failedUpdate(
  { id, updateStatus }: Service,
  waiting: Iterable<Task>,
  reasonOf: (taskId: string) => string | undefined,
): FailedUpdate | undefined {
  const state = updateStatus?.canary === undefined ? updateStatus?.state : UpdateState.NONE;
  const isPaused = state === UpdateState.PAUSED || state === UpdateState.ROLLBACK_PAUSED;
  if (!isPaused && state !== UpdateState.ROLLBACK_STARTED) return undefined;
  const tasks = [...waiting].filter(({ serviceId }) => serviceId === id);
  const [first] = tasks;
  return first && { isPaused, count: tasks.length, reason: reasonOf(first.id) ?? '' };
}
