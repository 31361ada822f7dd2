/**
 * One scheduling attempt for a group of identical tasks. Nominated tasks go to their node if it has
 * capacity by now, the others to any feasible node; tasks that fit nowhere may preempt others. The
 * view includes the decisions.
 */
import type { Ms } from '#lib';
import { TaskState } from '#proto';
import type { Task } from '#proto';
import { pause, placementUnits, placeInSlices, preemptInSlices, priorityOf } from '#scheduler';
import type {
  ClusterView,
  FilterName,
  Meter,
  PreemptionCandidate,
  Pause,
  Placement,
  PlaceOptions,
  Preemption,
  ScoringConfig,
  Unplaced,
} from '#scheduler';
import type { DisruptionBudgets } from '../../base/tasks/disruption-budgets.ts';
import { isOnNode } from '../../base/tasks/task-state.ts';
import type { Nominations } from './nominations.ts';

/** Victims to stop on a node to make room for the task. */
export interface PlannedPreemption {
  readonly task: Task;
  readonly nodeId: string;
  readonly victims: readonly Task[];
  /** Victims that exceed their disruption budgets. */
  readonly violationCount: number;
  /** Tasks of lower priority that were nominated for this node; they are scheduled again. */
  readonly displaced: readonly string[];
  readonly explanation: string;
}

export interface Attempt {
  readonly placed: readonly Placement[];
  readonly preemptions: readonly PlannedPreemption[];
  /** Tasks that stay pending, with the reason. */
  readonly refused: readonly { readonly task: Task; readonly explanation: string }[];
  /** Tasks of `refused` that lose their nomination. */
  readonly unnominated: readonly string[];
  /** Filters that refused nodes; undefined if every task was placed. */
  readonly filters: ReadonlySet<FilterName> | undefined;
  /** Some tasks may still be able to preempt others. */
  readonly isUnfinished: boolean;
}

/** With fewer candidates left, nodes are searched again: half the minimum of a search. */
const candidatesMin = 50;
/** Maximum nominations revoked by one preemption; any others fail to fit and are rescheduled. */
const displacedMax = 50;

/** State shared by all attempts of one pass. */
export interface AttemptContext {
  readonly view: ClusterView;
  readonly nominations: Nominations;
  readonly scoring: ScoringConfig;
  readonly nowMs: Ms;
  readonly meter: Meter;
  /** All tasks of a node, fixed for the duration of the pass. */
  readonly tasksOfNode: (nodeId: string) => Iterable<Task>;
  readonly budgets: () => DisruptionBudgets;
  /** False while the state of some nodes is unknown: they may have capacity. */
  readonly mayPreempt: boolean;
  /** Victims chosen in this pass. */
  readonly chosenVictims: Set<string>;
  /** Index of the first node to search for victims. */
  readonly offset: (nodeCount: number) => number;
  /** Searches for victims left in this pass. */
  preemptionsLeft: number;
}

interface Draft {
  readonly placed: Placement[];
  readonly unplaced: Unplaced[];
}

export function* attempt(
  context: AttemptContext,
  tasks: readonly Task[],
): Generator<Pause, Attempt> {
  const { view, nominations } = context;
  const [first] = tasks;
  const priority = first === undefined ? 0 : priorityOf(first);
  nominations.holdFrom(priority);
  const draft: Draft = { placed: [], unplaced: [] };
  const others: Task[] = [];
  let unplaceable: Unplaced | undefined;
  for (const task of tasks)
    if (nominations.nodeOf(task.id) === undefined) others.push(task);
    else unplaceable = yield* tryNominated(context, task, draft, unplaceable);
  const { placed, unplaced } = yield* placeInSlices(view, others, placeOptions(context));
  for (const one of placed) draft.placed.push(one);
  for (const one of unplaced) draft.unplaced.push(one);
  const filters = new Set<FilterName>();
  for (const one of draft.unplaced) for (const filter of one.filters) filters.add(filter);
  const found = yield* planPreemptions(context, draft.unplaced, priority);
  return {
    placed: draft.placed,
    ...found,
    filters: draft.unplaced.length === 0 ? undefined : filters,
  };
}

function placeOptions({ nowMs, scoring, meter }: AttemptContext): PlaceOptions {
  return { nowMs, scoring, meter };
}

/**
 * Tries the nominated node, then any other, unless an identical task was found to be unplaceable.
 * Returns that result for the next task; undefined if this one has changed the view.
 */
function* tryNominated(
  context: AttemptContext,
  task: Task,
  { placed, unplaced }: Draft,
  unplaceable: Unplaced | undefined,
): Generator<Pause, Unplaced | undefined> {
  const { view, nominations } = context;
  const nodeId = nominations.nodeOf(task.id) ?? '';
  nominations.release(task.id);
  const options = placeOptions(context);
  const there = yield* placeInSlices(view, [{ ...task, nodeId }], {
    ...options,
    isExplaining: false,
  });
  const isLost = there.placed.length === 0 && unplaceable !== undefined;
  const anywhere =
    there.placed.length > 0 || isLost ? there : yield* placeInSlices(view, [task], options);
  const [found] = anywhere.placed;
  if (found === undefined) {
    nominations.hold(task.id);
    const known = isLost ? { ...unplaceable, task } : anywhere.unplaced[0];
    if (known !== undefined) unplaced.push(known);
    return known;
  }
  placed.push({ task, nodeId: found.nodeId });
  nominations.delete(task.id);
  return undefined;
}

type Found = Pick<Attempt, 'preemptions' | 'refused' | 'unnominated' | 'isUnfinished'>;

/** Searches for victims for each task, until there are none. */
function* planPreemptions(
  context: AttemptContext,
  unplaced: readonly Unplaced[],
  priority: number,
): Generator<Pause, Found> {
  const { view, nominations } = context;
  const preemptions: PlannedPreemption[] = [];
  const refused: { task: Task; explanation: string }[] = [];
  const unnominated: string[] = [];
  let isUnfinished = false;
  /** Result for the last unbound task: identical tasks after it get the same. */
  let noVictims: string | undefined;
  /** Unused candidates of the last search. */
  let candidates: readonly PreemptionCandidate[] = [];
  // Without tasks of lower priority, preemption is not attempted and not mentioned.
  const canPreempt = context.mayPreempt && view.hasLowerThan(priority);
  for (const { task, explanation } of unplaced) {
    const isAlike = task.nodeId === '' && nominations.nodeOf(task.id) === undefined;
    if (!canPreempt || (isAlike && noVictims !== undefined) || context.preemptionsLeft <= 0) {
      isUnfinished ||= canPreempt && noVictims === undefined && context.preemptionsLeft <= 0;
      refused.push({ task, explanation: joined(explanation, noVictims) });
      continue;
    }
    const candidate = isAlike ? takeCandidate(context, candidates) : undefined;
    const result = candidate ?? (yield* findVictims(context, task));
    if (result.kind === 'nominated') {
      preemptions.push(plan(context, task, result, explanation));
      if (context.meter.isDue(placementUnits)) yield pause;
      candidates = result.others;
      continue;
    }
    if (isAlike) noVictims = result.summary;
    const isGivenUp = !result.isWaiting && nominations.delete(task.id) !== undefined;
    if (isGivenUp) unnominated.push(task.id);
    refused.push({ task, explanation: joined(explanation, result.summary) });
  }
  return { preemptions, refused, unnominated, isUnfinished };
}

/**
 * The best remaining candidate for an identical task, while there are enough to choose from: saves
 * another search. None if its victims have been chosen in the meantime.
 */
function takeCandidate(
  { chosenVictims }: AttemptContext,
  candidates: readonly PreemptionCandidate[],
): Extract<Preemption, { kind: 'nominated' }> | undefined {
  if (candidates.length < candidatesMin) return undefined;
  const [best, ...others] = candidates;
  if (best === undefined || best.victims.some(({ id }) => chosenVictims.has(id))) return undefined;
  return { kind: 'nominated', ...best, others };
}

function joined(explanation: string, suffix: string | undefined): string {
  return suffix === undefined ? explanation : `${explanation} ${suffix}`;
}

function* findVictims(context: AttemptContext, task: Task): Generator<Pause, Preemption> {
  const { view, nominations, chosenVictims, meter } = context;
  context.preemptionsLeft--;
  const budgets = context.budgets();
  const tasksOnNode = (nodeId: string): readonly Task[] =>
    [...context.tasksOfNode(nodeId)]
      .filter(isOnNode)
      .map((one) =>
        chosenVictims.has(one.id) ? { ...one, desiredState: TaskState.SHUTDOWN } : one,
      );
  nominations.release(task.id);
  const result = yield* preemptInSlices(view, task, {
    tasksOnNode,
    budgetOf: (one) => budgets.budgetOf(one),
    nominatedNodeId: nominations.nodeOf(task.id) ?? '',
    isBeingPreempted: (one) => one.preemptedBy !== undefined || chosenVictims.has(one.id),
    offset: context.offset(view.nodeCount),
    meter,
  });
  nominations.hold(task.id);
  return result;
}

function plan(
  context: AttemptContext,
  task: Task,
  { nodeId, victims, violationCount }: Extract<Preemption, { kind: 'nominated' }>,
  explanation: string,
): PlannedPreemption {
  const { nominations, chosenVictims } = context;
  const displaced = nominations.lowerOn(nodeId, priorityOf(task)).slice(0, displacedMax);
  for (const taskId of displaced) nominations.delete(taskId);
  nominations.set(task, nodeId);
  for (const victim of victims) {
    chosenVictims.add(victim.id);
    context.budgets().take(victim);
  }
  return { task, nodeId, victims, violationCount, displaced, explanation };
}
