import {
  NodeRole,
  NodeState,
  NodeUse,
  SimulateResponse,
  SimulatedMove,
  SimulatedWait,
} from '#proto';
import { Availability } from '#proto';
import type { Random } from '#lib';
import type { Node, SimulationStep, Task } from '#proto';
import { explain, unreachableDeadlineMs, unreachableTaintKey } from '#scheduler';
import { tolerationsOf } from '../../../base/tasks/service-config.ts';
import { slotKeyOf } from '../../../base/tasks/slot.ts';
import { isOnNode, isWanted } from '../../../base/tasks/task-state.ts';
import { applySimulationStep } from './apply-step.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

const names = new Intl.Collator('en', { numeric: true });
/** Maximum moves in one answer; the others are only counted. */
const movesMax = 1_000;
const waitsMax = 100;

interface Layout {
  readonly nodes: ReadonlyMap<string, Node>;
  /** The placed task of each slot. */
  readonly places: ReadonlyMap<string, Task>;
  readonly uses: ReadonlyMap<string, Use>;
}

interface Use {
  readonly tasks: number;
  readonly cpuNano: number;
  readonly memoryBytes: number;
}

const noUse: Use = { tasks: 0, cpuNano: 0, memoryBytes: 0 };

export interface SimulateOptions {
  readonly random: Random;
  /** Whether a majority of managers must be running for any decision. */
  readonly needsQuorum: boolean;
  readonly signal?: AbortSignal;
}

/** Applies the steps in order, waits until the cluster has settled after each, and returns the differences. */
export async function simulate(
  cluster: SimulatedCluster,
  steps: readonly SimulationStep[],
  { random, needsQuorum, signal }: SimulateOptions,
): Promise<SimulateResponse> {
  await cluster.settle(signal);
  const before = layoutOf(cluster);
  const texts: string[] = [];
  const notes: string[] = [];
  for (const step of steps) {
    texts.push(applySimulationStep(cluster, step, random));
    notes.push(...notesOn(cluster, before, needsQuorum));
    await cluster.settle(signal);
  }
  if (!cluster.isSettled)
    notes.push('the simulation did not settle: an intermediate state is shown');
  notes.push(...cluster.preemptions(), ...cluster.failoverNotes());
  const stayCount = countStayingTasks(cluster);
  if (stayCount > 0)
    notes.push(
      `${stayCount === 1 ? '1 task stays' : `${stayCount} tasks stay`} on nodes that are down, until the nodes are back` +
        ` or removed (--toleration ${unreachableTaintKey})`,
    );
  const after = layoutOf(cluster);
  const moves = movesBetween(before, after);
  return SimulateResponse.create({
    steps: texts,
    moves: moves.slice(0, movesMax),
    moveCount: moves.length,
    started: [...after.places.keys()].filter((key) => !before.places.has(key)).length,
    ended: [...before.places.keys()].filter((key) => !after.places.has(key)).length,
    waits: waitsOf(cluster),
    nodes: usesOf(before, after),
    notes: [...new Set(notes)],
  });
}

/** The number of tasks that stay on lost nodes, because their services tolerate that. */
function countStayingTasks(cluster: SimulatedCluster): number {
  const held = cluster.heldNodes();
  let count = 0;
  for (const task of cluster.tasks.all()) {
    const node = cluster.nodes.get(task.nodeId);
    if (node?.status?.state !== NodeState.DOWN || held.has(node.id)) continue;
    if (!isWanted(task) || !isOnNode(task)) continue;
    const tolerations = tolerationsOf(cluster.services.get(task.serviceId)?.spec?.task);
    const untilMs = unreachableDeadlineMs(node, task, tolerations);
    if (untilMs !== undefined && untilMs > cluster.nowMs) count++;
  }
  return count;
}

function layoutOf(cluster: SimulatedCluster): Layout {
  const places = new Map<string, Task>();
  for (const task of cluster.tasks.all())
    if (isWanted(task) && isOnNode(task)) places.set(`${task.serviceId}/${slotKeyOf(task)}`, task);
  const uses = new Map<string, Use>();
  for (const { id, taskCount, reserved } of cluster.view.nodes())
    uses.set(id, {
      tasks: taskCount,
      cpuNano: reserved.cpuNano,
      memoryBytes: reserved.memoryBytes,
    });
  return { nodes: new Map(cluster.nodes), places, uses };
}

function hostname(node: Node | undefined, id: string): string {
  return node?.description?.hostname || id;
}

function movesBetween(before: Layout, after: Layout): readonly SimulatedMove[] {
  const moves: SimulatedMove[] = [];
  for (const [key, { nodeId: from }] of before.places) {
    const task = after.places.get(key);
    if (task === undefined || task.nodeId === from) continue;
    moves.push(
      SimulatedMove.create({
        taskName: `${task.serviceName}.${task.slot}`,
        fromHostname: hostname(before.nodes.get(from), from),
        toHostname: hostname(after.nodes.get(task.nodeId), task.nodeId),
      }),
    );
  }
  return moves.toSorted((a, b) => names.compare(a.taskName, b.taskName));
}

/** Services with pending tasks, and why they are pending. */
function waitsOf(cluster: SimulatedCluster): readonly SimulatedWait[] {
  const groups = new Map<string, { readonly task: Task; count: number }>();
  for (const task of cluster.waiting) {
    const key = `${task.serviceId}/${task.nodeId}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { task, count: 1 });
    else group.count++;
  }
  return [...groups.values()]
    .sort((a, b) => b.count - a.count)
    .slice(0, waitsMax)
    .map(({ task, count }) =>
      SimulatedWait.create({
        serviceName: task.serviceName,
        count,
        summary: cluster.reasonOf(task.id) ?? explain(cluster.view, task).summary,
      }),
    );
}

function usesOf(before: Layout, after: Layout): readonly NodeUse[] {
  const ids = [...new Set([...before.nodes.keys(), ...after.nodes.keys()])];
  return ids
    .map((id) => {
      const node = after.nodes.get(id) ?? before.nodes.get(id);
      const [old, now] = [before.uses.get(id) ?? noUse, after.uses.get(id) ?? noUse];
      return NodeUse.create({
        hostname: hostname(node, id),
        what: changeOf(before.nodes.get(id), after.nodes.get(id)),
        capacity: node?.description?.allocatable ?? node?.description?.resources,
        tasksBefore: old.tasks,
        tasksAfter: now.tasks,
        cpuNanoBefore: old.cpuNano,
        cpuNanoAfter: now.cpuNano,
        memoryBytesBefore: old.memoryBytes,
        memoryBytesAfter: now.memoryBytes,
      });
    })
    .sort((a, b) => names.compare(a.hostname, b.hostname));
}

function changeOf(before: Node | undefined, after: Node | undefined): string {
  if (after === undefined) return 'removed';
  if (after.status?.state === NodeState.DOWN) return 'down';
  if (after.spec?.availability === Availability.DRAIN) return 'drained';
  if (before === undefined) return 'new';
  return after.spec?.availability === Availability.PAUSE ? 'paused' : '';
}

/** Notes about behaviour of the managers that may be unexpected. */
function notesOn(
  cluster: SimulatedCluster,
  before: Layout,
  needsQuorum: boolean,
): readonly string[] {
  const notes: string[] = [];
  const held = cluster.heldNodes();
  if (held.size > 0)
    notes.push(
      `${held.size} of ${cluster.nodes.size} nodes go down at once, more than half: their tasks are not replaced until` +
        ' nodes are back or removed (use --remove to simulate that)',
    );
  const managers = [...before.nodes.values()].filter(({ role }) => role === NodeRole.MANAGER);
  const left = managers.filter(
    ({ id }) => cluster.nodes.has(id) && cluster.nodes.get(id)?.status?.state !== NodeState.DOWN,
  );
  const neededCount = needsQuorum ? Math.floor(managers.length / 2) + 1 : 1;
  if (managers.length > 0 && left.length < neededCount)
    notes.push(
      `${managers.length - left.length} of ${managers.length} managers are lost: ${needsQuorum ? 'without a majority ' : ''}no tasks are moved`,
    );
  return notes;
}
