import type { Clock, Random } from '#lib';
import {
  ChangePlan,
  PlannedTask,
  PlannedTaskKind,
  PlannedWait,
  TaskState,
  hiddenName,
} from '#proto';
import type { Task } from '#proto';
import type { ImageIndex } from '#scheduler';
import { explain, hints } from '#scheduler';
import type { ReadTransaction, StoreEvent } from '../../../store/types.ts';
import { bySuccession, slotKeyOf } from '../../../base/tasks/slot.ts';
import { isPartitioned } from '../../../base/tasks/partition.ts';
import { TaskComparer } from '../../../base/tasks/task-comparer.ts';
import { isStopped, isWanted, stateOf } from '../../../base/tasks/task-state.ts';
import { hintMessage } from '../explain/index.ts';
import { SimulatedCluster } from '../simulate/index.ts';
import type { SimulatedState } from '../simulate/index.ts';
import { plannedObjects } from './planned-objects.ts';
import type { States } from './planned-objects.ts';
import { unscoped } from '../../../store/unscoped.ts';

/** Maximum tasks in one answer; the others are only counted. */
const tasksMax = 1_000;

export interface PlanOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly images: ImageIndex;
  readonly signal?: AbortSignal;
}

const slotOf = (task: Task): string => `${task.serviceId}/${slotKeyOf(task)}`;

/** Maximum services in one answer; fewer get hints, which are expensive. */
const waitsMax = 100;
const hintedMax = 10;

/** `isKnown`: whether the task would also be pending without the change. */
function plannedWaits(
  cluster: SimulatedCluster,
  isKnown: (task: Task) => boolean,
): readonly PlannedWait[] {
  const groups = new Map<string, [Task, ...Task[]]>();
  for (const task of cluster.waiting) {
    if (isKnown(task)) continue;
    const key = `${task.serviceId}/${task.specVersion}/${task.nodeId}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [task]);
    else group.push(task);
  }
  return [...groups.values()].slice(0, waitsMax).map((tasks, at) => {
    const [task] = tasks;
    const { view, scoring, nowMs } = cluster;
    const found = at < hintedMax ? hints(view, tasks, { nowMs, scoring }) : [];
    return PlannedWait.create({
      serviceName: task.serviceName,
      count: tasks.length,
      reason: cluster.reasonOf(task.id) ?? explain(view, task).summary,
      hints: found.map(hintMessage),
    });
  });
}

export interface PlannedEffects {
  readonly plan: ChangePlan;
  /** Whether the update of a service that the caller may see would be rolled back. */
  readonly hasRollback: boolean;
}

/** Plans the effects of `events`, the changes from `states.before` to `states.after`. */
export async function planChanges(
  states: States,
  events: readonly StoreEvent[],
  options: PlanOptions,
): Promise<PlannedEffects> {
  // The outcome depends on all stacks; the plan names only the services that the caller may see.
  const before = unscoped(states.before);
  const after = unscoped(states.after);
  const isShown = (name: string): boolean =>
    after === states.after ||
    (states.after.serviceByName(name) ?? states.before.serviceByName(name)) !== undefined;
  const objects = plannedObjects(states, events);
  const version = before.version;
  if (!events.some(({ table }) => table === 'service'))
    return { plan: ChangePlan.create({ version, objects }), hasRollback: false };
  const { clock, random, signal } = options;
  const start = (state: ReadTransaction): Promise<SimulatedCluster> =>
    SimulatedCluster.of(simulatedState(state, options), clock, random, signal);
  const unchanged = await start(before);
  await unchanged.settle(signal);
  const isQuiet = unchanged.changeCount === 0;
  const known = isQuiet ? new Set<string>() : knownOf(before, unchanged);
  const waiting = new Set([...unchanged.waiting].map(slotOf));
  // Changes in progress continue in the meantime.
  const cluster = isQuiet ? unchanged : await start(after);
  if (isQuiet) apply(cluster, events);
  await cluster.settle(signal);
  const tasks = plannedTasks(before, cluster)
    .filter((one) => !known.has(identityOf(one)) && isShown(one.serviceName))
    .map((one) => {
      const [preemptor = ''] = one.preemptedFor.split('.');
      return preemptor === '' || isShown(preemptor) ? one : { ...one, preemptedFor: hiddenName };
    });
  const plan = ChangePlan.create({
    version,
    objects,
    tasks: tasks.slice(0, tasksMax),
    taskCount: tasks.length,
    waits: plannedWaits(cluster, (task) => waiting.has(slotOf(task)) || !isShown(task.serviceName)),
    notes: notesOn(cluster, isShown),
  });
  const hasRollback = [...cluster.failures].some(
    ([id, { isPaused }]) => !isPaused && isShown(cluster.services.get(id)?.spec?.name ?? id),
  );
  return { plan, hasRollback };
}

function simulatedState(state: ReadTransaction, { images }: PlanOptions): SimulatedState {
  const [cluster] = state.list('cluster');
  return {
    nodes: state.list('node'),
    services: state.list('service'),
    tasks: state.list('task'),
    volumes: state.list('volume'),
    scheduling: cluster?.spec?.scheduling,
    images,
  };
}

function apply(cluster: SimulatedCluster, events: readonly StoreEvent[]): void {
  for (const event of events) {
    if (event.kind === 'remove') continue;
    if (event.table === 'service') cluster.setService(event.object);
    if (event.table === 'volume') cluster.setVolume(event.object);
  }
}

const identityOf = ({ kind, name, toHostname }: PlannedTask): string =>
  `${kind}/${name}/${toHostname}`;

/** Task changes that would also happen without the planned change. */
function knownOf(before: ReadTransaction, unchanged: SimulatedCluster): ReadonlySet<string> {
  return new Set(plannedTasks(before, unchanged).map(identityOf));
}

function notesOn(cluster: SimulatedCluster, isShown: (name: string) => boolean): readonly string[] {
  const notes = [...cluster.failures].flatMap(([id, { isPaused, count, reason }]) => {
    const name = cluster.services.get(id)?.spec?.name ?? id;
    if (!isShown(name)) return [];
    const what = `${count === 1 ? 'a task finds' : `${count} tasks find`} no node in time`;
    // The tasks of a paused update still wait, with the reason.
    const end = isPaused ? 'would be paused' : 'would be rolled back';
    const why = isPaused ? what : `${what}: ${reason}`;
    return `the update of ${name} ${end}, because ${why}`;
  });
  for (const [id, reason] of cluster.gaps) {
    const name = cluster.services.get(id)?.spec?.name ?? id;
    if (isShown(name))
      notes.push(
        `there will be a gap in which ${name} has no task, because ${reason}: requests to its routes wait until the new one is ready`,
      );
  }
  for (const { spec, dependencyStatus } of cluster.services.values()) {
    const { waitingFor = [] } = dependencyStatus ?? {};
    if (waitingFor.length > 0 && isShown(spec?.name ?? ''))
      notes.push(
        `${spec?.name ?? ''} would not start, because it is waiting for ${waitingFor.join(', ')}`,
      );
  }
  if (!cluster.isSettled)
    notes.push(
      'only the first part of the change was simulated: the nodes of some tasks are not known',
    );
  return [...notes, ...cluster.preemptions((name) => (isShown(name) ? name : hiddenName))];
}

/** By slot: the newest task that should run and has a node, or else the newest one. */
type TasksBySlot = ReadonlyMap<string, Task>;

function isBehind(known: Task, task: Task): boolean {
  if ((known.nodeId === '') !== (task.nodeId === '')) return known.nodeId === '';
  return bySuccession(known, task) < 0;
}

function tasksBySlot(tasks: Iterable<Task>): TasksBySlot {
  const bySlot = new Map<string, Task>();
  for (const task of tasks) {
    const isCompleted = stateOf(task) === TaskState.COMPLETE;
    if (!isWanted(task) || (isStopped(task) && !isCompleted)) continue;
    const key = slotKeyOf(task);
    const known = bySlot.get(key);
    if (known === undefined || isBehind(known, task)) bySlot.set(key, task);
  }
  return bySlot;
}

const names = new Intl.Collator('en', { numeric: true });

/**
 * Which tasks start and stop because of a change, and where.
 * What has happened to tasks in the settled cluster since `before`. Sorted by name.
 */
function plannedTasks(before: ReadTransaction, cluster: SimulatedCluster): readonly PlannedTask[] {
  const planned: PlannedTask[] = [];
  for (const id of cluster.changedServices) {
    const old = tasksBySlot(before.tasksOfService(id));
    const next = tasksBySlot(cluster.tasks.ofService(id));
    for (const key of new Set([...old.keys(), ...next.keys()])) {
      const one = compare(cluster, old.get(key), next.get(key));
      if (one !== undefined) planned.push(one);
    }
  }
  return planned.sort((a, b) => names.compare(a.name, b.name));
}

function compare(
  cluster: SimulatedCluster,
  old: Task | undefined,
  next: Task | undefined,
): PlannedTask | undefined {
  const task = next ?? old;
  if (task === undefined || (next === undefined && isStopped(task))) return undefined;
  const isSame = old?.id === next?.id;
  const isOpen = isSame && !cluster.isSettled && isOutdated(cluster, task);
  // A task that is already pending may be assigned a node.
  if (isSame && !isOpen && old?.nodeId === next?.nodeId) return undefined;
  const hostname = (id: string): string => cluster.nodes.get(id)?.description?.hostname || id;
  const { STARTED, REPLACED, STOPPED } = PlannedTaskKind;
  const isStart = old === undefined || (isSame && !isOpen);
  const place = task.slot > 0 ? String(task.slot) : hostname(task.nodeId);
  const victim = old && cluster.tasks.get(old.id);
  return PlannedTask.create({
    kind: isStart ? STARTED : next === undefined ? STOPPED : REPLACED,
    serviceName: task.serviceName,
    name: `${task.serviceName}.${place}`,
    taskId: old?.id ?? '',
    fromHostname: old === undefined ? '' : hostname(old.nodeId),
    toHostname: next === undefined || isOpen ? '' : hostname(next.nodeId),
    preemptedFor: victim?.preemptedBy?.taskName ?? '',
    isOpen,
    isLikely: cluster.isLikely(task) || (victim !== undefined && cluster.isLikely(victim)),
  });
}

function isOutdated(cluster: SimulatedCluster, task: Task): boolean {
  const service = cluster.services.get(task.serviceId);
  return (
    service !== undefined &&
    !isPartitioned(service, task.slot) &&
    new TaskComparer(service, (id) => cluster.nodes.get(id)).isOutdated(task)
  );
}
