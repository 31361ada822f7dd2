/** A host that is cut off stops its at-most-one tasks. */
import test from 'ava';
import { ContainerSpec, leaseEndMs, leaseMs, TaskSpec, TaskState } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { RUNNING, FAILED } = TaskState;
const spec = (isAtMostOne: boolean): TaskSpec =>
  TaskSpec.create({ containers: [ContainerSpec.create({ image: 'web:1' })], isAtMostOne });

/** One task of each kind, both running. */
async function begun(): Promise<AgentWorld> {
  const world = new AgentWorld();
  await world.begin();
  const tasks = ['one', 'many'].map((id) => assigned(id, { spec: spec(id === 'one') }));
  world.manager.assign(tasks);
  await world.reaches('one', RUNNING, 3_000);
  await world.reaches('many', RUNNING);
  return world;
}
const phase = (world: AgentWorld, id: string): string | undefined => world.container(id)?.phase;
const cutOff = (world: AgentWorld): void => {
  world.manager.isDown = true;
  world.manager.disconnect();
};

test('a task keeps running while heartbeats are answered, and through a short outage', async (t) => {
  const world = await begun();
  await world.clock.advance(5 * 60_000);
  cutOff(world);
  await world.clock.advance(leaseMs - 3_000);
  world.manager.isDown = false;
  await world.until('a session', () => world.agent.isConnected);
  await world.clock.advance(60_000);
  t.is(phase(world, 'one'), 'running');
});

test('a heartbeat period that is longer than the lease neither delays nor stops a task', async (t) => {
  const world = new AgentWorld();
  world.manager.heartbeatPeriodMs = 2 * leaseMs;
  await world.begin();
  await world.clock.advance(10_000);
  t.is(world.manager.heartbeats, 0);
  world.manager.assign([assigned('one', { spec: spec(true) })]);
  await world.reaches('one', RUNNING, 3_000);
  await world.clock.advance(5 * 60_000);
  t.is(phase(world, 'one'), 'running');
});

test('when the lease expires the task gets its stop signal and fails; other tasks keep running', async (t) => {
  const world = await begun();
  cutOff(world);
  await world.clock.advance(leaseMs - 3_000);
  t.is(phase(world, 'one'), 'running');
  await world.clock.advance(4_000);
  t.not(phase(world, 'one'), 'running');
  t.is(phase(world, 'many'), 'running');
  world.manager.isDown = false;
  await world.reaches('one', FAILED);
  t.regex(world.manager.statuses.get('one')?.error ?? '', /cut off from the managers/);
});

test('a container that ignores the signal, or whose agent is dead, is killed in time', async (t) => {
  for (const isKilled of [false, true]) {
    const world = await begun();
    world.runtime.behaviourOf = () => ({});
    cutOff(world);
    if (isKilled) world.agent.abandon();
    await world.clock.advance(leaseMs + 1_000);
    t.is(phase(world, 'one'), 'running');
    await world.clock.advance(leaseEndMs(spec(true)) - leaseMs);
    t.not(phase(world, 'one'), 'running', `agent killed: ${isKilled}`);
    t.is(phase(world, 'many'), 'running');
  }
});

test('a restarted agent continues the lease, and starts nothing without one', async (t) => {
  const world = await begun();
  cutOff(world);
  await world.clock.advance(10_000);
  world.agent.abandon();
  world.runtime.agentKilled();
  world.restart();
  await world.clock.advance(leaseMs - 13_000);
  t.is(phase(world, 'one'), 'running');
  await world.clock.advance(5_000);
  t.not(phase(world, 'one'), 'running');
});

test('a restarted agent starts no task with --at-most-one before a manager has confirmed it', async (t) => {
  const world = await begun();
  world.runtime.isDown = true;
  const other = TaskSpec.create({
    containers: [ContainerSpec.create({ image: 'web:2' })],
    isAtMostOne: true,
  });
  world.manager.assign([assigned('late', { spec: other })]);
  await world.clock.advance(3_000);
  cutOff(world);
  world.agent.abandon();
  world.runtime.agentKilled();
  world.runtime.isDown = false;
  world.restart();
  await world.clock.advance(10_000);
  t.is(phase(world, 'one'), 'running', 'the lease is not over');
  t.not(phase(world, 'late'), 'running', 'what it knows may be out of date');
  world.manager.isDown = false;
  await world.reaches('late', RUNNING);
});
