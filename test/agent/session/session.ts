import test from 'ava';
import { ClusterError } from '#lib';
import { RestartCondition, RestartPolicy, TaskSpec, TaskState } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

test("heartbeats are sent slightly more often than the manager's period requires", async (t) => {
  const world = new AgentWorld();
  await world.begin();
  const before = world.manager.heartbeats;
  await world.clock.advance(100_000);
  const beats = world.manager.heartbeats - before;
  t.true(beats >= 100 && beats <= 112, `${beats} in 100 s`);
  t.is(world.manager.sessions, 1);
});

test('a shorter heartbeat period applies at once, and keeps the session', async (t) => {
  const world = new AgentWorld();
  world.manager.heartbeatPeriodMs = 20_000;
  await world.begin();
  const before = world.manager.heartbeats;
  world.manager.heartbeatPeriodMs = 1_000;
  world.manager.sendInfo();
  await world.clock.advance(3_000);
  t.true(world.manager.heartbeats - before >= 3);
  await world.clock.advance(30_000);
  t.is(world.manager.sessions, 1);
});

test('a manager that stops responding is dropped within three heartbeat periods', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  await world.clock.advance(10_000);
  world.manager.isMute = true;
  const beganMs = world.clock.monotonic();
  await world.until('another session', () => world.manager.sessions === 2);
  const tookMs = world.clock.monotonic() - beganMs;
  t.true(tookMs < 4_000, `${tookMs} ms`);
});

test('a manager that does not answer the hello is dropped', async (t) => {
  const world = new AgentWorld();
  world.manager.isWelcoming = false;
  world.agent.start();
  await world.until('a second try', () => world.manager.sessions >= 2, 5_000);
  world.manager.isWelcoming = true;
  await world.until('a session', () => world.agent.isConnected, 20_000);
  t.pass();
});

test('reconnects back off to at most 2 s', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  world.manager.isDown = true;
  const tries: number[] = [];
  const open = world.manager.openSession.bind(world.manager);
  world.manager.openSession = (handlers) => {
    tries.push(world.clock.monotonic());
    return open(handlers);
  };
  const lostMs = world.clock.monotonic();
  world.manager.disconnect();
  await world.clock.advance(60_000);
  t.true((tries[0] ?? Infinity) - lostMs <= 100);
  const pauses = tries.slice(1).map((atMs, index) => atMs - (tries[index] ?? 0));
  t.true(
    pauses.every((pauseMs) => pauseMs <= 2_010),
    String(pauses),
  );
  t.true(tries.length >= 30 && tries.length < 80, String(tries.length));
});

test('the back-off is skipped as soon as a leader is known', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  world.manager.isDown = true;
  world.manager.disconnect();
  for (let round = 0; round < 20; round++) {
    await world.clock.advance(10_000 + round * 97);
    world.manager.isDown = false;
    world.agent.reconnect('the leader has changed');
    await world.clock.advance(30);
    t.true(world.agent.isConnected, `round ${round}`);
    world.manager.isDown = true;
    world.manager.disconnect();
  }
});

test('a redirect to the leader is followed immediately, at most three times in a row', async (t) => {
  const world = new AgentWorld();
  world.manager.isDown = true;
  const details = { leaderAddress: 'm2:7377' };
  world.manager.openError = new ClusterError('NOT_LEADER', 'ask m2:7377', { details });
  let tries = 0;
  const open = world.manager.openSession.bind(world.manager);
  world.manager.openSession = (handlers) => {
    tries++;
    return open(handlers);
  };
  world.agent.start();
  await world.until('the first try', () => tries > 0);
  await world.clock.advance(10);
  t.is(tries, 4);
  await world.clock.advance(60_000);
  t.true(tries < 200, String(tries));
});

test('an unreachable manager causes no delay when there are others', async (t) => {
  const world = new AgentWorld();
  world.manager.isDown = true;
  const details = { next: 'another manager' };
  world.manager.openError = new ClusterError('UNAVAILABLE', 'host unreachable', { details });
  world.agent.start();
  let tries = 0;
  const open = world.manager.openSession.bind(world.manager);
  world.manager.openSession = (handlers) => {
    tries++;
    return open(handlers);
  };
  await world.until('the first try', () => tries > 0);
  await world.clock.advance(10);
  t.is(tries, 4);
  await world.clock.advance(60_000);
  t.true(tries < 200, String(tries));
});

test('after 10 s without a session the agent reports why, until it has one again', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  t.is(world.agent.cutOff, '');
  world.manager.isDown = true;
  world.manager.openError = new ClusterError('UNAVAILABLE', 'certificate is not yet valid');
  world.manager.disconnect();
  await world.clock.advance(5_000);
  t.is(world.agent.cutOff, '', 'an election takes some seconds');
  await world.clock.advance(10_000);
  t.is(world.agent.cutOff, 'certificate is not yet valid');
  world.manager.isDown = false;
  await world.until('a session', () => world.agent.isConnected, 20_000);
  t.is(world.agent.cutOff, '');
});

test('no status is sent before the full set of assignments is applied', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  // Otherwise the node restarts the task while it has no session.
  const restart = RestartPolicy.create({ condition: RestartCondition.NONE });
  const task = assigned('t1');
  world.manager.assign([{ ...task, spec: TaskSpec.create({ ...task.spec, restart }) }]);
  await world.reaches('t1', TaskState.RUNNING);
  world.manager.isWelcoming = false;
  world.manager.disconnect();
  world.runtime.exit('t1.main', 1);
  await world.clock.advance(1_000);
  t.is(world.manager.statuses.get('t1')?.state, TaskState.RUNNING);
  world.manager.isWelcoming = true;
  await world.reaches('t1', TaskState.FAILED, 30_000);
});

test('an agent that was stalled does not blame the manager', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  await world.clock.advance(10_000);
  const monotonic = world.clock.monotonic.bind(world.clock);
  world.clock.monotonic = () => monotonic() + 4_000;
  await world.clock.advance(10_000);
  t.is(world.manager.sessions, 1);
});
