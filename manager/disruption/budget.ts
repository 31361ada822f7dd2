/**
 * Disruption budgets: how many tasks of a service the cluster may voluntarily stop at the same time. Pure.
 */
import { NodeState, TaskState } from '#proto';
import type { DisruptionConfig, Node, Service, Task } from '#proto';
import { isJob } from '../tasks/job-config.ts';
import { isGlobal, replicasOf } from '../tasks/service-config.ts';
import { slotKeyOf } from '../tasks/slot.ts';
import { isOnNode, isRunning, isWanted, stateOf } from '../tasks/task-state.ts';

/** Status of a service's disruption budget. */
export interface Disruption {
  /** Slots that should run. */
  readonly desired: number;
  /** Slots with a running task that should keep running and whose node is not DOWN. */
  readonly available: number;
  /** Slots that may be unavailable at the same time. */
  readonly unavailableMax: number;
  /** Slots that may be stopped now, >= 0. */
  readonly allowed: number;
}

/** Number of slots that may be unavailable; undefined: no budget. */
export function unavailableMax(
  config: DisruptionConfig | undefined,
  desired: number,
): number | undefined {
  const max = config?.maxUnavailable;
  if (max === undefined) return undefined;
  return max.kind === 'count' ? max.count : Math.ceil((desired * max.percent) / 100);
}

/**
 * Whether the task is available: running, not being stopped, and on a node that is not down. Stopping any
 * other task does not use the budget.
 */
export function isAvailable(task: Task, node: Node | undefined): boolean {
  return isRunning(task) && isWanted(task) && !isLost(node);
}

function isLost(node: Node | undefined): boolean {
  return node === undefined || node.status?.state === NodeState.DOWN;
}

/** `isWanted` stays true for job tasks that have completed. */
const isCompleted = (task: Task): boolean =>
  task.jobRun > 0 && stateOf(task) === TaskState.COMPLETE;

/**
 * Evaluates a service's budget, O(tasks of the service); undefined if it has none. Tasks that
 * failed, are starting or stopping count as unavailable.
 */
export function disruptionOf(
  service: Service,
  tasks: Iterable<Task>,
  nodeOf: (id: string) => Node | undefined,
): Disruption | undefined {
  const config = service.spec?.disruption;
  if (config?.maxUnavailable === undefined) return undefined;
  const wanted = new Set<string>();
  const serving = new Set<string>();
  for (const task of tasks) {
    const key = slotKeyOf(task);
    // A global service has as many slots as nodes with tasks; a node counts until its task has
    // stopped.
    if (isOnNode(task) && !isLost(nodeOf(task.nodeId))) wanted.add(key);
    if (!isWanted(task) || isCompleted(task)) continue;
    wanted.add(key);
    if (isAvailable(task, nodeOf(task.nodeId))) serving.add(key);
  }
  const desired = isGlobal(service) || isJob(service) ? wanted.size : replicasOf(service);
  const max = unavailableMax(config, desired) ?? desired;
  const available = serving.size;
  const allowed = Math.max(0, available - Math.max(0, desired - max));
  return { desired, available, unavailableMax: max, allowed };
}
