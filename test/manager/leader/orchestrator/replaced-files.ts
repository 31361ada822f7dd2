import test from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { ReplacedFiles } from '#manager/leader/orchestrator/replaced-files';
import { ContainerSpec, FileReference, Secret, SecretSpec, TaskSpec } from '#proto';
import { TaskState, UpdateState, UpdateStatus } from '#proto';
import type { Service } from '#proto';
import { OrchestrationWorld, aServiceOf } from '#test/_support/orchestration';

function using(service: Service, source: string): Service {
  const secrets = [FileReference.create({ source, name: 'db' })];
  const container = ContainerSpec.create({ name: 'main', image: 'v1', secrets });
  const task = TaskSpec.create({ containers: [container] });
  return { ...service, spec: service.spec && { ...service.spec, task } };
}

test('a replaced secret is removed when its last task has ended and the update is completed', async (t) => {
  const world = new OrchestrationWorld();
  world.agents.stopMs = 3_000;
  await world.addNodes(2);
  world.lead();
  const spec = SecretSpec.create({ name: 'db' });
  await world.write((tx) => tx.create('secret', Secret.create({ id: 's1', spec })));
  await world.createService(using(aServiceOf('web', { replicas: 2 }), 's1'));
  await world.untilRunning('web', 2);
  const ids = (): readonly string[] =>
    world.store.view((tx) => [...tx.list('secret')].map(({ id }) => id));
  await world.write((tx) => {
    const old = tx.get('secret', 's1') ?? Secret.create();
    tx.update('secret', { ...old, isReplaced: true });
    tx.create('secret', Secret.create({ id: 's2', spec }));
    const service = tx.get('service', 'web') as Service;
    const previousSpec = service.spec;
    const specVersion = service.specVersion + 1;
    tx.update('service', { ...using(service, 's2'), previousSpec, specVersion });
  });
  await world.clock.advance(2_000);
  t.deepEqual(ids(), ['s1', 's2']);
  await world.resign();
  world.lead();
  await world.clock.until(() => ids().length === 1, 60_000, 's1 is removed');
  t.deepEqual(ids(), ['s2']);
  t.is(world.service('web')?.updateStatus?.message, 'update completed');
  t.is(world.running('web').length, 2);
});

test('a replaced secret stays while a paused update would restart a task of any earlier version', async (t) => {
  const world = new OrchestrationWorld();
  await world.addNodes(2);
  world.lead();
  for (const id of ['s1', 's2', 's3'])
    await world.write((tx) =>
      tx.create('secret', Secret.create({ id, spec: SecretSpec.create({ name: id }) })),
    );
  await world.createService(using(aServiceOf('web'), 's1'));
  await world.untilRunning('web', 1);
  await world.resign();
  for (const id of ['s1', 's2'])
    await world.write((tx) =>
      tx.update('secret', { ...(tx.get('secret', id) as Secret), isReplaced: true }),
    );
  // Rotated twice, with an update that was paused before it reached this task.
  const setState = (state: UpdateState): Promise<void> =>
    world.changeService('web', (service) => ({
      ...using(service, 's3'),
      previousSpec: using(service, 's2').spec,
      specVersion: 3,
      updateStatus: UpdateStatus.create({ state, specVersion: 3 }),
    }));
  await setState(UpdateState.PAUSED);
  await world.endTask(world.tasks('web')[0]?.id ?? '', TaskState.FAILED);
  const { store, clock } = world;
  const basics = { store, clock, log: silentLogger, metrics: silentMetrics };
  const loop = new ReplacedFiles({ ...basics, random: seededRandom(1) });
  loop.start();
  const ids = (): readonly string[] =>
    store.view((tx) => [...tx.list('secret')].map(({ id }) => id));
  await clock.advance(5_000);
  t.deepEqual(ids(), ['s1', 's2', 's3']);
  await setState(UpdateState.COMPLETED);
  await clock.advance(5_000);
  t.deepEqual(ids(), ['s3']);
  await clock.resolve(loop.stop(), 1_000);
});
