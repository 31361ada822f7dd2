/** Concurrent writes between a decision and its transaction. */
import test from 'ava';
import { Availability, NodeSpec, NodeState, Resources, TaskSpec, TaskState } from '#proto';
import type { Commit, StoreEvent } from '#manager/store/types';
import { stepsPerPass } from '#manager/leader/orchestrator/service-orchestrator';
import type { ProposalFate } from '#test/_support/faulty-replicator';
import { aServiceOf, OrchestrationWorld, withConstraints } from '#test/_support/orchestration';

const oneCpu = {
  resources: { reservations: { cpuNano: 1e9, memoryBytes: 0, pids: 0, generic: {} } },
};

/** Runs `act` in the first commit with a matching event, before any loop receives it. */
function atFirst(
  world: OrchestrationWorld,
  isIt: (event: StoreEvent) => boolean,
  act: () => void,
): void {
  let isDone = false;
  world.store.watch((commit: Commit) => {
    if (isDone || !commit.events.some(isIt)) return;
    isDone = true;
    act();
  });
}

const isTaskCreated = (event: StoreEvent): boolean =>
  event.table === 'task' && event.kind === 'create';

async function twoSmallNodes(): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld({ commitDelayMs: 10 });
  await world.addNodes(2);
  for (const id of ['n1', 'n2'])
    await world.changeNode(id, (node) => ({
      ...node,
      description: {
        ...node.description,
        resources: Resources.create({ cpuNano: 1e9 }),
      } as typeof node.description,
    }));
  return world;
}

test('a node drained during a placement does not receive the task', async (t) => {
  const world = await twoSmallNodes();
  const drain = (availability: Availability): Promise<unknown> =>
    world.store.update((tx) => {
      const node = tx.get('node', 'n1');
      if (node === undefined) return;
      tx.update('node', { ...node, spec: NodeSpec.create({ availability }) });
    });
  atFirst(world, isTaskCreated, () => void drain(Availability.DRAIN));
  let wasOnDrained = false;
  world.store.watch(() => {
    wasOnDrained ||= world.tasks('web').some(({ nodeId }) => nodeId === 'n1');
  });
  world.lead();
  await world.createService(aServiceOf('web', { replicas: 2, task: oneCpu }));
  await world.untilRunning('web', 1);
  await world.clock.advance(1_000);
  t.false(wasOnDrained);
  t.is(world.running('web').length, 1);
  // The assumed placement is discarded, so the resources are free again.
  await world.clock.resolve(drain(Availability.ACTIVE), 1_000);
  await world.untilRunning('web', 2, 1_000);
});

test('a node lost during a placement does not receive the task', async (t) => {
  const world = await twoSmallNodes();
  atFirst(world, isTaskCreated, () => {
    void world.store.update((tx) => tx.remove('node', 'n1'));
  });
  world.lead();
  await world.createService(aServiceOf('web', { task: oneCpu }));
  await world.untilRunning('web', 1);
  t.deepEqual(
    world.tasks('web').map(({ nodeId }) => nodeId),
    ['n2'],
  );
});

test('a service that changes while its tasks are planned gets no tasks of the old version', async (t) => {
  const world = await twoSmallNodes();
  world.lead();
  await world.clock.advance(100);
  const isServiceCreated = (event: StoreEvent): boolean =>
    event.table === 'service' && event.kind === 'create';
  atFirst(world, isServiceCreated, () => {
    void world.store.update((tx) => {
      const service = tx.get('service', 'web');
      if (service === undefined) return;
      const { spec } = aServiceOf('web', { task: TaskSpec.create({ hostname: 'v2' }) });
      tx.update('service', { ...service, spec, specVersion: 2 });
    });
  });
  await world.createService(aServiceOf('web'));
  await world.untilRunning('web', 1);
  t.deepEqual(
    world.tasks('web').map(({ specVersion }) => specVersion),
    [2],
  );
});

test('a task that is stopped during its placement gets no node', async (t) => {
  const world = await twoSmallNodes();
  atFirst(world, isTaskCreated, () => {
    void world.store.update((tx) => {
      for (const task of tx.tasksOfService('web'))
        tx.update('task', { ...task, desiredState: TaskState.REMOVE });
    });
  });
  world.lead();
  await world.createService(aServiceOf('web'));
  await world.untilRunning('web', 1);
  t.is(world.tasks('web').length, 1);
});

test('a service being removed is deleted after another writer deletes its last task', async (t) => {
  const world = await twoSmallNodes();
  world.lead();
  await world.createService(aServiceOf('web'));
  await world.untilRunning('web', 1);
  for (const id of ['n1', 'n2']) world.silent.add(id);
  await world.changeService('web', (service) => ({ ...service, isRemoving: true }));
  await world.clock.advance(1_000);
  t.is(world.tasks('web').length, 1);
  const [last] = world.tasks('web');
  await world.write((tx) => tx.remove('task', last?.id ?? ''));
  await world.clock.until(
    () => world.service('web') === undefined,
    1_000,
    'the service is deleted',
  );
});

test('many tasks are created in several passes', async (t) => {
  const world = new OrchestrationWorld();
  await world.addNodes(1);
  await world.setNodeState('n1', NodeState.UNKNOWN);
  world.lead();
  const replicas = stepsPerPass + 100;
  await world.createService(aServiceOf('big', { replicas }));
  await world.clock.until(() => world.store.view((tx) => tx.count('task')) === replicas, 10_000);
  t.is(new Set(world.tasks('big').map(({ slot }) => slot)).size, replicas);
});

test('a pending task that is no longer needed is shut down, even if the store rejects the first write', async (t) => {
  let refusals = 0;
  const fate = (): ProposalFate => (refusals-- > 0 ? 'reject' : 'commit');
  const world = new OrchestrationWorld({ fate });
  await world.addNodes(1);
  world.lead();
  await world.createService(aServiceOf('web', { task: withConstraints('node.id == n2') }));
  await world.clock.until(() => world.tasks('web').length === 1, 1_000, 'a pending task');
  await world.clock.advance(1_000);
  const isUnwanted = (event: StoreEvent): boolean =>
    event.table === 'task' && event.object.desiredState === TaskState.SHUTDOWN;
  atFirst(world, isUnwanted, () => (refusals = 1));
  await world.changeService('web', (service) => ({
    ...service,
    specVersion: 2,
    spec: aServiceOf('web', { task: { hostname: 'new' } }).spec,
  }));
  await world.untilRunning('web', 1);
  const [old] = world.tasks('web').filter(({ specVersion }) => specVersion === 1);
  const hasEnded = (): boolean =>
    world
      .tasks('web')
      .every(({ id, status }) => id !== old?.id || status?.state === TaskState.SHUTDOWN);
  await world.clock.until(hasEnded, 60_000, 'the end of the old task');
  t.true(refusals < 1);
});

test('the place of a task that is stopped during its placement goes to one that waits', async (t) => {
  const world = await twoSmallNodes();
  await world.write((tx) => tx.remove('node', 'n2'));
  await world.setNodeState('n1', NodeState.DOWN);
  world.lead();
  for (const name of ['first', 'second'])
    await world.createService(aServiceOf(name, { task: oneCpu }));
  await world.clock.advance(1_000);
  const stopFirst = () =>
    world.store.update((tx) => {
      for (const service of [tx.get('service', 'first') ?? []].flat())
        tx.update('service', { ...service, isStopped: true });
      for (const task of [...tx.tasksOfService('first')])
        tx.update('task', { ...task, desiredState: TaskState.SHUTDOWN });
    });
  atFirst(
    world,
    ({ table }) => table === 'node',
    () => void stopFirst(),
  );
  await world.setNodeState('n1', NodeState.READY);
  await world.untilRunning('second', 1, 20_000);
  t.pass();
});
