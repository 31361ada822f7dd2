/**
 * Placement: decides on a node for each pending task. Tasks of one service version are identical
 * and placed as a group. A placement costs O(log nodes).
 */
import type { Ms } from '#lib';
import type { Task } from '#proto';
import type { ClusterView } from './view/cluster-view.ts';
import { explainInSlices } from './explanation/explain.ts';
import { hasCapacity, isEligible } from './filters/filter.ts';
import type { Group } from './group.ts';
import type { KindRecord } from './view/kind-index.ts';
import { Meter, finish, nodeUnits, pause, placementUnits } from './meter.ts';
import type { Pause } from './meter.ts';
import { nodesFor } from './scoring/node-order.ts';
import { priorityOf } from './preemption/priority.ts';
import type { FilterName } from './filters/refusal.ts';
import { requirementsOf } from './filters/requirements.ts';
import { defaultScoring } from './scoring/scores.ts';
import type { ScoringConfig } from './scoring/scores.ts';
import { kindIdOf } from './view/task-kind.ts';
import { TopologyRules, hasTopologyRules } from './filters/topology-rules.ts';

/** The node chosen for a task. The view already counts the task there. */
export interface Placement {
  readonly task: Task;
  readonly nodeId: string;
}

/** A task that no node can run now. */
export interface Unplaced {
  readonly task: Task;
  /** E.g. "0/5 nodes are available: 5 Insufficient cpu.". */
  readonly explanation: string;
  /** Filters that rejected at least one node; empty if there are no nodes. */
  readonly filters: ReadonlySet<FilterName>;
}

export interface PlacementResult {
  readonly placed: readonly Placement[];
  readonly unplaced: readonly Unplaced[];
}

/** Options of `place`. */
export interface PlaceOptions {
  readonly nowMs: Ms;
  /** Default: `defaultScoring`. */
  readonly scoring?: ScoringConfig;
  /** When to pause, for `placeInSlices`. Default: never. */
  readonly meter?: Meter;
  /** Default true. False if only the outcome matters: an explanation checks every node. */
  readonly isExplaining?: boolean;
}

/**
 * Places all of `pending`, starting with tasks bound to a node (global services). Every placement
 * is counted in the view immediately; the caller must `forget` those that the store rejects.
 */
export function place(
  view: ClusterView,
  pending: Iterable<Task>,
  options: PlaceOptions,
): PlacementResult {
  return finish(placeInSlices(view, pending, options));
}

/**
 * `place` as a generator that pauses between slices of work. The view must not change during a
 * pause.
 */
export function* placeInSlices(
  view: ClusterView,
  pending: Iterable<Task>,
  options: PlaceOptions,
): Generator<Pause, PlacementResult> {
  const { nowMs, scoring = defaultScoring, meter = new Meter(Infinity) } = options;
  const { isExplaining = true } = options;
  const result: Decided = { placed: [], unplaced: [], meter, isExplaining };
  const bound = new Map<string, [Task, ...Task[]]>();
  const groups = new Map<string, [Task, ...Task[]]>();
  for (const task of pending) {
    const map = task.nodeId === '' ? groups : bound;
    const key = kindIdOf(task);
    const group = map.get(key);
    if (group === undefined) map.set(key, [task]);
    else group.push(task);
    if (meter.isDue(nodeUnits)) yield pause;
  }
  for (const tasks of bound.values()) yield* placeOnOwnNodes(view, tasks, result);
  for (const tasks of byPriority([...groups.values()])) {
    const [{ serviceId, specVersion }] = tasks;
    const requirements = requirementsOf(tasks[0]);
    const replaced = view.service(serviceId)?.replacedBy(tasks);
    const group = { serviceId, specVersion, tasks, requirements, scoring, nowMs, replaced };
    yield* placeGroup(view, group, result);
  }
  return result;
}

/** The decisions so far. */
interface Decided {
  readonly placed: Placement[];
  readonly unplaced: Unplaced[];
  readonly meter: Meter;
  readonly isExplaining: boolean;
}

const unexplained = { summary: '', filters: new Set<FilterName>() };

/** Highest priority first; stable. */
function byPriority<G extends readonly [Task, ...Task[]]>(groups: readonly G[]): readonly G[] {
  return groups.toSorted(([a], [b]) => priorityOf(b) - priorityOf(a));
}

/** Places identical tasks that are each bound to a node. */
function* placeOnOwnNodes(
  view: ClusterView,
  tasks: readonly [Task, ...Task[]],
  { placed, unplaced, meter, isExplaining }: Decided,
): Generator<Pause, void> {
  const [first] = tasks;
  const requirements = requirementsOf(first);
  const hasRules = hasTopologyRules(view, first);
  const rules = hasRules ? new TopologyRules(view, first, requirements) : undefined;
  if (hasRules && meter.isDue(nodeUnits * view.nodeCount)) yield pause;
  for (const task of tasks) {
    const { nodeId } = task;
    const record = view.node(nodeId);
    const location = record === undefined ? undefined : rules?.locate(record);
    const isFree =
      record !== undefined &&
      isEligible(record, requirements) &&
      hasCapacity(record, requirements, view.service(task.serviceId)) &&
      (location === undefined || rules?.allows(location) === true);
    if (isFree) {
      view.assume(task, nodeId, requirements.demand);
      if (location !== undefined) rules?.placed(location);
      placed.push({ task, nodeId });
    } else {
      const why = isExplaining ? yield* explainInSlices(view, task, { rules, meter }) : unexplained;
      unplaced.push({ task, explanation: why.summary, filters: why.filters });
    }
    if (meter.isDue(placementUnits)) yield pause;
  }
}

function* placeGroup(
  view: ClusterView,
  group: Group,
  { placed, unplaced, meter, isExplaining }: Decided,
): Generator<Pause, void> {
  const { tasks, requirements } = group;
  const [first] = tasks;
  const nodes = nodesFor(view, group, meter);
  let done = 0;
  let kind: KindRecord | undefined;
  for (const record of nodes) {
    if (record === pause) {
      yield pause;
      continue;
    }
    const task = tasks[done];
    if (task === undefined) break;
    kind = view.assume(task, record.id, requirements.demand, kind);
    placed.push({ task, nodeId: record.id });
    done++;
    if (meter.isDue(placementUnits)) yield pause;
    if (done === tasks.length) break;
  }
  if (done === tasks.length) return;
  const { summary, filters } = isExplaining
    ? yield* explainInSlices(view, first, { meter })
    : unexplained;
  for (const task of tasks.slice(done)) unplaced.push({ task, explanation: summary, filters });
}
