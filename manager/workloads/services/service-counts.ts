import type { Pacer } from '#lib';
import { NodeState, ServiceCounts, TaskState, replicasOf } from '#proto';
import type { Service, Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { slotKeyOf } from '../../base/tasks/slot.ts';
import { isRunning } from '../../base/tasks/task-state.ts';

/** Whether the task has finished and was replaced: shown only when history is requested. */
export function isHistory(task: Task): boolean {
  const state = task.status?.state ?? TaskState.NEW;
  return task.desiredState > TaskState.RUNNING && state >= TaskState.COMPLETE;
}

/** Tasks counted per turn of the event loop. */
export const countSlice = { itemsMax: 5_000, bytesMax: Infinity } as const;

/**
 * `running` counts running tasks that should run, on nodes that are not DOWN; `desired` is the number of
 * replicas, or of tasks that should run for a global service and for jobs. For a job, only the latest run is counted.
 * O(tasks of the service), over several turns of the event loop: pass an immutable image.
 */
export async function countTasks(
  image: ReadTransaction,
  service: Service,
  pacer: Pacer,
  signal?: AbortSignal,
): Promise<ServiceCounts> {
  let running = 0;
  /** Counts slots (nodes for a global service), because a start-first update runs two tasks in one slot. */
  const wanted = new Set<string>();
  let completed = 0;
  const run = service.jobStatus?.lastRun ?? 0;
  /** A job's completed slots. */
  const done = new Set<string>();
  for (const task of image.tasksOfService(service.id)) {
    if (pacer.shouldYield()) await pacer.yield(signal);
    if (task.jobRun !== run) continue;
    const state = task.status?.state ?? TaskState.NEW;
    const isWanted = task.desiredState <= TaskState.COMPLETE;
    if (isWanted && state <= TaskState.RUNNING) wanted.add(slotKeyOf(task));
    if (state === TaskState.COMPLETE && (run === 0 || !done.has(slotKeyOf(task)))) completed++;
    if (state === TaskState.COMPLETE && run > 0) done.add(slotKeyOf(task));
    if (!isWanted || !isRunning(task)) continue;
    if (image.get('node', task.nodeId)?.status?.state !== NodeState.DOWN) running++;
  }
  const mode = service.spec?.mode;
  const replicas = mode?.kind === 'replicated' ? replicasOf(service) : wanted.size;
  const desired = service.isRemoving || service.isStopped ? 0 : replicas;
  return ServiceCounts.create({ serviceId: service.id, running, desired, completed });
}
