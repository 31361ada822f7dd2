/** A node that was offline: its network rules still route traffic to tasks that the managers have since given up on. */
import test from 'ava';
import { Endpoint, Network, NetworkAddress, NetworkChanges, TaskState } from '#proto';
import { settleMaxMs } from '#agent/network/view/settling';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { RUNNING, SHUTDOWN } = TaskState;

const networks = (...taskIds: readonly string[]) =>
  NetworkChanges.create({
    sequence: 1,
    isFull: true,
    networks: [Network.create({ id: 'n' })],
    endpoints: taskIds.map((taskId) => Endpoint.create({ networkId: 'n', taskId })),
  });

/** A RUNNING task whose host loses the managers; after that, network changes are applied only when the test says so. */
async function offlineNode(): Promise<AgentWorld> {
  const world = new AgentWorld();
  const { manager } = world;
  manager.networks = networks('a');
  await world.begin();
  manager.assign([assigned('a', { networks: [NetworkAddress.create({ networkId: 'n' })] })]);
  await world.reaches('a', RUNNING);
  manager.isDown = true;
  manager.disconnect();
  await world.clock.advance(10_000);
  manager.networks = networks();
  world.consumer.isHeld = true;
  return world;
}

const phase = (world: AgentWorld) => world.container('a')?.phase;

/** The node has a session again and has received its assignments. */
async function reconnect(world: AgentWorld): Promise<void> {
  world.manager.isDown = false;
  await world.until('its networks', () => world.consumer.waiting.length > 0);
  await world.clock.advance(1_000);
}

test('a task that the managers gave up on is stopped once no rule routes traffic to it', async (t) => {
  const world = await offlineNode();
  world.manager.desire('a', SHUTDOWN);
  await reconnect(world);
  t.is(phase(world), 'running');
  world.consumer.waiting[0]?.resolve();
  await world.reaches('a', SHUTDOWN, 100);
});

test('a task that the managers removed is stopped once no rule routes traffic to it', async (t) => {
  const world = await offlineNode();
  world.manager.assign([], ['a']);
  await reconnect(world);
  t.is(phase(world), 'running');
  world.consumer.waiting[0]?.resolve();
  await world.until('it is gone', () => phase(world) === undefined, 1_000);
});

test('the stop also waits after an agent crash, since rules stay in the kernel', async (t) => {
  const world = await offlineNode();
  world.agent.abandon();
  world.runtime.agentKilled();
  world.manager.desire('a', SHUTDOWN);
  world.restart();
  await reconnect(world);
  t.is(phase(world), 'running');
  for (const gate of world.consumer.waiting) gate.resolve();
  await world.reaches('a', SHUTDOWN, 100);
});

test('rules that cannot be updated delay the stop by a few seconds at most', async (t) => {
  const world = await offlineNode();
  world.manager.desire('a', SHUTDOWN);
  await reconnect(world);
  await world.clock.advance(settleMaxMs - 1_500);
  t.is(phase(world), 'running');
  await world.reaches('a', SHUTDOWN, 1_000);
});

test('an update from an earlier session does not count', async (t) => {
  const world = await offlineNode();
  world.manager.desire('a', SHUTDOWN);
  await reconnect(world);
  world.manager.disconnect();
  await world.until('its networks again', () => world.consumer.waiting.length > 1);
  world.consumer.waiting[0]?.resolve();
  await world.clock.advance(1_000);
  t.is(phase(world), 'running');
  world.consumer.waiting[1]?.resolve();
  await world.reaches('a', SHUTDOWN, 100);
});

test('within a session a stop does not wait, since the managers have updated the rules first', async (t) => {
  const world = await offlineNode();
  await reconnect(world);
  world.consumer.waiting[0]?.resolve();
  await world.clock.advance(100);
  world.manager.sendNetworks(NetworkChanges.create({ sequence: 2 }));
  world.manager.desire('a', SHUTDOWN);
  await world.reaches('a', SHUTDOWN, 100);
  t.true(world.consumer.waiting.length > 1, 'the consumer is still busy');
});
