/** Readiness checks by an agent on a simulated host, and the ports that a task publishes there. */
import test from 'ava';
import {
  ContainerSpec,
  HealthCheck,
  HealthState,
  PortConfig,
  PublishMode,
  TaskSpec,
  TaskState,
} from '#proto';
import type { TaskStatus } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { STARTING, RUNNING, SHUTDOWN, FAILED } = TaskState;
const port = PortConfig.create({ publishedPort: 8080, targetPort: 80, mode: PublishMode.HOST });
const command = (line: string): HealthCheck['test'] => ({
  kind: 'command',
  command: { args: [line], isShell: true },
});

async function worldWith(container: Partial<ContainerSpec> = {}) {
  const world = new AgentWorld();
  const readiness = HealthCheck.create({ test: command('ready') });
  const containers = [ContainerSpec.create({ image: 'web:1', readiness, ...container })];
  await world.begin();
  /** Checks of these commands fail. */
  const failing = new Set<string>();
  world.runtime.execOf = (_id, args) =>
    failing.has(args.at(-1) ?? '') ? { exitCode: 1, output: 'no database' } : {};
  const begin = (): void =>
    world.manager.assign([
      assigned('t1', { spec: TaskSpec.create({ containers }), ports: [port] }),
    ]);
  const status = (): TaskStatus | undefined => world.manager.statuses.get('t1');
  const areOpen = (): boolean | undefined => world.networks.peek()[0]?.arePortsOpen;
  const readinessOf = () => status()?.containers[0]?.readiness?.state;
  return { world, begin, status, failing, areOpen, readiness: readinessOf };
}

test('a task is STARTING, with closed ports, until a readiness check has passed', async (t) => {
  const { world, begin, status, failing, areOpen } = await worldWith();
  failing.add('ready');
  begin();
  await world.until('an error', () => status()?.error !== '' && status()?.state === STARTING);
  t.is(status()?.error, 'readiness check failed: exit code 1: no database');
  await world.clock.advance(10 * 60_000);
  t.is(status()?.state, STARTING, 'it is never restarted');
  t.false(areOpen());
  failing.clear();
  await world.reaches('t1', RUNNING, 6_000);
  t.true(areOpen());
  t.is(status()?.error, '');
});

test('a task that is not ready closes its ports and keeps running, and opens them when a check passes', async (t) => {
  const { world, begin, status, failing, areOpen, readiness } = await worldWith();
  begin();
  await world.reaches('t1', RUNNING);
  failing.add('ready');
  await world.until('not ready', () => readiness() === HealthState.UNHEALTHY, 30_000);
  await world.until('closed ports', () => areOpen() === false);
  t.is(status()?.error, 'not ready: exit code 1: no database (failed checks in a row: 3)');
  const reports = world.manager.batches.length;
  await world.clock.advance(10 * 60_000);
  t.is(status()?.state, RUNNING);
  t.true(
    world.manager.batches.length - reports <= 11,
    'a lasting failure is reported once a minute',
  );
  await world.crash();
  await world.clock.advance(1_000);
  t.false(areOpen(), 'a new agent goes on with the state');
  failing.clear();
  await world.until('ready', () => readiness() === HealthState.HEALTHY, 10_000);
  await world.until('open ports', () => areOpen() === true);
  t.is(status()?.error, '');
});

test('health and readiness are separate: only a failed health check stops the task', async (t) => {
  const health = HealthCheck.create({ test: command('healthy'), intervalMs: 1_000 });
  const { world, begin, status, failing, areOpen } = await worldWith({ health });
  begin();
  await world.reaches('t1', RUNNING);
  failing.add('healthy');
  world.runtime.behaviourOf = () => ({ stopAfterMs: 5_000 });
  await world.until('closed ports', () => areOpen() === false);
  t.is(status()?.state, RUNNING, 'they are closed before it is stopped');
  await world.reaches('t1', FAILED);
  t.regex(status()?.error ?? '', /^unhealthy: /);
});

test('a task closes its ports before it gets its stop signal', async (t) => {
  const { world, begin, areOpen } = await worldWith();
  begin();
  await world.reaches('t1', RUNNING);
  world.runtime.behaviourOf = () => ({ stopAfterMs: 5_000 });
  world.manager.desire('t1', SHUTDOWN);
  await world.until('closed ports', () => areOpen() === false, 1_000);
  t.is(world.container('t1')?.phase, 'running');
  await world.reaches('t1', SHUTDOWN);
});

test('the output of many checks stays within the size of a report', async (t) => {
  const long = { exitCode: 1, output: '\u20AC'.repeat(5_000) };
  const health = HealthCheck.create({ test: command('healthy') });
  const { world, begin, status } = await worldWith({ health });
  world.runtime.execOf = () => long;
  begin();
  const seen = (): number => status()?.containers[0]?.readiness?.failures.length ?? 0;
  await world.until('3 failures', () => seen() === 3, 30_000);
  const failures = status()?.containers.flatMap(({ health: one, readiness }) => [
    ...(one?.failures ?? []),
    ...(readiness?.failures ?? []),
  ]);
  const bytes = (failures ?? []).reduce((sum, { output }) => sum + Buffer.byteLength(output), 0);
  t.true(bytes > 1_000 && bytes <= 9_000, `${bytes} bytes`);
});

test('after a crash the agent reports its own readiness, even if the managers had a later one', async (t) => {
  const { world, begin, status, readiness } = await worldWith();
  begin();
  await world.reaches('t1', RUNNING);
  await world.clock.advance(10_000);
  const known = status();
  t.is(readiness(), HealthState.HEALTHY);
  if (known === undefined) return t.fail('no status');
  const containers = known.containers.map((one) => ({
    ...one,
    readiness: one.readiness && { ...one.readiness, state: HealthState.UNHEALTHY },
  }));
  // The agent had reported this, but its disk did not keep it.
  world.manager.statuses.set('t1', { ...known, containers, error: 'not ready' });
  await world.crash();
  await world.until('ready', () => readiness() === HealthState.HEALTHY, 30_000);
  t.is(status()?.error, '');
});

test('after a crash the managers keep what the host’s disk has lost', async (t) => {
  const { world, begin, status, readiness } = await worldWith();
  begin();
  await world.until('a container', () => world.container('t1')?.phase === 'running');
  world.storage.isFull = true;
  await world.reaches('t1', RUNNING);
  const { message, runningAtMs } = status() ?? {};
  await world.crash();
  for (const ms of [100, 60_000]) {
    await world.clock.advance(ms);
    t.like(status(), { state: RUNNING, message, runningAtMs });
    t.is(readiness(), HealthState.HEALTHY);
  }
});
