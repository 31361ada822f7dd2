/** Updates that wait: canary tasks, pauses, and starts that hang. The control API changes the service. */
import test from 'ava';
import type { ExecutionContext } from 'ava';
import {
  ContainerSpec,
  FailureAction,
  HealthCheck,
  ReplicatedMode,
  TaskSpec,
  TaskState,
  UpdateConfig,
  UpdateOrder,
  UpdateState,
  UpdateStatus,
} from '#proto';
import type { Service, ServiceSpec, Task } from '#proto';
import { withSpec } from '#manager/workloads/services/next-service';
import { pausedStatus, resumedStatus } from '#manager/workloads/services/update-status';
import { kindLabel } from '#spec/namespace';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';

const taskOf = (image: string): TaskSpec =>
  TaskSpec.create({ containers: [ContainerSpec.create({ name: 'main', image })] });
const imageOf = (task: Task): string => task.spec?.containers[0]?.image ?? '';
const mode = (replicas: number): ServiceSpec['mode'] => ({
  kind: 'replicated',
  replicated: ReplicatedMode.create({ replicas }),
});

async function started(
  replicas: number,
  update: Partial<UpdateConfig>,
): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld();
  await world.addNodes(3);
  world.lead();
  const service = aServiceOf('web', { replicas });
  const config = UpdateConfig.create({ parallelism: 1, monitorMs: 5_000, ...update });
  const spec = { ...(service.spec as ServiceSpec), task: taskOf('v1'), update: config };
  await world.createService({ ...service, spec });
  await world.untilRunning('web', replicas);
  return world;
}

function change(world: OrchestrationWorld, next: Partial<ServiceSpec>): Promise<void> {
  return world.changeService('web', (service) =>
    withSpec(service, { ...(service.spec as ServiceSpec), ...next }, []),
  );
}

const rollback = (world: OrchestrationWorld): Promise<void> =>
  world.changeService('web', (service) => {
    const status = UpdateStatus.create({ state: UpdateState.ROLLBACK_STARTED });
    return withSpec(service, service.previousSpec as ServiceSpec, [], status);
  });

const pause = (world: OrchestrationWorld): Promise<void> =>
  world.changeService('web', (service) => ({
    ...service,
    updateStatus: world.store.view((tx) => pausedStatus(tx, service)) ?? service.updateStatus,
  }));
const resume = (world: OrchestrationWorld, isPromotion = false): Promise<void> =>
  world.changeService('web', (service) => ({
    ...service,
    updateStatus: resumedStatus(service, isPromotion, world.clock.now()),
  }));

const statusOf = (world: OrchestrationWorld): UpdateStatus | undefined =>
  (world.service('web') as Service).updateStatus;
const untilState = (world: OrchestrationWorld, state: UpdateState): Promise<void> =>
  world.clock.until(() => statusOf(world)?.state === state, 3_600_000, `update state ${state}`);

/** Running tasks by image, e.g. "v1 3, v2 1". */
function counts(world: OrchestrationWorld): string {
  const images = world.running('web').map(imageOf).toSorted();
  return [...new Set(images)]
    .map((image) => `${image} ${images.filter((one) => one === image).length}`)
    .join(', ');
}

async function untilCounts(
  t: ExecutionContext,
  world: OrchestrationWorld,
  expected: string,
): Promise<void> {
  await world.clock.until(() => counts(world) === expected, 120_000, expected);
  await world.clock.advance(90_000);
  t.is(counts(world), expected);
}

test('a canary update replaces some tasks and waits; restarts and new slots keep the old version', async (t) => {
  const world = await started(5, { canary: 2, parallelism: 1 });
  await change(world, { task: taskOf('v2') });
  await untilState(world, UpdateState.PAUSED);
  t.regex(statusOf(world)?.message ?? '', /^2 of 5 tasks are updated: .*'tsctl service promote/);
  await untilCounts(t, world, 'v1 3, v2 2');
  const old = world.running('web').find((task) => imageOf(task) === 'v1');
  await world.endTask(old?.id ?? '', TaskState.FAILED);
  await untilCounts(t, world, 'v1 3, v2 2');
  await change(world, { mode: mode(8) });
  await untilCounts(t, world, 'v1 6, v2 2');
  const canary = world.running('web').find((task) => imageOf(task) === 'v2');
  await world.endTask(canary?.id ?? '', TaskState.FAILED);
  await untilCounts(t, world, 'v1 6, v2 2');
  await world.resign();
  world.lead();
  await untilCounts(t, world, 'v1 6, v2 2');
  await resume(world, true);
  await untilState(world, UpdateState.COMPLETED);
  t.is(counts(world), 'v2 8');
});

test('a rollback ends a canary update and keeps a replica count that was changed in the meantime', async (t) => {
  const world = await started(4, { canary: 1 });
  await change(world, { task: taskOf('v2') });
  await untilState(world, UpdateState.PAUSED);
  await change(world, { mode: mode(5) });
  await untilCounts(t, world, 'v1 4, v2 1');
  // A second attempt that is not promoted either.
  await change(world, { task: taskOf('v3') });
  await untilState(world, UpdateState.PAUSED);
  await untilCounts(t, world, 'v1 4, v3 1');
  await rollback(world);
  await untilState(world, UpdateState.ROLLBACK_COMPLETED);
  t.is(counts(world), 'v1 5');
});

test('a failed canary task triggers an automatic rollback', async (t) => {
  const world = await started(3, { canary: 1, failureAction: FailureAction.ROLLBACK });
  world.agents.fate = (task) =>
    imageOf(task) === 'bad' ? { afterMs: 100, state: TaskState.FAILED } : undefined;
  await change(world, { task: taskOf('bad') });
  await untilState(world, UpdateState.ROLLBACK_COMPLETED);
  t.is(counts(world), 'v1 3');
});

test('a canary task that fails while the update awaits promotion triggers the failure action', async (t) => {
  const failLate = async (failureAction: FailureAction): Promise<OrchestrationWorld> => {
    const world = await started(4, { canary: 1, failureAction });
    await change(world, { task: taskOf('v2') });
    await untilState(world, UpdateState.PAUSED);
    await world.clock.advance(600_000);
    const canary = world.running('web').find((task) => imageOf(task) === 'v2');
    await world.endTask(canary?.id ?? '', TaskState.FAILED);
    return world;
  };
  const rolledBack = await failLate(FailureAction.ROLLBACK);
  await untilState(rolledBack, UpdateState.ROLLBACK_COMPLETED);
  t.is(counts(rolledBack), 'v1 4');
  const paused = await failLate(FailureAction.PAUSE);
  await untilCounts(t, paused, 'v1 3, v2 1');
  t.regex(statusOf(paused)?.message ?? '', /^update paused after a failure: task \w+: /);
  const { version } = paused.store.view((tx) => tx);
  await paused.clock.advance(60_000);
  t.is(
    paused.store.view((tx) => tx.version),
    version,
    'the failure is noted once',
  );
  await resume(paused, true);
  await untilState(paused, UpdateState.COMPLETED);
  t.is(counts(paused), 'v2 4');
  const continued = await failLate(FailureAction.CONTINUE);
  await untilCounts(t, continued, 'v1 3, v2 1');
  t.regex(statusOf(continued)?.message ?? '', /^1 of 4 tasks are updated/);
});

test('a paused update replaces nothing more until it is resumed', async (t) => {
  const world = await started(4, { delayMs: 1_000 });
  await change(world, { task: taskOf('v2') });
  await world.clock.until(() => counts(world) === 'v1 3, v2 1', 10_000, 'the first new task');
  await pause(world);
  await untilCounts(t, world, 'v1 3, v2 1');
  const old = world.running('web').find((task) => imageOf(task) === 'v1');
  await world.endTask(old?.id ?? '', TaskState.FAILED);
  await untilCounts(t, world, 'v1 3, v2 1');
  await resume(world);
  await untilState(world, UpdateState.COMPLETED);
  t.is(counts(world), 'v2 4');
});

test('a service with a paused update that is scaled to 0 and back has the old version', async (t) => {
  const world = await started(3, { delayMs: 1_000 });
  await change(world, { task: taskOf('v2') });
  await world.clock.until(() => counts(world) === 'v1 2, v2 1', 10_000, 'the first new task');
  await pause(world);
  await change(world, { mode: mode(0) });
  await untilCounts(t, world, '');
  await change(world, { mode: mode(3) });
  await untilCounts(t, world, 'v1 3');
  await change(world, { mode: mode(5) });
  await untilCounts(t, world, 'v1 5');
  await resume(world);
  await untilState(world, UpdateState.COMPLETED);
  t.is(counts(world), 'v2 5');
});

test('a resumed update tries again after a failure', async (t) => {
  const world = await started(3, {});
  world.agents.fate = (task) =>
    imageOf(task) === 'v2' ? { afterMs: 100, state: TaskState.FAILED } : undefined;
  await change(world, { task: taskOf('v2') });
  await untilState(world, UpdateState.PAUSED);
  world.agents.fate = () => undefined;
  await resume(world);
  await untilState(world, UpdateState.COMPLETED);
  t.is(counts(world), 'v2 3');
});

test('an update that follows a failed one rolls back to the version before both', async (t) => {
  const world = await started(3, {});
  world.agents.fate = (task) =>
    imageOf(task) === 'v1' ? undefined : { afterMs: 100, state: TaskState.FAILED };
  await change(world, { task: taskOf('bad') });
  await untilState(world, UpdateState.PAUSED);
  const update = UpdateConfig.create({ failureAction: FailureAction.ROLLBACK });
  await change(world, { task: taskOf('worse'), update });
  await untilState(world, UpdateState.ROLLBACK_COMPLETED);
  t.is(counts(world), 'v1 3');
});

/** New tasks never get beyond STARTING. */
const hanging = (
  task: Task,
): { readonly afterMs: number; readonly state: TaskState } | undefined =>
  imageOf(task) === 'hangs' ? { afterMs: 10, state: TaskState.STARTING } : undefined;

for (const [name, order] of Object.entries(UpdateOrder)) {
  if (typeof order !== 'number') continue;
  for (const action of [FailureAction.PAUSE, FailureAction.ROLLBACK])
    test(`a start that hangs fails the update after its deadline: ${name}, action ${action}`, async (t) => {
      const update = { order, failureAction: action, startTimeoutMs: 60_000 };
      const world = await started(3, update);
      world.agents.fate = hanging;
      const containers = taskOf('hangs').containers.map((one) => ({
        ...one,
        health: HealthCheck.create({ startPeriodMs: 10_000 }),
        startup: HealthCheck.create({ initialDelayMs: 2_000, retries: 3, intervalMs: 4_000 }),
        readiness: HealthCheck.create({ initialDelayMs: 6_000 }),
      }));
      const sinceMs = world.clock.now();
      await change(world, { task: TaskSpec.create({ containers }) });
      const isPause = action === FailureAction.PAUSE;
      await untilState(world, isPause ? UpdateState.PAUSED : UpdateState.ROLLBACK_COMPLETED);
      t.true(world.clock.now() - sinceMs >= 90_000);
      if (isPause) t.true(world.clock.now() - sinceMs < 91_000);
      const isKept = order === UpdateOrder.START_FIRST || !isPause;
      t.is(counts(world), `v1 ${isKept ? 3 : 2}`);
      if (isPause) t.regex(statusOf(world)?.message ?? '', /did not start in time/);
      else t.is(world.tasks('web').filter(({ desiredState }) => desiredState <= 512).length, 3);
    });
}

const ofKind = (kind: string): Partial<ServiceSpec> => ({ labels: { [kindLabel]: kind } });

/** The images of the running tasks, in the order of their slots. */
const bySlot = (world: OrchestrationWorld): string =>
  world
    .running('web')
    .toSorted((a, b) => a.slot - b.slot)
    .map(imageOf)
    .join(' ');

test('a bad version of a StatefulSet reaches only its last pod, however long that takes to start', async (t) => {
  const world = await started(3, { order: UpdateOrder.STOP_FIRST });
  world.agents.fate = hanging;
  await change(world, { task: taskOf('hangs'), ...ofKind('StatefulSet') });
  await world.clock.advance(2 * 3_600_000);
  t.deepEqual(
    world
      .running('web')
      .map(({ slot }) => slot)
      .toSorted((a, b) => a - b),
    [1, 2],
  );
  t.is(statusOf(world)?.state, UpdateState.UPDATING);
});

test('the slots of a partition keep their version, also when they restart or are added', async (t) => {
  const world = await started(2, { partition: 3 });
  const expect = async (images: string): Promise<void> => {
    await world.clock.advance(90_000);
    t.is(bySlot(world), images);
    t.is(statusOf(world)?.state, UpdateState.COMPLETED);
  };
  await change(world, { task: taskOf('v2') });
  await expect('v1 v1');
  await world.endTask(world.running('web')[0]?.id ?? '', TaskState.FAILED);
  await expect('v1 v1');
  await change(world, { mode: mode(4) });
  await expect('v1 v1 v1 v2');
  await change(world, { update: UpdateConfig.create({ parallelism: 1, partition: 1 }) });
  await expect('v1 v2 v2 v2');
  await change(world, { update: UpdateConfig.create({ parallelism: 1 }) });
  await expect('v2 v2 v2 v2');
});

test('a rollback repairs a slot that the failed update took out of the partition', async (t) => {
  const world = await started(3, { partition: 3, order: UpdateOrder.STOP_FIRST });
  world.agents.fate = hanging;
  const update = UpdateConfig.create({ partition: 2, failureAction: FailureAction.ROLLBACK });
  await change(world, { task: taskOf('hangs'), update });
  await untilState(world, UpdateState.ROLLBACK_COMPLETED);
  t.is(bySlot(world), 'v1 v1 v1');
});
