import test from 'ava';
import {
  ContainerSpec,
  DependencyCondition,
  ExplainPlacementRequest,
  RemoveServiceRequest,
  Resources,
  RestartCondition,
  RestartPolicy,
  ServiceDependency,
  TaskSpec,
  TaskState,
  UpdateConfig,
  UpdateServiceRequest,
  UpdateState,
} from '#proto';
import type { ExplainPlacementResponse, ServiceSpec } from '#proto';
import { aCall, refusal } from '#test/_support/control';
import { StackWorld, imageOf, stackService } from '#test/_support/stack-world';
import type { ServiceShape } from '#test/_support/stack-world';

const { STARTED, HEALTHY, COMPLETED } = DependencyCondition;

const after = (
  service: string,
  condition: DependencyCondition,
  init: Partial<ServiceDependency> = {},
): ServiceDependency => ServiceDependency.create({ service, condition, ...init });

const dependent = (
  name: string,
  dependsOn: readonly ServiceDependency[],
  shape: ServiceShape = {},
): ServiceSpec => stackService(name, { ...shape, spec: { dependsOn } });

const withoutRestarts = (image: string): TaskSpec =>
  TaskSpec.create({
    containers: [ContainerSpec.create({ image })],
    restart: RestartPolicy.create({ condition: RestartCondition.NONE }),
  });

/** Services in the order in which their tasks were created. */
function order(world: StackWorld): () => readonly string[] {
  const seen: string[] = [];
  world.store.watch(({ events }) => {
    for (const { table, kind, object } of events)
      if (table === 'task' && kind === 'create')
        seen.push(`${object.serviceName} ${imageOf(object)}`);
  });
  return () => seen;
}

test('services start in the order of their dependencies, whatever their order in the stack', async (t) => {
  const world = await StackWorld.make();
  world.agents.fate = (task) =>
    task.jobRun > 0 ? { afterMs: 3_000, state: TaskState.COMPLETE } : undefined;
  const created = order(world);
  await world.deploy([
    dependent('shop_web', [after('shop_migrate', COMPLETED), after('shop_db', HEALTHY)]),
    dependent('shop_migrate', [after('shop_db', HEALTHY)], { isJob: true }),
    stackService('shop_db', { replicas: 2 }),
    dependent('shop_proxy', [after('shop_web', STARTED)]),
  ]);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(created(), [
    'shop_db app:1',
    'shop_db app:1',
    'shop_migrate app:1',
    'shop_web app:1',
    'shop_proxy app:1',
  ]);
});

test('at the deadline, the service that others wait for is blamed, with its reason', async (t) => {
  const world = await StackWorld.make();
  const huge = TaskSpec.create({
    containers: [ContainerSpec.create({ image: 'db:1' })],
    resources: { reservations: Resources.create({ cpuNano: 900e9 }) },
  });
  const web = dependent('shop_web', [after('shop_db', HEALTHY)]);
  await world.deploy(
    [web, stackService('shop_db', { spec: { task: huge } })],
    {},
    {
      timeoutMs: 20_000,
    },
  );
  t.is(await world.settled(), 'FAILED');
  const { failedService, message = '' } = world.stack()?.status ?? {};
  t.is(failedService, 'shop_db');
  t.regex(message, /by the deployment's deadline: 0\/3 nodes are available: 3 Insufficient cpu/);
});

test('an update waits for the update of its dependency; restarts, scaling and lost nodes do not', async (t) => {
  const world = await StackWorld.make();
  const web = [after('shop_db', HEALTHY)];
  await world.deploy([dependent('shop_web', web), stackService('shop_db')]);
  await world.settled();
  const created = order(world);
  await world.deploy([
    dependent('shop_web', web, { image: 'app:2' }),
    stackService('shop_db', { image: 'app:2' }),
  ]);
  // The new database is slow to start; in the meantime web is restarted with its old version.
  const [old] = world.running(world.store.view((tx) => tx.serviceByName('shop_web')?.id ?? ''));
  await world.endTask(old?.id ?? '', TaskState.FAILED);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(created(), ['shop_db app:2', 'shop_web app:1', 'shop_web app:2']);
  // The database is gone, and web still gets its tasks.
  world.agents.fate = (task) =>
    task.serviceName === 'shop_db' ? { afterMs: 10, state: TaskState.FAILED } : undefined;
  const idOf = (name: string): string => world.store.view((tx) => tx.serviceByName(name)?.id ?? '');
  await world.endTask(world.running(idOf('shop_db'))[0]?.id ?? '', TaskState.FAILED);
  await world.endTask(world.running(idOf('shop_web'))[0]?.id ?? '', TaskState.FAILED);
  await world.untilRunning(idOf('shop_web'), 1);
  t.is(world.running(idOf('shop_db')).length, 0);
});

test('a service with is_restarted gets new tasks when an update replaces those of its dependency', async (t) => {
  const world = await StackWorld.make();
  const proxy = [after('shop_web', STARTED, { isRestarted: true })];
  await world.deploy([
    dependent('shop_proxy', proxy, { image: 'proxy:1' }),
    stackService('shop_web'),
  ]);
  await world.settled();
  const created = order(world);
  const stack = [
    dependent('shop_proxy', proxy, { image: 'proxy:1' }),
    stackService('shop_web', { image: 'app:2' }),
  ];
  await world.deploy(stack);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(created(), ['shop_web app:2', 'shop_proxy proxy:1']);
  await world.deploy(stack);
  t.is(created().length, 2, 'the next deployment has nothing to do');
});

test('a service that is restarted with several others waits for all of them', async (t) => {
  const world = await StackWorld.make();
  const both = ['shop_a', 'shop_b'].map((name) => after(name, HEALTHY, { isRestarted: true }));
  const update = UpdateConfig.create({ parallelism: 1, delayMs: 20_000 });
  const stack = (image: string): ServiceSpec[] => [
    dependent('shop_proxy', both, { image: 'proxy:1' }),
    stackService('shop_a', { image }),
    stackService('shop_b', { image, replicas: 2, spec: { update } }),
  ];
  await world.deploy(stack('app:1'));
  await world.settled();
  const created = order(world);
  await world.deploy(stack('app:2'));
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(created().slice(-2), ['shop_b app:2', 'shop_proxy proxy:1']);
});

test('a missing or failing dependency is ignored if it is optional', async (t) => {
  const world = await StackWorld.make();
  world.agents.fate = (task) =>
    task.jobRun > 0 ? { afterMs: 1, state: TaskState.FAILED } : undefined;
  const optional = { isOptional: true };
  await world.deploy(
    [
      dependent('shop_web', [
        after('shop_nothing', HEALTHY, optional),
        after('shop_job', COMPLETED, optional),
      ]),
      stackService('shop_job', { isJob: true, spec: { job: { backoffLimit: 0, deadlineMs: 0 } } }),
    ],
    {},
    { keepsFailed: true },
  );
  const id = world.store.view((tx) => tx.serviceByName('shop_web')?.id ?? '');
  await world.untilRunning(id, 1);
  t.pass();
});

test('tsctl why reports what a service is waiting for', async (t) => {
  const world = await StackWorld.make();
  world.breakImage('db:1');
  await world.deploy(
    [
      dependent('shop_web', [after('shop_db', HEALTHY)]),
      stackService('shop_db', { image: 'db:1', spec: { task: withoutRestarts('db:1') } }),
    ],
    {},
    { keepsFailed: true },
  );
  const notes = async (): Promise<readonly string[]> => {
    const request = ExplainPlacementRequest.create({ ref: 'shop_web' });
    const answer = world.control.explainPlacement(request, aCall()) as Promise<unknown>;
    return (await world.call<ExplainPlacementResponse>(answer)).notes;
  };
  t.deepEqual(await notes(), [
    "new tasks wait until service shop_db is running and healthy: see 'tsctl why shop_db'",
  ]);
  t.is(await world.settled(), 'FAILED');
  t.regex(
    (await notes())[0] ?? '',
    /^new tasks wait until service shop_db is running and healthy: task \w+: .*, and it is not restarted$/,
  );
});

test('rejected: cycles, dependencies on missing services, and waiting for a non-job service to complete', async (t) => {
  const world = await StackWorld.make();
  const deploy = (services: readonly ServiceSpec[]): Promise<string> =>
    refusal(world.deploy(services));
  t.regex(
    await deploy([
      dependent('shop_a', [after('shop_b', HEALTHY)]),
      dependent('shop_b', [after('shop_c', STARTED)]),
      dependent('shop_c', [after('shop_a', HEALTHY)]),
    ]),
    /^INVALID_SPEC: service shop_a: services wait for each other: shop_a -> shop_b -> shop_c -> shop_a/,
  );
  t.regex(
    await deploy([dependent('shop_a', [after('shop_a', HEALTHY)])]),
    /cannot depend on itself/,
  );
  t.regex(
    await deploy([dependent('shop_a', [after('shop_b', HEALTHY)])]),
    /^NOT_FOUND: service shop_a: service shop_b not found/,
  );
  t.regex(
    await deploy([dependent('shop_a', [after('shop_b', COMPLETED)]), stackService('shop_b')]),
    /service shop_b is not a job/,
  );
});

test('a service can be changed after its dependency was removed manually', async (t) => {
  const world = await StackWorld.make();
  const web = dependent('shop_web', [after('shop_db', HEALTHY)]);
  await world.deploy([web, stackService('shop_db')]);
  await world.settled();
  const remove = RemoveServiceRequest.create({ ref: 'shop_db' });
  await world.call(world.control.removeService(remove, aCall()) as Promise<unknown>);
  const isAlone = (): boolean => world.store.view((tx) => tx.count('service')) === 1;
  await world.clock.until(isAlone, 60_000, 'the database is gone');
  const service = world.store.view((tx) => tx.serviceByName('shop_web'));
  const update = UpdateServiceRequest.create({
    ref: 'shop_web',
    version: service?.meta?.version ?? 0,
    spec: dependent('shop_web', [after('shop_db', HEALTHY)], { image: 'app:2' }),
    isImageUnresolved: true,
  });
  t.is(
    await refusal(world.call(world.control.updateService(update, aCall()) as Promise<unknown>)),
    'accepted',
  );
});

test('jobs run again with a deployment that changes something else, after what they depend on', async (t) => {
  const world = await StackWorld.make();
  world.agents.fate = (task) =>
    task.jobRun > 0 ? { afterMs: 100, state: TaskState.COMPLETE } : undefined;
  const migrate = dependent('shop_migrate', [after('shop_db', HEALTHY)], { isJob: true });
  await world.deploy([migrate, stackService('shop_db')]);
  await world.settled();
  const created = order(world);
  await world.deploy([migrate, stackService('shop_db')]);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(created(), []);
  await world.deploy([migrate, stackService('shop_db', { image: 'app:2' })]);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(created(), ['shop_db app:2', 'shop_migrate app:1']);
});

test('a job that is removed as soon as it has completed satisfies the dependency', async (t) => {
  const world = await StackWorld.make();
  world.agents.fate = (task) =>
    task.jobRun > 0 ? { afterMs: 100, state: TaskState.COMPLETE } : undefined;
  await world.deploy([
    stackService('shop_job', { isJob: true, spec: { job: { deadlineMs: 0, ttlMs: 0 } } }),
    dependent('shop_web', [after('shop_job', COMPLETED)]),
  ]);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(world.images(), { shop_web: ['app:1'] });
});

test('a deployment fails if a dependency that its services wait for is removed', async (t) => {
  const world = await StackWorld.make();
  world.agents.startMs = 10_000;
  await world.deploy([stackService('shop_db'), dependent('shop_web', [after('shop_db', HEALTHY)])]);
  const remove = RemoveServiceRequest.create({ ref: 'shop_db' });
  await world.call(world.control.removeService(remove, aCall()) as Promise<unknown>);
  t.is(await world.settled(), 'FAILED');
  t.is(world.stack()?.status?.message, 'it is waiting for service shop_db, which does not exist');
});

test('the rollback of a service does not wait for others', async (t) => {
  const world = await StackWorld.make();
  const stack = (image: string): ServiceSpec[] => [
    stackService('shop_db', { image }),
    dependent('shop_web', [after('shop_db', HEALTHY)], { image }),
  ];
  await world.deploy(stack('app:1'));
  await world.settled();
  world.breakImage('app:2');
  await world.deploy(stack('app:2'), {}, { keepsFailed: true });
  t.is(await world.settled(), 'FAILED');
  const rollback = UpdateServiceRequest.create({ ref: 'shop_web', rollback: true });
  await world.call(world.control.updateService(rollback, aCall()) as Promise<unknown>);
  const isOver = (): boolean =>
    world.store.view((tx) => tx.serviceByName('shop_web')?.updateStatus?.state) ===
    UpdateState.ROLLBACK_COMPLETED;
  await world.clock.until(isOver, 60_000, 'the rollback is completed');
  t.pass();
});
