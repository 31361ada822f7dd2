/** Managers start with a clock that is hours ahead, until it is synchronised. */
import test from 'ava';
import { JobRunState, RestartCondition, RestartPolicy, TaskState } from '#proto';
import type { Task } from '#proto';
import { JobWorld } from '#test/_support/job-world';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';

const hoursMs = 2 * 3_600_000;

/** Sets the wall clock forward; returns a function that sets it back. */
function setForward(world: OrchestrationWorld): () => void {
  const { clock } = world;
  const now = clock.now.bind(clock);
  clock.now = () => now() + hoursMs;
  return () => {
    clock.now = now;
  };
}

async function started(world = new OrchestrationWorld()): Promise<() => void> {
  const setBack = setForward(world);
  await world.addNodes(3);
  world.lead();
  return setBack;
}

test('a failed task is restarted after its delay', async (t) => {
  const world = new OrchestrationWorld();
  const setBack = await started(world);
  await world.createService(aServiceOf('web'));
  await world.untilRunning('web', 1);
  await world.endTask(world.running('web')[0]?.id ?? '', TaskState.FAILED);
  await world.clock.advance(100);
  t.is(world.running('web').length, 0);
  setBack();
  await world.untilRunning('web', 1, 70_000);
});

test('the tasks of a lost node are replaced', async (t) => {
  const world = new OrchestrationWorld();
  const setBack = await started(world);
  await world.createService(aServiceOf('web', { replicas: 3 }));
  await world.untilRunning('web', 3);
  await world.loseNode('n2');
  setBack();
  const isReplaced = (): boolean =>
    world.running('web').filter(({ nodeId }) => nodeId !== 'n2').length === 3;
  await world.clock.until(isReplaced, 70_000, 'all tasks run elsewhere');
  t.pass();
});

test('an update continues', async (t) => {
  const world = new OrchestrationWorld();
  const setBack = await started(world);
  await world.createService(aServiceOf('web', { replicas: 3 }));
  await world.untilRunning('web', 3);
  await world.changeService('web', (service) => ({
    ...service,
    specVersion: 2,
    spec: aServiceOf('web', { replicas: 3, task: { hostname: 'new' } }).spec,
  }));
  const isNew = ({ spec }: Task): boolean => spec?.hostname === 'new';
  await world.clock.until(() => world.running('web').some(isNew), 10_000, 'the first new task');
  setBack();
  const isDone = (): boolean => (world.service('web')?.updateStatus?.completedAtMs ?? 0) > 0;
  await world.clock.until(isDone, 120_000, 'the end of the update');
  t.true(world.running('web').every(isNew));
});

test('a task that was completed after an update is not started again by a new leader', async (t) => {
  const world = new OrchestrationWorld();
  const setBack = await started(world);
  const restart = RestartPolicy.create({ condition: RestartCondition.ON_FAILURE });
  await world.createService(aServiceOf('web', { task: { restart } }));
  await world.untilRunning('web', 1);
  setBack();
  const isNew = ({ spec }: Task): boolean => spec?.hostname === 'new';
  world.agents.fate = (task) =>
    isNew(task) ? { afterMs: 100, state: TaskState.COMPLETE } : undefined;
  await world.changeService('web', (service) => ({
    ...service,
    specVersion: 2,
    spec: aServiceOf('web', { task: { restart, hostname: 'new' } }).spec,
  }));
  const isDone = (): boolean => (world.service('web')?.updateStatus?.completedAtMs ?? 0) > 0;
  await world.clock.until(isDone, 120_000, 'the end of the update');
  await world.resign();
  world.lead();
  await world.clock.advance(60_000);
  t.is(world.tasks('web').filter(isNew).length, 1);
});

test('a scheduled job runs when it is due', async (t) => {
  const world = new JobWorld();
  const setBack = await started(world);
  world.completeAfter(100);
  await world.createJob('job', { schedule: { cron: '* * * * *' } });
  await world.clock.advance(130_000);
  const { lastRun } = world.status('job');
  t.is(lastRun, 2);
  setBack();
  await world.clock.until(() => world.status('job').lastRun > lastRun + 1, 200_000, 'two runs');
  t.is(world.run('job', lastRun + 1)?.state, JobRunState.COMPLETE);
});
