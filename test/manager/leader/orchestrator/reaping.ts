import test from 'ava';
import {
  ClusterSpec,
  Meta,
  NetworkAddress,
  NodeState,
  NodeStatus,
  RestartPolicy,
  TaskState,
  TaskStatus,
} from '#proto';
import type { Node, Task } from '#proto';
import { isRemovable, planSlotReaping } from '#manager/leader/orchestrator/plan-reaping';
import { aCluster, aNode, aTask } from '#test/_support/objects';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';

const { ASSIGNED, COMPLETE, FAILED, NEW, PENDING, REMOVE, RUNNING, SHUTDOWN } = TaskState;

function ended(at: number, desiredState: TaskState = SHUTDOWN, state: TaskState = FAILED): Task {
  const meta = Meta.create({ createdAtMs: at });
  return aTask({
    id: `t${at}`,
    meta,
    desiredState,
    status: TaskStatus.create({ state }),
    nodeId: 'n',
  });
}

const up = (): Node => aNode('n', { status: NodeStatus.create({ state: NodeState.READY }) });
const reap = (tasks: readonly Task[], historyLimit: number): readonly string[] =>
  planSlotReaping({ tasks, node: up, historyLimit }).map(({ id }) => id);

test('the history limit of a slot includes the running task', (t) => {
  const live = ended(9, RUNNING, RUNNING);
  const tasks = [live, ...[3, 1, 2].map((at) => ended(at))];
  t.deepEqual(reap(tasks, 5), []);
  t.deepEqual(reap(tasks, 4), []);
  t.deepEqual(reap(tasks, 2), ['t1', 't2']);
  t.deepEqual(reap(tasks, 0), ['t1', 't2', 't3']);
  t.deepEqual(reap(tasks, -1), []);
});

test('the newest task of a slot is kept whatever the limit, as it shows why the slot is empty', (t) => {
  t.deepEqual(reap([ended(1), ended(2)], 0), ['t1']);
  t.deepEqual(reap([ended(1), ended(2)], 1), ['t1']);
  t.deepEqual(reap([ended(1), ended(2)], 2), []);
});

test('if the slot keeps its addresses, the last task that had them is kept until the next one has them', (t) => {
  const networks = [NetworkAddress.create({ networkId: 'n', address: '10.0.0.2' })];
  const holder = { ...ended(2), networks };
  const reaped = (...tasks: readonly Task[]): readonly string[] =>
    planSlotReaping({ tasks, node: up, historyLimit: 0, keepsAddresses: true }).map(({ id }) => id);
  t.deepEqual(reaped(ended(1), holder, ended(3, RUNNING, NEW)), ['t1']);
  t.deepEqual(reaped(holder, { ...ended(3, RUNNING, PENDING), networks }), ['t2']);
  t.deepEqual(reaped({ ...holder, desiredState: REMOVE }), []);
  t.deepEqual(reap([{ ...holder, desiredState: REMOVE }], 0), ['t2']);
});

test('a task that is stopping is not part of the history', (t) => {
  t.deepEqual(reap([ended(1, SHUTDOWN, RUNNING), ended(2, RUNNING, RUNNING)], 0), []);
});

const removal: readonly (readonly [string, TaskState, Node | undefined, boolean])[] = [
  ['never assigned', PENDING, up(), true],
  ['that has stopped', SHUTDOWN, up(), true],
  ['that has ended', COMPLETE, up(), true],
  ['just assigned', ASSIGNED, up(), false],
  ['that runs', RUNNING, up(), false],
  ['on a removed node', RUNNING, undefined, true],
  [
    'on a DOWN node',
    RUNNING,
    aNode('n', { status: NodeStatus.create({ state: NodeState.DOWN }) }),
    true,
  ],
  ['on an UNKNOWN node', RUNNING, aNode('n', { status: NodeStatus.create() }), false],
];
for (const [what, state, node, expected] of removal) {
  test(`a task to be removed ${what} ${expected ? 'is deleted' : 'is kept'}`, (t) => {
    t.is(
      isRemovable(ended(1, REMOVE, state), () => node),
      expected,
    );
    t.false(isRemovable(ended(1, SHUTDOWN, state), () => node));
  });
}

async function crashing(historyLimit: number, attemptsMax = 0): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld();
  await world.write((tx) =>
    tx.create('cluster', {
      ...aCluster(),
      spec: ClusterSpec.create({ taskHistoryLimit: historyLimit }),
    }),
  );
  await world.addNodes(1);
  world.agents.fate = () => ({ afterMs: 2, state: FAILED });
  world.lead();
  const restart = RestartPolicy.create({ delayMs: 10, delayMaxMs: 10, attemptsMax });
  await world.createService(aServiceOf('web', { task: { restart } }));
  await world.clock.advance(2_000);
  return world;
}

test('a slot that keeps failing respects the history limit of the cluster', async (t) => {
  const world = await crashing(3);
  t.is(world.tasks('web').length, 3);
  await world.write((tx) => {
    for (const cluster of tx.list('cluster'))
      tx.update('cluster', { ...cluster, spec: ClusterSpec.create({ taskHistoryLimit: 1 }) });
  });
  await world.clock.advance(100);
  t.true(world.tasks('web').length <= 2);
});

test('the first failure of a crash loop stays in the history, beside the latest ones', async (t) => {
  const world = await crashing(5);
  const counts = world.tasks('web').map(({ restartCount }) => restartCount);
  const newest = Math.max(...counts);
  t.true(newest > 10);
  t.deepEqual(
    counts.toSorted((a, b) => a - b),
    [0, newest - 3, newest - 2, newest - 1, newest],
  );
});

test('a failure after a long run takes the place of an earlier first failure', (t) => {
  const status = TaskStatus.create({ state: FAILED, runningAtMs: 1, changedAtMs: 3_600_000 });
  const tasks = [0, 1, 2, 1, 2, 3].map((restartCount, at) => ({
    ...ended(at),
    restartCount,
    ...(at === 2 ? { status } : {}),
  }));
  t.deepEqual(reap(tasks, 3), ['t0', 't1', 't3']);
});

test('the history keeps all tasks that count towards the maximum of restart attempts', async (t) => {
  const world = await crashing(0, 7);
  t.is(world.tasks('web').length, 8);
});

test('a new leader trims history that accumulated without a leader', async (t) => {
  const world = await crashing(-1);
  await world.resign();
  t.true(world.tasks('web').length > 20);
  await world.write((tx) => {
    for (const cluster of tx.list('cluster'))
      tx.update('cluster', { ...cluster, spec: ClusterSpec.create({ taskHistoryLimit: 5 }) });
  });
  world.agents.fate = () => undefined;
  world.lead();
  await world.untilRunning('web', 1);
  await world.clock.advance(100);
  t.is(world.tasks('web').length, 5);
});

test('a service that is recreated with the same ID does not inherit the old tasks', async (t) => {
  const world = new OrchestrationWorld();
  await world.addNodes(2);
  world.lead();
  await world.createService(aServiceOf('web', { replicas: 3 }));
  await world.untilRunning('web', 3);
  await world.changeService('web', (service) => ({ ...service, isRemoving: true }));
  await world.clock.until(
    () => world.service('web') === undefined,
    1_000,
    'the service is deleted',
  );
  await world.createService(aServiceOf('web', { replicas: 2 }));
  await world.untilRunning('web', 2);
  t.is(world.tasks('web').length, 2);
});

test('a new leader removes tasks without a service', async (t) => {
  const world = new OrchestrationWorld();
  await world.addNodes(2);
  world.lead();
  await world.createService(aServiceOf('web', { replicas: 3 }));
  await world.untilRunning('web', 3);
  await world.resign();
  await world.write((tx) => tx.remove('service', 'web'));
  world.lead();
  await world.clock.until(() => world.tasks('web').length === 0, 1_000, 'the tasks are deleted');
  t.pass();
});
