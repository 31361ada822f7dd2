/** Lifecycle hooks (`post_start` and `pre_stop`), run by an agent on a simulated host. */
import test from 'ava';
import {
  ContainerSpec,
  HealthCheck,
  HealthCommand,
  LifecycleHook,
  TaskSpec,
  TaskState,
} from '#proto';
import type { TaskStatus } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { RUNNING, SHUTDOWN, FAILED } = TaskState;
const hook = (...command: readonly string[]): LifecycleHook => LifecycleHook.create({ command });

async function worldWith(...specs: readonly Partial<ContainerSpec>[]) {
  const world = new AgentWorld();
  world.node = { ...world.node, allowsPrivileged: true };
  await world.begin();
  const ran: string[] = [];
  const { runtime, manager } = world;
  runtime.execOf = (_id, args) => {
    ran.push(`${args.join(' ')} (${world.container('t1')?.phase})`);
    if (args[0] === 'hang') return { tookMs: 1e9 };
    if (args[0] === 'slow') return { tookMs: 3_000 };
    return args[0] === 'bad' ? { exitCode: 3, output: 'no database\n' } : {};
  };
  const containers = specs.map((spec) => ContainerSpec.create({ image: 'web:1', ...spec }));
  manager.assign([assigned('t1', { spec: TaskSpec.create({ containers }) })]);
  return { world, ran, status: (): TaskStatus | undefined => manager.statuses.get('t1') };
}

test('hooks run once, in order, after the start and before the stop', async (t) => {
  const { world, ran } = await worldWith({
    postStart: [hook('one'), hook('two', 'x')],
    preStop: [hook('three')],
  });
  await world.reaches('t1', RUNNING);
  t.deepEqual(ran, ['one (running)', 'two x (running)']);
  await world.clock.advance(5_000);
  await world.crash();
  await world.clock.advance(5_000);
  world.manager.desire('t1', SHUTDOWN);
  await world.reaches('t1', SHUTDOWN);
  t.deepEqual(ran.slice(2), ['three (running)']);
});

/** Until `isHealthy` its container stays unhealthy, and the task does not run. */
async function checkedWorld(spec: Partial<ContainerSpec>) {
  const test = { kind: 'command', command: HealthCommand.create({ args: ['check'] }) } as const;
  const health = HealthCheck.create({ test, intervalMs: 1_000, startPeriodMs: 3_600_000 });
  const made = await worldWith({ ...spec, health });
  const { runtime } = made.world;
  const { execOf } = runtime;
  const state = { isHealthy: false };
  runtime.execOf = (id, args) =>
    args[0] === 'check' ? { exitCode: state.isHealthy ? 0 : 1 } : execOf(id, args);
  return { ...made, state };
}

test('hooks run once, even if the agent is killed during or after them', async (t) => {
  const { world, ran, state } = await checkedWorld({
    postStart: [hook('one'), hook('slow'), hook('three')],
    preStop: [hook('slow', 'stop')],
  });
  await world.until('the second', () => ran.length === 2);
  await world.crash();
  await world.until('the third', () => ran.length === 3);
  await world.clock.advance(100);
  await world.crash();
  state.isHealthy = true;
  await world.reaches('t1', RUNNING);
  world.manager.desire('t1', SHUTDOWN);
  await world.until('the last', () => ran.length === 4);
  await world.crash();
  await world.reaches('t1', SHUTDOWN);
  t.deepEqual(
    ran,
    ['one', 'slow', 'three', 'slow stop'].map((text) => `${text} (running)`),
  );
});

test('a re-created container runs its hooks again', async (t) => {
  const { world, ran, state } = await checkedWorld({ postStart: [hook('one')] });
  await world.until('the command', () => ran.length === 1);
  world.runtime.losesExitEvents = true;
  void world.runtime.remove('t1.main', new AbortController().signal);
  await world.until('its removal', () => world.container('t1') === undefined);
  await world.until('another container', () => world.container('t1')?.phase === 'running');
  state.isHealthy = true;
  await world.reaches('t1', RUNNING);
  t.is(ran.length, 2);
});

test('a task fails if a post_start hook fails, and reports why', async (t) => {
  const { world, ran, status } = await worldWith({
    postStart: [hook('bad', 'x'), hook('two')],
    preStop: [hook('three')],
  });
  await world.reaches('t1', FAILED);
  t.is(status()?.error, "post_start 'bad x': exit code 3: no database");
  t.deepEqual(ran, ['bad x (running)']);
});

test('a task stops even if a pre_stop hook fails, and when its grace period expires', async (t) => {
  for (const [command, error, mostMs] of [
    ['bad', "pre_stop 'bad': exit code 3: no database", 1_000],
    ['hang', "pre_stop 'hang': not done after 5 s", 6_000],
  ] as const) {
    const preStop = [hook(command)];
    const { world, status } = await worldWith({ preStop, stopGracePeriodMs: 5_000 });
    await world.reaches('t1', RUNNING);
    const beganMs = world.clock.now();
    world.manager.desire('t1', SHUTDOWN);
    await world.reaches('t1', SHUTDOWN);
    t.is(status()?.error, error);
    t.true(world.clock.now() - beganMs < mostMs);
  }
});

test('a stop does not wait for post_start hooks', async (t) => {
  const { world, ran, status } = await worldWith({ postStart: [hook('hang')] });
  await world.until('the command', () => ran.length === 1);
  world.manager.desire('t1', SHUTDOWN);
  await world.reaches('t1', SHUTDOWN, 5_000);
  t.is(status()?.error, '');
});

test('pre_stop hooks leave every container time to exit gracefully', async (t) => {
  const { world, ran, status } = await worldWith(
    { name: 'a', env: ['SIM_STOP_AFTER_MS=1000'], preStop: [hook('hang')] },
    { name: 'b', env: ['SIM_STOP_AFTER_MS=4000'], stopGracePeriodMs: 5_000 },
  );
  await world.reaches('t1', RUNNING);
  world.manager.desire('t1', SHUTDOWN);
  await world.reaches('t1', SHUTDOWN);
  t.is(ran.length, 1);
  const exitCodes = status()?.containers.map(({ name, exitCode }) => [name, exitCode]);
  t.deepEqual(exitCodes, [
    ['a', 0],
    ['b', 0],
  ]);
});

test("hooks run even if the node no longer allows the container's privileges", async (t) => {
  const { world, ran } = await worldWith({ isPrivileged: true, preStop: [hook('x')] });
  await world.reaches('t1', RUNNING);
  world.node = { ...world.node, allowsPrivileged: false };
  await world.crash();
  world.manager.desire('t1', SHUTDOWN);
  await world.reaches('t1', SHUTDOWN);
  t.deepEqual(ran, ['x (running)']);
});
