/** Decides which tasks must leave a node in its current state. Pure. */
import type { Ms } from '#lib';
import { NodeState, reservationsOf } from '#proto';
import type { Node, Resources, Service, Task } from '#proto';
import { nodeSatisfies, taskEvictionDeadline, taintText } from '#scheduler';
import type { EvictionDeadline } from '#scheduler';
import { never } from './plan.ts';
import { constraintsOf, tolerationsOf } from '../../base/tasks/service-config.ts';
import { byAge } from '../../base/tasks/slot.ts';
import { isOnNode, isWanted } from '../../base/tasks/task-state.ts';

export interface Eviction {
  readonly task: Task;
  /** Shown to users. */
  readonly message: string;
}

export interface EvictionPlan {
  readonly evictions: readonly Eviction[];
  /** When the next toleration expires; `never` if none does. */
  readonly recheckAtMs: Ms;
}

/**
 * The service's current constraints apply, not the task's copy. If only an update changed them, so
 * that the task's own constraints still hold, the update replaces the task.
 */
function isMisplaced(task: Task, service: Service, node: Node): boolean {
  if (nodeSatisfies(node, constraintsOf(service.spec?.task))) return false;
  const isOfThisVersion = task.specVersion === service.specVersion;
  return isOfThisVersion || !nodeSatisfies(node, constraintsOf(task.spec));
}

type Amounts = readonly (readonly [string, number])[];

function amounts(resources: Resources | undefined): Amounts {
  if (resources === undefined) return [];
  const { cpuNano, memoryBytes, pids } = resources;
  const plain: Amounts = [
    ['cpu', cpuNano],
    ['memory', memoryBytes],
    ['pids', pids],
  ];
  return [...plain, ...Object.entries(resources.generic)].filter(([, amount]) => amount > 0);
}

/**
 * Resources of which more is reserved than the node has. A node that reports no pids has no limit.
 */
function overcommitted(reserved: ReadonlyMap<string, number>, node: Node): ReadonlySet<string> {
  const has = new Map(amounts(node.description?.resources));
  const over = new Set<string>();
  for (const [kind, amount] of reserved) {
    if (kind === 'pids' && !has.has('pids')) continue;
    if (amount > (has.get(kind) ?? 0)) over.add(kind);
  }
  return over;
}

/** The youngest tasks whose eviction makes the rest fit. */
function excessTasks(tasks: readonly Task[], node: Node): readonly Task[] {
  const demands = tasks.map((task) => ({
    task,
    asks: amounts(reservationsOf(task.spec)),
  }));
  const reserved = new Map<string, number>();
  for (const { asks } of demands)
    for (const [kind, amount] of asks) reserved.set(kind, (reserved.get(kind) ?? 0) + amount);
  const leaving: Task[] = [];
  for (const { task, asks } of demands.toSorted((a, b) => byAge(b.task, a.task))) {
    const over = overcommitted(reserved, node);
    if (over.size === 0) break;
    if (!asks.some(([kind]) => over.has(kind))) continue;
    for (const [kind, amount] of asks) reserved.set(kind, (reserved.get(kind) ?? 0) - amount);
    leaving.push(task);
  }
  return leaving;
}

function taintEviction(task: Task, { taint, deadlineMs }: EvictionDeadline): Eviction {
  const words = taint === undefined ? '' : ` ${taintText(taint)}`;
  const message =
    deadlineMs === -Infinity
      ? `node has untolerated taint${words}`
      : `toleration of taint${words} expired`;
  return { task, message };
}

/**
 * The tasks to evict at `nowMs`, and when to check again. Drained and DOWN nodes are handled by the
 * orchestrator; nodes in other states than READY report nothing new.
 */
export function planEvictions(
  node: Node,
  tasks: Iterable<Task>,
  serviceOf: (id: string) => Service | undefined,
  nowMs: Ms,
): EvictionPlan {
  if (node.status?.state !== NodeState.READY) return { evictions: [], recheckAtMs: never };
  const evictions: Eviction[] = [];
  let recheckAtMs = never;
  const staying: Task[] = [];
  for (const task of tasks) {
    if (!isWanted(task) || !isOnNode(task)) continue;
    const service = serviceOf(task.serviceId);
    if (service === undefined || service.isRemoving) continue;
    const deadline = taskEvictionDeadline(node, task, tolerationsOf(service.spec?.task));
    if (deadline.deadlineMs > nowMs) recheckAtMs = Math.min(recheckAtMs, deadline.deadlineMs);
    if (deadline.deadlineMs <= nowMs) evictions.push(taintEviction(task, deadline));
    else if (isMisplaced(task, service, node))
      evictions.push({ task, message: 'node no longer satisfies the constraints' });
    else staying.push(task);
  }
  // A node that has not reported its resources yet has room for its tasks.
  if (node.description?.resources === undefined) return { evictions, recheckAtMs };
  const message = 'node no longer has the reserved resources';
  const excess = excessTasks(staying, node).map((task) => ({ task, message }));
  return { evictions: [...evictions, ...excess], recheckAtMs };
}
