import test from 'ava';
import {
  CreateServiceRequest,
  DeployStackRequest,
  EndpointSpec,
  Mount,
  MountKind,
  NodeState,
  PlanChangesRequest,
  PlannedChange,
  PortConfig,
  RemoveServiceRequest,
  StackChangeKind,
  StackSpec,
  TaskSpec,
  TaskState,
  UpdateServiceRequest,
  VolumeSpec,
} from '#proto';
import type { PlanChangesResponse, RemoveStackResponse, ServiceSpec, Task } from '#proto';
import { aCall, refusal } from '#test/_support/control';
import {
  StackWorld,
  imageOf,
  stackNetwork,
  stackSecret,
  stackService,
} from '#test/_support/stack-world';

test('a deployment is done when all services have converged', async (t) => {
  const world = await StackWorld.make();
  await world.deploy([stackService('shop_web', { replicas: 3 }), stackService('shop_db')]);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(world.images(), { shop_web: ['app:1', 'app:1', 'app:1'], shop_db: ['app:1'] });
  t.is(world.stack()?.lastGoodRevision, 1);
});

test('if an update fails, all services return to the previous version, and the stack reports why', async (t) => {
  const world = await StackWorld.make();
  const db = stackService('shop_db');
  await world.deploy([stackService('shop_web', { replicas: 2 }), db, stackService('shop_old')]);
  await world.settled();
  const dbTask = world.running(world.store.view((tx) => tx.serviceByName('shop_db')?.id ?? ''));
  world.breakImage('app:2');
  await world.deploy(
    [
      stackService('shop_web', { replicas: 2, image: 'app:2' }),
      stackService('shop_api', { image: 'api:1' }),
      db,
    ],
    {},
    { isPruning: true },
  );
  t.is(await world.settled(), 'ROLLED_BACK');
  const { status, revision } = world.stack() ?? {};
  t.is(revision, 3);
  t.is(status?.failedRevision, 2);
  t.is(status?.failedService, 'shop_web');
  t.regex(status?.message ?? '', /^update paused after a failure: task /);
  t.is(
    world.store.view((tx) => tx.get('task', status?.failedTaskId ?? '')?.serviceName),
    'shop_web',
  );
  const before = { shop_web: ['app:1', 'app:1'], shop_db: ['app:1'], shop_old: ['app:1'] };
  await world.clock.until(
    () => world.store.view((tx) => tx.count('service')) === 3,
    60_000,
    'gone',
  );
  t.deepEqual(world.images(), before);
  t.deepEqual(
    world.running(world.store.view((tx) => tx.serviceByName('shop_db')?.id ?? '')),
    dbTask,
    'what has not changed is not restarted',
  );
});

test('a first deployment that fails leaves nothing but its history', async (t) => {
  const world = await StackWorld.make();
  world.breakImage('app:2');
  await world.deploy([stackService('shop_web', { image: 'app:2' }), stackService('shop_db')]);
  t.is(await world.settled(), 'FAILED');
  t.is(world.stack()?.status?.failedService, 'shop_web');
  t.regex(world.stack()?.status?.message ?? '', /^its tasks have failed \d times; the last: task /);
  const isEmpty = (): boolean => world.store.view((tx) => tx.count('service') === 0);
  await world.clock.until(isEmpty, 60_000, 'services are removed');
  t.is((await world.history())[0]?.number, 1);
  world.breakImage('');
  await world.deploy([stackService('shop_web', { image: 'app:2' })]);
  t.is(await world.settled(), 'DEPLOYED');
});

test('a service that only a failed deployment had does not outlive the next one', async (t) => {
  const world = await StackWorld.make();
  world.breakImage('app:2');
  const bad = stackService('shop_api', { image: 'app:2' });
  for (const [state, web] of [
    ['FAILED', stackService('shop_web')],
    ['ROLLED_BACK', stackService('shop_web', { replicas: 2 })],
  ] as const) {
    await world.deploy([web, bad]);
    t.is(await world.settled(), state);
    t.true(world.store.view((tx) => tx.serviceByName('shop_api')?.isRemoving === false));
    await world.deploy([web]);
    t.is(await world.settled(), 'DEPLOYED');
    const isGone = (): boolean =>
      world.store.view((tx) => tx.serviceByName('shop_api') === undefined);
    await world.clock.until(isGone, 60_000, 'the failed service is removed');
  }
});

for (const { isFirst, failing } of [
  { isFirst: true, failing: 'shop_web' },
  { isFirst: false, failing: 'shop_web' },
  { isFirst: false, failing: 'shop_api' },
])
  test(`deployments that replace the rollback of ${failing}, ${isFirst ? 'its first version' : 'an update'}, leave nothing of it`, async (t) => {
    const world = await StackWorld.make();
    const old = stackService('shop_old', { network: 'shop_back' });
    const networks = [stackNetwork('shop_back')];
    if (!isFirst) {
      await world.deploy([stackService('shop_web'), old], { networks });
      await world.settled();
    }
    world.breakImage('app:2');
    world.agents.stopMs = 5_000;
    const imageFor = (name: string): string => (name === failing ? 'app:2' : 'app:3');
    const deployBroken = async (): Promise<void> => {
      const api = { image: imageFor('shop_api'), network: 'shop_new', secrets: ['shop_key'] };
      await world.deploy(
        [stackService('shop_web', { image: imageFor('shop_web') }), stackService('shop_api', api)],
        { networks: [stackNetwork('shop_new')], secrets: [stackSecret('shop_key', 'hunter2')] },
      );
      const isFailed = (): boolean => (world.stack()?.status?.failedRevision ?? 0) > 0;
      await world.clock.until(isFailed, 600_000, 'the deployment has failed');
    };
    await deployBroken();
    await world.deploy([stackService('shop_web', { image: 'app:4' })]);
    await deployBroken();
    await world.deploy([stackService('shop_web', { image: 'app:5' })]);
    t.is(await world.settled(), 'DEPLOYED');
    await world.clock.advance(60_000);
    const names = world.store.view((tx) => [
      ...[...tx.list('service'), ...tx.list('network')].map(({ spec }) => spec?.name),
      ...[...tx.list('secret')].flatMap((one) => (one.isReplaced ? [] : [one.spec?.name])),
    ]);
    const before = ['shop_web', 'shop_old', 'shop_back'];
    t.deepEqual(new Set(names), new Set(isFirst ? ['shop_web'] : before));
  });

test('a stack is removed with every object that only it uses, and can be redeployed immediately', async (t) => {
  const world = await StackWorld.make();
  const parts = {
    networks: [stackNetwork('shop_default'), stackNetwork('shop_shared')],
    secrets: [stackSecret('shop_password', 'one')],
    volumes: [VolumeSpec.create({ name: 'shop_data' })],
  };
  const web = stackService('shop_web', { network: 'shop_default', secrets: ['shop_password'] });
  await world.deploy([web], parts);
  await world.settled();
  await world.deploy([web], { ...parts, secrets: [stackSecret('shop_password', 'two')] });
  await world.settled();
  const other = stackService('other', { network: 'shop_shared' });
  await world.call(
    world.control.createService(
      CreateServiceRequest.create({ spec: other, isImageUnresolved: true }),
      aCall(),
    ) as Promise<unknown>,
  );
  const { warnings } = (await world.remove()) as RemoveStackResponse;
  t.deepEqual(warnings, ['network shop_shared stays, because it is in use by other']);
  t.regex(
    await refusal(world.deploy([web], parts)),
    /^FAILED_PRECONDITION: stack shop is being removed/,
  );
  await world.clock.until(() => world.stack() === undefined, 60_000, 'the stack is gone');
  const names = (table: 'service' | 'network' | 'volume'): string[] =>
    world.store.view((tx) => [...tx.list(table)].map(({ spec }) => spec?.name ?? ''));
  t.deepEqual(names('service'), ['other']);
  t.deepEqual(names('network'), ['shop_shared']);
  t.deepEqual(names('volume'), ['shop_data'], 'data stays');
  t.is(
    world.store.view((tx) => tx.count('stackRevision')),
    0,
  );
  await world.deploy([web], parts);
  t.is(await world.settled(), 'DEPLOYED');
  const secrets = (): number => world.store.view((tx) => tx.count('secret'));
  await world.clock.until(() => secrets() === 1, 60_000, 'earlier secrets are gone');
});

test('the removal of a stack with its volumes names the local ones, which stay', async (t) => {
  const world = await StackWorld.make();
  const mounts = [Mount.create({ kind: MountKind.VOLUME, source: 'shop_cache', target: '/cache' })];
  const web = stackService('shop_web');
  const containers = (web.task?.containers ?? []).map((one) => ({ ...one, mounts }));
  await world.deploy([{ ...web, task: TaskSpec.create({ ...web.task, containers }) }]);
  t.regex(
    JSON.stringify(await world.remove({ removesVolumes: true })),
    /local volume shop_cache stays/,
  );
});

test('per-replica volumes are removed with the volumes of the stack', async (t) => {
  const world = await StackWorld.make();
  const mounts = ['shop-{{.Task.Slot}}', 'common'].map((source, at) =>
    Mount.create({ kind: MountKind.CLUSTER, source, target: `/data${at}` }),
  );
  const db = stackService('shop_db');
  const containers = (db.task?.containers ?? []).map((one) => ({ ...one, mounts }));
  await world.deploy([{ ...db, task: TaskSpec.create({ ...db.task, containers }) }]);
  await world.settled();
  await world.remove({ removesVolumes: true });
  await world.clock.until(() => world.stack() === undefined, 60_000, 'the stack is gone');
  const left = world.store.view((tx) =>
    [...tx.list('volume')].flatMap((one) => (one.isRemoving ? [] : [one.spec?.name])),
  );
  t.deepEqual(left, ['common'], 'a volume with a fixed name may have other users');
});

test('secrets of revisions are kept, and a rollback restores their content', async (t) => {
  const world = await StackWorld.make();
  const web = stackService('shop_web', { secrets: ['shop_password'] });
  for (const data of ['one', 'two']) {
    await world.deploy([web], { secrets: [stackSecret('shop_password', data)] });
    await world.settled();
  }
  await world.deploy([stackService('shop_web')], {}, { isPruning: true });
  await world.settled();
  await world.clock.advance(60_000);
  t.is(
    world.store.view((tx) => tx.byName('secret', 'shop_password')),
    undefined,
  );
  await world.rollback(1);
  t.is(await world.settled(), 'DEPLOYED');
  const data = world.store.view((tx) => tx.byName('secret', 'shop_password')?.data ?? []);
  t.is(Buffer.from(data).toString(), 'one');
  await world.rollback();
  t.is((await world.history())[0]?.restoredRevision, 3, 'the last one that differs');
});

test('a service that was changed manually during a deployment keeps that change when the deployment fails', async (t) => {
  const world = await StackWorld.make();
  const stack = (image: string): ServiceSpec[] =>
    ['shop_a', 'shop_b', 'shop_c'].map((name) => stackService(name, { image }));
  await world.deploy(stack('app:1'));
  await world.settled();
  world.agents.fate = (task) =>
    task.serviceName === 'shop_a' && imageOf(task) === 'app:2'
      ? { afterMs: 2_000, state: TaskState.FAILED }
      : undefined;
  await world.deploy(stack('app:2'));
  await world.clock.advance(1_000);
  const service = world.store.view((tx) => tx.serviceByName('shop_b'));
  const update = UpdateServiceRequest.create({
    ref: 'shop_b',
    version: service?.meta?.version ?? 0,
    spec: stackService('shop_b', { image: 'app:3' }),
    isImageUnresolved: true,
  });
  await world.call(world.control.updateService(update, aCall()) as Promise<unknown>);
  t.is(await world.settled(), 'ROLLED_BACK');
  await world.clock.advance(60_000);
  t.deepEqual(world.images(), { shop_a: ['app:1'], shop_b: ['app:3'], shop_c: ['app:1'] });
});

test('a new deployment replaces one in progress', async (t) => {
  const world = await StackWorld.make();
  world.breakImage('app:1');
  await world.deploy([stackService('shop_web')]);
  await world.clock.advance(10_000);
  await world.deploy([stackService('shop_web', { image: 'app:2' })]);
  t.is(await world.settled(), 'DEPLOYED');
  const [present, before] = await world.history();
  t.is(present?.number, 2);
  t.is(before?.status?.message, 'revision 2 was deployed before this one was ready');
});

test('a deployment that is not ready by its deadline is rolled back, unless keeps_failed is set', async (t) => {
  const world = await StackWorld.make();
  await world.deploy([stackService('shop_web')]);
  await world.settled();
  world.agents.startMs = 3_600_000;
  const slow = [stackService('shop_web', { image: 'app:2' })];
  await world.deploy(slow, {}, { timeoutMs: 30_000, keepsFailed: true });
  const startedAtMs = world.clock.now();
  t.is(await world.settled(), 'FAILED');
  t.is(world.clock.now() - startedAtMs < 31_000, true);
  t.is(world.stack()?.status?.message, "it was not ready by the deployment's deadline");
  t.is(
    world.store.view((tx) => tx.serviceByName('shop_web')?.spec?.task?.containers[0]?.image),
    'app:2',
  );
});

test('a deployment does not wait for the task of a global service on a lost node', async (t) => {
  const world = await StackWorld.make();
  const agentOf = (image: string): ServiceSpec =>
    stackService('shop_agent', { image, spec: { mode: { kind: 'global', global: {} } } });
  await world.deploy([agentOf('app:1')]);
  t.is(await world.settled(), 'DEPLOYED');
  await world.loseNode('n2');
  await world.clock.advance(60_000);
  await world.deploy([agentOf('app:2')], {}, { timeoutMs: 300_000 });
  t.is(await world.settled(), 'DEPLOYED');
  const isNew = (task: Task): boolean => imageOf(task) === 'app:2';
  const updated = (): readonly string[] =>
    world.store.view((tx) =>
      [...tx.list('task')]
        .filter((task) => isNew(task) && task.status?.state === TaskState.RUNNING)
        .map(({ nodeId }) => nodeId)
        .toSorted(),
    );
  t.deepEqual(updated(), ['n1', 'n3']);
  world.silent.delete('n2');
  await world.setNodeState('n2', NodeState.READY);
  world.nudge();
  await world.clock.until(() => updated().length === 3, 60_000, 'the node that is back is updated');
});

test('with keeps_failed, the services that a failed deployment was meant to replace are kept', async (t) => {
  const world = await StackWorld.make();
  const options = { isPruning: true, keepsFailed: true };
  await world.deploy([stackService('shop_old')], {}, options);
  await world.settled();
  world.breakImage('app:2');
  await world.deploy([stackService('shop_new', { image: 'app:2' })], {}, options);
  t.is(await world.settled(), 'FAILED');
  await world.clock.advance(60_000);
  t.deepEqual(world.images(), { shop_old: ['app:1'] });
  world.breakImage('');
  await world.deploy([stackService('shop_new', { image: 'app:2' })], {}, options);
  await world.clock.advance(60_000);
  t.deepEqual(world.images(), { shop_new: ['app:2'] });
});

test('services removed manually come back with the next deployment', async (t) => {
  const world = await StackWorld.make();
  const stack = [stackService('shop_web'), stackService('shop_db')];
  await world.deploy(stack);
  await world.settled();
  const remove = RemoveServiceRequest.create({ ref: 'shop_web' });
  await world.call(world.control.removeService(remove, aCall()) as Promise<unknown>);
  await world.deploy(stack);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(world.images(), { shop_web: ['app:1'], shop_db: ['app:1'] });
});

test('a port moves from one service of the stack to another', async (t) => {
  const world = await StackWorld.make();
  const ports = [PortConfig.create({ targetPort: 80, publishedPort: 8080 })];
  const endpoint = EndpointSpec.create({ ports });
  await world.deploy([stackService('shop_web', { spec: { endpoint } }), stackService('shop_old')]);
  await world.settled();
  await world.deploy([
    stackService('shop_web'),
    stackService('shop_proxy', { spec: { endpoint } }),
  ]);
  t.is(await world.settled(), 'DEPLOYED');
  // Renamed: the old service still holds the port.
  await world.deploy([stackService('shop_front', { spec: { endpoint } })], {}, { isPruning: true });
  t.is(await world.settled(), 'DEPLOYED');
  const isOnly = (): boolean => world.store.view((tx) => tx.count('service')) === 1;
  await world.clock.until(isOnly, 60_000, 'others are removed');
});

test('a rollback also removes objects added by deployments that were replaced before they were ready', async (t) => {
  const world = await StackWorld.make();
  await world.deploy([stackService('shop_web')]);
  await world.settled();
  world.agents.startMs = 10_000;
  await world.deploy([stackService('shop_web'), stackService('shop_cache')]);
  await world.clock.advance(1_000);
  world.breakImage('app:2');
  await world.deploy([stackService('shop_web', { image: 'app:2' })]);
  t.is(await world.settled(), 'ROLLED_BACK');
  await world.clock.advance(60_000);
  t.deepEqual(world.images(), { shop_web: ['app:1'] });
});

for (const isPruning of [false, true])
  test(`a rollback ${isPruning ? 'removes' : 'restores'} services that an earlier deployment has ${isPruning ? 'pruned' : 'left running'}`, async (t) => {
    const world = await StackWorld.make();
    world.agents.stopMs = 20_000;
    await world.deploy([stackService('shop_web'), stackService('shop_old')]);
    await world.settled();
    await world.deploy([stackService('shop_web', { replicas: 2 })], {}, { isPruning });
    await world.settled();
    world.breakImage('app:2');
    for (const name of ['shop_new', 'shop_newer']) {
      await world.deploy([
        stackService('shop_web', { image: 'app:2' }),
        stackService('shop_old', { image: 'app:3' }),
        stackService(name),
      ]);
      t.is(await world.settled(), 'ROLLED_BACK');
      await world.clock.advance(60_000);
      const old = isPruning ? {} : { shop_old: ['app:1'] };
      t.deepEqual(world.images(), { shop_web: ['app:1', 'app:1'], ...old });
    }
  });

test('a new leader continues a deployment, and its rollback', async (t) => {
  const world = await StackWorld.make();
  await world.deploy([stackService('shop_web', { replicas: 3 }), stackService('shop_db')]);
  for (const afterMs of [0, 1, 3, 10, 100]) {
    await world.clock.advance(afterMs);
    await world.resign();
    world.lead();
  }
  t.is(await world.settled(), 'DEPLOYED');
  world.breakImage('app:2');
  await world.deploy([
    stackService('shop_web', { replicas: 3, image: 'app:2' }),
    stackService('shop_db', { image: 'db:2' }),
  ]);
  for (let at = 0; at < 10; at++) {
    await world.clock.advance(40);
    await world.resign();
    world.lead();
  }
  t.is(await world.settled(), 'ROLLED_BACK');
  t.deepEqual(world.images(), { shop_web: ['app:1', 'app:1', 'app:1'], shop_db: ['app:1'] });
});

test('a repeated deployment does not interrupt the removal of objects that the previous one dropped', async (t) => {
  const world = await StackWorld.make();
  const parts = { networks: [stackNetwork('shop_back')] };
  const old = stackService('shop_old', { network: 'shop_back' });
  await world.deploy([stackService('shop_web'), old], parts);
  await world.settled();
  world.agents.stopMs = 5_000;
  const deploy = (): Promise<unknown> =>
    world.deploy([stackService('shop_web')], {}, { isPruning: true });
  await deploy();
  await world.settled();
  await deploy();
  const isGone = (): boolean =>
    world.store.view((tx) => tx.byName('network', 'shop_back')) === undefined;
  await world.clock.until(isGone, 60_000, 'the network is gone');
  t.is(world.stack()?.revision, 2);
});

test('a plan with pruning shows the services that will be removed', async (t) => {
  const world = await StackWorld.make();
  await world.deploy([stackService('shop_web'), stackService('shop_old')]);
  await world.settled();
  const spec = StackSpec.create({ name: 'shop', services: [stackService('shop_web')] });
  const deployStack = DeployStackRequest.create({ spec, isPruning: true, isImageUnresolved: true });
  const change = PlannedChange.create({ request: { kind: 'deployStack', deployStack } });
  const answer = await world.call<PlanChangesResponse>(
    world.control.planChanges(PlanChangesRequest.create({ change }), aCall()) as Promise<unknown>,
  );
  const changes = answer.plan?.objects.filter(({ kind }) => kind !== StackChangeKind.UNCHANGED);
  t.deepEqual(
    changes?.map(({ kind, name }) => [kind, name]),
    [[StackChangeKind.REMOVED, 'shop_old']],
  );
  t.is(world.images()['shop_old']?.length, 1);
});
