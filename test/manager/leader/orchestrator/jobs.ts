import test from 'ava';
import {
  Availability,
  ClusterSpec,
  ContainerSpec,
  JobRunState,
  NodeSpec,
  NodeState,
  TaskState,
} from '#proto';
import type { Task } from '#proto';
import { applyStep } from '#manager/leader/orchestrator/apply-step';
import { storeVersion } from '#manager/store/stored-versions';
import { JobWorld } from '#test/_support/job-world';
import { aCluster } from '#test/_support/objects';

const { COMPLETE, FAILED } = JobRunState;

async function aWorld(nodes = 3): Promise<JobWorld> {
  const world = new JobWorld();
  await world.addNodes(nodes);
  world.lead();
  return world;
}

test('TestReplicatedJob: a replicated job completes each slot once, with at most max-concurrent tasks at a time', async (t) => {
  const world = await aWorld();
  world.completeAfter(1_000);
  let most = 0;
  world.store.watch(() => {
    most = Math.max(most, world.active('job').length);
  });
  await world.createJob('job', { completions: 7, maxConcurrent: 2 });
  await world.untilOver('job', 1);
  t.like(world.run('job'), { state: COMPLETE, completed: 7 });
  t.deepEqual(world.completed('job', 1), ['1', '2', '3', '4', '5', '6', '7']);
  t.is(most, 2);
  await world.clock.advance(60_000);
  t.is(world.tasks('job').length, 7);
  t.true(world.tasks('job').every(({ desiredState }) => desiredState === TaskState.COMPLETE));
});

test('each task finds its index and run in the environment, unless --env sets them', async (t) => {
  const world = await aWorld();
  const containers = [ContainerSpec.create({ env: ['TESSERA_JOB_RUN=mine'] })];
  await world.createJob('job', { completions: 2, task: { containers } });
  await world.clock.until(() => world.active('job').length === 2, 1_000, 'two tasks');
  const env = world.tasks('job').map(({ spec }) => spec?.containers[0]?.env.join(' ') ?? '');
  t.deepEqual(
    env.toSorted((a, b) => a.localeCompare(b)),
    [0, 1].map((at) => `TESSERA_JOB_RUN=1 JOB_COMPLETION_INDEX=${at} TESSERA_JOB_RUN=mine`),
  );
});

test('a new leader continues a run and does not repeat what is complete', async (t) => {
  const world = await aWorld();
  world.completeAfter(700);
  const made = new Set<string>();
  world.store.watch(() => {
    for (const { id } of world.tasks('job')) made.add(id);
  });
  await world.createJob('job', { completions: 10, maxConcurrent: 3 });
  for (let term = 0; term < 5; term++) {
    await world.clock.advance(500);
    await world.resign();
    await world.clock.advance(300);
    world.lead();
  }
  await world.untilOver('job', 1);
  t.is(world.completed('job', 1).length, 10);
  t.is(made.size, 10);
});

test('TestUpdateReplicatedJob: an update runs the job again, and removes the tasks of the previous run', async (t) => {
  const world = await aWorld();
  world.completeAfter(1_000);
  await world.createJob('job', { completions: 2 });
  await world.untilOver('job', 1);
  await world.updateJob('job', { completions: 3 });
  await world.clock.advance(500);
  await world.updateJob('job', { completions: 3 });
  await world.untilOver('job', 3);
  await world.clock.advance(1_000);
  t.deepEqual(
    world.tasks('job').map(({ jobRun }) => jobRun),
    [3, 3, 3],
  );
  t.is(world.completed('job', 3).length, 3);
});

test('failed tasks are retried, and exceeding the back-off limit fails the run', async (t) => {
  const world = await aWorld();
  let left = 2;
  world.agents.fate = () => ({
    afterMs: 10,
    state: left-- > 0 ? TaskState.FAILED : TaskState.COMPLETE,
  });
  await world.createJob('flaky', { completions: 3, job: { backoffLimit: 2 } });
  await world.untilOver('flaky', 1);
  t.like(world.run('flaky'), { state: COMPLETE, completed: 3 });

  world.agents.fate = ({ slot }) =>
    slot === 2 ? { afterMs: 10, state: TaskState.FAILED } : undefined;
  await world.createJob('bad', { completions: 3, job: { backoffLimit: 2 } });
  await world.untilOver('bad', 1);
  t.like(world.run('bad'), { state: FAILED, completed: 0 });
  t.regex(
    world.run('bad')?.message ?? '',
    /^3 tasks failed, and the back-off limit is 2; the last: /,
  );
  await world.clock.until(() => world.active('bad').length === 0, 1_000, 'the other tasks stop');
});

test('failed tasks of the previous run are kept for a while, so that their logs can be read', async (t) => {
  const world = await aWorld();
  world.agents.fate = () => ({ afterMs: 10, state: TaskState.FAILED });
  await world.createJob('job', { completions: 2, job: { backoffLimit: 0 } });
  await world.untilOver('job', 1);
  world.completeAfter(100);
  await world.updateJob('job', { completions: 1 });
  await world.untilOver('job', 2);
  await world.clock.advance(5_000);
  const states = (): readonly (TaskState | undefined)[] =>
    world.tasks('job').map(({ status }) => status?.state);
  t.true(states().includes(TaskState.FAILED));
  await world.clock.advance(20_000);
  t.deepEqual(states(), [TaskState.COMPLETE]);
});

test('without restarts the first failure ends the run', async (t) => {
  const world = await aWorld();
  world.agents.fate = () => ({ afterMs: 10, state: TaskState.FAILED });
  await world.createJob('job', {
    task: { restart: { condition: 2, attemptsMax: 0, windowMs: 0 } },
  });
  await world.untilOver('job', 1);
  t.regex(world.run('job')?.message ?? '', /it is not restarted/);
  t.is(world.tasks('job').length, 1);
});

test('a run that is not complete by its deadline fails, even under a new leader', async (t) => {
  const world = await aWorld();
  const startMs = world.clock.now();
  await world.createJob('job', { completions: 2, job: { deadlineMs: 60_000 } });
  await world.clock.advance(30_000);
  await world.resign();
  world.lead();
  await world.untilOver('job', 1);
  t.is(Math.round(((world.run('job')?.finishedAtMs ?? 0) - startMs) / 1_000), 60);
  t.like(world.run('job'), { state: FAILED });
  await world.clock.until(() => world.active('job').length === 0, 1_000, 'its tasks stop');
});

test('a job is removed after its time to live', async (t) => {
  const world = await aWorld();
  world.completeAfter(100);
  await world.createJob('job', { job: { ttlMs: 10_000 } });
  await world.untilOver('job', 1);
  await world.clock.advance(9_000);
  t.truthy(world.service('job'));
  await world.clock.until(() => world.service('job') === undefined, 2_000, 'the job is gone');
  t.deepEqual(world.tasks('job'), []);
});

test('tasks of a lost node run elsewhere, and count once', async (t) => {
  const world = await aWorld();
  world.completeAfter(5_000);
  await world.createJob('job', { completions: 6 });
  await world.clock.advance(1_000);
  await world.loseNode('n1');
  await world.untilOver('job', 1);
  t.is(world.run('job')?.completed, 6);
  t.true(world.tasks('job').filter(({ nodeId }) => nodeId === 'n1').length > 0);
  t.is(world.completed('job', 1).length, 6);
});

test('a completion that is reported late counts, and its replacement stops', async (t) => {
  const world = await aWorld();
  await world.write((tx) => {
    const spec = ClusterSpec.create({ taskHistoryLimit: 1 });
    tx.create('cluster', { ...aCluster(), spec, storeVersion });
  });
  await world.createJob('job');
  await world.clock.until(() => world.active('job').length === 1, 1_000, 'a task');
  await world.clock.advance(1_000);
  const [first] = world.tasks('job');
  await world.loseNode(first?.nodeId ?? '');
  await world.clock.until(() => world.tasks('job').length === 2, 5_000, 'its replacement');
  await world.endTask(first?.id ?? '', TaskState.COMPLETE);
  await world.untilOver('job', 1);
  await world.clock.advance(10_000);
  t.like(world.run('job'), { state: COMPLETE, completed: 1 });
  t.deepEqual(world.active('job'), []);
  t.deepEqual(world.completed('job', 1), ['1']);
});

test('a task that completes before its successor is written gets no successor', async (t) => {
  const world = await aWorld();
  await world.createJob('job', { completions: 2 });
  const areRunning = (): boolean =>
    world.tasks('job').filter(({ status }) => status?.state === TaskState.RUNNING).length === 2;
  await world.clock.until(areRunning, 1_000, 'two tasks run');
  const [first, second] = world.tasks('job');
  if (first === undefined || second === undefined) return t.fail();
  await world.resign();
  await world.endTask(first.id, TaskState.COMPLETE);
  const write = (earlier: Task, id: string, jobRun = 1): Promise<unknown> => {
    const task = { ...earlier, id, jobRun };
    const changes = [{ kind: 'create', task, earlier: [earlier] }] as const;
    const step = { serviceId: 'job', specVersion: 1, changes };
    return world.write((tx) => applyStep(tx, step));
  };
  await write(first, 'refused');
  await write(second, 'written');
  await write(second, 'of another run', 2);
  const ids = world.tasks('job').map(({ id }) => id);
  t.deepEqual(
    ids.filter((id) => id !== first.id && id !== second.id),
    ['written'],
  );
});

test('a global job runs once on each eligible node, and on those that join later', async (t) => {
  const world = await aWorld(3);
  world.completeAfter(500);
  await world.changeNode('n3', (node) => ({
    ...node,
    spec: NodeSpec.create({ availability: Availability.PAUSE }),
  }));
  await world.createJob('job', { isGlobal: true });
  await world.untilOver('job', 1);
  t.deepEqual(world.completed('job', 1), ['n1', 'n2']);
  await world.clock.advance(10_000);
  t.is(world.tasks('job').length, 2);
  await world.changeNode('n3', (node) => ({ ...node, spec: NodeSpec.create() }));
  await world.clock.until(() => world.completed('job', 1).length === 3, 5_000, 'the third node');
  await world.untilOver('job', 1);
  t.like(world.run('job'), { number: 1, state: COMPLETE, completed: 3 });
});

test('the replacement of a task that completes on a drained node stops when a global job ends', async (t) => {
  const world = await aWorld(1);
  world.agents.stopMs = 60_000;
  world.completeAfter(2_000);
  await world.createJob('job', { isGlobal: true });
  await world.clock.advance(1_000);
  for (const availability of [Availability.DRAIN, Availability.ACTIVE]) {
    const spec = NodeSpec.create({ availability });
    await world.changeNode('n1', (node) => ({ ...node, spec }));
    await world.clock.advance(100);
  }
  t.is(world.tasks('job').length, 2);
  await world.untilOver('job', 1);
  await world.clock.advance(1_000);
  t.deepEqual(world.active('job'), []);
  t.deepEqual(world.completed('job', 1), ['n1']);
});

test('a global job does not end while it is unknown whether a node is eligible', async (t) => {
  const world = await aWorld(3);
  world.completeAfter(500);
  await world.setNodeState('n2', NodeState.UNKNOWN);
  await world.setNodeState('n3', NodeState.DOWN);
  await world.createJob('job', { isGlobal: true });
  await world.clock.advance(5_000);
  t.deepEqual(world.completed('job', 1), ['n1']);
  t.is(world.run('job')?.state, JobRunState.RUNNING);
  await world.setNodeState('n2', NodeState.READY);
  await world.untilOver('job', 1);
  t.deepEqual(world.completed('job', 1), ['n1', 'n2']);
});
