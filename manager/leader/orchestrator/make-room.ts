/** With the automatic order, the old task of a slot stops first after all if the new one needs its place. Pure. */
import type { Ms } from '#lib';
import { TaskState } from '#proto';
import type { ContainerSpec, Service, Task } from '#proto';
import { ClusterView, place } from '#scheduler';
import { emptyPlan, never, stepOf } from './plan.ts';
import type { Plan, PlanContext } from './plan.ts';
import { desire, mayStillRun } from './plan-slot.ts';
import { membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import {
  createdAtMs,
  isRunning,
  isWaitingForNode,
  isWanted,
  stateOf,
} from '../../base/tasks/task-state.ts';

/** How long the scheduler has to find another place. */
const roomWaitMs: Ms = 5_000;

const noRoomMessage = 'replaced by an update: no node has room for both tasks';

/** Whether it fits only without `old`. A task that fits nowhere anyway must not stop one that serves. */
function needsPlaceOf(context: PlanContext, task: Task, old: Task): boolean {
  const node = context.node(old.nodeId);
  if (node === undefined || task.spec === undefined) return false;
  // The view knows no volumes.
  const bare = (container: ContainerSpec): ContainerSpec => ({ ...container, mounts: [] });
  const { containers, initContainers } = task.spec;
  const spec = {
    ...task.spec,
    containers: containers.map(bare),
    initContainers: initContainers.map(bare),
  };
  const fitsBeside = (others: readonly Task[]): boolean => {
    const view = new ClusterView();
    view.setNode(node);
    for (const other of others) view.setTask(other);
    const options = { nowMs: context.nowMs, isExplaining: false };
    return place(view, [{ ...task, spec }], options).placed.length > 0;
  };
  const all = [...(context.tasksOfNode?.(node.id) ?? [])];
  return !fitsBeside(all) && fitsBeside(all.filter(({ id }) => id !== old.id));
}

export function planRoom(context: PlanContext, service: Service, slots: readonly Slot[]): Plan {
  const steps = [];
  let recheckAtMs = never;
  for (const slot of slots) {
    if (slot.tasks.length < 2) continue;
    const members = membersOf(slot);
    const [old, task] = members.filter(isWanted);
    if (old === undefined || task === undefined || !isRunning(old)) continue;
    if (stateOf(task) >= TaskState.ASSIGNED) continue;
    const dueAtMs = createdAtMs(task) + roomWaitMs;
    const mustWait =
      !isWaitingForNode(task) ||
      task.nominatedNodeId !== '' ||
      members.some((one) => !isWanted(one) && mayStillRun(context, one));
    if (context.nowMs >= dueAtMs && !mustWait && needsPlaceOf(context, task, old))
      steps.push(stepOf(service, [desire(old, TaskState.SHUTDOWN, noRoomMessage)]));
    else {
      // Ever less often: the task has failed when it has had no node for two minutes.
      const atMs = Math.max(dueAtMs, 2 * context.nowMs - createdAtMs(task));
      recheckAtMs = Math.min(recheckAtMs, atMs);
    }
  }
  return { ...emptyPlan, steps, recheckAtMs };
}
