/** What a new leader does with what it finds in the store. Names are those of SwarmKit's tests. */
import test from 'ava';
import { Availability, NodeSpec, NodeState, RestartPolicy, TaskState } from '#proto';
import type { Task, TaskSpec } from '#proto';
import { aServiceOf, OrchestrationWorld, withConstraints } from '#test/_support/orchestration';

const { FAILED, REJECTED, RUNNING, SHUTDOWN, READY } = TaskState;

/** A service whose tasks run, one on each node; there is no leader. */
async function left(nodes: number, task: Partial<TaskSpec> = {}): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld();
  await world.addNodes(nodes);
  world.lead();
  await world.createService(aServiceOf('web', { replicas: nodes, task }));
  await world.untilRunning('web', nodes);
  await world.resign();
  return world;
}

/** Nodes whose first task should still be running. */
function keptOn(world: OrchestrationWorld, first: ReadonlySet<string>): readonly string[] {
  return world
    .running('web')
    .filter(({ id }) => first.has(id))
    .map(({ nodeId }) => nodeId)
    .toSorted();
}

const idsOf = (world: OrchestrationWorld): ReadonlySet<string> =>
  new Set(world.running('web').map(({ id }) => id));

test('TestDrain: tasks of drained, DOWN and deleted nodes are replaced, those of UNKNOWN and paused nodes are not', async (t) => {
  const world = await left(8);
  const first = idsOf(world);
  const set = (id: string, availability: Availability): Promise<void> =>
    world.changeNode(id, (node) => ({ ...node, spec: NodeSpec.create({ availability }) }));
  await set('n1', Availability.DRAIN);
  await world.loseNode('n2');
  world.silent.add('n3');
  await world.write((tx) => tx.remove('node', 'n3'));
  await world.setNodeState('n4', NodeState.UNKNOWN);
  await set('n5', Availability.PAUSE);
  world.lead();
  const isReplaced = (): boolean =>
    world.running('web').filter(({ nodeId }) => !['n1', 'n2', 'n3'].includes(nodeId)).length === 8;
  await world.clock.until(isReplaced, 60_000, 'eight tasks run on the other nodes');
  t.deepEqual(keptOn(world, first), ['n4', 'n5', 'n6', 'n7', 'n8']);
  const added = world.running('web').filter(({ id }) => !first.has(id));
  t.true(added.every(({ nodeId }) => ['n6', 'n7', 'n8'].includes(nodeId)));
});

for (const [name, state] of [
  ['TestInitializationRejectedTasks', REJECTED],
  ['TestInitializationFailedTasks', FAILED],
] as const)
  test(`${name}: a new leader replaces a task that exited while there was no leader`, async (t) => {
    const world = new OrchestrationWorld();
    await world.addNodes(2);
    // A task can only be rejected before its start.
    if (state === REJECTED) world.agents.prepareMs = 600_000;
    world.lead();
    await world.createService(aServiceOf('web', { replicas: 2 }));
    await world.clock.advance(1_000);
    await world.resign();
    const [victim, other] = world.tasks('web');
    await world.endTask(victim?.id ?? '', state);
    world.agents.prepareMs = 5;
    world.lead();
    const next = (): Task | undefined =>
      world.running('web').find(({ id }) => id !== victim?.id && id !== other?.id);
    await world.clock.until(() => next() !== undefined, 60_000, 'a new task runs');
    t.is(next()?.slot, victim?.slot);
    t.is(world.tasks('web').length, 3);
  });

test('TestInitializationNodeDown: a new leader replaces the tasks of a node lost while there was no leader', async (t) => {
  const world = await left(3);
  const lost = world.running('web').find(({ nodeId }) => nodeId === 'n1');
  await world.loseNode('n1');
  world.lead();
  const elsewhere = (): number =>
    world.running('web').filter(({ nodeId }) => nodeId !== 'n1').length;
  await world.clock.until(() => elsewhere() === 3, 60_000, 'three tasks run on the other nodes');
  t.is(world.tasks('web').find(({ id }) => id === lost?.id)?.desiredState, SHUTDOWN);
});

test('TestInitializationTaskOnDrainedNode: a new leader stops the global task of a drained node', async (t) => {
  const world = new OrchestrationWorld();
  await world.addNodes(2);
  world.lead();
  await world.createService(aServiceOf('log', { isGlobal: true }));
  await world.untilRunning('log', 2);
  await world.resign();
  await world.changeNode('n1', (node) => ({
    ...node,
    spec: NodeSpec.create({ availability: Availability.DRAIN }),
  }));
  world.lead();
  await world.untilRunning('log', 1);
  t.deepEqual(
    world.running('log').map(({ nodeId }) => nodeId),
    ['n2'],
  );
});

test('TestInitializationDelayStart: a delay that ended without a leader starts the task immediately', async (t) => {
  const world = await left(1, { restart: RestartPolicy.create({ delayMs: 30_000 }) });
  const [victim] = world.running('web');
  world.lead();
  await world.endTask(victim?.id ?? '', FAILED);
  await world.clock.advance(1_000);
  const next = world.tasks('web').find(({ id }) => id !== victim?.id);
  t.is(next?.desiredState, READY);
  await world.resign();
  await world.clock.advance(60_000);
  t.is(world.tasks('web').find(({ id }) => id === next?.id)?.desiredState, READY);
  world.lead();
  await world.clock.advance(500);
  t.is(world.tasks('web').find(({ id }) => id === next?.id)?.status?.state, RUNNING);
});

test("TestOutdatedTaskPlacementConstraints: the service's current constraints apply, not its tasks' copies", async (t) => {
  const world = new OrchestrationWorld();
  await world.addNodes(2, () => ({ spec: NodeSpec.create({ labels: { disk: 'ssd' } }) }));
  world.lead();
  const task = withConstraints('node.labels.disk==ssd');
  await world.createService(aServiceOf('db', { replicas: 2, task }));
  await world.untilRunning('db', 2);
  const before = world.running('db').map(({ id }) => id);
  await world.changeService('db', (service) => ({
    ...service,
    spec: aServiceOf('db', { replicas: 2 }).spec,
    specVersion: 2,
  }));
  await world.clock.advance(20_000);
  await world.changeNode('n1', (node) => ({ ...node, spec: NodeSpec.create() }));
  await world.clock.advance(20_000);
  t.deepEqual(
    world.running('db').map(({ id }) => id),
    before,
  );
});
