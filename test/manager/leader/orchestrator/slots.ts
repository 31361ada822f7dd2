/** Services whose slots start in order, or may have only one task each. */
import test from 'ava';
import { ContainerStatus, HealthState, HealthStatus, StartOrder, TaskState } from '#proto';
import type { Task } from '#proto';
import { replaceAfterMs } from '#proto';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';

async function worldOf(nodes = 3): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld();
  await world.addNodes(nodes);
  world.lead();
  return world;
}
const numbers = (tasks: readonly Task[]): readonly number[] =>
  tasks.map(({ slot }) => slot).toSorted((a, b) => a - b);
const scale = (world: OrchestrationWorld, replicas: number) =>
  world.changeService('db', (service) => ({
    ...service,
    spec: service.spec && {
      ...service.spec,
      mode: { kind: 'replicated', replicated: { replicas } },
    },
  }));

/* --start-order ordered */

const ordered = (replicas: number) =>
  aServiceOf('db', { replicas, spec: { startOrder: StartOrder.ORDERED } });

test('each slot gets its task when the previous slot is ready', async (t) => {
  const world = await worldOf();
  world.agents.startMs = 5_000;
  const seen: number[] = [];
  world.store.watch(({ events }) => {
    for (const event of events)
      if (event.table === 'task' && event.kind === 'create') {
        t.is(world.running('db').length, event.object.slot - 1);
        seen.push(event.object.slot);
      }
  });
  await world.createService(ordered(4));
  await world.untilRunning('db', 4);
  t.deepEqual(seen, [1, 2, 3, 4]);
});

test('a slot that is no longer ready blocks the next one until it is ready again', async (t) => {
  const world = await worldOf();
  await world.createService(ordered(1));
  await world.untilRunning('db', 1);
  const setReady = (state: HealthState) =>
    world.write((tx) => {
      const [task] = tx.tasksOfService('db');
      if (task?.status === undefined) return;
      const readiness = HealthStatus.create({ state });
      const containers = [ContainerStatus.create({ name: 'main', readiness })];
      tx.update('task', { ...task, status: { ...task.status, containers } });
    });
  await setReady(HealthState.UNHEALTHY);
  await scale(world, 3);
  await world.clock.advance(60_000);
  t.is(world.tasks('db').length, 1);
  await setReady(HealthState.HEALTHY);
  await world.untilRunning('db', 3, 5_000);
});

test('scaling down removes the highest slot first, one at a time', async (t) => {
  const world = await worldOf();
  await world.createService(ordered(4));
  await world.untilRunning('db', 4);
  world.agents.stopMs = 5_000;
  const removed: number[] = [];
  world.store.watch(({ events }) => {
    for (const event of events) {
      if (event.table !== 'task' || event.kind !== 'update') continue;
      const isNew = event.old.desiredState < TaskState.REMOVE;
      if (event.object.desiredState !== TaskState.REMOVE || !isNew) continue;
      removed.push(event.object.slot);
      const alive = world.tasks('db').filter(({ status }) => (status?.state ?? 0) <= 512);
      t.deepEqual(numbers(alive), numbers(alive).slice(0, event.object.slot));
    }
  });
  await scale(world, 1);
  await world.clock.until(() => world.tasks('db').length === 1, 60_000, 'one task');
  t.deepEqual(removed, [4, 3, 2]);
});

/* --at-most-one */

const single = (replicas = 1) => aServiceOf('db', { replicas, task: { isAtMostOne: true } });
const leaseMs = replaceAfterMs(single().spec?.task);

test('the task of a lost node is replaced once it has certainly stopped', async (t) => {
  const world = await worldOf();
  await world.createService(single());
  await world.untilRunning('db', 1);
  const [old] = world.running('db') as [Task];
  await world.loseNode(old.nodeId);
  await world.clock.advance(leaseMs - 1_000);
  t.deepEqual(
    world.tasks('db').map(({ id }) => id),
    [old.id],
    'it continues if the node comes back',
  );
  const isReplaced = (): boolean => world.running('db').some(({ id }) => id !== old.id);
  await world.clock.until(isReplaced, 5_000, 'the next task');
});

test('a new leader restarts the full waiting period', async (t) => {
  const world = await worldOf();
  await world.createService(single());
  await world.untilRunning('db', 1);
  const [old] = world.running('db') as [Task];
  await world.loseNode(old.nodeId);
  await world.clock.advance(leaseMs - 1_000);
  await world.resign();
  world.lead();
  await world.clock.advance(leaseMs - 1_000);
  t.is(world.tasks('db').length, 1);
  const isReplaced = (): boolean => world.running('db').some(({ id }) => id !== old.id);
  await world.clock.until(isReplaced, 5_000, 'the next task');
});

test('removing the node confirms that the task has stopped', async (t) => {
  const world = await worldOf();
  await world.createService(single());
  await world.untilRunning('db', 1);
  const [old] = world.running('db') as [Task];
  await world.loseNode(old.nodeId);
  await world.write((tx) => tx.remove('node', old.nodeId));
  const isReplaced = (): boolean => world.running('db').some(({ id }) => id !== old.id);
  await world.clock.until(isReplaced, 5_000, 'the next task');
  t.pass();
});

test('a replacement waits for a task that does not stop, also during an update or after scaling back up', async (t) => {
  const world = await worldOf();
  await world.createService(single(2));
  await world.untilRunning('db', 2);
  world.agents.stopMs = 10 * 60_000;
  const isAlone = (): boolean => {
    const running = world.tasks('db').filter(({ status }) => status?.state === TaskState.RUNNING);
    return new Set(numbers(running)).size === running.length;
  };
  await scale(world, 1);
  await scale(world, 2);
  await world.changeService('db', (service) => ({
    ...service,
    specVersion: 2,
    spec: service.spec && {
      ...service.spec,
      task: service.spec.task && { ...service.spec.task, forceUpdate: 1 },
    },
  }));
  for (let minute = 0; minute < 12; minute++) {
    await world.clock.advance(60_000);
    t.true(isAlone(), `minute ${minute}`);
  }
  await world.untilRunning('db', 2, 20 * 60_000);
  t.true(isAlone());
});

test('a service is removed although a task of a scaled-down slot is on a lost node', async (t) => {
  const world = await worldOf();
  await world.createService(single(3));
  await world.untilRunning('db', 3);
  const highest = world.running('db').find(({ slot }) => slot === 3);
  await world.loseNode(highest?.nodeId ?? '');
  await scale(world, 2);
  await world.clock.advance(5_000);
  t.true(world.tasks('db').some(({ id }) => id === highest?.id));
  await world.changeService('db', (service) => ({ ...service, isRemoving: true }));
  await world.clock.until(() => world.service('db') === undefined, 60_000, 'it is deleted');
});

test('an ordered scale-down continues once the task on a lost node has certainly stopped', async (t) => {
  const world = await worldOf(4);
  const spec = { startOrder: StartOrder.ORDERED };
  await world.createService(aServiceOf('db', { replicas: 4, spec, task: { isAtMostOne: true } }));
  await world.untilRunning('db', 4);
  const highest = world.running('db').find(({ slot }) => slot === 4);
  // It is lost before its task has stopped.
  world.agents.stopMs = 5_000;
  await scale(world, 1);
  await world.loseNode(highest?.nodeId ?? '');
  await world.clock.advance(leaseMs - 1_000);
  t.deepEqual(numbers(world.running('db')), [1, 2, 3]);
  await world.untilRunning('db', 1, 15_000);
});
