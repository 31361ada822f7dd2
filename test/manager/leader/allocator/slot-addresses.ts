/** Each slot of an ordered service keeps its address on every network, without `ip=`. */
import test from 'ava';
import { seededRandom } from '#lib';
import { EndpointMode, EndpointSpec, Network, NetworkAttachmentConfig } from '#proto';
import {
  NodeState,
  NetworkSpec,
  PortConfig,
  Service,
  StartOrder,
  SubnetConfig,
  TaskState,
  TaskStatus,
} from '#proto';
import { Availability, Cluster, ClusterSpec, NodeSpec } from '#proto';
import { RestartCondition, RestartPolicy } from '#proto';
import { UpdateConfig, UpdateOrder } from '#proto';
import type { Task } from '#proto';
import { hideMentions } from '#manager/base/tasks/mentions';
import type { ProposalFate } from '#test/_support/faulty-replicator';
import { networkFaults } from '#test/_support/network-invariants';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';
import type { OrchestrationWorldOptions, ServiceShape } from '#test/_support/orchestration';

const tiny = [SubnetConfig.create({ subnet: '10.9.0.0/29' })];

async function worldOf(
  nodes: number,
  networks: readonly string[] = ['ov'],
  spec: Partial<NetworkSpec> = {},
  options: OrchestrationWorldOptions = {},
): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld(options);
  await world.addNodes(nodes);
  for (const id of networks)
    await world.write((tx) =>
      tx.create('network', Network.create({ id, spec: NetworkSpec.create({ name: id, ...spec }) })),
    );
  world.lead();
  return world;
}

const onNetworks = (...ids: readonly string[]): NetworkAttachmentConfig[] =>
  ids.map((network) => NetworkAttachmentConfig.create({ network }));

function ordered(replicas: number, shape: ServiceShape = {}): Service {
  const endpoint = EndpointSpec.create({ mode: EndpointMode.DNSRR });
  return aServiceOf('db', {
    replicas,
    task: { networks: onNetworks('ov'), ...shape.task },
    spec: { startOrder: StartOrder.ORDERED, endpoint, ...shape.spec },
  });
}

const plain = (id: string, replicas: number): Service =>
  aServiceOf(id, {
    replicas,
    task: { networks: onNetworks('ov') },
    spec: { endpoint: EndpointSpec.create({ mode: EndpointMode.DNSRR }) },
  });

/** The addresses of the running tasks, by slot. */
const addressesOf = (world: OrchestrationWorld): Readonly<Record<string, string>> =>
  Object.fromEntries(
    world
      .running('db')
      .toSorted((a, b) => a.slot - b.slot)
      .map(({ slot, networks }) => [
        slot,
        networks.map(({ address, addressV6 }) => `${address} ${addressV6}`.trim()).join(),
      ]),
  );

/** The address of the only task of a service. */
const addressOf = (world: OrchestrationWorld, serviceId: string): string | undefined =>
  world.running(serviceId)[0]?.networks[0]?.address;

const inSlot = (world: OrchestrationWorld, slot: number): Task => {
  const task = world.running('db').find((one) => one.slot === slot);
  if (task === undefined) throw new Error(`slot ${slot} has no running task`);
  return task;
};

const scale = (world: OrchestrationWorld, replicas: number): Promise<void> =>
  world.changeService('db', (service) => ({
    ...service,
    spec: service.spec && {
      ...service.spec,
      mode: { kind: 'replicated', replicated: { replicas } },
    },
  }));

const update = (world: OrchestrationWorld): Promise<void> =>
  world.changeService('db', (service) => ({
    ...service,
    specVersion: service.specVersion + 1,
    spec: service.spec && {
      ...service.spec,
      task: service.spec.task && {
        ...service.spec.task,
        forceUpdate: service.spec.task.forceUpdate + 1,
      },
    },
  }));

/** All tasks are of the latest version. */
const untilUpdated = async (
  world: OrchestrationWorld,
  count: number,
  withinMs = 60_000,
): Promise<void> => {
  const isNew = ({ specVersion }: Task): boolean =>
    specVersion === world.service('db')?.specVersion;
  await world.clock.until(
    () => world.running('db').length === count && world.running('db').every(isNew),
    withinMs,
    'the update is complete',
  );
};

test('the next task of a slot gets its addresses, after a failure and an update', async (t) => {
  const world = await worldOf(3, ['ov', 'back'], { isIpv6: true });
  const faults: string[] = [];
  world.store.watch(() => faults.push(...world.store.view(networkFaults)));
  world.agents.stopMs = 3_000;
  await world.createService(ordered(3, { task: { networks: onNetworks('ov', 'back') } }));
  await world.untilRunning('db', 3);
  const first = addressesOf(world);
  t.regex(first[2] ?? '', /^10\.0\.\d\.\d+ fd\S+,10\.0\.\d\.\d+ fd\S+$/);
  await world.endTask(inSlot(world, 2).id, TaskState.FAILED);
  await world.createService(plain('web', 3));
  await world.untilRunning('web', 3);
  await world.untilRunning('db', 3);
  t.deepEqual(addressesOf(world), first);
  await update(world);
  await untilUpdated(world, 3);
  t.deepEqual(addressesOf(world), first);
  t.deepEqual(faults, []);
});

test('a slot keeps its address if an update meets the restart of its task at any step', async (t) => {
  for (let afterMs = 0; afterMs <= 80; afterMs += 5) {
    const world = await worldOf(1, ['ov'], {}, { commitDelayMs: 10 });
    await world.createService(ordered(1));
    await world.untilRunning('db', 1);
    const first = addressesOf(world);
    await world.endTask(inSlot(world, 1).id, TaskState.FAILED);
    await world.clock.advance(afterMs);
    await update(world);
    await untilUpdated(world, 1);
    t.deepEqual(addressesOf(world), first, `updated after ${afterMs} ms`);
  }
});

test('the replacement of a task on a lost node gets its address', async (t) => {
  const world = await worldOf(3);
  const faults: string[] = [];
  world.store.watch(() => faults.push(...world.store.view(networkFaults)));
  await world.createService(ordered(3));
  await world.untilRunning('db', 3);
  const first = addressesOf(world);
  const lost = inSlot(world, 2);
  await world.loseNode(lost.nodeId);
  const isReplaced = (): boolean =>
    world.running('db').length === 3 && inSlot(world, 2).id !== lost.id;
  await world.clock.until(isReplaced, 120_000, 'a replacement');
  t.deepEqual(addressesOf(world), first);
  t.deepEqual(faults, []);
});

for (const historyLimit of [5, 1])
  test(`a new leader knows the addresses of stopped tasks, with a history limit of ${historyLimit}`, async (t) => {
    const world = await worldOf(1);
    const spec = ClusterSpec.create({ name: 'default', taskHistoryLimit: historyLimit });
    await world.write((tx) => tx.create('cluster', Cluster.create({ id: 'c', spec })));
    await world.createService(ordered(2));
    await world.untilRunning('db', 2);
    const first = addressesOf(world);
    // The leader changes before the first replacement, and again between the second exit and its replacement.
    for (const isIdle of [false, true]) {
      const { id } = inSlot(world, 1);
      if (!isIdle) await world.resign();
      await world.endTask(id, TaskState.FAILED);
      if (isIdle) await world.resign();
      await world.createService(plain(`web${isIdle}`, 3));
      world.lead();
      await world.untilRunning(`web${isIdle}`, 3);
      await world.untilRunning('db', 2);
      t.deepEqual(addressesOf(world), first);
    }
    await update(world);
    await untilUpdated(world, 2);
    t.deepEqual(addressesOf(world), first);
    await world.clock.advance(1_000);
    t.is(world.tasks('db').length, historyLimit === 1 ? 2 : 6);
  });

/** Five addresses besides the gateway, one of them for the node. */
const worldOfFive = (): Promise<OrchestrationWorld> => worldOf(1, ['ov'], { subnets: tiny });

test('slots whose tasks were all removed, as by a restore, get their addresses again in order', async (t) => {
  const world = await worldOf(2);
  await world.createService(ordered(3));
  await world.untilRunning('db', 3);
  const first = addressesOf(world);
  await world.resign();
  await world.write((tx) => {
    for (const task of tx.tasksOfService('db')) {
      const status = TaskStatus.create({ ...task.status, state: TaskState.SHUTDOWN });
      tx.update('task', { ...task, desiredState: TaskState.REMOVE, status });
    }
  });
  await world.createService(plain('web', 5));
  world.agents.startMs = 1_000;
  for (let count = 1; count <= 3; count++) {
    world.lead();
    await world.untilRunning('db', count);
    if (count < 3) await world.resign();
  }
  t.deepEqual(addressesOf(world), first);
  await world.clock.until(() => world.tasks('db').length === 3, 5_000, 'only the new tasks');
});

test('the tasks kept for their addresses are deleted with their slots', async (t) => {
  const world = await worldOf(1);
  await world.createService(ordered(3));
  await world.untilRunning('db', 3);
  // The first slot stays without a ready task.
  world.agents.startMs = 10 * 60_000;
  await world.write((tx) => {
    for (const task of tx.tasksOfService('db'))
      tx.update('task', { ...task, desiredState: TaskState.REMOVE });
  });
  await world.clock.advance(5_000);
  t.is(world.tasks('db').length, 3);
  await scale(world, 1);
  await world.clock.until(() => world.tasks('db').length === 1, 5_000, 'only the first');
});

test('the address of a slot that was removed is free', async (t) => {
  const world = await worldOfFive();
  await world.createService(ordered(3));
  await world.untilRunning('db', 3);
  const { 3: third } = addressesOf(world);
  await scale(world, 2);
  await world.clock.until(() => world.tasks('db').length === 2, 60_000, 'two slots');
  await world.createService(plain('web', 1));
  await world.untilRunning('web', 1);
  const used = [addressOf(world, 'web')];
  await world.endTask(world.running('web')[0]?.id ?? '', TaskState.FAILED);
  await world.untilRunning('web', 1);
  used.push(addressOf(world, 'web'));
  t.true(used.includes(third), 'the two free addresses alternate');
});

test('an idle slot keeps its address while others are free; the longest idle loses it first', async (t) => {
  const world = await worldOfFive();
  const restart = RestartPolicy.create({ condition: RestartCondition.NONE });
  await world.createService(ordered(3, { task: { restart } }));
  await world.untilRunning('db', 3);
  const first = addressesOf(world);
  for (const slot of [2, 1]) {
    await world.endTask(inSlot(world, slot).id, TaskState.FAILED);
    await world.clock.advance(1_000);
  }
  await world.resign();
  world.lead();
  for (const [id, isKept] of [
    ['web', true],
    ['late', false],
  ] as const) {
    await world.createService(plain(id, 1));
    await world.untilRunning(id, 1);
    t.is(addressOf(world, id) !== first[2], isKept);
    t.not(addressOf(world, id), first[1]);
  }
  await world.write((tx) => tx.remove('service', 'web'));
  await world.write((tx) => {
    for (const task of tx.tasksOfService('web'))
      tx.update('task', { ...task, desiredState: TaskState.REMOVE });
  });
  await update(world);
  await untilUpdated(world, 3);
  t.is(addressesOf(world)[1], first[1]);
  t.is(addressesOf(world)[3], first[3]);
  t.deepEqual(world.store.view(networkFaults), []);
});

test('in a full network a slot gets its address again, however many others wait for one', async (t) => {
  const world = await worldOfFive();
  const restart = RestartPolicy.create({ attemptsMax: 3 });
  await world.createService(ordered(2, { task: { restart } }));
  await world.untilRunning('db', 2);
  const first = addressesOf(world);
  await world.createService(plain('web', 5));
  await world.untilRunning('web', 2);
  await world.endTask(inSlot(world, 1).id, TaskState.FAILED);
  // Its image cannot be pulled: the next task is created when the restart delay is over.
  const isDelayed = ({ status, desiredState }: Task): boolean =>
    status?.state === TaskState.READY && desiredState === TaskState.READY;
  await world.clock.until(() => world.tasks('db').some(isDelayed), 1_000, 'a prepared task');
  await world.endTask(world.tasks('db').find(isDelayed)?.id ?? '', TaskState.REJECTED);
  await world.untilRunning('db', 2);
  t.deepEqual(addressesOf(world), first);
  // After three attempts the slot stays empty, and a waiting task gets its address.
  for (let attempt = 3; attempt <= 4; attempt++) {
    await world.endTask(inSlot(world, 1).id, TaskState.FAILED);
    if (attempt < 4) await world.untilRunning('db', 2);
  }
  await world.untilRunning('web', 3);
  t.deepEqual(world.store.view(networkFaults), []);
});

test('the slots of a full network move to a new node, which gets one of their addresses', async (t) => {
  const world = await worldOfFive();
  await world.createService(ordered(4));
  await world.untilRunning('db', 4);
  await world.write((tx) => {
    const node = tx.get('node', 'n1');
    if (node === undefined) return;
    tx.create('node', { ...node, id: 'n2' });
    tx.update('node', { ...node, spec: NodeSpec.create({ availability: Availability.DRAIN }) });
  });
  const moved = (): number => world.running('db').filter(({ nodeId }) => nodeId === 'n2').length;
  await world.clock.until(() => moved() === 3, 60_000, 'three tasks on the new node');
  t.deepEqual(world.store.view(networkFaults), []);
});

test('a leader that fails after any write still hands the address of a lost task to the next task in its slot', async (t) => {
  for (let writes = 1; writes <= 8; writes++) {
    let left = Infinity;
    const fate = (): ProposalFate => (left-- > 0 ? 'commit' : 'reject');
    const world = await worldOf(2, ['ov'], {}, { fate });
    await world.createService(ordered(2));
    await world.untilRunning('db', 2);
    const first = addressesOf(world);
    await world.write((tx) => tx.create('service', plain('web', 3)));
    await world.untilRunning('web', 3);
    // Agents do not report statuses that would be lost.
    world.silent.add('n1');
    left = writes;
    await world.loseNode('n2');
    await world.clock.advance(2_000);
    await world.resign();
    left = Infinity;
    world.silent.delete('n1');
    world.nudge();
    world.lead();
    await world.untilRunning('db', 2);
    t.deepEqual(addressesOf(world), first, `after ${writes} writes`);
  }
});

test('with start-first the new task gets another address, and keeps it', async (t) => {
  const world = await worldOf(2);
  const config = UpdateConfig.create({ order: UpdateOrder.START_FIRST, parallelism: 1 });
  await world.createService(ordered(2, { spec: { update: config } }));
  await world.untilRunning('db', 2);
  const first = addressesOf(world);
  await update(world);
  await untilUpdated(world, 2);
  const second = addressesOf(world);
  t.not(second[1], first[1]);
  await world.endTask(inSlot(world, 1).id, TaskState.FAILED);
  await world.untilRunning('db', 2);
  t.deepEqual(addressesOf(world), second);
});

test('a task that does not stop delays its successor by a minute, which then gets another address', async (t) => {
  const world = await worldOf(2);
  await world.createService(ordered(1));
  await world.untilRunning('db', 1);
  const [old] = world.running('db');
  world.agents.stopMs = 30 * 60_000;
  await update(world);
  await world.clock.advance(50_000);
  t.deepEqual(world.running('db'), []);
  const next = world.tasks('db').find(({ id }) => id !== old?.id);
  const address = `network ov: address ${old?.networks[0]?.address}`;
  t.is(next?.status?.error, `${address} becomes free when task ${old?.id} stops`);
  await world.untilRunning('db', 1, 20_000);
  t.not(inSlot(world, 1).networks[0]?.address, old?.networks[0]?.address);
  t.deepEqual(world.store.view(networkFaults), []);
});

test('an update waits for a task that is slow to stop, and does not fail', async (t) => {
  const world = await worldOf(2);
  await world.createService(ordered(2, { task: { isAtMostOne: true } }));
  await world.untilRunning('db', 2);
  const first = addressesOf(world);
  world.agents.stopMs = 5 * 60_000;
  await update(world);
  await untilUpdated(world, 2, 15 * 60_000);
  t.deepEqual(addressesOf(world), first);
  t.deepEqual(
    world.tasks('db').map(({ restartCount }) => restartCount),
    [0, 0, 0, 0],
  );
});

test('the ingress network assigns any free address, without waiting', async (t) => {
  const world = await worldOf(1);
  const ports = [PortConfig.create({ targetPort: 80, publishedPort: 8080 })];
  const endpoint = EndpointSpec.create({ ports });
  await world.createService(ordered(1, { spec: { endpoint } }));
  await world.untilRunning('db', 1);
  const old = inSlot(world, 1);
  await world.endTask(old.id, TaskState.FAILED);
  await world.untilRunning('db', 1);
  const [own, ingress] = inSlot(world, 1).networks;
  t.is(own?.address, old.networks[0]?.address);
  t.not(ingress?.address, old.networks[1]?.address);
  const spec = {
    endpoint: EndpointSpec.create({ ports: [PortConfig.create({ targetPort: 81 })] }),
  };
  await world.changeService('db', (service) => ({
    ...service,
    specVersion: 2,
    spec: ordered(1, { task: { networks: [] }, spec }).spec,
  }));
  await untilUpdated(world, 1);
  world.agents.stopMs = 30_000;
  await update(world);
  await world.clock.advance(5_000);
  t.is(
    world.tasks('db').find(({ desiredState }) => desiredState === TaskState.READY)?.networks.length,
    1,
  );
});

for (const seed of [1, 2, 3, 4])
  test(`seed ${seed}: addresses stay the same through failures, lost nodes, updates and new leaders`, async (t) => {
    const random = seededRandom(seed);
    const world = await worldOf(4);
    const spec = ClusterSpec.create({ name: 'default', taskHistoryLimit: random.below(3) });
    await world.write((tx) => tx.create('cluster', Cluster.create({ id: 'c', spec })));
    await world.createService(ordered(4, { task: { isAtMostOne: random.below(2) === 0 } }));
    await world.untilRunning('db', 4);
    const first = addressesOf(world);
    const faults: string[] = [];
    world.store.watch(({ events }) => {
      faults.push(...world.store.view(networkFaults));
      for (const event of events) {
        if (event.table !== 'task' || event.object.serviceId !== 'db') continue;
        const { slot, networks } = event.object;
        if (networks[0] !== undefined && networks[0].address !== first[slot])
          faults.push(`slot ${slot} has ${networks[0].address} instead of ${first[slot]}`);
      }
    });
    await world.createService(plain('web', 20));
    for (let step = 0; step < 40; step++) {
      const id = `n${1 + random.below(4)}`;
      const all = [...world.running('db'), ...world.running('web')];
      const victim = all[random.below(all.length)];
      world.agents.stopMs = random.below(20_000);
      const kind = random.below(5);
      if (kind === 0 && victim !== undefined) await world.endTask(victim.id, TaskState.FAILED);
      if (kind === 1 && world.silent.size < 2) await world.loseNode(id);
      if (kind === 2 && world.silent.delete(id)) await world.setNodeState(id, NodeState.READY);
      if (kind === 3) await update(world);
      world.nudge();
      await world.clock.advance(random.below(3) === 0 ? random.below(60_000) : random.below(20));
      if (kind < 4) continue;
      await world.resign();
      world.lead();
    }
    t.deepEqual(faults, []);
  });

test('the owner of an address that a task waits for can be hidden', async (t) => {
  const world = await worldOf(1, ['ov'], { subnets: tiny });
  const networks = [NetworkAttachmentConfig.create({ network: 'ov', addresses: ['10.9.0.6'] })];
  await world.createService(ordered(1, { task: { networks } }));
  await world.untilRunning('db', 1);
  await world.createService(aServiceOf('web', { task: { networks } }));
  await world.clock.advance(5_000);
  const error = world.tasks('web')[0]?.status?.error ?? '';
  t.is(error, 'network ov: address 10.9.0.6 belongs to service db');
  t.regex(
    hideMentions(error, () => false),
    /belongs to service <hidden>$/,
  );
});
