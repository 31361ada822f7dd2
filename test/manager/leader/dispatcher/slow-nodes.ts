import test from 'ava';
import { AgentHello, Heartbeat, NodeDescription, Resources } from '#proto';
import { ResourceRequirements, TaskSpec, TaskState, TaskStatus } from '#proto';
import { acknowledgedInodes } from '#manager/leader/dispatcher/host-probes-io';
import { makeTestDispatcher, stateOf } from '../../../_support/dispatcher.ts';
import type { TestDispatcher } from '../../../_support/dispatcher.ts';
import { FakeAgent } from '../../../_support/fake-agent.ts';
import { aTask } from '../../../_support/objects.ts';

const beat = (agent: FakeAgent, init: Partial<Heartbeat> = {}): FakeAgent =>
  agent.say({ kind: 'heartbeat', heartbeat: Heartbeat.create(init) });

/** n1 has just sent its last heartbeat; its host answers while `host.isUp`. */
async function silentNode() {
  const host = { isUp: true };
  const own = await makeTestDispatcher({ probeHost: async () => host.isUp });
  const agent = await own.join('n1');
  agent.silence();
  beat(agent);
  return { own, agent, host };
}

async function msUntilDown(own: TestDispatcher): Promise<number> {
  const beganMs = own.clock.monotonic();
  await own.clock.until(() => stateOf(own.node('n1')) === 'DOWN', 100_000);
  return Math.round((own.clock.monotonic() - beganMs) / 100) * 100;
}

test('a silent node whose host answers keeps its session, and its status says that it is slow', async (t) => {
  const { own, agent } = await silentNode();
  await own.clock.advance(20_000);
  t.is(stateOf(own.node('n1')), 'READY');
  t.regex(own.node('n1').status?.message ?? '', /slow to respond/);
  t.true(agent.isOpen);
  beat(agent);
  await own.clock.advance(10);
  t.is(own.node('n1').status?.message, '');
});

test('a slow node that opens a new session is no longer called slow', async (t) => {
  const { own, agent } = await silentNode();
  agent.hangUp();
  await own.clock.advance(20_000);
  await own.join('n1');
  t.is(own.node('n1').status?.message, '');
});

test('a node whose host answers is DOWN after 45 s', async (t) => {
  const { own } = await silentNode();
  t.is(await msUntilDown(own), 45_000);
  t.is(own.node('n1').status?.message, 'heartbeat failure, although its host answers');
});

test('a host that loses power is DOWN after three seconds, also if it was slow before', async (t) => {
  for (const slowMs of [0, 10_000]) {
    const { own, host } = await silentNode();
    await own.clock.advance(slowMs);
    host.isUp = false;
    t.is(await msUntilDown(own), 3000);
  }
});

test('a node whose agent has stopped on purpose gets no more time', async (t) => {
  const { own, agent } = await silentNode();
  beat(agent, { isLast: true }).hangUp();
  t.is(await msUntilDown(own), 3000);
});

test('only repeated delays in the network lengthen the grace period, and only for a while', async (t) => {
  const graceAfter = async (delays: number, where: 'network' | 'agent', calmS = 0) => {
    const { own, agent, host } = await silentNode();
    host.isUp = false;
    const send = async (waitMs: number, transitMs: number): Promise<void> => {
      await own.clock.advance(waitMs);
      beat(agent, { sentAtMs: own.clock.monotonic() + 1e6 - transitMs });
    };
    for (let at = 0; at < delays; at++) {
      await send(1000, 0);
      await send(2500, where === 'network' ? 1500 : 0);
    }
    for (let at = 0; at < calmS; at++) await send(1000, 0);
    return await msUntilDown(own);
  };
  t.is(await graceAfter(2, 'network'), 6000);
  t.is(await graceAfter(1, 'network'), 3000);
  t.is(await graceAfter(5, 'agent'), 3000);
  t.is(await graceAfter(2, 'network', 600), 3000);
});

test('the table of connections shows which peers have acknowledged everything', (t) => {
  const table = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0B00000A:1CD1 0C00000A:A001 01 00000000:00000000 00:00000000 00000000     0        0 11 1 0 20 4 30 10 -1
   1: 0B00000A:1CD1 0D00000A:A002 01 0000001C:00000000 01:00000028 00000001     0        0 12 2 0 40 4 30 1 7
   2: 0B00000A:1CD1 0E00000A:A003 01 00100000:00000000 04:00000050 00000000     0        0 13 2 0 20 4 30 10 -1
   3: 0B00000A:1CD1 0F00000A:A004 01 00100000:00000000 04:00000050 00000000     0        2 14 2 0 20 4 30 10 -1
   4: 0B00000A:1CD1 1000000A:A005 08 00000000:00000001 00:00000000 00000000     0        0 15 1 0 20 4 30 10 -1`;
  t.deepEqual([...acknowledgedInodes(table)], ['11', '13']);
});

test('a new reserve for the system leaves room for the tasks that the node already has', async (t) => {
  const own = await makeTestDispatcher();
  const memory = (memoryBytes: number): Resources => Resources.create({ memoryBytes });
  const allocatable = async (nodeId: string, reserve: number): Promise<number | undefined> => {
    const sizes = { resources: memory(2000), systemReserve: memory(reserve) };
    const description = NodeDescription.create({ hostname: nodeId, ...sizes });
    new FakeAgent(own.dispatcher, nodeId).hello(AgentHello.create({ description }));
    await own.clock.advance(100);
    return own.node(nodeId).description?.allocatable?.memoryBytes;
  };
  const spec = TaskSpec.create({
    resources: ResourceRequirements.create({ reservations: memory(1900) }),
  });
  const status = TaskStatus.create({ state: TaskState.RUNNING });
  const task = aTask({ id: 't1', nodeId: 'n1', spec, status, desiredState: TaskState.RUNNING });
  await own.store.update((tx) => tx.create('task', task));
  t.is(await allocatable('n2', 400), 1600);
  t.is(await allocatable('n1', 400), 1900);
  await own.store.update((tx) => tx.remove('task', 't1'));
  t.is(await allocatable('n1', 400), 1900, 'the task can return after a reboot');
  t.is(await allocatable('n1', 500), 1500);
});
