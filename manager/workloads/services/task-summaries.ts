/** Sums up the tasks of a service or a node, over several turns of the event loop: pass an immutable image. */
import type { Pacer } from '#lib';
import { NodeState, NodeSummary, ServiceSummary, TaskState, reservationsOf } from '#proto';
import type { Service, Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { TaskComparer } from '../../base/tasks/task-comparer.ts';
import {
  changedAtMs,
  isEndedByItself,
  isOnNode,
  isRunning,
  isWaitingForNode,
  isWanted,
  stateOf,
} from '../../base/tasks/task-state.ts';
import { countTasks } from './service-counts.ts';
import { unscoped } from '../../store/unscoped.ts';

const withoutSpec = (task: Task | undefined): Task | undefined =>
  task && { ...task, spec: undefined, labels: {}, volumes: [] };

export async function summariseService(
  image: ReadTransaction,
  service: Service,
  pacer: Pacer,
  signal: AbortSignal,
): Promise<ServiceSummary> {
  const { running, desired, completed } = await countTasks(image, service, pacer, signal);
  const counts = { running, desired, completed, pending: 0, outdated: 0, failed: 0, lost: 0 };
  const isDown = (id: string): boolean => image.get('node', id)?.status?.state === NodeState.DOWN;
  // Redacted specs look the same if only their values differ.
  const all = unscoped(image);
  const comparer = new TaskComparer(all.get('service', service.id) ?? service, (id) =>
    all.get('node', id),
  );
  const isOutdated = (task: Task): boolean =>
    task.specVersion !== service.specVersion &&
    comparer.isOutdated(all.get('task', task.id) ?? task);
  let pending: Task | undefined;
  let failed: Task | undefined;
  for (const task of image.tasksOfService(service.id)) {
    if (pacer.shouldYield()) await pacer.yield(signal);
    if (isWaitingForNode(task)) {
      counts.pending++;
      pending ??= task;
    } else if (isEndedByItself(task) && stateOf(task) !== TaskState.COMPLETE) {
      counts.failed++;
      if (failed === undefined || changedAtMs(task) > changedAtMs(failed)) failed = task;
    } else if (isWanted(task) && isOnNode(task) && isDown(task.nodeId)) counts.lost++;
    else if (isWanted(task) && isRunning(task) && isOutdated(task)) counts.outdated++;
  }
  const examples = { pendingTask: withoutSpec(pending), failedTask: withoutSpec(failed) };
  return ServiceSummary.create({ id: service.id, ...counts, ...examples });
}

export async function summariseNode(
  image: ReadTransaction,
  id: string,
  pacer: Pacer,
  signal: AbortSignal,
): Promise<NodeSummary> {
  const sums = { tasks: 0, running: 0, reservedCpuNano: 0, reservedMemoryBytes: 0 };
  for (const task of image.tasksOfNode(id)) {
    if (pacer.shouldYield()) await pacer.yield(signal);
    if (!isOnNode(task)) continue;
    const reserved = reservationsOf(task.spec);
    sums.tasks++;
    if (isRunning(task)) sums.running++;
    sums.reservedCpuNano += reserved?.cpuNano ?? 0;
    sums.reservedMemoryBytes += reserved?.memoryBytes ?? 0;
  }
  return NodeSummary.create({ id, ...sums });
}
