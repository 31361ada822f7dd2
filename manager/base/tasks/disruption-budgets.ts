/**
 * Disruption budgets: how many tasks of a service the cluster may voluntarily stop at the same time. Used by
 * preemption, draining and rebalancing. Pure.
 */
import { NodeState, TaskState } from '#proto';
import type { DisruptionConfig, Node, Service, Task } from '#proto';
import type { DisruptionBudget } from '#scheduler';
import type { ReadTransaction } from '../../store/types.ts';
import { isJob } from './job-config.ts';
import { isGlobal, replicasOf } from './service-config.ts';
import { slotKeyOf } from './slot.ts';
import { isOnNode, isRunning, isWanted, stateOf } from './task-state.ts';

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

/** The state that budgets are computed from. */
export interface BudgetState {
  node(id: string): Node | undefined;
  service(id: string): Service | undefined;
  tasksOfService(serviceId: string): Iterable<Task>;
}

/**
 * The disruption budgets of all services for one decision, such as a preemption or a drain; each is
 * computed on first use. Valid for one state of the store, e.g. within a transaction: later changes
 * are not seen, except for what `take` deducts.
 */
export class DisruptionBudgets {
  readonly #state: BudgetState;
  /** Remaining budget by service; undefined: no budget. */
  readonly #left = new Map<string, number | undefined>();

  constructor(state: BudgetState) {
    this.#state = state;
  }

  static of(tx: ReadTransaction): DisruptionBudgets {
    return new DisruptionBudgets({
      node: (id) => tx.get('node', id),
      service: (id) => tx.get('service', id),
      tasksOfService: (id) => tx.tasksOfService(id),
    });
  }

  /** The budget that stopping the task would use; undefined: it may be stopped at any time. */
  budgetOf(task: Task): DisruptionBudget | undefined {
    const allowed = this.#leftOf(task.serviceId);
    if (allowed === undefined || !isAvailable(task, this.#state.node(task.nodeId)))
      return undefined;
    return { id: task.serviceId, allowed };
  }

  /** Whether the task may be stopped now. */
  allows(task: Task): boolean {
    const budget = this.budgetOf(task);
    return budget === undefined || budget.allowed > 0;
  }

  /** Deducts the task from its budget, exceeded or not; check `allows` first. */
  take(task: Task): void {
    const budget = this.budgetOf(task);
    if (budget !== undefined) this.#left.set(budget.id, Math.max(0, budget.allowed - 1));
  }

  #leftOf(serviceId: string): number | undefined {
    if (this.#left.has(serviceId)) return this.#left.get(serviceId);
    const service = this.#state.service(serviceId);
    const disruption =
      service?.spec?.disruption === undefined
        ? undefined
        : disruptionOf(service, this.#state.tasksOfService(serviceId), (id) =>
            this.#state.node(id),
          );
    this.#left.set(serviceId, disruption?.allowed);
    return disruption?.allowed;
  }
}
