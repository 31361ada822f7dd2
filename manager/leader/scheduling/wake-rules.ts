/**
 * Which events could make an unschedulable task schedulable, given the filters that refused it.
 * Other changes do not wake tasks; the queue retries everything every few minutes.
 */
import { Availability, NodeState, TaskState } from '#proto';
import type { Node, Task } from '#proto';
import { taintsOf } from '#scheduler';
import type { FilterName } from '#scheduler';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { isOnNode, isStopped, isWanted, stateOf } from '../../base/tasks/task-state.ts';

/**
 * `node-available`: a node became READY or active. `node-labels`: any property that rules refer to.
 * `task-left`: a task stopped, or a reservation ended. `task-stopping`: a task is being stopped
 * but still runs.
 */
export type WakeEvent =
  | 'node-added'
  | 'node-available'
  | 'node-taints'
  | 'node-labels'
  | 'node-resources'
  | 'node-volumes'
  | 'node-removed'
  | 'volume-moved'
  | 'task-placed'
  | 'task-stopping'
  | 'task-left';

/** Rules about tasks on other nodes: a change on one node can affect any other. */
export const topologyFilters: readonly FilterName[] = ['topology-spread', 'service-affinity'];

/** These ignore the filters: a new node may help any task, and a moved volume's node may fail different filters. */
type AnyFilter = 'node-added' | 'volume-moved';

const helpedFilters: Readonly<Record<Exclude<WakeEvent, AnyFilter>, readonly FilterName[]>> = {
  'node-available': ['availability'],
  // Topology spreads may ignore tainted nodes.
  'node-taints': ['taints', 'topology-spread'],
  'node-labels': ['node-affinity', 'constraints', 'platform', 'privileges', ...topologyFilters],
  'node-resources': ['resources'],
  'node-volumes': ['volumes'],
  // The smallest domain may have disappeared, or a task with anti-affinity.
  'node-removed': topologyFilters,
  'task-placed': topologyFilters,
  'task-stopping': ['replicas-per-node', 'topology-spread'],
  'task-left': ['ports', 'resources', 'replicas-per-node', ...topologyFilters],
};

/**
 * `filters`: filters that refused nodes; empty if there were no nodes.
 */
export function couldHelp(event: WakeEvent, filters: ReadonlySet<FilterName>): boolean {
  if (event === 'node-added' || event === 'volume-moved') return true;
  return helpedFilters[event].some((filter) => filters.has(filter));
}

function isOpen(node: Node): boolean {
  const isActive = node.spec?.availability === Availability.ACTIVE;
  return isActive && node.status?.state === NodeState.READY;
}

/** Events caused by a change of a node. */
export function nodeWakes(old: Node, node: Node): readonly WakeEvent[] {
  const events: WakeEvent[] = [];
  if (isOpen(node) && !isOpen(old)) events.push('node-available');
  if (!isSame(taintsOf(old), taintsOf(node))) events.push('node-taints');
  const {
    resources: had,
    allocatable: offered,
    volumes: kept,
    pressures: _had,
    volumeReport: held,
    ...before
  } = old.description ?? {};
  const {
    resources: has,
    allocatable: offers,
    volumes,
    pressures: _has,
    volumeReport: holds,
    ...after
  } = node.description ?? {};
  if (!isSame(had, has) || !isSame(offered, offers)) events.push('node-resources');
  const hasMoreSpace =
    (holds?.freeBytes ?? 0) > (held?.freeBytes ?? 0) ||
    held?.canMirror !== holds?.canMirror ||
    !isSame(held?.filesystems, holds?.filesystems);
  if (!isSame(kept, volumes) || hasMoreSpace) events.push('node-volumes');
  if (
    !isSame(old.spec?.labels, node.spec?.labels) ||
    !isSame(before, after) ||
    old.role !== node.role ||
    old.status?.address !== node.status?.address
  )
    events.push('node-labels');
  return events;
}

/** Events caused by a change of a task; `task` is undefined if it was removed. */
export function taskWakes(old: Task | undefined, task: Task | undefined): readonly WakeEvent[] {
  const wasThere = old !== undefined && isOnNode(old);
  if (task === undefined || isStopped(task)) return wasThere ? ['task-left'] : [];
  if (!isOnNode(task)) return [];
  const events: WakeEvent[] = [];
  if (stateOf(task) === TaskState.ASSIGNED && !wasThere) events.push('task-placed');
  if (!isWanted(task) && (old === undefined || isWanted(old))) events.push('task-stopping');
  return events;
}
