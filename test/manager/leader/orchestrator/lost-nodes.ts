import test from 'ava';
import {
  ClusterSpec,
  NetworkAddress,
  NodeSpec,
  NodeState,
  Placement,
  StartOrder,
  TaskState,
} from '#proto';
import type { Task } from '#proto';
import { parseToleration } from '#spec/placement/taint';
import { spreadOver, taskSelector } from '#test/_support/affinity';
import { aCluster } from '#test/_support/objects';
import { aServiceOf, OrchestrationWorld, withConstraints } from '#test/_support/orchestration';
import type { ServiceShape } from '#test/_support/orchestration';

const key = 'node.tessera.io/unreachable';
const hourMs = 3_600_000;

const tolerating = (...texts: readonly string[]) => ({
  placement: Placement.create({ tolerations: texts.map((text) => parseToleration('t', text)) }),
});

async function started(shape: ServiceShape): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld();
  await world.addNodes(3);
  world.lead();
  await world.createService(aServiceOf('db', shape));
  await world.untilRunning('db', 3);
  return world;
}

const on = (world: OrchestrationWorld, nodeId: string): readonly Task[] =>
  world.running('db').filter((task) => task.nodeId === nodeId);
const elsewhere = (world: OrchestrationWorld): number =>
  world.running('db').filter(({ nodeId }) => nodeId !== 'n1').length;

async function comeBack(world: OrchestrationWorld, nodeId: string): Promise<void> {
  world.silent.delete(nodeId);
  await world.setNodeState(nodeId, NodeState.READY);
  world.nudge();
}

test('a task on a lost node is replaced after its tolerationSeconds', async (t) => {
  const world = await started({ replicas: 3, task: tolerating(`${key}:NoExecute:300`) });
  await world.loseNode('n1');
  await world.clock.advance(299_000);
  t.is(on(world, 'n1').length, 1);
  await world.clock.until(() => elsewhere(world) === 3, 2_000, 'it runs elsewhere');
  const [left] = world.tasks('db').filter(({ nodeId }) => nodeId === 'n1');
  t.is(left?.status?.message, 'toleration of the unreachable node expired');
});

test('a node that returns in time keeps its task, which was never stopped', async (t) => {
  const world = await started({ replicas: 3, task: tolerating(`${key}:NoExecute:300`) });
  const before = world.running('db').map(({ id }) => id);
  await world.loseNode('n1');
  await world.clock.advance(200_000);
  await comeBack(world, 'n1');
  await world.clock.advance(200_000);
  t.deepEqual(
    world.running('db').map(({ id }) => id),
    before,
  );
});

test('tolerationSeconds on a lost node keep counting across a change of leader', async (t) => {
  const world = await started({ replicas: 3, task: tolerating(`${key}:NoExecute:300`) });
  await world.loseNode('n1');
  await world.clock.advance(200_000);
  await world.resign();
  await world.clock.advance(50_000);
  world.lead();
  await world.clock.advance(49_000);
  t.is(on(world, 'n1').length, 1, 'after 299 s');
  await world.clock.until(() => elsewhere(world) === 3, 2_000, 'after 300 s it runs elsewhere');
});

test('without tolerationSeconds a task stays until its node is removed, even for more than a day', async (t) => {
  const world = await started({ replicas: 3, task: tolerating(`${key}:NoExecute`) });
  await world.loseNode('n1');
  await world.clock.advance(50 * hourMs);
  t.is(on(world, 'n1').length, 1);
  await world.write((tx) => tx.remove('node', 'n1'));
  await world.clock.until(() => elsewhere(world) === 3, 2_000, 'it runs elsewhere');
});

test('removing a toleration reschedules the tasks on lost nodes immediately', async (t) => {
  const world = await started({ replicas: 3, task: tolerating(`${key}:NoExecute`) });
  await world.loseNode('n1');
  await world.clock.advance(hourMs);
  t.is(on(world, 'n1').length, 1);
  await world.changeService('db', (service) => ({
    ...service,
    spec: aServiceOf('db', { replicas: 3 }).spec,
  }));
  await world.clock.until(() => elsewhere(world) === 3, 2_000, 'it runs elsewhere');
});

test('a task of a global service stays on its lost node and continues when the node returns', async (t) => {
  const world = await started({ isGlobal: true });
  const before = world.running('db').map(({ id }) => id);
  await world.loseNode('n1');
  await world.clock.advance(hourMs);
  t.is(on(world, 'n1').length, 1);
  await comeBack(world, 'n1');
  await world.clock.advance(60_000);
  t.deepEqual(
    world.running('db').map(({ id }) => id),
    before,
  );
});

test('a task of a global service on a node lost for a day is orphaned, and recreated when the node returns', async (t) => {
  const world = await started({ isGlobal: true });
  await world.loseNode('n1');
  await world.clock.advance(25 * hourMs);
  t.deepEqual(
    world.tasks('db').flatMap(({ nodeId, status }) => (nodeId === 'n1' ? [status?.state] : [])),
    [TaskState.ORPHANED],
  );
  await comeBack(world, 'n1');
  await world.clock.until(() => on(world, 'n1').length === 1, 5_000, 'a new one runs');
});

test('a task of a global service on a lost node is orphaned after its tolerationSeconds', async (t) => {
  const world = await started({ isGlobal: true, task: tolerating(`${key}:NoExecute:60`) });
  await world.loseNode('n1');
  await world.clock.advance(59_000);
  t.is(on(world, 'n1').length, 1);
  await world.clock.until(() => on(world, 'n1').length === 0, 2_000, 'it should stop');
});

/** A service with one running replica, in a cluster of three nodes. */
async function single(shape: ServiceShape, clusterVersion = 3) {
  const world = new OrchestrationWorld();
  const spec = ClusterSpec.create({ taskHistoryLimit: 5 });
  await world.write((tx) =>
    tx.create('cluster', { ...aCluster(), spec, storeVersion: clusterVersion }),
  );
  await world.addNodes(3);
  world.lead();
  await world.createService(aServiceOf('db', shape));
  await world.untilRunning('db', 1);
  const [{ id, nodeId } = { id: '', nodeId: '' }] = world.running('db');
  const first = (): Task | undefined => world.tasks('db').find((task) => task.id === id);
  return { world, nodeId, first };
}

const pinned = withConstraints('node.hostname==n1');
const ranOn = { desiredState: TaskState.RUNNING, isLost: false, stopReason: '' };

test('a task that cannot go elsewhere runs on when its node returns, also under a new leader', async (t) => {
  const { world, first } = await single({ task: pinned });
  await world.loseNode('n1');
  await world.clock.advance(3_000);
  t.is(world.tasks('db').length, 2);
  await world.resign();
  await comeBack(world, 'n1');
  world.lead();
  await world.clock.advance(120_000);
  t.like(first(), ranOn);
  t.is(world.tasks('db').length, 1);
});

test('a task runs on if its node returns while the replacement still pulls its image', async (t) => {
  const { world, nodeId, first } = await single({});
  world.agents.prepareMs = 30_000;
  await world.loseNode(nodeId);
  await world.clock.advance(10_000);
  t.is(world.tasks('db').filter((task) => ![nodeId, ''].includes(task.nodeId)).length, 1);
  await comeBack(world, nodeId);
  await world.clock.advance(120_000);
  t.like(first(), ranOn);
  t.is(world.tasks('db').length, 1);
});

test('a lost task does not count in a spread, so that its replacement fits its zone', async (t) => {
  const world = new OrchestrationWorld();
  const zoneOf = (at: number): string => (at === 4 ? 'b' : 'a');
  await world.addNodes(4, (at) => ({ spec: NodeSpec.create({ labels: { zone: zoneOf(at) } }) }));
  world.lead();
  const topologySpread = [spreadOver('zone', 1, { selector: taskSelector('service.name=db') })];
  const placement = Placement.create({ topologySpread, replicasMaxPerNode: 1 });
  await world.createService(aServiceOf('db', { replicas: 3, task: { placement } }));
  await world.untilRunning('db', 3);
  const lostId = world.running('db').find(({ nodeId }) => nodeId !== 'n4')?.nodeId ?? '';
  await world.loseNode(lostId);
  await world.clock.advance(1_000);
  t.is(world.running('db').filter(({ nodeId }) => nodeId !== lostId).length, 3);
});

test('a lost task gives way to a prepared replacement, and records why it was stopped', async (t) => {
  const { world, nodeId, first } = await single({});
  await world.loseNode(nodeId);
  await world.clock.advance(1_000);
  t.false(world.running('db').some((task) => task.nodeId === nodeId));
  t.is(world.running('db').length, 1);
  await comeBack(world, nodeId);
  await world.clock.advance(1_000);
  t.like(first(), { status: { state: TaskState.SHUTDOWN }, stopReason: 'node is down' });
});

test('a lost task that has exited meanwhile is restarted when its node returns', async (t) => {
  const { world, first } = await single({ task: pinned });
  await world.loseNode('n1');
  await world.clock.advance(3_000);
  await comeBack(world, 'n1');
  await world.endTask(first()?.id ?? '', TaskState.FAILED);
  await world.untilRunning('db', 1, 5_000);
  t.not(world.running('db')[0]?.id, first()?.id);
});

for (const [what, task, desiredState] of [
  ['stays if it cannot go elsewhere', pinned, TaskState.RUNNING],
  ['frees them at once if it can', {}, TaskState.SHUTDOWN],
] as const)
  test(`a lost task whose addresses belong to its slot ${what}`, async (t) => {
    const { world, nodeId, first } = await single({
      task,
      spec: { startOrder: StartOrder.ORDERED },
    });
    const networks = [NetworkAddress.create({ networkId: 'net', address: '10.0.0.2' })];
    await world.write((tx) => {
      for (const one of tx.list('task')) tx.update('task', { ...one, networks });
    });
    world.agents.prepareMs = 30_000;
    await world.loseNode(nodeId);
    await world.clock.advance(10_000);
    t.like(first(), { desiredState, isLost: false });
  });

test('an at-most-one task is not kept once its node must have stopped it', async (t) => {
  const { world, first } = await single({ task: { ...pinned, isAtMostOne: true } });
  await world.loseNode('n1');
  await world.clock.advance(40_000);
  t.is(world.tasks('db').length, 1);
  await world.clock.advance(20_000);
  t.like(first(), { desiredState: TaskState.SHUTDOWN, isLost: false });
});

test('below cluster version 3 a slot never has a second desired task', async (t) => {
  const { world, first } = await single({ task: pinned }, 2);
  await world.loseNode('n1');
  await world.clock.advance(3_000);
  t.like(first(), { desiredState: TaskState.SHUTDOWN, isLost: false });
});
