import test from 'ava';
import {
  DependencyCondition,
  DeployStackRequest,
  RemoveStackRequest,
  RollbackStackRequest,
  RootCa,
  ServiceDependency,
  StackSpec,
  TaskState,
} from '#proto';
import type { ChangePlan, PlanChangesResponse, PlannedChange, ServiceSpec } from '#proto';
import { aCall, refusal } from '#test/_support/control';
import { happened, planned, runningTasks } from '#test/_support/plan-world';
import { StackWorld, stackNetwork, stackSecret, stackService } from '#test/_support/stack-world';

async function planOf(
  world: StackWorld,
  services: readonly ServiceSpec[],
  init: Partial<StackSpec> = {},
): Promise<ChangePlan> {
  const spec = StackSpec.create({ name: 'shop', services, ...init });
  const deployStack = DeployStackRequest.create({ spec, isImageUnresolved: true, isPruning: true });
  const change = { request: { kind: 'deployStack', deployStack } } as const;
  const answer = world.control.planChanges({ change, isKept: false }, aCall());
  const { plan } = await world.call<PlanChangesResponse>(answer as Promise<unknown>);
  if (plan === undefined) throw new Error('no plan');
  return plan;
}

const objectsOf = ({ objects }: ChangePlan): readonly string[] =>
  objects.map(
    ({ kind, type, name }) => `${['', 'create', 'update', 'remove'][kind]} ${type} ${name}`,
  );

const after = (service: string, condition: DependencyCondition): ServiceDependency =>
  ServiceDependency.create({ service, condition });

test('the deployment of a stack does what its plan says, in the order of dependencies', async (t) => {
  const world = await StackWorld.make();
  const { HEALTHY, COMPLETED } = DependencyCondition;
  const networks = [stackNetwork('shop_back')];
  const secrets = [stackSecret('shop_key', 'hunter2')];
  const services = (image: string): readonly ServiceSpec[] => [
    stackService('shop_db', { network: 'shop_back' }),
    stackService('shop_migrate', {
      isJob: true,
      image,
      spec: { dependsOn: [after('shop_db', HEALTHY)] },
    }),
    stackService('shop_web', {
      replicas: 3,
      image,
      secrets: ['shop_key'],
      spec: { dependsOn: [after('shop_migrate', COMPLETED)] },
    }),
  ];
  const first = await planOf(world, services('app:1'), { networks, secrets });
  t.deepEqual(objectsOf(first), [
    'create network shop_back',
    'create secret shop_key',
    'create service shop_db',
    'create service shop_migrate',
    'create service shop_web',
  ]);
  t.false(JSON.stringify(first).includes('hunter2'));
  t.deepEqual(first.notes, []);
  t.is(world.stack(), undefined, 'nothing has been changed');
  world.agents.fate = (task) =>
    task.jobRun > 0 ? { afterMs: 3_000, state: TaskState.COMPLETE } : undefined;
  const empty = runningTasks({ world });
  await world.deploy(services('app:1'), { networks, secrets });
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(planned(first), happened(empty, runningTasks({ world })));

  const same = await planOf(world, services('app:1'), { networks, secrets });
  t.deepEqual([objectsOf(same), planned(same)], [[], []], 'nothing to do');

  const rotated = [stackSecret('shop_key', 'hunter3')];
  const next = services('app:2').filter(({ name }) => name !== 'shop_db');
  const second = await planOf(world, [...next, stackService('shop_db')], { secrets: rotated });
  t.deepEqual(objectsOf(second), [
    'update secret shop_key',
    'update service shop_db',
    'update service shop_migrate',
    'update service shop_web',
  ]);
  t.regex(JSON.stringify(second.objects[0]?.fields), /"data".*hidden/);
  t.false(JSON.stringify(second).includes('hunter'));
  const before = runningTasks({ world });
  await world.deploy([...next, stackService('shop_db')], { secrets: rotated }, { isPruning: true });
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(planned(second), happened(before, runningTasks({ world })));
});

const nextStack = StackSpec.create({
  name: 'shop',
  services: [stackService('shop_web', { image: 'app:3' })],
});
const changes: Readonly<Record<string, NonNullable<PlannedChange['request']>>> = {
  deployment: {
    kind: 'deployStack',
    deployStack: DeployStackRequest.create({ spec: nextStack, isImageUnresolved: true }),
  },
  rollback: { kind: 'rollbackStack', rollbackStack: RollbackStackRequest.create({ ref: 'shop' }) },
  removal: { kind: 'removeStack', removeStack: RemoveStackRequest.create({ ref: 'shop' }) },
};

/** A world with two revisions, and its plan for the change. */
async function sealedPlan(
  request: PlannedChange['request'],
): Promise<{ readonly world: StackWorld; readonly apply: () => Promise<unknown> }> {
  const world = await StackWorld.make();
  for (const image of ['app:1', 'app:2']) {
    await world.deploy([stackService('shop_web', { image })]);
    await world.settled();
  }
  const rootCa = RootCa.create({ keyPem: Buffer.from('key') });
  await world.write((tx) => {
    for (const cluster of tx.list('cluster')) tx.update('cluster', { ...cluster, rootCa });
  });
  const answer = world.control.planChanges({ change: { request }, isKept: true }, aCall());
  const { sealed } = await world.call<PlanChangesResponse>(answer as Promise<unknown>);
  const apply = (): Promise<unknown> =>
    world.call(world.control.applyPlan({ sealed }, aCall()) as Promise<unknown>);
  return { world, apply };
}

for (const [what, request] of Object.entries(changes)) {
  test(`the plan of a ${what} does not undo a deployment that happens while the plan is being checked`, async (t) => {
    const { world, apply } = await sealedPlan(request);
    const { store } = world;
    const fork = store.fork.bind(store);
    let other: Promise<unknown> | undefined;
    store.fork = () => {
      other ??= world.deploy([stackService('shop_web', { image: 'app:4' })]);
      return fork();
    };
    t.regex(await refusal(apply()), /^STALE_VERSION: stack shop has changed since revision 2/);
    await other;
    t.is(await world.settled(), 'DEPLOYED');
    t.deepEqual(world.images(), { shop_web: ['app:4'] });
  });

  test(`the plan of a ${what} is applied if nothing has changed`, async (t) => {
    const { world, apply } = await sealedPlan(request);
    await apply();
    await world.clock.advance(60_000);
    const images: Readonly<Record<string, string>> = { deployment: 'app:3', rollback: 'app:1' };
    const image = images[what];
    t.deepEqual(world.images(), image === undefined ? {} : { shop_web: [image] });
  });
}
