/** Objects that wait for a long time cause no loop passes while unrelated services change. */
import test from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import type { Metrics } from '#lib';
import { DependencyStatus, ServiceDependency, TaskState } from '#proto';
import type { LeaderLoop, LoopDependencies } from '#manager/base/loops/leader-loops';
import { Dependencies } from '#manager/leader/orchestrator/dependencies';
import { ReplacedFiles } from '#manager/leader/orchestrator/replaced-files';
import type { ReadTransaction, Store } from '#manager/store/types';
import { aServiceOf } from '#test/_support/orchestration';
import { StackWorld, stackSecret, stackService } from '#test/_support/stack-world';

/** Passes of the loop while tasks of an unrelated service exit. */
async function passesOf(
  world: StackWorld,
  make: (options: LoopDependencies) => LeaderLoop,
): Promise<number> {
  let passes = 0;
  const count = { inc: () => void passes++ };
  const metrics: Metrics = {
    ...silentMetrics,
    counter: (name, ...others) =>
      name === 'tessera_loop_passes_total' ? count : silentMetrics.counter(name, ...others),
  };
  const { store, clock } = world;
  const loop = make({ store, clock, metrics, log: silentLogger, random: seededRandom(1) });
  void loop.start();
  await world.createService(aServiceOf('busy', { replicas: 5 }));
  await world.untilRunning('busy', 5);
  const before = passes;
  for (const { id } of world.running('busy')) await world.endTask(id, TaskState.FAILED);
  await world.untilRunning('busy', 5);
  await clock.resolve(Promise.resolve(loop.stop()), 1_000);
  return passes - before;
}

test('a service that waits for another', async (t) => {
  const world = await StackWorld.make();
  const dependsOn = [ServiceDependency.create({ service: 'gone' })];
  const waiting = aServiceOf('web', { spec: { dependsOn } });
  const dependencyStatus = DependencyStatus.create({ waitingFor: ['gone'] });
  await world.createService({ ...waiting, dependencyStatus });
  t.is(await passesOf(world, (options) => new Dependencies(options)), 0);
  t.deepEqual(world.tasks('web'), []);
  await world.createService(aServiceOf('gone'));
  await world.untilRunning('web', 1);
});

test('secrets of earlier revisions of a stack', async (t) => {
  const world = await StackWorld.make();
  for (const data of ['one', 'two']) {
    const secrets = [stackSecret('shop_key', data)];
    await world.deploy([stackService('shop_web', { secrets: ['shop_key'] })], { secrets });
    await world.settled();
  }
  t.is(await passesOf(world, (options) => new ReplacedFiles(options)), 0);
  t.is(
    world.store.view((tx) => tx.count('secret')),
    2,
  );
});

test('the tasks of a service are read once, however many others wait for it', async (t) => {
  const world = await StackWorld.make();
  const { store, clock } = world;
  world.agents.startMs = 10_000;
  await world.createService(aServiceOf('db'));
  const dependsOn = [ServiceDependency.create({ service: 'db' })];
  const dependencyStatus = DependencyStatus.create({ waitingFor: ['db'] });
  for (let at = 0; at < 10; at++)
    await world.createService({
      ...aServiceOf(`web${at}`, { spec: { dependsOn } }),
      dependencyStatus,
    });
  let reads = 0;
  const counted = (tx: ReadTransaction): ReadTransaction => ({
    ...tx,
    byIndex: (...args) => tx.byIndex(...args),
    get: (...args) => tx.get(...args),
    list: (...args) => tx.list(...args),
    serviceByName: (name) => tx.serviceByName(name),
    tasksOfService: (id) => {
      reads++;
      return tx.tasksOfService(id);
    },
  });
  const counting: Store = {
    view: (read) => store.view((tx) => read(counted(tx))),
    watch: (...args) => store.watch(...args),
    update: (write) => store.update(write),
    batch: (items, write) => store.batch(items, write),
    readBarrier: (signal) => store.readBarrier(signal),
    readSnapshot: () => store.readSnapshot(),
    fork: () => store.fork(),
  };
  const loop = new Dependencies({
    store: counting,
    clock,
    metrics: silentMetrics,
    log: silentLogger,
    random: seededRandom(1),
  });
  loop.start();
  await clock.advance(2);
  t.is(reads, 1);
  await clock.resolve(loop.stop(), 1_000);
});
