/** The initial sync of a term runs in slices, as a new leader must serve its cluster immediately. */
import test from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { TaskState, TaskStatus } from '#proto';
import type { Task } from '#proto';
import type { LeaderLoop, LoopDependencies } from '#manager/base/loops/leader-loops';
import { ConstraintEnforcer } from '#manager/leader/orchestrator/constraint-enforcer';
import { InitialSync, objectsPerSlice } from '#manager/base/loops/initial-sync';
import {
  ServiceOrchestrator,
  slotsPerPass,
} from '#manager/leader/orchestrator/service-orchestrator';
import { TaskReaper } from '#manager/leader/orchestrator/task-reaper';
import { TaskIndex } from '#manager/leader/orchestrator/task-index';
import type { ClusterStore } from '#manager/store/cluster-store';
import type { ReadTransaction, Store } from '#manager/store/types';
import { aNode, aTask } from '../../../_support/objects.ts';
import { aServiceOf } from '../../../_support/orchestration.ts';
import { makeTestStore } from '../../../_support/test-store.ts';
import { VirtualClock } from '../../../_support/virtual-clock.ts';

const replicas = 1_000;
const services = 12;
const noSignal = new AbortController().signal;

/** Each service has its own node. */
function runningTask(serviceId: string, slot: number): Task {
  return aTask({
    id: `${serviceId}.${slot}`,
    serviceId,
    slot,
    nodeId: `n-${serviceId}`,
    desiredState: TaskState.RUNNING,
    status: TaskStatus.create({ state: TaskState.RUNNING }),
  });
}

/** Twelve services with all tasks running. */
async function fullStore(clock: VirtualClock): Promise<ClusterStore> {
  const { store } = makeTestStore({ clock, isFrozen: false });
  for (let at = 1; at <= services; at++) {
    const id = `s${at}`;
    await store.update((tx) => tx.create('node', aNode(`n-${id}`)));
    await store.update((tx) => tx.create('service', aServiceOf(id, { replicas })));
    const slots = Array.from({ length: replicas }, (_, i) => i + 1);
    await store.batch(slots, (tx, slot) => tx.create('task', runningTask(id, slot)));
  }
  return store;
}

/** A proxy of the object that reports each call to `onCall`; `own` overrides its members. */
function calling<T extends object>(
  target: T,
  onCall: (name: string, args: readonly unknown[]) => void,
  own: Partial<T> = {},
): T {
  return new Proxy(target, {
    get(_, name) {
      const value: unknown = Reflect.get(own, name) ?? Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      return (...args: unknown[]): unknown => {
        onCall(String(name), args);
        return Reflect.apply(value, target, args);
      };
    },
  });
}

/** A proxy of the store; `most`: the maximum number of such calls in one view. */
function counting(store: ClusterStore, call: string, table?: string) {
  let count = 0;
  let countMax = 0;
  const counted = calling(store as Store, () => undefined, {
    view: (read) => {
      count = 0;
      return store.view((tx) =>
        read(
          calling(tx as ReadTransaction, (name, [first]) => {
            if (name !== call || (table !== undefined && first !== table)) return;
            countMax = Math.max(countMax, ++count);
          }),
        ),
      );
    },
  });
  return { counted, most: () => countMax };
}

test('the task index is built in slices, and commits are deferred until it is complete', async (t) => {
  const clock = new VirtualClock();
  const store = await fullStore(clock);
  const index = new TaskIndex();
  const first = new InitialSync(store, clock);
  const watch = store.watch((commit) => {
    if (!first.defer(commit)) for (const event of commit.events) index.apply(event);
  });
  let inSlice = 0;
  let inSliceMax = 0;
  clock.onEvent(() => {
    inSliceMax = Math.max(inSliceMax, inSlice);
    inSlice = 0;
  });
  /** A proxy of the state that counts the objects read. */
  const counted = (state: ReadTransaction): ReadTransaction =>
    calling(state, () => undefined, {
      *list(table) {
        for (const object of state.list(table)) {
          inSlice++;
          yield object;
        }
      },
    });
  const taken = first.run(
    (state, pacer) => index.load(counted(state), pacer, noSignal),
    ({ events }) => {
      for (const event of events) index.apply(event);
    },
  );
  // One object that the image contains, and one that it does not.
  await store.update((tx) => tx.remove('task', 's1.1'));
  await store.update((tx) => tx.create('task', runningTask('s1', replicas + 1)));
  await clock.resolve(taken, 10_000);
  t.true(inSliceMax > 0 && inSliceMax <= 2 * objectsPerSlice, `${inSliceMax} tasks in one turn`);
  t.is(index.slots('s1').size, replicas);
  t.is(index.slot('s1', '1'), undefined);
  t.is(index.filledCount(`s${services}`), replicas);
  // From now on commits are not deferred.
  await store.update((tx) => tx.remove('task', 's1.2'));
  t.is(index.slots('s1').size, replicas - 1);
  watch.cancel();
});

test('a new leader checks services in several passes without missing failures', async (t) => {
  const clock = new VirtualClock();
  const store = await fullStore(clock);
  const { counted, most } = counting(store, 'get', 'service');
  const random = seededRandom(1);
  const loop = new ServiceOrchestrator({
    store: counted,
    clock,
    random,
    log: silentLogger,
    metrics: silentMetrics,
  });
  loop.start();
  const failed = store.view((tx) => tx.get('task', 's3.7'));
  if (failed === undefined) throw new Error('no such task');
  const status = TaskStatus.create({ state: TaskState.FAILED });
  await store.update((tx) => tx.update('task', { ...failed, status }));
  await clock.advance(60_000);
  const inSlot = store.view((tx) =>
    [...tx.tasksOfService('s3')].filter(({ slot }) => slot === 7).map(({ id }) => id),
  );
  t.is(inSlot.length, 2, 'the failed task is replaced');
  t.is(
    store.view((tx) => tx.count('task')),
    services * replicas + 1,
  );
  // The service that fills a pass is included.
  t.true(most() > 0 && most() <= slotsPerPass / replicas + 1, `${most()} services`);
  await clock.resolve(loop.stop(), 1_000);
});

const nodeLoops: Readonly<Record<string, new (basics: LoopDependencies) => LeaderLoop>> = {
  reaper: TaskReaper,
  'constraint enforcer': ConstraintEnforcer,
};
for (const [name, Loop] of Object.entries(nodeLoops))
  test(`the ${name} of a new leader checks all nodes, in several passes`, async (t) => {
    const clock = new VirtualClock();
    const store = await fullStore(clock);
    const { counted, most } = counting(store, 'tasksOfNode');
    const seen = new Set<string>();
    const noting = calling(counted, () => undefined, {
      view: (read) =>
        counted.view((tx) =>
          read(
            calling(tx, (call, [nodeId]) => {
              if (call === 'tasksOfNode') seen.add(String(nodeId));
            }),
          ),
        ),
    });
    const random = seededRandom(1);
    const log = silentLogger;
    const loop = new Loop({ store: noting, clock, random, log, metrics: silentMetrics });
    await clock.resolve(Promise.resolve(loop.start()), 1_000);
    await clock.advance(60_000);
    t.is(seen.size, services);
    t.true(most() > 0 && most() <= slotsPerPass / replicas + 1, `${most()} nodes in one pass`);
    await clock.resolve(Promise.resolve(loop.stop()), 1_000);
  });
