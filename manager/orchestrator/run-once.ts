/** Services that are not jobs but run once: their restart policy lets a task that has completed rest. Pure. */
import { RestartCondition, TaskState, UpdateState, UpdateStatus } from '#proto';
import type { Service, Task } from '#proto';
import { isSkipped } from '../tasks/halted.ts';
import { isJob } from '../tasks/job-config.ts';
import { bySuccession, slotKeyOf } from '../tasks/slot.ts';
import { TaskComparer } from '../tasks/task-comparer.ts';
import { stateOf } from '../tasks/task-state.ts';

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

/** The service after a rollback to a spec that has already run: it does not run again until its tasks change. */
export function withSkippedRollback(service: Service): Service {
  const { specVersion, updateStatus } = service;
  return {
    ...service,
    skippedVersion: specVersion,
    updateStatus: UpdateStatus.create({
      ...updateStatus,
      state: UpdateState.ROLLBACK_COMPLETED,
      completedAtMs: updateStatus?.startedAtMs ?? 0,
      message: 'rollback completed: the service has already run with this spec',
      specVersion,
    }),
  };
}
