/** Stopping and starting a stack, deploying some of its services, and services that are created like another. */
import test from 'ava';
import {
  ContainerSpec,
  CreateServiceRequest,
  DependencyCondition,
  ExplainPlacementRequest,
  ImageDigest,
  JobConfig,
  JobSchedule,
  RegistryAuth,
  RestartCondition,
  RestartPolicy,
  ServiceDependency,
  StackRunState,
  StartStackRequest,
  StopStackRequest,
  TaskSpec,
  TaskState,
  TriggerServiceRequest,
  VolumeSpec,
} from '#proto';
import type { ExplainPlacementResponse, ServiceSpec } from '#proto';
import { refusal } from '#test/_support/control';
import { StackWorld, imageOf, stackSecret, stackService } from '#test/_support/stack-world';

const { STARTED, STOPPED } = StackRunState;
const { HEALTHY, COMPLETED } = DependencyCondition;

const after = (service: string, condition: DependencyCondition): Partial<ServiceSpec> => ({
  dependsOn: [ServiceDependency.create({ service, condition })],
});
const restarting = (name: string, image: string, condition: RestartCondition): ServiceSpec => {
  const restart = RestartPolicy.create({ condition });
  const task = TaskSpec.create({ containers: [ContainerSpec.create({ image })], restart });
  return stackService(name, { spec: { task } });
};
const shop = (image = 'web:1', once = 'once:1'): ServiceSpec[] => [
  stackService('shop_web', { image, replicas: 2, spec: after('shop_migrate', COMPLETED) }),
  stackService('shop_migrate', { image: once, isJob: true, spec: after('shop_db', HEALTHY) }),
  stackService('shop_db', { image: 'db:1' }),
];
const running = { shop_web: ['web:1', 'web:1'], shop_db: ['db:1'] };

/** Tasks with the image `bad` fail, and those with an image `once:*` complete. */
async function deployed(services: readonly ServiceSpec[]): Promise<StackWorld> {
  const world = await StackWorld.make();
  world.agents.fate = (task) => {
    if (imageOf(task) === 'bad') return { afterMs: 100, state: TaskState.FAILED };
    return imageOf(task).startsWith('once:')
      ? { afterMs: 100, state: TaskState.COMPLETE }
      : undefined;
  };
  await world.deploy(services, { volumes: [VolumeSpec.create({ name: 'shop_data' })] });
  await world.settled();
  return world;
}

const reached = (world: StackWorld, state: StackRunState): Promise<unknown> =>
  world.clock.until(
    () => world.stack()?.runStatus?.state === state,
    600_000,
    'the run state is reached',
  );
const requestStop = (world: StackWorld, isRestart = false): Promise<unknown> =>
  world.ask('stopStack', StopStackRequest.create({ ref: 'shop', isRestart }));

async function stop(world: StackWorld): Promise<void> {
  await requestStop(world);
  await reached(world, STOPPED);
}

async function start(world: StackWorld): Promise<void> {
  await world.ask('startStack', StartStackRequest.create({ ref: 'shop' }));
  await reached(world, STARTED);
}

test('a restart stops dependents first and starts them last, across changes of the leader', async (t) => {
  const world = await deployed(shop());
  world.agents.stopMs = 2_000;
  world.agents.startMs = 2_000;
  const seen: string[] = [];
  world.store.watch(({ events }) => {
    for (const event of events) {
      if (event.table !== 'task' || event.kind === 'remove') continue;
      const { serviceName, desiredState, status } = event.object;
      const note = (what: string): unknown => seen.push(`${serviceName} ${what}`);
      if (event.kind === 'create') note('created');
      else if (desiredState !== event.old?.desiredState) note('stopping');
      else if (status?.state === event.old.status?.state) continue;
      else if (status?.state === TaskState.RUNNING) note('running');
      else if (status?.state === TaskState.SHUTDOWN) note('stopped');
    }
  });
  await requestStop(world, true);
  for (let at = 0; at < 6; at++) {
    await world.resign();
    world.lead();
    await world.clock.advance(1_300);
  }
  await reached(world, STARTED);
  t.deepEqual(
    seen.filter((one, at) => one !== seen[at - 1]),
    [
      ...['shop_web stopping', 'shop_web stopped', 'shop_db stopping', 'shop_db stopped'],
      ...['shop_db created', 'shop_db running', 'shop_web created', 'shop_web running'],
    ],
  );
  t.deepEqual(world.images(), running);
});

test('a stopped stack runs nothing, and starts as it was', async (t) => {
  const job = JobConfig.create({ schedule: JobSchedule.create({ cron: '*/10 * * * *' }) });
  const world = await deployed([
    stackService('shop_web', { replicas: 3 }),
    stackService('shop_agent', { spec: { mode: { kind: 'global', global: {} } } }),
    stackService('shop_cron', { image: 'once:cron', isJob: true, spec: { job } }),
    restarting('shop_seed', 'once:seed', RestartCondition.ON_FAILURE),
    restarting('shop_fragile', 'app:1', RestartCondition.NONE),
  ]);
  const volumes = (): unknown => world.store.view((tx) => [...tx.list('volume')]);
  const before = [world.images(), volumes()];
  await stop(world);
  const created = world.createdTasks();
  await world.clock.advance(3_600_000);
  t.deepEqual([world.images(), created], [{}, []]);
  const why = await world.ask(
    'explainPlacement',
    ExplainPlacementRequest.create({ ref: 'shop_web' }),
  );
  t.like(why as ExplainPlacementResponse, {
    desired: 0,
    notes: ["stack shop is stopped: the service gets no tasks until 'tsctl stack start shop'"],
  });
  const trigger = TriggerServiceRequest.create({ ref: 'shop_cron', run: 1 });
  t.regex(await refusal(world.ask('triggerService', trigger)), /stack shop is stopped/);
  await start(world);
  t.is(world.stack()?.runStatus?.message, '');
  t.deepEqual([world.images(), volumes()], before);
  t.false(created.some((one) => one.includes('once:')));
  await world.clock.advance(600_000);
  t.deepEqual(
    created.filter((one) => one.includes('once:')),
    ['shop_cron once:cron'],
  );
});

test('a start reports the service that fails, and its dependents follow once it works', async (t) => {
  const world = await deployed(shop());
  await stop(world);
  world.agents.fate = (task) =>
    imageOf(task) === 'db:1' ? { afterMs: 0, state: TaskState.FAILED } : undefined;
  await start(world);
  t.is(world.stack()?.runStatus?.failedService, 'shop_db');
  world.breakImage('');
  await world.clock.advance(120_000);
  t.deepEqual(world.images(), running);
});

test('a deployment starts a stopped stack; if it fails, and after a manual rollback, the stack stays stopped', async (t) => {
  const world = await deployed(shop('web:0'));
  await world.deploy(shop());
  t.regex(
    await refusal(requestStop(world)),
    /^FAILED_PRECONDITION: a deployment of stack shop is in progress/,
  );
  await world.settled();
  await stop(world);
  const created = world.createdTasks();
  await world.deploy(shop());
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(created, ['shop_db db:1', 'shop_web web:1', 'shop_web web:1']);
  await stop(world);
  await world.deploy(shop('bad'));
  t.is(await world.settled(), 'ROLLED_BACK');
  await reached(world, STOPPED);
  await world.rollback(1);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(world.images(), {});
  await start(world);
  t.deepEqual(world.images(), { ...running, shop_web: ['web:0', 'web:0'] });
});

test('a partial deployment changes, waits for and rolls back only its own services', async (t) => {
  const world = await deployed(shop());
  const created = world.createdTasks();
  const only = (image: string): Promise<unknown> =>
    world.deploy(
      shop(image).slice(0, 1),
      { secrets: [stackSecret('shop_key', 'x')] },
      { isPartial: true },
    );
  t.like(await only('web:2'), { warnings: [] });
  t.regex(
    await refusal(only('web:3')),
    /in progress: wait until it ends, or deploy all of its services$/,
  );
  t.is(await world.settled(), 'DEPLOYED');
  const images = (await world.spec())?.services.map(({ task }) => task?.containers[0]?.image);
  t.deepEqual(images, ['web:2', 'once:1', 'db:1'], 'the revision has the whole stack');
  await only('bad');
  t.is(await world.settled(), 'ROLLED_BACK');
  t.deepEqual(world.images(), { ...running, shop_web: ['web:2', 'web:2'] });
  t.true(created.every((one) => one.startsWith('shop_web')));
  await stop(world);
  t.regex(await refusal(only('web:3')), /stack shop is stopped/);
});

test('a service that is created like another gets its image digest and registry credentials', async (t) => {
  const registryAuth = RegistryAuth.create({ username: 'me', password: 'secret' });
  const task = TaskSpec.create({
    containers: [ContainerSpec.create({ image: 'app:1', registryAuth })],
  });
  const world = await deployed([stackService('shop_web', { spec: { task } })]);
  const imageDigests = [ImageDigest.create({ image: 'app:1', digest: `sha256:${'a'.repeat(64)}` })];
  await world.changeService(world.named('shop_web')?.id ?? '', (one) => ({ ...one, imageDigests }));
  const spec = stackService('copy', { isJob: true });
  await world.ask('createService', CreateServiceRequest.create({ spec, like: 'shop_web' }));
  t.deepEqual(world.named('copy')?.imageDigests, imageDigests);
  t.deepEqual(world.named('copy')?.spec?.task?.containers[0]?.registryAuth, registryAuth);
});
