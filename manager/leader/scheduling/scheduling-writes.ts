/**
 * Writes of the scheduler. Each one rechecks the task and node within its transaction and is
 * skipped if it no longer applies; the next pass decides again.
 */
import type { Ms, Random } from '#lib';
import { TaskState } from '#proto';
import type { Node, Task } from '#proto';
import { acceptsTask, priorityOf } from '#scheduler';
import type { Placement } from '#scheduler';
import { clusterVolumesOf } from '#spec/template/task-templates';
import { mention } from '../../base/tasks/mentions.ts';
import { isOnNode, isWanted, stateOf, statusWith } from '../../base/tasks/task-state.ts';
import type { WriteTransaction } from '../../store/types.ts';
import { DisruptionBudgets } from '../../base/tasks/disruption-budgets.ts';
import { assignVolumes } from '../../volumes/assign-volumes.ts';
import type { PlannedPreemption } from './attempt.ts';
import { isPending } from './scheduling-state.ts';

export type SchedulingWrite =
  | { readonly kind: 'assign'; readonly placement: Placement }
  | { readonly kind: 'preempt'; readonly preemption: PlannedPreemption }
  /** Why the task is pending; `isUnnominated`: also clears its nomination. */
  | {
      readonly kind: 'explain';
      readonly taskId: string;
      readonly explanation: string;
      readonly isUnnominated: boolean;
    }
  /** The task was never assigned and is no longer needed. */
  | { readonly kind: 'end'; readonly taskId: string };

/** The state the decisions were based on. */
export interface WriteContext {
  readonly nowMs: Ms;
  /** The node at the time of the decision. */
  readonly decidedOn: (nodeId: string) => Node | undefined;
  /** For ids of new volumes. */
  readonly random: Random;
}

export function applyWrite(
  tx: WriteTransaction,
  write: SchedulingWrite,
  context: WriteContext,
): void {
  switch (write.kind) {
    case 'assign':
      assign(tx, write.placement, context);
      return;
    case 'preempt':
      preempt(tx, write.preemption, context);
      return;
    case 'explain': {
      const task = tx.get('task', write.taskId);
      if (task === undefined || stateOf(task) >= TaskState.ASSIGNED) return;
      const status = statusWith(task, {
        error: write.explanation,
        awaitsVolume: awaitsVolume(tx, task) || undefined,
      });
      const nominatedNodeId = write.isUnnominated ? '' : task.nominatedNodeId;
      tx.update('task', { ...task, nominatedNodeId, status });
      return;
    }
    case 'end':
      end(tx, write.taskId, context);
  }
}

const awaitsVolume = (tx: WriteTransaction, task: Task): boolean =>
  clusterVolumesOf(task).some((name) => tx.byName('volume', name)?.operation?.isStopping === true);

/**
 * The task, if it is still pending and the node still passes the static filters; otherwise
 * undefined.
 */
function validTask(
  tx: WriteTransaction,
  taskId: string,
  nodeId: string,
  { decidedOn }: WriteContext,
): Task | undefined {
  const task = tx.get('task', taskId);
  if (task === undefined || !isPending(task) || !isWanted(task)) return undefined;
  const node = tx.get('node', nodeId);
  const before = decidedOn(nodeId);
  if (node === undefined || before === undefined) return undefined;
  // The view may lag behind committed entries: check the node as stored here.
  const isChanged = before.meta?.version !== node.meta?.version;
  return isChanged && !acceptsTask(node, task) ? undefined : task;
}

function assign(tx: WriteTransaction, placement: Placement, context: WriteContext): void {
  const { nodeId } = placement;
  const task = validTask(tx, placement.task.id, nodeId, context);
  if (task === undefined) return;
  const volumes = assignVolumes(tx, task, nodeId, context);
  if (volumes === undefined) return;
  const status = statusWith(task, {
    state: TaskState.ASSIGNED,
    changedAtMs: context.nowMs,
    message: 'assigned to a node',
    error: '',
    awaitsVolume: undefined,
  });
  const assignedAtMs = context.nowMs;
  tx.update('task', { ...task, nodeId, nominatedNodeId: '', assignedAtMs, volumes, status });
}

/** E.g. "web.3", or "web.<node id>" for a task of a global service. */
function nameOf(task: Task): string {
  return `${task.serviceName}.${task.slot > 0 ? task.slot : task.nodeId}`;
}

/** All or nothing: skipped if it would violate more disruption budgets than planned. */
function preempt(tx: WriteTransaction, planned: PlannedPreemption, context: WriteContext): void {
  const { nodeId, violationCount, displaced, explanation } = planned;
  const task = validTask(tx, planned.task.id, nodeId, context);
  if (task === undefined) return;
  const victims = planned.victims.flatMap(({ id }) => {
    const victim = tx.get('task', id);
    return victim !== undefined && isOnNode(victim) && isWanted(victim) ? [victim] : [];
  });
  const budgets = DisruptionBudgets.of(tx);
  let violations = 0;
  for (const victim of victims) {
    if (!budgets.allows(victim)) violations++;
    budgets.take(victim);
  }
  if (violations > violationCount) return;
  const taskName = nameOf(task);
  const preemptedBy = { taskId: task.id, taskName, priority: priorityOf(task) };
  for (const victim of victims) {
    const stopReason = mention('preemptor', taskName);
    const status = statusWith(victim, { message: stopReason });
    const desiredState = TaskState.SHUTDOWN;
    tx.update('task', { ...victim, desiredState, preemptedBy, status, stopReason });
  }
  for (const id of displaced) {
    const other = tx.get('task', id);
    if (other !== undefined && isPending(other) && other.nominatedNodeId === nodeId)
      tx.update('task', { ...other, nominatedNodeId: '' });
  }
  const message = `waiting for ${victims.length} preempted task(s) to stop on node ${nodeId}`;
  const status = statusWith(task, { message, error: explanation });
  tx.update('task', { ...task, nominatedNodeId: nodeId, status });
}

function end(tx: WriteTransaction, taskId: string, { nowMs }: WriteContext): void {
  const task = tx.get('task', taskId);
  if (task === undefined || stateOf(task) >= TaskState.ASSIGNED || isWanted(task)) return;
  const message = 'no longer needed before it was assigned';
  const status = statusWith(task, { state: TaskState.SHUTDOWN, changedAtMs: nowMs, message });
  tx.update('task', { ...task, nominatedNodeId: '', status });
}
