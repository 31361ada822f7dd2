/** A rollback undoes what the deployment changed, and nothing else. */
import test from 'ava';
import {
  ContainerSpec,
  CreateServiceRequest,
  DependencyCondition,
  FailureAction,
  RemoveServiceRequest,
  RestartCondition,
  RestartPolicy,
  RotateSecretRequest,
  ServiceDependency,
  TaskSpec,
  TaskState,
  UpdateConfig,
  UpdateServiceRequest,
  UpdateVolumeRequest,
  VolumeBackupPolicy,
  VolumeSpec,
} from '#proto';
import type { ServiceSpec, StackSpec } from '#proto';
import {
  StackWorld,
  imageOf,
  stackNetwork,
  stackSecret,
  stackService,
} from '#test/_support/stack-world';
import type { ServiceShape } from '#test/_support/stack-world';
import { stackLabel } from '#spec/stack-label';

const { COMPLETE, FAILED } = TaskState;
const labels = { [stackLabel]: 'shop' };
const web = (image: string, shape: ServiceShape = {}): ServiceSpec =>
  stackService('shop_web', { image, ...shape });
const db = (image: string, shape: ServiceShape = {}): ServiceSpec =>
  stackService('shop_db', { image, ...shape });

/** Tasks with the image `bad` fail after two seconds, and those with an image `once:*` complete. */
async function deployed(
  services: readonly ServiceSpec[],
  parts: Partial<StackSpec> = {},
): Promise<StackWorld> {
  const world = await StackWorld.make();
  world.agents.fate = (task) => {
    if (imageOf(task) === 'bad') return { afterMs: 2_000, state: FAILED };
    return imageOf(task).startsWith('once:') ? { afterMs: 1, state: COMPLETE } : undefined;
  };
  if (services.length > 0) await world.deploy(services, parts);
  await ended(world);
  return world;
}

/** Waits for the cleanup too. */
async function ended(world: StackWorld): Promise<string> {
  const state = await world.settled();
  await world.clock.advance(30_000);
  return state;
}

function update(world: StackWorld, spec: ServiceSpec): Promise<unknown> {
  const version = world.named(spec.name)?.meta?.version ?? 0;
  const request = { ref: spec.name, version, spec: { ...spec, labels }, isImageUnresolved: true };
  return world.ask('updateService', UpdateServiceRequest.create(request));
}

const rotate = (world: StackWorld, ref: string, data: string): Promise<unknown> =>
  world.ask('rotateSecret', RotateSecretRequest.create({ ref, data: Buffer.from(data) }));

/** The content of the secret by its name, and in the spec of shop_web. */
function keysOf(world: StackWorld): readonly string[] {
  const id = world.named('shop_web')?.spec?.task?.containers[0]?.secrets[0]?.source ?? '';
  return world.store.view((tx) =>
    [tx.byName('secret', 'shop_key'), tx.get('secret', id)].map((one) =>
      Buffer.from(one?.data ?? []).toString(),
    ),
  );
}

const usesKey = { secrets: ['shop_key'] };
const key = (data: string): Partial<StackSpec> => ({ secrets: [stackSecret('shop_key', data)] });

test('hot fixes and replica counts survive a failed deployment and changes of the leader', async (t) => {
  const world = await deployed([web('web:1'), db('db:1')]);
  await update(world, web('web:fix', { replicas: 2 }));
  await update(world, db('db:fix', { replicas: 2 }));
  await ended(world);
  const created = world.createdTasks();
  await world.deploy([web('web:fix', { replicas: 2 }), db('bad')]);
  for (let at = 0; at < 4; at++) {
    await world.resign();
    world.lead();
    await world.clock.advance(1_000);
  }
  t.is(await ended(world), 'ROLLED_BACK');
  t.deepEqual(world.images(), { shop_web: ['web:fix', 'web:fix'], shop_db: ['db:fix', 'db:fix'] });
  t.false(created.some((one) => one.startsWith('shop_web')));
});

test('services that were added or removed by hand stay so', async (t) => {
  const world = await deployed([web('web:1'), db('db:1'), stackService('shop_gone')]);
  for (const ref of ['shop_db', 'shop_gone'])
    await world.ask('removeService', RemoveServiceRequest.create({ ref }));
  const spec = stackService('shop_cache', { image: 'cache:1', spec: { labels } });
  await world.ask('createService', CreateServiceRequest.create({ spec, isImageUnresolved: true }));
  await ended(world);
  await world.deploy([web('web:1'), db('bad'), stackService('shop_cache', { image: 'cache:2' })]);
  t.is(await ended(world), 'ROLLED_BACK');
  t.deepEqual(world.images(), { shop_web: ['web:1'], shop_cache: ['cache:1'] });
  t.is(world.named('shop_db'), undefined);
});

test('a first deployment that fails does not remove a service that is older than the stack', async (t) => {
  const world = await deployed([]);
  const spec = db('db:1', { spec: { labels } });
  await world.ask('createService', CreateServiceRequest.create({ spec, isImageUnresolved: true }));
  await world.deploy([db('db:2'), web('bad')], {}, { isPruning: true });
  t.is(await ended(world), 'FAILED');
  t.deepEqual(world.images(), { shop_db: ['db:1'] });
  t.is(world.named('shop_web'), undefined);
});

test('a secret that was rotated before or during a failed deployment keeps its content', async (t) => {
  const world = await deployed([web('web:1', usesKey)], key('leaked'));
  await rotate(world, 'shop_key', 'before');
  await ended(world);
  await world.deploy([web('bad', usesKey)], key('file'));
  t.is(await ended(world), 'ROLLED_BACK');
  t.deepEqual(keysOf(world), ['before', 'before']);
  await world.deploy([web('bad', usesKey)], key('file'));
  await rotate(world, 'shop_key', 'during');
  t.is(await ended(world), 'ROLLED_BACK');
  t.deepEqual(keysOf(world), ['during', 'during']);
  t.deepEqual(world.images(), { shop_web: ['web:1'] });
});

test('backup schedules and networks return to what they were, and new volumes stay', async (t) => {
  const volume = (name: string, keep: number): VolumeSpec => {
    const policy = { periodMs: 3_600_000, keep, nodeId: 'n1', directory: '/backups' };
    return VolumeSpec.create({
      name,
      labels,
      backup: keep === 0 ? undefined : VolumeBackupPolicy.create(policy),
    });
  };
  const set = (spec: VolumeSpec): Promise<unknown> =>
    world.ask('updateVolume', UpdateVolumeRequest.create({ ref: spec.name, spec }));
  const networks = [stackNetwork('shop_a')];
  const volumes = [volume('before', 1), volume('during', 1), volume('none', 0)];
  const world = await deployed([web('web:1', { network: 'shop_a' })], { networks, volumes });
  await set(volume('before', 7));
  await world.deploy([web('bad', { network: 'shop_b' })], {
    networks: [{ ...stackNetwork('shop_a'), labels: { new: '' } }, stackNetwork('shop_b')],
    volumes: ['before', 'during', 'none', 'new'].map((name) => volume(name, 2)),
  });
  await set(volume('during', 9));
  t.is(await ended(world), 'ROLLED_BACK');
  world.store.view((tx) => {
    const kept = [...tx.list('volume')].map(({ spec }) => [spec?.name, spec?.backup?.keep]);
    t.deepEqual(Object.fromEntries(kept), { before: 7, during: 9, none: undefined, new: 2 });
    t.deepEqual(
      [...tx.list('network')].map(({ spec }) => [spec?.name, spec?.labels]),
      [['shop_a', labels]],
    );
  });
});

test('scaling and a fix of a new service during the deployment are kept', async (t) => {
  const world = await deployed([web('web:1')]);
  await world.deploy([web('bad'), db('db:1')]);
  await world.clock.advance(500);
  await update(world, web('bad', { replicas: 2 }));
  await update(world, db('db:fix'));
  t.is(await ended(world), 'ROLLED_BACK');
  t.deepEqual(world.images(), { shop_web: ['web:1', 'web:1'], shop_db: ['db:fix'] });
});

test('a deployment does not succeed because its failing service was updated by hand', async (t) => {
  const world = await deployed([web('web:1')]);
  world.agents.startMs = 3_600_000;
  await world.deploy([web('web:2')], {}, { timeoutMs: 30_000 });
  await world.clock.advance(500);
  await update(world, web('web:3'));
  t.is(await ended(world), 'ROLLED_BACK');
  t.regex(world.stack()?.status?.message ?? '', /^it was not ready by the deployment's deadline/);
  t.is(world.named('shop_web')?.spec?.task?.containers[0]?.image, 'web:3');
});

test('a deployment succeeds once its failing service is mended by hand', async (t) => {
  const world = await deployed([web('web:1'), db('db:1')]);
  await world.deploy([web('bad'), db('db:2')]);
  await world.clock.advance(500);
  await update(world, web('web:fix'));
  t.is(await ended(world), 'DEPLOYED');
  t.deepEqual(world.images(), { shop_web: ['web:fix'], shop_db: ['db:2'] });
});

test('a rollback does not return to an update that had failed', async (t) => {
  const world = await deployed([web('web:1', { replicas: 2 })]);
  await update(world, web('bad', { replicas: 2 }));
  await ended(world);
  await world.deploy([web('web:2', { replicas: 2 }), db('bad')]);
  t.is(await ended(world), 'ROLLED_BACK');
  t.deepEqual(world.images(), { shop_web: ['web:1', 'web:1'] });
});

test('a manual rollback undoes the last deployment; a revision is restored where it differs', async (t) => {
  const stack = (image: string): ServiceSpec[] => [web(image, usesKey), db('db:1')];
  const world = await deployed([...stack('web:1'), stackService('shop_old')], key('leaked'));
  await update(world, web('web:fix', usesKey));
  await rotate(world, 'shop_key', 'rotated');
  await ended(world);
  await world.deploy(stack('web:2'), key('rotated'), { isPruning: true });
  await ended(world);
  await update(world, db('db:fix'));
  await world.rollback();
  t.is(await ended(world), 'DEPLOYED');
  t.deepEqual(world.images(), { shop_web: ['web:fix'], shop_db: ['db:fix'], shop_old: ['app:1'] });
  t.deepEqual(keysOf(world), ['rotated', 'rotated']);
  await world.rollback(2);
  t.is(await ended(world), 'DEPLOYED');
  t.deepEqual(world.images(), { shop_web: ['web:2'], shop_db: ['db:fix'] });
});

const runsOnce = (image: string): ServiceSpec => {
  const restart = RestartPolicy.create({ condition: RestartCondition.ON_FAILURE });
  const task = TaskSpec.create({ containers: [ContainerSpec.create({ image })], restart });
  return stackService('shop_migrate', { spec: { task } });
};
const job = (image: string): ServiceSpec => stackService('shop_migrate', { image, isJob: true });
const globalJob = (image: string): ServiceSpec => ({
  ...job(image),
  mode: { kind: 'globalJob', globalJob: {} },
});

for (const [what, migration, condition] of [
  ['a job', job, DependencyCondition.COMPLETED],
  ['a global job', globalJob, DependencyCondition.COMPLETED],
  ['a service that runs once', runsOnce, DependencyCondition.STARTED],
] as const)
  test(`rollbacks restore ${what} without running it, and it does not block deployments`, async (t) => {
    const dependsOn = [
      ServiceDependency.create({ service: 'shop_migrate', condition, isRestarted: true }),
    ];
    const stack = (once: string, image: string): ServiceSpec[] => [
      migration(once),
      web(image, { spec: { dependsOn } }),
    ];
    const world = await deployed(stack('once:1', 'web:0'));
    await world.deploy(stack('once:1', 'web:1'));
    t.is(await ended(world), 'DEPLOYED');
    const created = world.createdTasks();
    const restored = (): string =>
      world.named('shop_migrate')?.spec?.task?.containers[0]?.image ?? '';
    for (const next of [stack('once:2', 'bad'), stack('bad', 'web:2')]) {
      await world.deploy(next);
      t.is(await ended(world), 'ROLLED_BACK');
      t.deepEqual([restored(), world.images()], ['once:1', { shop_web: ['web:1'] }]);
    }
    await world.deploy(stack('once:3', 'web:3'));
    t.is(await ended(world), 'DEPLOYED');
    await world.rollback();
    t.is(await ended(world), 'DEPLOYED');
    t.deepEqual([restored(), world.images()], ['once:1', { shop_web: ['web:1'] }]);
    t.true(created.includes('shop_migrate once:3'));
    t.false(created.includes('shop_migrate once:1'));
  });

for (const [what, migration] of [
  ['a job', job],
  ['a service that runs once', runsOnce],
] as const)
  test(`service rollback does not run ${what}`, async (t) => {
    const world = await deployed([migration('once:1')]);
    const created = world.createdTasks();
    await update(world, migration('once:2'));
    await ended(world);
    await world.ask(
      'updateService',
      UpdateServiceRequest.create({ ref: 'shop_migrate', rollback: true }),
    );
    await ended(world);
    t.deepEqual(created, ['shop_migrate once:2']);
  });

test('a service that runs once and rolls itself back fails the deployment, and does not run again', async (t) => {
  const config = UpdateConfig.create({ parallelism: 1, failureAction: FailureAction.ROLLBACK });
  const world = await deployed([{ ...runsOnce('once:1'), update: config }]);
  const created = world.createdTasks();
  await world.deploy([{ ...runsOnce('bad'), update: config }]);
  t.is(await ended(world), 'ROLLED_BACK');
  t.false(created.includes('shop_migrate once:1'));
});

test('below cluster version 3, a rollback restores the last good revision and runs no job', async (t) => {
  const world = await deployed([]);
  await world.write((tx) => {
    for (const cluster of tx.list('cluster')) tx.update('cluster', { ...cluster, storeVersion: 2 });
  });
  await world.deploy([job('once:1'), web('web:1')]);
  await ended(world);
  const created = world.createdTasks();
  await world.deploy([job('once:2'), web('bad'), db('db:1')]);
  t.is(await ended(world), 'ROLLED_BACK');
  t.deepEqual(world.images(), { shop_web: ['web:1'] });
  t.false(created.includes('shop_migrate once:1'));
});
