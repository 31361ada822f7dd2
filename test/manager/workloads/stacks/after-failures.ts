/** A failure in one deployment does not break the next deployment, or the rollback. */
import test from 'ava';
import { Availability, ContainerSpec, NodeSpec, TaskSpec, TaskState } from '#proto';
import { RestartCondition, RestartPolicy } from '#proto';
import type { ServiceSpec } from '#proto';
import { StackWorld, imageOf, stackService } from '#test/_support/stack-world';

const { COMPLETE, FAILED } = TaskState;

function withRestarts(image: string, condition: RestartCondition): ServiceSpec {
  const task = TaskSpec.create({
    containers: [ContainerSpec.create({ image })],
    restart: RestartPolicy.create({ condition }),
  });
  return stackService('shop_once', { spec: { task } });
}

const job = stackService('shop_job', {
  isJob: true,
  spec: { job: { backoffLimit: 0, deadlineMs: 0 } },
});

/** All tasks whose image matches `isMeant` exit right after they start. */
const endAll = (
  world: StackWorld,
  state: TaskState,
  isMeant: (image: string) => boolean = () => true,
): void => {
  world.agents.fate = (task) => (isMeant(imageOf(task)) ? { afterMs: 100, state } : undefined);
};

test('services that were rolled back do not fail later deployments', async (t) => {
  const world = await StackWorld.make();
  const db = stackService('shop_db');
  await world.deploy([stackService('shop_web'), db]);
  await world.settled();
  world.breakImage('app:2');
  await world.deploy([stackService('shop_web', { image: 'app:2' }), db]);
  t.is(await world.settled(), 'ROLLED_BACK');
  await world.deploy([stackService('shop_web'), db]);
  t.is(await world.settled(), 'DEPLOYED');
  await world.deploy([stackService('shop_web'), stackService('shop_db', { image: 'db:2' })]);
  t.is(await world.settled(), 'DEPLOYED');
});

for (const [what, service] of [
  ['a job', job],
  ['a service without restarts', withRestarts('app:1', RestartCondition.NONE)],
] as const)
  test(`repeating a deployment retries ${what} that has failed`, async (t) => {
    const world = await StackWorld.make();
    endAll(world, FAILED);
    await world.deploy([service], {}, { keepsFailed: true });
    t.is(await world.settled(), 'FAILED');
    endAll(world, COMPLETE, () => service === job);
    await world.deploy([service], {}, { keepsFailed: true });
    t.is(await world.settled(), 'DEPLOYED');
  });

test('repeating a deployment resumes a rollback that has failed', async (t) => {
  const world = await StackWorld.make();
  await world.deploy([stackService('shop_web')]);
  await world.settled();
  endAll(world, FAILED);
  await world.deploy([stackService('shop_web', { image: 'app:2' })]);
  t.is(await world.settled(), 'FAILED');
  t.regex(world.stack()?.status?.message ?? '', /; the rollback failed too: /);
  endAll(world, FAILED, () => false);
  await world.deploy([stackService('shop_web')]);
  t.is(await world.settled(), 'DEPLOYED');
});

test('a deployment replaces a task that was not restarted when its node was drained', async (t) => {
  const world = await StackWorld.make();
  const service = withRestarts('app:1', RestartCondition.NONE);
  await world.deploy([service]);
  await world.settled();
  const [task] = world.store.view((tx) => [...tx.list('task')]);
  const spec = NodeSpec.create({ availability: Availability.DRAIN });
  await world.changeNode(task?.nodeId ?? '', (node) => ({ ...node, spec }));
  await world.clock.advance(60_000);
  t.deepEqual(world.images(), {});
  await world.deploy([service, stackService('shop_web')]);
  t.is(await world.settled(), 'DEPLOYED');
});

test('a deployment that changes no task resumes an update that has failed', async (t) => {
  const world = await StackWorld.make();
  await world.deploy([stackService('shop_web')]);
  await world.settled();
  world.breakImage('app:2');
  const options = { keepsFailed: true };
  await world.deploy([stackService('shop_web', { image: 'app:2' })], {}, options);
  t.is(await world.settled(), 'FAILED');
  world.breakImage('');
  await world.deploy([stackService('shop_web', { image: 'app:2', replicas: 2 })], {}, options);
  t.is(await world.settled(), 'DEPLOYED');
});

test('a rollback also repairs an unchanged job that failed because of the other changes', async (t) => {
  const world = await StackWorld.make();
  const isBroken = (): boolean =>
    world.store.view((tx) =>
      [...tx.list('task')].some(
        (task) => imageOf(task) === 'db:2' && task.desiredState <= TaskState.RUNNING,
      ),
    );
  world.agents.fate = (task) =>
    task.jobRun > 0 ? { afterMs: 100, state: isBroken() ? FAILED : COMPLETE } : undefined;
  await world.deploy([stackService('shop_db', { image: 'db:1' }), job]);
  t.is(await world.settled(), 'DEPLOYED');
  await world.deploy([stackService('shop_db', { image: 'db:2' }), job]);
  t.is(await world.settled(), 'ROLLED_BACK');
});

test('the exit of a task from before the deployment does not count', async (t) => {
  const world = await StackWorld.make();
  endAll(world, COMPLETE);
  await world.deploy([withRestarts('app:1', RestartCondition.ON_FAILURE)]);
  t.is(await world.settled(), 'DEPLOYED');
  endAll(world, FAILED, (image) => image === 'app:2');
  await world.deploy([withRestarts('app:2', RestartCondition.ON_FAILURE)]);
  t.is(await world.settled(), 'ROLLED_BACK');
});
