/** Runs the tasks of a shape through the leader's scheduling loop: created, placed and committed by Raft. */
import { TaskState, TaskStatus } from '#proto';
import type { Task } from '#proto';
import { ClusterView, Meter, placeInSlices } from '#scheduler';
import type { Placement } from '#scheduler';
import type { LoopDependencies } from '#manager/base/loops/leader-loops';
import { SchedulingLoop } from '#manager/leader/scheduling/index';
import type { ClusterStore } from '#manager/store/cluster-store';
import { nodeOf } from '#test/_support/placement';
import { withStallProbe } from '../loop-stall.ts';
import { kubernetesShapes, preemptionShape } from '../scheduler-shapes/kubernetes.ts';
import { runningOn, tasksOf } from '../scheduler-shapes/shape.ts';
import type { Shape } from '../scheduler-shapes/shape.ts';
import { swarmkitShapes } from '../scheduler-shapes/swarmkit.ts';

export interface Measured {
  readonly nodes: number;
  readonly tasks: number;
  /** From the first creation to the last assignment, both committed. */
  readonly perSecond: number;
  /** From a task's creation to its assignment, one task at a time. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly stallMs: number;
  /** Wall-clock time of that stall, and CPU time of the blocked thread. */
  readonly stallWallMs: number;
  readonly stallOwnMs: number;
  readonly residentMib: number;
}

/** Tasks placed and removed first, like the initial pods of Kubernetes' shapes, so that V8 has compiled the code. */
const initialTasks = 1_000;
/** Tasks created and awaited one by one, after the others. */
const singlesMax = 100;
const churnPeriodMs = 10;
/** Units of preparation per turn of the event loop, as counted by the scheduler. */
const preparedPerSlice = 50_000;

type Basics = Omit<LoopDependencies, 'store'> & { readonly store: ClusterStore };

function shapeNamed(name: string): Shape {
  const shapes: readonly Shape[] = [...kubernetesShapes, ...swarmkitShapes, preemptionShape];
  const shape = shapes.find((one) => one.name === name);
  if (shape === undefined) throw new Error(`no shape ${name}`);
  return shape;
}

/** Yields regularly: a block of a second or more would cost the leader its leadership. */
async function placedInSlices(
  view: ClusterView,
  tasks: readonly Task[],
): Promise<readonly Placement[]> {
  const steps = placeInSlices(view, tasks, { nowMs: 0, meter: new Meter(preparedPerSlice) });
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value.placed;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Nodes and their existing tasks. */
async function prepare(store: ClusterStore, shape: Shape): Promise<number> {
  const nodes = shape.nodes();
  await store.batch(nodes, (tx, node) => tx.create('node', node));
  const view = new ClusterView();
  for (const node of nodes) view.setNode(node);
  const before = shape.before?.() ?? [];
  const placed = await placedInSlices(view, before);
  await store.batch(placed, (tx, { task, nodeId }) => tx.create('task', runningOn(task, nodeId)));
  return nodes.length;
}

/** Adds and removes nodes with one task each until the returned function is called. */
function churn(store: ClusterStore, like: Task): () => void {
  let at = 0;
  const timer = setInterval(() => {
    const id = `churn-${at++ % 10}`;
    const change = store.update((tx) => {
      if (tx.get('task', id) !== undefined) tx.remove('task', id);
      if (tx.get('node', id) !== undefined) tx.remove('node', id);
      tx.create('node', nodeOf(id, { cpus: 1, labels: { round: String(at) } }));
      tx.create('task', runningOn({ ...like, id, serviceId: id }, id));
    });
    void change.catch((error: unknown) => {
      throw error;
    });
  }, churnPeriodMs);
  return () => clearInterval(timer);
}

/** Stands in for the agents: tasks that should stop are marked as stopped a moment later. */
function stopVictims(store: ClusterStore): () => void {
  let stopping: string[] = [];
  const stop = (): void => {
    const ids = stopping;
    stopping = [];
    const written = store.batch(ids, (tx, id) => {
      const task = tx.get('task', id);
      if (task === undefined) return;
      const status = TaskStatus.create({ ...task.status, state: TaskState.SHUTDOWN });
      tx.update('task', { ...task, status });
    });
    void written.catch((error: unknown) => {
      throw error;
    });
  };
  const watch = store.watch(({ events }) => {
    for (const event of events) {
      if (event.table !== 'task' || event.kind !== 'update') continue;
      const { id, desiredState, status } = event.object;
      const isToStop = desiredState >= TaskState.SHUTDOWN && event.old.desiredState < desiredState;
      if (!isToStop || (status?.state ?? 0) >= TaskState.COMPLETE) continue;
      if (stopping.length === 0) setTimeout(stop, 1);
      stopping.push(id);
    }
  });
  return () => watch.cancel();
}

/** Counts assignments; `until` resolves at a number of them. */
class Assignments {
  #count = 0;
  #wanted = Infinity;
  #reached: () => void = () => undefined;

  constructor(store: ClusterStore) {
    store.watch(({ events }) => {
      for (const event of events) {
        if (event.table !== 'task' || event.kind !== 'update') continue;
        if (event.old.status?.state !== TaskState.PENDING) continue;
        if (event.object.status?.state === TaskState.ASSIGNED) this.#count++;
      }
      if (this.#count >= this.#wanted) this.#reached();
    });
  }

  async more(count: number): Promise<void> {
    this.#wanted = this.#count + count;
    await new Promise<void>((resolve) => {
      this.#reached = resolve;
    });
    this.#wanted = Infinity;
  }
}

/** Places tasks of a separate service and removes them. */
async function warmUp(store: ClusterStore, assignments: Assignments): Promise<void> {
  const tasks = tasksOf(initialTasks, { service: 'warm-up', cpus: 0.1 });
  const done = assignments.more(tasks.length);
  await store.batch(tasks, (tx, task) => tx.create('task', task));
  await done;
  await store.batch(tasks, (tx, { id }) => tx.remove('task', id));
}

export interface Made {
  readonly tasks: readonly Task[];
  /** Created one by one. */
  readonly singles: readonly Task[];
}

/** Blocks for more than a second with 100,000 tasks: call it before the member leads others. */
export function makeTasks(name: string): Made {
  const shape = shapeNamed(name);
  return { tasks: shape.measured(), singles: shape.measured().slice(0, singlesMax) };
}

export async function measureShape(
  basics: Basics,
  name: string,
  { tasks, singles }: Made,
): Promise<Measured> {
  const { store } = basics;
  const shape = shapeNamed(name);
  const nodes = await prepare(store, shape);
  const loop = new SchedulingLoop(basics);
  loop.start();
  const assignments = new Assignments(store);
  // The nodes of this shape are full.
  if (name !== preemptionShape.name) await warmUp(store, assignments);
  const [like] = tasks;
  if (like === undefined) throw new Error(`${name} has no tasks`);
  const endStops = stopVictims(store);
  const endChurn = shape.hasChurn === true ? churn(store, like) : () => undefined;
  const { tookMs, stallMs, stallWallMs, stallOwnMs } = await withStallProbe(async () => {
    const done = assignments.more(tasks.length);
    await store.batch(tasks, (tx, task) => tx.create('task', task));
    await done;
  });
  const times: number[] = [];
  for (const task of singles) {
    const startedAt = performance.now();
    const done = assignments.more(1);
    await store.update((tx) => tx.create('task', task));
    await done;
    times.push(performance.now() - startedAt);
  }
  endChurn();
  endStops();
  await loop.stop();
  times.sort((a, b) => a - b);
  const at = (part: number): number => times[Math.trunc(times.length * part)] ?? 0;
  return {
    nodes,
    tasks: tasks.length,
    perSecond: (tasks.length / tookMs) * 1_000,
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    stallMs,
    stallWallMs,
    stallOwnMs,
    residentMib: process.memoryUsage().rss / 2 ** 20,
  };
}
