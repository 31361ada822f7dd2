/** Services that are not jobs but run once: their restart policy lets a task that has completed rest. Pure. */
import { RestartCondition, TaskState, UpdateState, UpdateStatus } from '#proto';
import type { Service, Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { isKnownToAll } from '../../store/version-gate.ts';
import { isSkipped } from '../../base/tasks/halted.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { bySuccession, slotKeyOf } from '../../base/tasks/slot.ts';
import { TaskComparer } from '../../base/tasks/task-comparer.ts';
import { stateOf } from '../../base/tasks/task-state.ts';

/** Whether the newest task with the service's spec has completed in each slot. `tasks`: all of the service's tasks. */
export function hasFinished(service: Service, tasks: Iterable<Task>): boolean {
  const condition = service.spec?.task?.restart?.condition ?? RestartCondition.ANY;
  if (isJob(service) || condition === RestartCondition.ANY) return false;
  if (isSkipped(service)) return true;
  const comparer = new TaskComparer(service, () => undefined);
  const own = [...tasks].filter(
    (task) => task.desiredState < TaskState.REMOVE && !comparer.isOutdated(task),
  );
  const newest = new Map(own.sort(bySuccession).map((task) => [slotKeyOf(task), task]));
  return newest.size > 0 && newest.values().every((task) => stateOf(task) === TaskState.COMPLETE);
}

/**
 * The service after a rollback. If the restored spec has already run, it does not run again until its tasks change.
 * `isFinished`: that is known, though the tasks that show it may be gone.
 */
export function withoutSecondRun(
  tx: ReadTransaction,
  service: Service,
  isFinished = false,
): Service {
  const { id, specVersion, updateStatus } = service;
  if (!isKnownToAll(tx, 'Service.skippedVersion')) return service;
  if (!isFinished && !hasFinished(service, tx.tasksOfService(id))) return service;
  return {
    ...service,
    skippedVersion: specVersion,
    dependencyStatus: undefined,
    updateStatus: UpdateStatus.create({
      ...updateStatus,
      state: UpdateState.ROLLBACK_COMPLETED,
      completedAtMs: updateStatus?.startedAtMs ?? 0,
      message: `${updateStatus?.message ?? 'rollback'}; the restored spec has already run`,
      specVersion,
    }),
  };
}
