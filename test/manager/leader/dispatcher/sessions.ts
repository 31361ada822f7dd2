import test from 'ava';
import {
  AgentHello,
  Goodbye,
  Restarting,
  ManagerStatus,
  NodeDescription,
  NodeRole,
  NodeSpec,
  NodeState,
  NodeStatus,
  RegistryAuth,
  RegistryLogin,
  TunnelKey,
} from '#proto';
import type { Cluster } from '#proto';
import { heartbeatPeriodMs } from '#manager/leader/dispatcher/shared-info';
import { makeTestDispatcher, stateOf } from '../../../_support/dispatcher.ts';
import { FakeAgent } from '../../../_support/fake-agent.ts';
import { aNode } from '../../../_support/objects.ts';
import { tunnelKey } from '../../../_support/wireguard-world.ts';

test('an agent that sends a hello becomes READY with its description and address', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  const node = own.node('n1');
  t.is(stateOf(node), 'READY');
  t.is(node.description?.hostname, 'n1');
  t.is(node.status?.address, '10.0.0.9', 'where it connected from');
  const [info] = agent.infos;
  t.is(info?.node?.id, 'n1');
  t.is(new TextDecoder().decode(info?.rootCertificatePem), 'root');
  t.true((info?.heartbeatPeriodMs ?? 0) >= 900 && (info?.heartbeatPeriodMs ?? 0) <= 1000);
  t.like(agent.assignments[0], { sequence: 1, isFull: true, isContinued: false, tasks: [] });
});

test('every agent gets the registry credentials of the cluster, and again when they change', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  t.deepEqual(agent.infos.at(-1)?.registryLogins, []);
  const change = async (password: string) => {
    const auth = RegistryAuth.create({ username: 'ann', password });
    const login = RegistryLogin.create({ registry: 'registry.lan', auth });
    const written = own.store.update((tx) => {
      const [cluster] = tx.list('cluster');
      if (cluster !== undefined) tx.update('cluster', { ...cluster, registryLogins: [login] });
    });
    await own.clock.resolve(written, 1000);
    await own.clock.advance(100);
    return login;
  };
  const first = await change('one');
  t.deepEqual(agent.infos.at(-1)?.registryLogins, [first]);
  const second = await change('two');
  t.deepEqual(agent.infos.at(-1)?.registryLogins, [second]);
  t.deepEqual((await own.join('n2')).infos[0]?.registryLogins, [second]);
});

test('registering again with the same description writes nothing', async (t) => {
  const own = await makeTestDispatcher();
  await own.join('n1');
  const before = own.node('n1');
  const again = await own.join('n1');
  t.deepEqual(own.node('n1'), before);
  t.true(again.isOpen);
});

test('a node that is not in the cluster is refused', async (t) => {
  const own = await makeTestDispatcher();
  const agent = new FakeAgent(own.dispatcher, 'stranger').hello();
  t.is(agent.closedWith?.code, 'PERMISSION_DENIED');
  t.regex(agent.closedWith?.message ?? '', /node stranger is not in the cluster: it was removed/);
});

test('the session of a removed node ends, and a new one is refused', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  await own.store.update((tx) => tx.remove('node', 'n1'));
  t.is(agent.closedWith?.code, 'PERMISSION_DENIED');
  t.is(new FakeAgent(own.dispatcher, 'n1').hello().closedWith?.code, 'PERMISSION_DENIED');
});

test('a message before the hello, or a hello without a host name, ends the session', async (t) => {
  const own = await makeTestDispatcher();
  const eager = new FakeAgent(own.dispatcher, 'n1').report('t1', 512);
  t.is(eager.closedWith?.code, 'INVALID_ARGUMENT');
  const nameless = new FakeAgent(own.dispatcher, 'n1');
  nameless.say({ kind: 'hello', hello: AgentHello.create() });
  await own.clock.until(() => !nameless.isOpen, 1000);
  t.is(nameless.closedWith?.code, 'INVALID_ARGUMENT');
  const mute = new FakeAgent(own.dispatcher, 'n1');
  await own.clock.advance(5000);
  t.is(mute.closedWith?.code, 'DEADLINE_EXCEEDED');
});

test('TestHeartbeatTimeout: a node without heartbeats is DOWN after three periods, and not before', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  await own.clock.advance(60_000);
  t.is(stateOf(own.node('n1')), 'READY', 'a minute of heartbeats');
  agent.silence();
  await own.clock.advance(1900);
  t.is(stateOf(own.node('n1')), 'READY');
  await own.clock.advance(1200);
  t.is(stateOf(own.node('n1')), 'DOWN');
  t.is(own.node('n1').status?.message, 'heartbeat failure');
  t.is(agent.closedWith?.code, 'DEADLINE_EXCEEDED');
});

test('a registration may take longer than the grace period', async (t) => {
  const own = await makeTestDispatcher({ heartbeatPeriodMs: 200, commitDelayMs: 900 });
  const agent = new FakeAgent(own.dispatcher, 'n1').hello();
  await own.clock.until(() => agent.infos.length > 0, 2_000, 'it is registered');
  t.true(agent.isOpen);
  // From then on the normal grace period applies.
  agent.beat(own.clock);
  await own.clock.advance(2_000);
  agent.silence();
  await own.clock.advance(700);
  t.false(agent.isOpen);
});

test('every message of an agent counts as a heartbeat', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  agent.silence();
  for (let i = 0; i < 10; i++) {
    await own.clock.advance(2000);
    agent.reportAll([]);
  }
  t.is(stateOf(own.node('n1')), 'READY');
});

test('a node with a broken stream is not DOWN if it reconnects within the grace period', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  agent.hangUp();
  await own.clock.advance(2500);
  t.is(stateOf(own.node('n1')), 'READY');
  await own.join('n1');
  await own.clock.advance(10_000);
  t.is(stateOf(own.node('n1')), 'READY');
  const { version } = own.node('n1').meta ?? { version: 0 };
  t.true(version > 0);
});

test('a node that does not reconnect is DOWN after the grace period', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  agent.hangUp();
  await own.clock.advance(3100);
  t.is(stateOf(own.node('n1')), 'DOWN');
  await own.join('n1');
  t.is(stateOf(own.node('n1')), 'READY', 'and READY again as soon as it is back');
});

test('a node that restarts for an upgrade may be silent for two minutes, once', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  own.dispatcher.expectRestart('n1');
  agent.hangUp();
  await own.clock.advance(110_000);
  t.is(stateOf(own.node('n1')), 'READY');
  const restarted = await own.join('n1');
  restarted.hangUp();
  await own.clock.advance(3100);
  t.is(stateOf(own.node('n1')), 'DOWN');
});

test('a node whose agent restarts is not lost for two minutes', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  agent.say({ kind: 'restarting', restarting: Restarting.create() });
  agent.hangUp();
  await own.clock.advance(110_000);
  t.is(stateOf(own.node('n1')), 'READY');
  await own.clock.advance(10_100);
  t.is(stateOf(own.node('n1')), 'DOWN');
});

test('a node that leaves is DOWN immediately', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  agent.say({ kind: 'goodbye', goodbye: Goodbye.create() });
  await own.clock.advance(5);
  t.is(stateOf(own.node('n1')), 'DOWN');
  t.is(own.node('n1').status?.message, 'left the cluster');
});

test('a second session of a node replaces the first', async (t) => {
  const own = await makeTestDispatcher();
  const first = await own.join('n1');
  const second = await own.join('n1');
  t.is(first.closedWith?.code, 'CANCELLED');
  first.hangUp();
  await own.clock.advance(20_000);
  t.true(second.isOpen);
  t.is(stateOf(own.node('n1')), 'READY', 'the end of the first is not the end of the second');
});

test('a node that registers too often is refused with UNAVAILABLE', async (t) => {
  const own = await makeTestDispatcher();
  for (let i = 0; i < 20; i++) await own.join('n1');
  const last = new FakeAgent(own.dispatcher, 'n1').hello();
  t.is(last.closedWith?.code, 'UNAVAILABLE');
  await own.clock.advance(10_001);
  t.true((await own.join('n1')).isOpen);
});

test('under a new leader nodes are UNKNOWN, and DOWN after twice the grace period', async (t) => {
  const own = await makeTestDispatcher({ nodes: ['n1', 'n2', 'n3', 'n4'], isStarted: false });
  const status = (state: NodeState): NodeStatus => NodeStatus.create({ state });
  await own.store.update((tx) => {
    for (const id of ['n1', 'n2'])
      tx.update('node', { ...own.node(id), status: status(NodeState.READY) });
    tx.update('node', { ...own.node('n3'), status: status(NodeState.DOWN) });
    tx.update('node', { ...own.node('n4'), status: status(NodeState.DISCONNECTED) });
  });
  await own.dispatcher.start();
  const states = (): string[] => ['n1', 'n2', 'n3', 'n4'].map((id) => stateOf(own.node(id)));
  t.deepEqual(states(), ['UNKNOWN', 'UNKNOWN', 'DOWN', 'DISCONNECTED']);
  await own.join('n1');
  await own.clock.advance(5900);
  t.deepEqual(states(), ['READY', 'UNKNOWN', 'DOWN', 'DISCONNECTED']);
  await own.clock.advance(200);
  t.deepEqual(states(), ['READY', 'DOWN', 'DOWN', 'DISCONNECTED']);
});

test('an agent that registers while a new leader starts stays READY', async (t) => {
  const own = await makeTestDispatcher({ isStarted: false, commitDelayMs: 20 });
  const write = own.store.update((tx) => {
    const status = NodeStatus.create({ state: NodeState.READY });
    const description = NodeDescription.create({ hostname: 'n1' });
    tx.update('node', {
      ...own.node('n1'),
      status: { ...status, address: '10.0.0.9' },
      description,
    });
    for (const id of ['n2', 'n3']) tx.update('node', { ...own.node(id), status });
  });
  await own.clock.resolve(write, 1000);
  const started = own.dispatcher.start();
  new FakeAgent(own.dispatcher, 'n1').hello().beat(own.clock);
  await own.clock.resolve(started, 1000);
  await own.clock.advance(100);
  t.deepEqual(
    ['n1', 'n2', 'n3'].map((id) => stateOf(own.node(id))),
    ['READY', 'UNKNOWN', 'UNKNOWN'],
  );
});

test('a manager that loses leadership closes all sessions, and can become leader again', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  await own.dispatcher.stop();
  t.is(agent.closedWith?.code, 'NOT_LEADER');
  t.throws(() => new FakeAgent(own.dispatcher, 'n1'), { message: /no longer the leader/ });
  await own.clock.advance(60_000);
  t.is(stateOf(own.node('n1')), 'READY', 'it no longer marks nodes');
  await own.dispatcher.start();
  t.is(stateOf(own.node('n1')), 'UNKNOWN');
  t.true((await own.join('n1')).isOpen);
});

test('marking a node DOWN is retried until it succeeds', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  agent.silence();
  own.replicator.isLeader = false;
  await own.clock.advance(5000);
  t.is(stateOf(own.node('n1')), 'READY');
  own.replicator.isLeader = true;
  await own.clock.advance(1100);
  t.is(stateOf(own.node('n1')), 'DOWN');
});

test('agents get changes of their node, the managers and the heartbeat period', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  const other = await own.join('n2');
  await own.store.update((tx) => {
    const spec = NodeSpec.create({ role: NodeRole.MANAGER });
    tx.update('node', { ...own.node('n1'), spec });
  });
  t.is(agent.infos.at(-1)?.node?.spec?.role, NodeRole.MANAGER);
  t.is(other.infos.length, 1);
  await own.store.update((tx) => {
    for (const id of ['n2', 'n1']) {
      const managerStatus = ManagerStatus.create({ address: `${id}:7377` });
      tx.update('node', { ...own.node(id), managerStatus });
    }
  });
  t.deepEqual(other.infos.at(-1)?.managerAddresses, ['n1:7377', 'n2:7377'], 'the leader first');
  await own.store.update((tx) => {
    const cluster = tx.get('cluster', 'cluster') as Cluster;
    tx.update('cluster', {
      ...cluster,
      spec: cluster.spec && { ...cluster.spec, heartbeatPeriodMs: 200 },
    });
  });
  const periodMs = other.infos.at(-1)?.heartbeatPeriodMs ?? 0;
  t.true(periodMs >= 180 && periodMs <= 200);
  await own.clock.advance(10_000);
  t.is(
    stateOf(own.node('n2')),
    'READY',
    'a shorter period does not shorten the current grace period',
  );
  other.silence();
  await own.clock.advance(650);
  t.is(stateOf(own.node('n2')), 'DOWN');
});

test('the heartbeat period increases with the size of the cluster', (t) => {
  t.is(heartbeatPeriodMs(0, 3), 1000);
  t.is(heartbeatPeriodMs(0, 2000), 1000);
  t.is(heartbeatPeriodMs(0, 2001), 2000);
  t.is(heartbeatPeriodMs(0, 10_000), 8000);
  t.is(heartbeatPeriodMs(5000, 10_000), 5000);
  t.is(heartbeatPeriodMs(100, 300), 200);
});

test('adding and removing another node does not affect a session', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  await own.store.update((tx) => tx.create('node', aNode('n4')));
  await own.store.update((tx) => tx.remove('node', 'n4'));
  t.is(agent.infos.length, 1);
});

test('a stalled manager reads pending messages before it marks nodes DOWN', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  agent.silence();
  await own.clock.advance(2000);
  const monotonic = own.clock.monotonic.bind(own.clock);
  own.clock.monotonic = () => monotonic() + 5000;
  await own.clock.advance(1500);
  t.is(stateOf(own.node('n1')), 'READY', 'the check came five seconds late');
  agent.reportAll([]);
  await own.clock.advance(2500);
  t.is(stateOf(own.node('n1')), 'READY');
  await own.clock.advance(1500);
  t.is(stateOf(own.node('n1')), 'DOWN');
});

test('a host name with control characters is refused, and an invalid address is ignored', async (t) => {
  const own = await makeTestDispatcher();
  for (const hostname of ['evil\u001b[2J', 'two words', 'x'.repeat(254)]) {
    const agent = new FakeAgent(own.dispatcher, 'n1');
    agent.hello({ description: NodeDescription.create({ hostname }) });
    await own.clock.until(() => !agent.isOpen, 1000);
    t.is(agent.closedWith?.code, 'INVALID_ARGUMENT', hostname);
  }
  const agent = new FakeAgent(own.dispatcher, 'n1').hello({ address: '10.0.0.7\u001b[2J' });
  await own.clock.until(() => agent.infos.length > 0, 1000);
  t.is(own.node('n1').status?.address, '10.0.0.9');
});

test('invalid tunnel keys end the session', async (t) => {
  const own = await makeTestDispatcher();
  const wrong = [
    [TunnelKey.create({ publicKey: new Uint8Array(31), port: 24_789 })],
    [TunnelKey.create({ publicKey: new Uint8Array(32), port: 0 })],
    [TunnelKey.create({ publicKey: new Uint8Array(32), port: 65_536 })],
    [tunnelKey(1), tunnelKey(2), tunnelKey(3)],
  ];
  for (const tunnelKeys of wrong) {
    const agent = new FakeAgent(own.dispatcher, 'n1');
    agent.hello({ description: NodeDescription.create({ hostname: 'n1', tunnelKeys }) });
    await own.clock.until(() => !agent.isOpen, 1000);
    t.is(agent.closedWith?.code, 'INVALID_ARGUMENT');
  }
  const tunnelKeys = [tunnelKey(1), tunnelKey(2, 24_790)];
  new FakeAgent(own.dispatcher, 'n1').hello({
    description: NodeDescription.create({ hostname: 'n1', tunnelKeys }),
  });
  await own.clock.advance(100);
  t.is(own.node('n1').description?.tunnelKeys.length, 2);
});

test('description updates of an agent are rate-limited', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await own.join('n1');
  for (let i = 0; i < 100; i++) {
    const description = NodeDescription.create({ hostname: `name${i}` });
    agent.say({ kind: 'description', description });
  }
  await own.clock.advance(100);
  t.is(own.node('n1').description?.hostname, 'name18');
});
