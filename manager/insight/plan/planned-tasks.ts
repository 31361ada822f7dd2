/** Which tasks start and stop because of a change, and where. */
import { PlannedTask, PlannedTaskKind, TaskState } from '#proto';
import type { Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import type { SimulatedCluster } from '../simulate/index.ts';
import { TaskComparer } from '../../tasks/task-comparer.ts';
import { bySuccession, slotKeyOf } from '../../tasks/slot.ts';
import { isStopped, isWanted, stateOf } from '../../tasks/task-state.ts';

/** By slot: the newest task that should run and has a node, or else the newest one. */
type TasksBySlot = ReadonlyMap<string, Task>;

function isBehind(known: Task, task: Task): boolean {
  if ((known.nodeId === '') !== (task.nodeId === '')) return known.nodeId === '';
  return bySuccession(known, task) < 0;
}

function tasksBySlot(tasks: Iterable<Task>): TasksBySlot {
  const bySlot = new Map<string, Task>();
  for (const task of tasks) {
    const isCompleted = stateOf(task) === TaskState.COMPLETE;
    if (!isWanted(task) || (isStopped(task) && !isCompleted)) continue;
    const key = slotKeyOf(task);
    const known = bySlot.get(key);
    if (known === undefined || isBehind(known, task)) bySlot.set(key, task);
  }
  return bySlot;
}

const names = new Intl.Collator('en', { numeric: true });

/** What has happened to tasks in the settled cluster since `before`. Sorted by name. */
export function plannedTasks(
  before: ReadTransaction,
  cluster: SimulatedCluster,
): readonly PlannedTask[] {
  const planned: PlannedTask[] = [];
  for (const id of cluster.changedServices) {
    const old = tasksBySlot(before.tasksOfService(id));
    const next = tasksBySlot(cluster.tasks.ofService(id));
    for (const key of new Set([...old.keys(), ...next.keys()])) {
      const one = compare(cluster, old.get(key), next.get(key));
      if (one !== undefined) planned.push(one);
    }
  }
  return planned.sort((a, b) => names.compare(a.name, b.name));
}

function compare(
  cluster: SimulatedCluster,
  old: Task | undefined,
  next: Task | undefined,
): PlannedTask | undefined {
  const task = next ?? old;
  if (task === undefined || (next === undefined && isStopped(task))) return undefined;
  const isSame = old?.id === next?.id;
  const isOpen = isSame && !cluster.isSettled && isOutdated(cluster, task);
  // A task that is already pending may be assigned a node.
  if (isSame && !isOpen && old?.nodeId === next?.nodeId) return undefined;
  const hostname = (id: string): string => cluster.nodes.get(id)?.description?.hostname || id;
  const { STARTED, REPLACED, STOPPED } = PlannedTaskKind;
  const isStart = old === undefined || (isSame && !isOpen);
  const place = task.slot > 0 ? String(task.slot) : hostname(task.nodeId);
  const victim = old && cluster.tasks.get(old.id);
  return PlannedTask.create({
    kind: isStart ? STARTED : next === undefined ? STOPPED : REPLACED,
    serviceName: task.serviceName,
    name: `${task.serviceName}.${place}`,
    taskId: old?.id ?? '',
    fromHostname: old === undefined ? '' : hostname(old.nodeId),
    toHostname: next === undefined || isOpen ? '' : hostname(next.nodeId),
    preemptedFor: victim?.preemptedBy?.taskName ?? '',
    isOpen,
    isLikely: cluster.isLikely(task) || (victim !== undefined && cluster.isLikely(victim)),
  });
}

function isOutdated(cluster: SimulatedCluster, task: Task): boolean {
  const service = cluster.services.get(task.serviceId);
  return (
    service !== undefined &&
    new TaskComparer(service, (id) => cluster.nodes.get(id)).isOutdated(task)
  );
}
