/** Preemption on one node: selects as few victims of lower priority as possible. */
import { allocatableOf } from '#proto';
import { TaskState } from '#proto';
import type { Task } from '#proto';
import type { ClusterView } from '../view/cluster-view.ts';
import { refuse } from '../filters/filter.ts';
import { nodeUnits, pause } from '../meter.ts';
import type { Meter, Pause } from '../meter.ts';
import type { NodeRecord } from '../view/node-record.ts';
import { byImportance, priorityOf, startedAtMs } from './priority.ts';
import { refusal } from '../filters/refusal.ts';
import type { Refusal } from '../filters/refusal.ts';
import type { Requirements } from '../filters/requirements.ts';
import { TopologyRules, hasTopologyRules } from '../filters/topology-rules.ts';

/** How many more tasks of one budget may be stopped now. */
export interface DisruptionBudget {
  readonly id: string;
  readonly allowed: number;
}

/**
 * Maximum victims on one node, since they are stopped in one transaction; nodes that need more are
 * skipped.
 */
const victimsMax = 100;

/** As worded by Kubernetes. */
const noVictims = refusal('availability', 'No preemption victims found for incoming pod');

/** A node with the tasks to stop there. */
export interface PreemptionCandidate {
  readonly nodeId: string;
  /**
   * The tasks to stop, highest priority first; empty if tasks that are already stopping make enough
   * room.
   */
  readonly victims: readonly Task[];
  /** Victims that exceed their disruption budgets. */
  readonly violationCount: number;
}

export interface VictimsInput {
  readonly view: ClusterView;
  readonly task: Task;
  readonly requirements: Requirements;
  readonly record: NodeRecord;
  /** The tasks of the node in the store. */
  readonly tasksOnNode: readonly Task[];
  readonly budgetOf: (task: Task) => DisruptionBudget | undefined;
  readonly meter: Meter;
}

/** Removes tasks from a node and restores them, to check whether the new task fits. */
interface Trial {
  remove(task: Task): void;
  restore(task: Task): void;
  fits(): boolean;
  refusal(): Refusal | undefined;
}

/**
 * Runs on the view itself, for tasks with more requirements than resources; removed tasks must be
 * restored.
 */
function trialInView(input: VictimsInput): Trial {
  const { view, task, requirements, record } = input;
  const refusalNow = (): Refusal | undefined => {
    const own = refuse(record, requirements, view.service(task.serviceId));
    if (own !== undefined || !hasTopologyRules(view, task)) return own;
    const rules = new TopologyRules(view, task, requirements);
    return rules.refuse(rules.locate(record));
  };
  return {
    remove: ({ id }) => view.removeTask(id),
    restore: (one) => view.setTask(one, one),
    fits: () => refusalNow() === undefined,
    refusal: refusalNow,
  };
}

/**
 * Runs on a copy of the node's totals, which is many times faster: most unschedulable tasks lack only
 * resources.
 */
function trialOfResources({ view, task, requirements, record }: VictimsInput): Trial {
  const { demand } = requirements;
  const reserved = record.reserved.copy();
  const add = (id: string, sign: 1 | -1): void => {
    const held = view.demandOn(record.id, id);
    if (held !== undefined) reserved.add(held, sign);
  };
  return {
    remove: ({ id }) => add(id, -1),
    restore: ({ id }) => add(id, 1),
    fits: () => reserved.hasCapacityFor(demand, allocatableOf(record.node)),
    refusal: () => refuse({ ...record, reserved }, requirements, view.service(task.serviceId)),
  };
}

/** Whether only resources decide if the task fits on a node. */
export function dependsOnResourcesOnly({
  view,
  task,
  requirements,
}: Pick<VictimsInput, 'view' | 'task' | 'requirements'>): boolean {
  const { ports, perNodeMax } = requirements;
  return ports.length === 0 && perNodeMax === 0 && !hasTopologyRules(view, task);
}

/**
 * Splits tasks, in order of priority, by whether stopping them stays within their disruption
 * budgets.
 */
function divideByBudget(
  tasks: readonly Task[],
  budgetOf: VictimsInput['budgetOf'],
): { readonly violating: readonly Task[]; readonly others: readonly Task[] } {
  const left = new Map<string, number>();
  const violating: Task[] = [];
  const others: Task[] = [];
  for (const task of tasks) {
    const budget = budgetOf(task);
    if (budget === undefined) {
      others.push(task);
      continue;
    }
    const allowed = (left.get(budget.id) ?? budget.allowed) - 1;
    left.set(budget.id, allowed);
    if (allowed < 0) violating.push(task);
    else others.push(task);
  }
  return { violating, others };
}

/** Whether the task is stopping already. */
function isStopping(task: Task): boolean {
  return task.desiredState > TaskState.COMPLETE;
}

/**
 * Removes all tasks of lower priority, then restores those that still fit, highest priority first
 * and budget violations before others. Tasks that are stopping anyway stay removed. Returns
 * undefined if there are too many victims, or a refusal if there is no task of lower priority or
 * the new task still does not fit. The view is unchanged afterwards, but not during a pause.
 */
export function* selectVictims(
  input: VictimsInput,
): Generator<Pause, PreemptionCandidate | Refusal | undefined> {
  const { view, record, tasksOnNode, meter } = input;
  // Checking topology rules visits every node.
  const units = nodeUnits * (hasTopologyRules(view, input.task) ? view.nodeCount : 1);
  const isResourcesOnly = dependsOnResourcesOnly(input);
  const priority = priorityOf(input.task);
  const lower = tasksOnNode.filter((task) => priorityOf(task) < priority).toSorted(byImportance);
  if (lower.length === 0) return noVictims;
  const trial = isResourcesOnly ? trialOfResources(input) : trialInView(input);
  const gone = new Set<Task>();
  const remove = (task: Task): void => {
    trial.remove(task);
    gone.add(task);
  };
  const restore = (task: Task): void => {
    trial.restore(task);
    gone.delete(task);
  };
  try {
    for (const task of lower) remove(task);
    if (meter.isDue(units)) yield pause;
    if (!trial.fits()) return trial.refusal();
    let violationCount = 0;
    const { violating, others } = divideByBudget(
      lower.filter((task) => !isStopping(task)),
      input.budgetOf,
    );
    for (const task of [...violating, ...others]) {
      restore(task);
      const mayStay = trial.fits();
      if (!mayStay) remove(task);
      if (!mayStay && violating.includes(task)) violationCount++;
      if (meter.isDue(units)) yield pause;
    }
    const victims = [...gone].filter((task) => !isStopping(task)).toSorted(byImportance);
    if (victims.length > victimsMax) return undefined;
    return { nodeId: record.id, victims, violationCount };
  } finally {
    for (const task of gone) trial.restore(task);
  }
}

/** Added to every priority, so that two low-priority victims cost more than one. */
const priorityOffset = 2 ** 31;

/** Compared one after the other; smaller is better. */
function costs({ victims, violationCount }: PreemptionCandidate): readonly number[] {
  const [highest] = victims;
  if (highest === undefined) return [violationCount, -Infinity, 0, 0, 0];
  const top = priorityOf(highest);
  const sum = victims.reduce((total, task) => total + priorityOf(task) + priorityOffset, 0);
  // Start time of the longest running among the highest-priority victims: the later, the better.
  const earliest = victims.find((task) => priorityOf(task) === top) ?? highest;
  return [violationCount, top, sum, victims.length, -startedAtMs(earliest)];
}

/**
 * Cheapest first, as Kubernetes ranks them: fewest budget violations, lowest top priority, smallest
 * sum of priorities, fewest victims, latest start. Ties are broken by node id, so that a plan can name the node.
 */
export function byCost(offers: readonly PreemptionCandidate[]): readonly PreemptionCandidate[] {
  const priced = offers.map((offer) => ({ offer, costs: costs(offer) }));
  priced.sort((a, b) => {
    const at = a.costs.findIndex((cost, index) => cost !== b.costs[index]);
    if (at < 0) return a.offer.nodeId < b.offer.nodeId ? -1 : 1;
    return (a.costs[at] ?? 0) - (b.costs[at] ?? 0);
  });
  return priced.map(({ offer }) => offer);
}
