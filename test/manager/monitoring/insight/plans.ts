/** Applying a change does what its plan predicted. */
import assert from 'node:assert/strict';
import test from 'ava';
import fc from 'fast-check';
import { ClusterSpec, ContainerSpec, FailureAction, GlobalMode, Placement } from '#proto';
import { DependencyCondition, DeployStackRequest, ServiceDependency, StackSpec } from '#proto';
import type { ChangePlan, PlannedChange } from '#proto';
import { NodeDescription, NodeSpec, SchedulingSpec } from '#proto';
import { ReplicatedMode, ResourceRequirements, Resources } from '#proto';
import { EndpointSpec, PortConfig, PublishMode } from '#proto';
import { SchedulingStrategy, ServiceSpec, TaskSpec, UpdateConfig, UpdateOrder } from '#proto';
import { storeVersion } from '#manager/store/stored-versions';
import { aCall } from '#test/_support/control';
import {
  answered,
  happened,
  makePlanWorld,
  planOf,
  planned,
  runningTasks,
  update,
  updateOf,
} from '#test/_support/plan-world';
import type { Outcome, PlanWorld } from '#test/_support/plan-world';

/** Set RUNS and SEED to try other scenarios. */
const numRuns = Number(process.env['RUNS'] ?? 100);
const seed = Number(process.env['SEED'] ?? 1);

const zones = ['a', 'b', 'c'] as const;

const shape = fc.record({
  isGlobal: fc.constantFrom(false, false, false, true),
  replicas: fc.integer({ min: 0, max: 6 }),
  cpus: fc.integer({ min: 0, max: 3 }),
  image: fc.constant<number>(1),
  priority: fc.constantFrom(0, 0, 0, 5),
  perNodeMax: fc.constantFrom(0, 0, 0, 1, 2),
  zone: fc.constantFrom(undefined, undefined, ...zones),
  isSpread: fc.constantFrom(false, false, true),
  parallelism: fc.integer({ min: 0, max: 3 }),
  delayMs: fc.constantFrom(0, 0, 3_000, 200_000),
  canary: fc.constantFrom(0, 0, 0, 1),
  isPublished: fc.constantFrom(false, false, true),
  order: fc.constantFrom(UpdateOrder.STOP_FIRST, UpdateOrder.START_FIRST),
  failureAction: fc.constantFrom(
    FailureAction.PAUSE,
    FailureAction.CONTINUE,
    FailureAction.ROLLBACK,
  ),
});
type Shape = typeof shape extends fc.Arbitrary<infer T> ? T : never;

const node = fc.record({
  cpus: fc.integer({ min: 1, max: 8 }),
  zone: fc.constantFrom(...zones),
});

/** Fields of the changed service that differ; a service stays global or replicated. */
const change = fc.record(
  {
    replicas: fc.integer({ min: 0, max: 8 }),
    cpus: fc.integer({ min: 0, max: 4 }),
    image: fc.constant(2),
    zone: fc.constantFrom(undefined, ...zones),
    perNodeMax: fc.constantFrom(0, 1),
  },
  { requiredKeys: [] },
);

const scenario = fc.record({
  seed: fc.integer({ min: 1, max: 1_000 }),
  strategy: fc.constantFrom(
    SchedulingStrategy.EVEN,
    SchedulingStrategy.SPREAD,
    SchedulingStrategy.BINPACK,
  ),
  nodes: fc.array(node, { minLength: 1, maxLength: 6 }),
  shapes: fc.array(shape, { minLength: 1, maxLength: 4 }),
  change,
});
type Scenario = typeof scenario extends fc.Arbitrary<infer T> ? T : never;

function specOf(name: string, one: Shape): ServiceSpec {
  const reservations = Resources.create({ cpuNano: one.cpus * 1e9 });
  const { parallelism, delayMs, order, failureAction, canary } = one;
  const descriptor = 'node.labels.zone';
  const port = PortConfig.create({ targetPort: 80, mode: PublishMode.INGRESS });
  return ServiceSpec.create({
    name,
    endpoint: EndpointSpec.create({ ports: one.isPublished ? [port] : [] }),
    mode: one.isGlobal
      ? { kind: 'global', global: GlobalMode.create() }
      : { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: one.replicas }) },
    task: TaskSpec.create({
      containers: [ContainerSpec.create({ name: 'main', image: `app:${one.image}` })],
      resources: ResourceRequirements.create({ reservations }),
      placement: Placement.create({
        priority: one.priority,
        replicasMaxPerNode: one.isGlobal ? 0 : one.perNodeMax,
        constraints: one.zone === undefined ? [] : [`${descriptor}==${one.zone}`],
        preferences: one.isSpread && !one.isGlobal ? [`spread=${descriptor}`] : [],
      }),
    }),
    update: UpdateConfig.create({ parallelism, delayMs, order, failureAction, canary }),
  });
}

/** A cluster in which all services have settled. */
async function settledWorld({ seed, strategy, nodes, shapes }: Scenario): Promise<PlanWorld> {
  const own = await makePlanWorld(seed);
  const { world } = own;
  await world.write((tx) => {
    for (const cluster of tx.list('cluster')) {
      const scheduling = SchedulingSpec.create({ strategy });
      tx.update('cluster', {
        ...cluster,
        spec: ClusterSpec.create({ ...cluster.spec, scheduling }),
      });
    }
  });
  await world.addNodes(nodes.length, (at) => {
    const { cpus, zone } = nodes[at - 1] ?? { cpus: 1, zone: 'a' };
    const resources = Resources.create({ cpuNano: cpus * 1e9, memoryBytes: 2 ** 33 });
    return {
      spec: NodeSpec.create({ labels: { zone } }),
      description: NodeDescription.create({ hostname: `n${at}`, resources, storeVersion }),
    };
  });
  for (const [at, one] of shapes.entries()) {
    const spec = specOf(`s${at}`, one);
    await answered(own, own.control.createService({ spec, isImageUnresolved: true }, aCall()));
    await world.clock.advance(30_000);
  }
  return own;
}

async function check({ shapes, change: given, ...others }: Scenario): Promise<void> {
  const own = await settledWorld({ ...others, shapes, change: given });
  const [first] = shapes;
  if (first === undefined) return;
  const request = updateOf(own, 's0', () => specOf('s0', { ...first, ...given }));
  const before = runningTasks(own);
  if ([...before.values()].some(({ nodeId }) => nodeId === '')) return;
  const plan = await planOf(own, request);
  assert.deepEqual(runningTasks(own), before, 'a plan changes nothing');
  await update(own, request);
  await own.world.clock.advance(2 * 3_600_000);
  compare(plan, happened(before, runningTasks(own)));
  await own.world.resign();
}

function compare(plan: ChangePlan, outcome: readonly Outcome[]): void {
  // Placements marked as likely depend on which of several tasks stops first.
  const sure = planned({ ...plan, tasks: plan.tasks.filter(({ isLikely }) => !isLikely) });
  const isSure = sure.length === plan.tasks.length;
  // Plain errors, so that the smallest scenario is found and shown.
  if (isSure) assert.deepEqual(sure, outcome);
  assert.deepEqual(
    sure.filter((one) => !outcome.includes(one)),
    [],
  );
}

test('the tasks of an update are replaced as planned, and run where planned', async (t) => {
  await fc.assert(fc.asyncProperty(scenario, check), {
    numRuns,
    includeErrorInReport: true,
    seed,
  });
  t.pass();
});

/** Changes of several services at once; some wait for the one before them. */
const stackScenario = fc.record({
  scenario,
  changes: fc.array(change, { minLength: 4, maxLength: 4 }),
  dependents: fc.array(fc.boolean(), { minLength: 4, maxLength: 4 }),
});

function deploymentOf(
  shapes: readonly Shape[],
  dependents: readonly boolean[],
): PlannedChange & { readonly request: { readonly deployStack: DeployStackRequest } } {
  const services = shapes.map((one, at) => {
    const needed = ServiceDependency.create({
      service: `s${at - 1}`,
      condition: DependencyCondition.HEALTHY,
    });
    const dependsOn = at > 0 && dependents[at] === true ? [needed] : [];
    // All tasks of a stack wait for addresses.
    return { ...specOf(`s${at}`, { ...one, isPublished: true }), dependsOn };
  });
  const spec = StackSpec.create({ name: 'stack', services });
  const deployStack = DeployStackRequest.create({ spec, isImageUnresolved: true });
  return { request: { kind: 'deployStack', deployStack } };
}

async function checkStack(given: {
  readonly scenario: Scenario;
  readonly changes: readonly object[];
  readonly dependents: readonly boolean[];
}): Promise<void> {
  const { shapes } = given.scenario;
  const own = await settledWorld({ ...given.scenario, shapes: [] });
  const next = shapes.map((one, at) => ({ ...one, ...given.changes[at] }));
  for (const version of [shapes, next]) {
    const before = runningTasks(own);
    if ([...before.values()].some(({ nodeId }) => nodeId === '')) break;
    const request = deploymentOf(version, given.dependents);
    const plan = await planOf(own, request);
    await answered(own, own.control.deployStack(request.request.deployStack, aCall()));
    await own.world.clock.advance(2 * 3_600_000);
    // A deployment that fails is rolled back completely.
    if (plan.notes.some((note) => note.startsWith('the deployment would fail'))) break;
    compare(plan, happened(before, runningTasks(own)));
  }
  await own.world.resign();
}

test('the tasks of a stack start and are replaced as planned', async (t) => {
  await fc.assert(fc.asyncProperty(stackScenario, checkStack), {
    numRuns,
    seed,
    includeErrorInReport: true,
  });
  t.pass();
});

test('a service that waits only for one without tasks may be placed before the others', async (t) => {
  const [sample] = fc.sample(shape, { numRuns: 1, seed: 1 });
  if (sample === undefined) throw new Error('no sample');
  const plain = { ...sample, isGlobal: false, cpus: 0, zone: undefined, isSpread: false };
  const shapes: Shape[] = [
    { ...plain, replicas: 1, priority: 0 },
    { ...plain, replicas: 0, priority: 0 },
    { ...plain, replicas: 1, priority: 5 },
  ];
  const nodes = [0, 1].map(() => ({ cpus: 1, zone: 'a' as const }));
  await t.notThrowsAsync(
    checkStack({
      scenario: { seed: 1, strategy: SchedulingStrategy.EVEN, nodes, shapes, change: {} },
      changes: [],
      dependents: [false, false, true],
    }),
  );
});

test('a deployment would fail if the update of one of its services would be rolled back', async (t) => {
  const [sample] = fc.sample(shape, { numRuns: 1, seed: 1 });
  if (sample === undefined) throw new Error('no sample');
  const plain = {
    isGlobal: false,
    replicas: 1,
    cpus: 1,
    zone: undefined,
    canary: 0,
    perNodeMax: 0,
  } as const;
  const one: Shape = { ...sample, ...plain, failureAction: FailureAction.ROLLBACK };
  const nodes = [{ cpus: 2, zone: 'a' as const }];
  const strategy = SchedulingStrategy.EVEN;
  const own = await settledWorld({ seed: 1, strategy, nodes, shapes: [], change: {} });
  await answered(
    own,
    own.control.deployStack(deploymentOf([one], []).request.deployStack, aCall()),
  );
  await own.world.clock.advance(60_000);
  const failing = await planOf(own, deploymentOf([{ ...one, cpus: 3 }], []));
  t.deepEqual(failing.waits, []);
  t.regex(failing.notes.at(-1) ?? '', /^the deployment would fail/);
  t.deepEqual((await planOf(own, deploymentOf([{ ...one, image: 2 }], []))).notes, []);
});
