/** Containers that are restarted one by one, inside their task. */
import test from 'ava';
import * as wire from '#proto';
import { RestartCondition, TaskState } from '#proto';
import type { ContainerSpec, RestartPolicy, TaskStatus } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { STARTING, RUNNING, FAILED, COMPLETE, SHUTDOWN } = TaskState;
const { NONE, ON_FAILURE } = RestartCondition;

const box = (name: string, init: Partial<ContainerSpec> = {}): ContainerSpec =>
  wire.ContainerSpec.create({ name, image: 'web:1', ...init });
const hook = (name: string) => [wire.LifecycleHook.create({ command: [name] })];
const check = (name: string) =>
  wire.HealthCheck.create({
    test: { kind: 'command', command: wire.HealthCommand.create({ args: [name] }) },
    intervalMs: 1_000,
    retries: 2,
  });

interface Pod {
  readonly containers?: readonly ContainerSpec[];
  readonly initContainers?: readonly ContainerSpec[];
  readonly policy?: Partial<RestartPolicy>;
  readonly until?: TaskState;
  /** The commands that fail. */
  readonly failing?: ReadonlySet<string>;
  readonly seed?: number;
}

async function pod(options: Pod = {}) {
  const { containers = [box('a'), box('b')], initContainers = [], policy = {} } = options;
  const world = new AgentWorld(options.seed);
  const commands: string[] = [];
  world.runtime.execOf = (_, [name = '']) => {
    commands.push(name);
    return { exitCode: options.failing?.has(name) ? 1 : 0 };
  };
  await world.begin();
  const containerRestart = wire.RestartPolicy.create(policy);
  const spec = wire.TaskSpec.create({ containers, initContainers, containerRestart });
  world.manager.assign([assigned('t', { spec })]);
  await world.reaches('t', options.until ?? RUNNING);
  await world.clock.advance(500);
  const pid = (name: string): number => world.container('t', name)?.pid ?? 0;
  const status = (): TaskStatus | undefined => world.manager.statuses.get('t');
  /** The whole seconds until it runs again; undefined if it does not within 100. */
  const end = async (name: string, exitCode: number): Promise<number | undefined> => {
    world.runtime.exit(`t.${name}`, exitCode);
    for (let seconds = 0; seconds < 100; seconds++) {
      await world.clock.advance(seconds === 0 ? 500 : 1_000);
      if (pid(name) > 0) return seconds;
    }
    return undefined;
  };
  return { world, pid, status, end, commands };
}

test('a container that ends with any code starts again with back-off, beside the others', async (t) => {
  const { world, pid, status, end } = await pod();
  const [other, address] = [pid('b'), status()?.address];
  t.deepEqual([await end('a', 0), await end('a', 3), await end('a', 3)], [1, 2, 4]);
  await world.clock.advance(61_000);
  t.is(await end('a', 1), 1, 'after a stable run');
  await world.clock.advance(500);
  t.is(pid('b'), other);
  t.like(status(), { state: RUNNING, address, error: '' });
  t.like(status()?.localRestarts, { count: 4, isStarting: false });
  t.is(
    wire.localRestartsText(status()),
    'restarted 4 times: container a: non-zero exit (1); at first: container a: exited with code 0',
  );
});

test('the task is not ready until the new container has passed its checks', async (t) => {
  const failing = new Set<string>();
  const containers = [box('a', { readiness: check('ready'), postStart: hook('post') }), box('b')];
  const { world, status, end, commands } = await pod({ containers, failing });
  failing.add('ready');
  await end('a', 1);
  await world.clock.advance(10_000);
  t.true(status()?.localRestarts?.isStarting);
  failing.clear();
  await world.clock.advance(2_000);
  t.false(status()?.localRestarts?.isStarting);
  t.is(commands.filter((name) => name === 'post').length, 2);
});

test('an unhealthy container is stopped alone, with its hook, and killed if it must be', async (t) => {
  const failing = new Set<string>();
  const env = ['SIM_STOP_AFTER_MS=never'];
  const a = box('a', { env, health: check('live'), preStop: hook('pre-a') });
  const containers = [a, box('b', { preStop: hook('pre-b') })];
  const { world, pid, status, commands } = await pod({ containers, failing });
  const [first, other] = [pid('a'), pid('b')];
  failing.add('live');
  await world.clock.advance(8_000);
  t.is(pid('a'), first, 'within its grace period');
  failing.clear();
  await world.clock.advance(10_000);
  t.true(pid('a') > first);
  t.is(pid('b'), other);
  t.regex(status()?.localRestarts?.lastReason ?? '', /^container a: unhealthy: exit code 1/);
  t.like(status()?.localRestarts, { count: 1, isStarting: false });
  world.manager.desire('t', SHUTDOWN);
  await world.reaches('t', SHUTDOWN);
  const hooks = commands.filter((name) => name.startsWith('pre'));
  t.deepEqual(hooks.toSorted(), ['pre-a', 'pre-a', 'pre-b']);
});

test('a failed post_start command restarts its container', async (t) => {
  const failing = new Set(['post']);
  const containers = [box('a', { postStart: hook('post') })];
  const { world, status } = await pod({ containers, failing, until: STARTING });
  await world.clock.advance(5_000);
  t.is(status()?.state, STARTING);
  failing.clear();
  await world.reaches('t', RUNNING);
  t.regex(status()?.localRestarts?.lastReason ?? '', /^post_start 'post': exit code 1/);
});

test('a failed init container runs again, and neither those before nor after it do', async (t) => {
  const initContainers = [box('one', { env: ['SIM_EXIT_AFTER_MS=10'] }), box('two')];
  const { world, pid, status, end } = await pod({ initContainers, until: STARTING });
  const done = world.container('t', 'one');
  t.deepEqual([await end('two', 1), await end('two', 1)], [1, 2]);
  t.is(pid('a'), 0);
  t.like(status(), { state: STARTING, error: 'init container two: non-zero exit (1)' });
  world.runtime.exit('t.two', 0);
  await world.reaches('t', RUNNING);
  await end('a', 1);
  t.deepEqual(world.container('t', 'one'), done);
  t.is(pid('two'), 0);
});

test('without restarts, the others run on, sidecars start again, and the task fails at the end', async (t) => {
  const initContainers = [box('side', { isSidecar: true })];
  const { world, pid, status, end } = await pod({ initContainers, policy: { condition: NONE } });
  t.is(await end('side', 0), 1);
  t.is(await end('a', 7), undefined);
  t.true(pid('b') > 0);
  t.true(wire.hasFailedContainer(world.manager.tasks.get('t')?.spec, status()));
  world.runtime.exit('t.b', 0);
  await world.reaches('t', FAILED);
  t.is(status()?.error, 'container a: non-zero exit (7)');
});

test('on failure only: the task completes, or fails when its attempts are used up', async (t) => {
  const policy = { condition: ON_FAILURE, attemptsMax: 2 };
  const [good, bad] = [await pod({ policy }), await pod({ policy })];
  t.deepEqual([await good.end('a', 1), await good.end('a', 0)], [1, undefined]);
  await good.end('b', 0);
  t.is(good.status()?.state, COMPLETE);
  const delays = [await bad.end('a', 1), await bad.end('b', 1), await bad.end('b', 5)];
  t.deepEqual(delays, [1, 1, undefined]);
  t.like(bad.status(), { state: FAILED, error: 'container b: non-zero exit (5)' });
});

test('a restart survives a crash of the agent at any moment, and is counted once', async (t) => {
  for (let afterMs = 0; afterMs < 1_200; afterMs += afterMs < 100 || afterMs >= 1_000 ? 7 : 100) {
    const containers = [box('a', { health: check('live') }), box('b')];
    const { world, pid, status } = await pod({ containers, seed: afterMs + 1 });
    const other = pid('b');
    world.runtime.exit('t.a', 1);
    await world.clock.advance(afterMs);
    await world.crash();
    await world.clock.advance(20_000);
    const { count, isStarting } = status()?.localRestarts ?? {};
    t.deepEqual(
      [status()?.state, count, isStarting, pid('a') > 0, pid('b')],
      [RUNNING, 1, false, true, other],
      `after ${afterMs} ms`,
    );
  }
});

test('a task that waits for a restart stops at once, its sidecars last and in reverse', async (t) => {
  const sidecar = { isSidecar: true, env: ['SIM_STOP_AFTER_MS=1000'] };
  const initContainers = [box('one', sidecar), box('two', sidecar)];
  const { world, pid } = await pod({ initContainers, policy: { delayMs: 50_000 } });
  world.runtime.exit('t.a', 1);
  await world.clock.advance(1_000);
  world.manager.desire('t', SHUTDOWN);
  await world.clock.advance(1_500);
  t.deepEqual([pid('a'), pid('b'), pid('two'), pid('one') > 0], [0, 0, 0, true]);
  await world.reaches('t', SHUTDOWN, 2_000);
});
