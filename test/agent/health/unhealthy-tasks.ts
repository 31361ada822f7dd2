/** Health checks by an agent on a simulated host. */
import test from 'ava';
import {
  ContainerSpec,
  HealthCheck,
  HealthState,
  Mount,
  MountKind,
  TaskSpec,
  TaskState,
} from '#proto';
import type { TaskStatus } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { STARTING, RUNNING, SHUTDOWN, FAILED } = TaskState;
const command = { args: ['ready'], isShell: true };

async function worldWith(check: Partial<HealthCheck> = {}, mounts: readonly Mount[] = []) {
  const world = new AgentWorld();
  const health = HealthCheck.create({ test: { kind: 'command', command }, ...check });
  const containers = [ContainerSpec.create({ image: 'web:1', health, mounts })];
  await world.begin();
  const begin = () =>
    world.manager.assign([assigned('t1', { spec: TaskSpec.create({ containers }) })]);
  const status = (): TaskStatus | undefined => world.manager.statuses.get('t1');
  const fail = (output = 'no database') => {
    world.runtime.execOf = () => ({ exitCode: 1, output });
  };
  return { world, begin, status, fail, health: () => status()?.containers[0]?.health };
}

test('a task is STARTING with the output of the last check, and RUNNING once a check has passed', async (t) => {
  const { world, begin, status, fail, health } = await worldWith();
  fail('not yet\n');
  begin();
  await world.until('an error', () => status()?.error !== '' && status()?.state === STARTING);
  t.is(status()?.error, 'health check failed: exit code 1: not yet');
  await world.clock.advance(10_000);
  t.is(status()?.state, STARTING);
  world.runtime.execOf = () => ({});
  await world.reaches('t1', RUNNING);
  t.is(status()?.error, '');
  t.like(health(), { state: HealthState.HEALTHY, failingStreak: 0, failures: [] });
});

test('an unhealthy task is reported while it still runs, then stopped, and FAILED with the reason', async (t) => {
  const { world, begin, status, fail, health } = await worldWith({ intervalMs: 1_000 });
  begin();
  await world.reaches('t1', RUNNING);
  fail();
  await world.until('unhealthy', () => health()?.state === HealthState.UNHEALTHY);
  t.is(status()?.state, RUNNING);
  await world.reaches('t1', FAILED);
  t.is(status()?.error, 'unhealthy: exit code 1: no database (failed checks in a row: 3)');
  t.is(health()?.failures.length, 3);
  t.true(world.container('t1') === undefined || world.container('t1')?.phase === 'exited');
});

test('a task that never passes a check fails without having been RUNNING', async (t) => {
  const { world, begin, status, fail } = await worldWith({ retries: 2, startPeriodMs: 10_000 });
  fail();
  begin();
  await world.reaches('t1', FAILED);
  t.is(status()?.runningAtMs, 0);
  t.false(world.manager.states.get('t1')?.includes(RUNNING));
});

const data = Mount.create({ kind: MountKind.VOLUME, source: 'data', target: '/data' });

test('a task with a volume is not stopped before a check has passed, but afterwards', async (t) => {
  const { world, begin, status, fail, health } = await worldWith({ intervalMs: 2_000 }, [data]);
  fail('recovering');
  begin();
  await world.clock.advance(50_000);
  t.is(status()?.state, STARTING);
  t.like(health(), { state: HealthState.STARTING, failingStreak: 3 }, 'reported once a minute');
  await world.crash();
  await world.clock.advance(50_000);
  t.is(world.container('t1')?.phase, 'running');
  world.runtime.execOf = () => ({});
  await world.reaches('t1', RUNNING);
  fail();
  await world.reaches('t1', FAILED);
});

test('a volume that is read-only does not spare a task', async (t) => {
  const { world, begin, status, fail } = await worldWith({ intervalMs: 2_000 }, [
    { ...data, isReadOnly: true },
  ]);
  fail();
  begin();
  await world.reaches('t1', FAILED);
  t.regex(status()?.error ?? '', /^unhealthy/);
});

test('a hung check is a failure after its time-out', async (t) => {
  const { world, begin, status } = await worldWith({ retries: 1, timeoutMs: 2_000 });
  begin();
  await world.reaches('t1', RUNNING);
  world.runtime.execOf = () => ({ tookMs: 1e9, output: 'connecting' });
  await world.reaches('t1', FAILED);
  t.regex(status()?.error ?? '', /^unhealthy: no result after 2 s connecting/);
});

test('a restarted agent keeps the failure count', async (t) => {
  const { world, begin, fail, health } = await worldWith({ intervalMs: 20_000 });
  begin();
  await world.reaches('t1', RUNNING);
  fail();
  await world.until('2 failures', () => health()?.failingStreak === 2, 120_000);
  await world.clock.advance(5_000);
  await world.crash();
  const restartedMs = world.clock.monotonic();
  await world.reaches('t1', FAILED);
  t.true(world.clock.monotonic() - restartedMs < 25_000, 'one more failure is enough');
});

test('a backup that pauses a task does not make it unhealthy', async (t) => {
  const { world, begin, status, fail } = await worldWith({ intervalMs: 1_000, retries: 2 });
  begin();
  await world.reaches('t1', RUNNING);
  const { pausedPids } = world.files.clusterVolumes;
  pausedPids.add(world.container('t1')?.pid ?? 0);
  fail();
  await world.clock.advance(20_000);
  t.is(status()?.state, RUNNING);
  pausedPids.clear();
  await world.reaches('t1', FAILED);
});

test('a check that the host cannot run is not a failure', async (t) => {
  const { world, begin, status } = await worldWith({ intervalMs: 1_000, retries: 1 });
  begin();
  await world.reaches('t1', RUNNING);
  world.runtime.isDown = true;
  await world.clock.advance(10_000);
  world.runtime.isDown = false;
  await world.clock.advance(10_000);
  t.is(status()?.state, RUNNING);
});

test('a task that should stop is no longer checked', async (t) => {
  const { world, begin, status, fail } = await worldWith({ intervalMs: 100, retries: 1 });
  begin();
  await world.reaches('t1', RUNNING);
  world.runtime.behaviourOf = () => ({ stopAfterMs: 5_000 });
  world.manager.desire('t1', SHUTDOWN);
  await world.clock.advance(1_000);
  fail();
  await world.reaches('t1', SHUTDOWN);
  t.is(status()?.error, '');
});
