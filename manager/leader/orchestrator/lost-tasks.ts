/**
 * Tasks on DOWN nodes. A desired state cannot be taken back, so such a task is not stopped at once: it is marked as lost,
 * and its replacement is created with the desired state READY. Once the replacement is prepared, one step stops the lost
 * task and starts the new one. If the node returns first, the replacement is removed and the task runs on. Pure.
 */
import type { Ms } from '#lib';
import { Availability, NodeState, TaskState } from '#proto';
import type { Node, Service, Task } from '#proto';
import { acceptsTask } from '#scheduler';
import { never } from './plan.ts';
import type { PlanContext } from './plan.ts';
import {
  acceptsEmptyVolume,
  acceptsStandby,
  keepsAddresses,
} from '../../base/tasks/service-config.ts';
import { TaskComparer } from '../../base/tasks/task-comparer.ts';
import { stateOf } from '../../base/tasks/task-state.ts';
import { lossDelayMs } from '../../volumes/plan-volume.ts';

/** Until when a task that is due for replacement may still run on if its DOWN node returns; 0 = it is stopped now. */
export function keptUntilMs(context: PlanContext, service: Service, task: Task, node: Node): Ms {
  const isKept =
    context.keepsLostTasks === true &&
    stateOf(task) >= TaskState.STARTING &&
    task.slot > 0 &&
    // A run counts its tasks, for its concurrency and its failures.
    task.jobRun === 0 &&
    // Its node has stopped it by now.
    task.spec?.isAtMostOne !== true &&
    node.spec?.availability !== Availability.DRAIN &&
    context.volumeVerdict?.(task) !== 'gone' &&
    !new TaskComparer(service, (id) => context.node(id)).isOutdated(task);
  if (!isKept) return 0;
  const givesUpData =
    task.volumes.length > 0 && (acceptsEmptyVolume(service) || acceptsStandby(service));
  return givesUpData ? (node.status?.changedAtMs ?? 0) + lossDelayMs : never;
}

/** Whether the replacement takes over the task's addresses, so that it cannot be prepared while the task is kept. */
export function passesAddresses(service: Service, { networks, slot, spec }: Task): boolean {
  const isFixed = spec?.networks.some(({ addresses }) => addresses.length >= slot) === true;
  return networks.length > 0 && (isFixed || keepsAddresses(service, slot));
}

/** Whether its volumes or its placement rules leave the task no other node. */
export function isBoundToNode(context: PlanContext, task: Task): boolean {
  if (task.volumes.length > 0 && context.volumeVerdict?.(task) !== undefined) return true;
  const free = { ...task, nodeId: '' };
  for (const node of context.nodes())
    if (node.status?.state === NodeState.READY && acceptsTask(node, free)) return false;
  return true;
}

/** Whether the replacement can start, or lacks an address, which the lost task has to free in a full network. */
export function isPreparationOver(task: Task): boolean {
  const state = stateOf(task);
  return state === TaskState.READY || (state === TaskState.NEW && Boolean(task.status?.error));
}

/** The tasks that were created to replace the lost one. None of them has started. */
export function replacementsOf(lost: Task, members: readonly Task[]): readonly Task[] {
  const lostAt = members.indexOf(lost);
  return members.filter(
    ({ desiredState }, at) =>
      desiredState === TaskState.READY || (at > lostAt && desiredState === TaskState.SHUTDOWN),
  );
}
