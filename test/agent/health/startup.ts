/** Startup checks, initial delays and success thresholds, by an agent on a simulated host. */
import test from 'ava';
import { ContainerSpec, HealthCheck, HealthState, Mount, MountKind } from '#proto';
import { TaskSpec, TaskState } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { STARTING, RUNNING, FAILED } = TaskState;
const check = (name: string, init: Partial<HealthCheck> = {}): HealthCheck =>
  HealthCheck.create({
    test: { kind: 'command', command: { args: [name], isShell: false } },
    intervalMs: 10_000,
    ...init,
  });

async function worldWith(container: Partial<ContainerSpec>, ...broken: readonly string[]) {
  const world = new AgentWorld();
  await world.begin();
  const failing = new Set(broken);
  const ran: string[] = [];
  world.runtime.behaviourOf = () => ({ stopAfterMs: 0 });
  world.runtime.execOf = (_id, [name = '']) => {
    ran.push(name);
    return failing.has(name) ? { exitCode: 1, output: 'no' } : {};
  };
  const containers = [ContainerSpec.create({ image: 'web:1', ...container })];
  world.manager.assign([assigned('t1', { spec: TaskSpec.create({ containers }) })]);
  await world.until('a start', () => world.container('t1')?.phase === 'running');
  return { world, failing, ran, status: () => world.manager.statuses.get('t1') };
}

test('other checks begin when the startup check has passed, and it never runs again', async (t) => {
  const startup = check('started', { retries: 30 });
  const checks = { startup, health: check('healthy'), readiness: check('ready') };
  const { world, failing, ran, status } = await worldWith(checks, 'started', 'healthy');
  await world.clock.advance(100_000);
  await world.crash();
  await world.clock.advance(100_000);
  t.is(status()?.state, STARTING);
  t.deepEqual([...new Set(ran)], ['started']);
  failing.clear();
  await world.reaches('t1', RUNNING, 12_000);
  await world.clock.advance(5_000);
  ran.length = 0;
  await world.crash();
  await world.clock.advance(30_000);
  t.deepEqual([...new Set(ran)].toSorted(), ['healthy', 'ready']);
  failing.add('healthy');
  await world.reaches('t1', FAILED, 40_000);
  t.is(status()?.error, 'unhealthy: exit code 1: no (failed checks in a row: 3)');
});

test('a startup check that never passes fails the task after its delay and retries, even with a volume', async (t) => {
  const startup = check('started', { retries: 4, initialDelayMs: 20_000 });
  const mounts = [Mount.create({ kind: MountKind.VOLUME, source: 'data', target: '/data' })];
  const { world, ran, status } = await worldWith({ startup, mounts }, 'started');
  await world.clock.advance(19_000);
  t.deepEqual(ran, []);
  await world.clock.advance(40_000);
  t.is(status()?.state, STARTING);
  await world.reaches('t1', FAILED, 5_000);
  t.is(status()?.error, 'unhealthy: exit code 1: (startup check) no (failed checks in a row: 4)');
});

test('a delayed health check does not hold up the task, and a restarted agent keeps to the delay', async (t) => {
  const health = check('healthy', { initialDelayMs: 120_000 });
  const { world, ran } = await worldWith({ health }, 'healthy');
  await world.reaches('t1', RUNNING, 2_000);
  await world.clock.advance(60_000);
  await world.crash();
  await world.clock.advance(50_000);
  t.deepEqual(ran, []);
  await world.reaches('t1', FAILED, 45_000);
});

test('readiness waits for its delay, and then needs its successes in a row', async (t) => {
  const readiness = check('ready', { initialDelayMs: 30_000, successes: 3, retries: 1 });
  const { world, failing, ran, status } = await worldWith({ readiness });
  await world.clock.advance(49_000);
  t.deepEqual([ran.length, status()?.state], [2, STARTING]);
  await world.reaches('t1', RUNNING, 3_000);
  const state = () => status()?.containers[0]?.readiness?.state;
  const next = async (passes: boolean): Promise<void> => {
    failing[passes ? 'delete' : 'add']('ready');
    await world.clock.advance(10_100);
  };
  for (const passes of [false, true, true, false, true, true]) await next(passes);
  t.is(state(), HealthState.UNHEALTHY);
  await next(true);
  t.is(state(), HealthState.HEALTHY);
});
