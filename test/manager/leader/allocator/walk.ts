import test from 'ava';
import {
  Availability,
  Cluster,
  ClusterSpec,
  EndpointMode,
  EndpointSpec,
  Network,
  NetworkAttachmentConfig,
  NetworkSpec,
} from '#proto';
import {
  NodeSpec,
  NodeState,
  NodeStatus,
  PortConfig,
  PublishMode,
  SubnetConfig,
  TaskState,
} from '#proto';
import { aNode } from '#test/_support/objects';
import { networkFaults } from '#test/_support/network-invariants';
import { aServiceOf, OrchestrationWorld, withConstraints } from '#test/_support/orchestration';
import type { ServiceShape } from '#test/_support/orchestration';

async function aWorld(nodes = 3): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld();
  await world.addNodes(nodes);
  world.lead();
  return world;
}

async function addNetwork(
  world: OrchestrationWorld,
  id: string,
  spec: Partial<NetworkSpec> = {},
): Promise<void> {
  await world.write((tx) =>
    tx.create('network', Network.create({ id, spec: NetworkSpec.create({ name: id, ...spec }) })),
  );
}

function network(world: OrchestrationWorld, id: string): Network | undefined {
  return world.store.view((tx) => tx.get('network', id));
}

function on(id: string, shape: ServiceShape = {}, addresses: readonly string[] = []): ServiceShape {
  const networks = [NetworkAttachmentConfig.create({ network: id, addresses })];
  return { ...shape, task: { ...shape.task, networks } };
}

const tiny = [SubnetConfig.create({ subnet: '10.9.0.0/29' })];

test('a network gets a VXLAN ID, a subnet from the pool and a gateway', async (t) => {
  const world = await aWorld();
  await addNetwork(world, 'a');
  await addNetwork(world, 'b', { isIpv6: true });
  await world.clock.until(() => network(world, 'b')?.allocation !== undefined, 1_000);
  const a = network(world, 'a')?.allocation;
  const b = network(world, 'b')?.allocation;
  t.is(a?.vni, 4097);
  t.is(b?.vni, 4098);
  t.deepEqual(
    a?.subnets.map(({ subnet, gateway }) => [subnet, gateway]),
    [['10.0.0.0/24', '10.0.0.1']],
  );
  t.is(b?.subnets[0]?.subnet, '10.0.1.0/24');
  t.regex(b?.subnets[1]?.subnet ?? '', /^fd[0-9a-f]{2}:.*::\/64$/);
});

test('tasks and nodes get addresses, the service a virtual IP; then the tasks run', async (t) => {
  const world = await aWorld();
  await addNetwork(world, 'ov');
  await world.createService(aServiceOf('web', on('ov', { replicas: 6 })));
  await world.untilRunning('web', 6);
  await world.clock.until(() => Object.keys(network(world, 'ov')?.hosts ?? {}).length === 3, 1_000);
  const addresses = world.tasks('web').map((task) => task.networks[0]?.address ?? '');
  t.is(new Set(addresses).size, 6);
  t.true(addresses.every((address) => address.startsWith('10.0.0.')));
  t.is(world.service('web')?.endpoint?.virtualAddresses[0]?.address, '10.0.0.2');
  t.deepEqual(world.store.view(networkFaults), []);
});

test('a service with the endpoint mode dnsrr has no virtual IP', async (t) => {
  const world = await aWorld();
  await addNetwork(world, 'ov');
  const endpoint = EndpointSpec.create({ mode: EndpointMode.DNSRR });
  await world.createService(aServiceOf('web', on('ov', { spec: { endpoint } })));
  await world.untilRunning('web', 1);
  t.is(world.service('web')?.endpoint, undefined);
});

test('an exhausted network reports its usage and recovers when an address is released', async (t) => {
  const world = await aWorld(1);
  await addNetwork(world, 'ov', { subnets: tiny });
  // Five addresses besides the gateway: one virtual IP, one for the node, three for tasks.
  await world.createService(aServiceOf('web', on('ov', { replicas: 5 })));
  await world.untilRunning('web', 3);
  const waiting = () => world.tasks('web').filter(({ status }) => status?.state === TaskState.NEW);
  const text = 'network ov: 5 of 5 addresses of 10.9.0.0/29 in use';
  const isReported = () =>
    waiting().length === 2 &&
    waiting().every(({ status }) => status?.error === text) &&
    network(world, 'ov')?.error === text;
  await world.clock.until(isReported, 5_000, 'the exhaustion is reported');
  const [victim] = world.running('web');
  await world.changeService('web', (service) => ({
    ...service,
    spec: service.spec && {
      ...service.spec,
      mode: { kind: 'replicated', replicated: { replicas: 4 } },
    },
  }));
  await world.endTask(victim?.id ?? '', TaskState.FAILED);
  await world.untilRunning('web', 3);
  t.deepEqual(world.store.view(networkFaults), []);
});

for (const [name, node] of [
  ['drained', { spec: NodeSpec.create({ availability: Availability.DRAIN }) }],
  ['DOWN', { status: NodeStatus.create({ state: NodeState.DOWN }) }],
] as const)
  test(`a full network holds back no address for a node that is ${name}`, async (t) => {
    const world = await aWorld(1);
    await addNetwork(world, 'ov', { subnets: tiny });
    await world.createService(aServiceOf('web', on('ov', { replicas: 3 })));
    await world.untilRunning('web', 3);
    await world.write((tx) => tx.create('node', aNode('other')));
    const end = async (): Promise<void> =>
      world.endTask(world.running('web')[0]?.id ?? '', TaskState.FAILED);
    await end();
    await world.clock.advance(10_000);
    t.is(world.running('web').length, 2, 'the node may get the next task');
    await world.changeNode('other', (present) => ({ ...present, ...node }));
    await world.untilRunning('web', 3);
    await end();
    await world.untilRunning('web', 3);
    t.deepEqual(world.store.view(networkFaults), []);
  });

test('a task keeps its address until it has stopped; then a waiting task gets it', async (t) => {
  const world = await aWorld(1);
  await addNetwork(world, 'ov', { subnets: tiny });
  const dnsrr = { endpoint: EndpointSpec.create({ mode: EndpointMode.DNSRR }) };
  await world.createService(aServiceOf('first', on('ov', { replicas: 4, spec: dnsrr })));
  await world.untilRunning('first', 4);
  await world.createService(aServiceOf('second', on('ov', { replicas: 2, spec: dnsrr })));
  const waiting = () =>
    world.tasks('second').filter(({ status }) => status?.state === TaskState.NEW && status.error);
  await world.clock.until(() => waiting().length === 2, 5_000, 'two tasks wait');
  const faults: string[] = [];
  world.store.watch(() => faults.push(...world.store.view(networkFaults)));
  world.agents.stopMs = 10_000;
  await world.changeService('first', (service) => ({ ...service, isRemoving: true }));
  await world.write((tx) => {
    for (const task of tx.tasksOfService('first'))
      tx.update('task', { ...task, desiredState: TaskState.REMOVE });
  });
  await world.clock.advance(5_000);
  t.is(waiting().length, 2, 'they wait until the others have stopped');
  await world.untilRunning('second', 2);
  t.deepEqual(faults, []);
});

test('addresses are reserved for the nodes that may run tasks', async (t) => {
  const world = await aWorld(3);
  await addNetwork(world, 'ov', { subnets: tiny });
  await world.createService(aServiceOf('web', on('ov', { replicas: 9 })));
  const isSettled = () =>
    Object.keys(network(world, 'ov')?.hosts ?? {}).length + world.running('web').length === 4;
  await world.clock.until(isSettled, 10_000, 'every address in use');
  for (const task of world.running('web'))
    t.true(Object.hasOwn(network(world, 'ov')?.hosts ?? {}, task.nodeId));
});

test('addresses reserved for nodes are not used as virtual IPs', async (t) => {
  const world = await aWorld(1);
  const setAvailability = (availability: Availability): Promise<void> =>
    world.changeNode('n1', (node) => ({
      ...node,
      spec: node.spec && { ...node.spec, availability },
    }));
  await setAvailability(Availability.DRAIN);
  await addNetwork(world, 'ov', { subnets: tiny });
  const spec = { endpoint: EndpointSpec.create({ mode: EndpointMode.DNSRR }) };
  await world.createService(aServiceOf('web', on('ov', { replicas: 4, spec })));
  const addresses = () => world.tasks('web').flatMap(({ networks }) => networks);
  await world.clock.until(
    () => addresses().length === 4,
    1_000,
    'all addresses but one are assigned',
  );
  await world.createService(aServiceOf('late', on('ov', { replicas: 0 })));
  const error = () => world.service('late')?.endpoint?.error;
  const text = 'network ov: 5 of 5 addresses of 10.9.0.0/29 in use';
  await world.clock.until(() => error() === text, 1_000, 'the exhaustion is reported');
  await setAvailability(Availability.ACTIVE);
  await world.untilRunning('web', 4);
  t.deepEqual(Object.keys(network(world, 'ov')?.hosts ?? {}), ['n1']);
});

test('addresses reserved for nodes are released once all tasks run on few nodes', async (t) => {
  const world = await aWorld(3);
  await addNetwork(world, 'ov', { subnets: tiny });
  for (const id of ['n2', 'n3'])
    await world.changeNode(id, (node) => ({
      ...node,
      spec: node.spec && { ...node.spec, availability: Availability.DRAIN },
    }));
  const spec = { endpoint: EndpointSpec.create({ mode: EndpointMode.DNSRR }) };
  await world.createService(aServiceOf('web', on('ov', { replicas: 3, spec })));
  await world.untilRunning('web', 3);
  t.deepEqual(Object.keys(network(world, 'ov')?.hosts ?? {}), ['n1']);
});

test('a waiting task gets the address that a service released', async (t) => {
  const world = await aWorld(1);
  await addNetwork(world, 'ov', { subnets: tiny });
  const spec = { endpoint: EndpointSpec.create({ mode: EndpointMode.DNSRR }) };
  const fixed = ['10.9.0.2', '10.9.0.3', '10.9.0.4'];
  await world.createService(aServiceOf('redis', on('ov', { replicas: 0, spec }, fixed)));
  await world.createService(aServiceOf('web', on('ov', { replicas: 2, spec })));
  await world.untilRunning('web', 1);
  await world.clock.advance(1_000);
  t.is(world.running('web').length, 1);
  await world.write((tx) => tx.remove('service', 'redis'));
  await world.untilRunning('web', 2);
  t.deepEqual(world.store.view(networkFaults), []);
});

test('a released address is not reused immediately', async (t) => {
  const world = await aWorld(1);
  await addNetwork(world, 'ov');
  await world.createService(aServiceOf('web', on('ov')));
  await world.untilRunning('web', 1);
  const [first] = world.running('web');
  await world.endTask(first?.id ?? '', TaskState.FAILED);
  await world.untilRunning('web', 1);
  t.not(world.running('web')[0]?.networks[0]?.address, first?.networks[0]?.address);
});

test('a slot keeps its fixed address, and no other task gets it', async (t) => {
  const world = await aWorld(1);
  await addNetwork(world, 'ov');
  const fixed = ['10.0.0.3', '10.0.0.4'];
  await world.createService(aServiceOf('other', on('ov', { replicas: 1 })));
  await world.createService(aServiceOf('redis', on('ov', { replicas: 3 }, fixed)));
  await world.untilRunning('redis', 3);
  const addressOf = (slot: number) =>
    world.running('redis').find((task) => task.slot === slot)?.networks[0]?.address;
  t.is(addressOf(2), '10.0.0.4');
  const [old] = world.running('redis').filter(({ slot }) => slot === 2);
  await world.endTask(old?.id ?? '', TaskState.FAILED);
  await world.untilRunning('redis', 3);
  t.is(addressOf(2), '10.0.0.4');
  t.false(fixed.includes(addressOf(3) ?? ''));
  t.deepEqual(world.store.view(networkFaults), []);
});

test('the replacement of a task on a lost node takes over its address permanently', async (t) => {
  const world = await aWorld(2);
  await addNetwork(world, 'ov');
  const faults: string[] = [];
  world.store.watch(() => faults.push(...world.store.view(networkFaults)));
  const fixed = ['10.0.0.3', '10.0.0.4'];
  await world.createService(aServiceOf('redis', on('ov', { replicas: 2 }, fixed)));
  await world.untilRunning('redis', 2);
  const [lost] = world.running('redis').filter(({ nodeId }) => nodeId === 'n2');
  await world.loseNode('n2');
  const successor = () =>
    world.running('redis').find(({ slot, nodeId }) => slot === lost?.slot && nodeId === 'n1');
  await world.clock.until(() => successor() !== undefined, 60_000, 'a running replacement');
  t.is(successor()?.networks[0]?.address, fixed[(lost?.slot ?? 0) - 1]);
  const stale = () => world.tasks('redis').find(({ id }) => id === lost?.id);
  t.deepEqual(stale()?.networks, []);
  t.is(stale()?.status?.state, TaskState.RUNNING, 'its end is unknown');
  world.silent.delete('n2');
  await world.setNodeState('n2', NodeState.READY);
  world.nudge();
  await world.clock.until(() => (stale()?.status?.state ?? 0) >= TaskState.COMPLETE, 60_000);
  t.is(world.running('redis').length, 2);
  t.deepEqual(faults, []);
});

test('the first published port creates the ingress network, which includes every node', async (t) => {
  const world = await aWorld(3);
  const ports = [
    PortConfig.create({ targetPort: 80, publishedPort: 8080, mode: PublishMode.INGRESS }),
    PortConfig.create({ targetPort: 81, mode: PublishMode.INGRESS }),
  ];
  const endpoint = EndpointSpec.create({ ports });
  await world.createService(aServiceOf('web', { replicas: 2, spec: { endpoint } }));
  await world.untilRunning('web', 2);
  const ingress = world.store.view((tx) => [...tx.list('network')].find((one) => one.isIngress));
  t.is(ingress?.spec?.name, 'ingress');
  t.is(ingress?.allocation?.subnets[0]?.subnet, '10.0.0.0/16');
  t.regex(ingress?.allocation?.subnets[1]?.subnet ?? '', /^fd.*\/64$/, 'clients may use IPv6');
  await world.clock.until(
    () => Object.keys(network(world, ingress?.id ?? '')?.hosts ?? {}).length === 3,
    1_000,
  );
  t.true(world.tasks('web').every(({ networks }) => networks[0]?.networkId === ingress?.id));
  t.deepEqual(
    world.service('web')?.endpoint?.ports.map(({ publishedPort }) => publishedPort),
    [8080, 30_000],
  );
});

test('an address held back for the node of a task is free once the task is on a node that has one', async (t) => {
  const world = await aWorld(1);
  await addNetwork(world, 'ov', { subnets: tiny });
  const [present] = world.store.view((tx) => [...tx.list('node')]);
  const placement = withConstraints(`node.id==${present?.id}`);
  const aService = (name: string, replicas: number) => {
    const shape = on('ov', { replicas });
    const endpoint = EndpointSpec.create({ mode: EndpointMode.DNSRR });
    return aServiceOf(name, {
      ...shape,
      task: { ...shape.task, ...placement },
      spec: { ...shape.spec, endpoint },
    });
  };
  await world.createService(aService('first', 1));
  await world.untilRunning('first', 1);
  // Each may need an address, so the second task waits until the first is placed.
  for (const id of ['other', 'another']) await world.write((tx) => tx.create('node', aNode(id)));
  await world.createService(aService('web', 2));
  await world.untilRunning('web', 2);
  t.deepEqual(world.store.view(networkFaults), []);
});

test('a service does not get a port that a node has assigned to a task', async (t) => {
  const world = await aWorld(1);
  await world.createService(aServiceOf('agent', { replicas: 1 }));
  await world.untilRunning('agent', 1);
  const given = PortConfig.create({
    targetPort: 80,
    publishedPort: 30_000,
    mode: PublishMode.HOST,
  });
  await world.write((tx) => {
    const [task] = [...tx.list('task')];
    if (task?.status !== undefined)
      tx.update('task', { ...task, status: { ...task.status, ports: [given] } });
  });
  const ports = [PortConfig.create({ targetPort: 80, mode: PublishMode.INGRESS })];
  const endpoint = EndpointSpec.create({ ports });
  await world.createService(aServiceOf('web', { replicas: 1, spec: { endpoint } }));
  await world.untilRunning('web', 1);
  t.is(world.service('web')?.endpoint?.ports[0]?.publishedPort, 30_001);
});

test('a service that leaves a network keeps its virtual IP there while its tasks use the network', async (t) => {
  const world = await aWorld(2);
  await addNetwork(world, 'old');
  await addNetwork(world, 'new');
  await world.createService(aServiceOf('web', on('old', { replicas: 2 })));
  await world.untilRunning('web', 2);
  const heldWhileUsed: boolean[] = [];
  world.store.watch(() => {
    const isUsed = world
      .running('web')
      .some(({ networks }) => networks.some(({ networkId }) => networkId === 'old'));
    const addresses = world.service('web')?.endpoint?.virtualAddresses ?? [];
    if (isUsed) heldWhileUsed.push(addresses.some(({ networkId }) => networkId === 'old'));
  });
  await world.changeService('web', (service) => ({
    ...service,
    specVersion: service.specVersion + 1,
    spec: service.spec && {
      ...service.spec,
      task: service.spec.task && {
        ...service.spec.task,
        networks: [NetworkAttachmentConfig.create({ network: 'new' })],
      },
    },
  }));
  const isDone = () => {
    const ids = world.service('web')?.endpoint?.virtualAddresses.map(({ networkId }) => networkId);
    return ids?.join() === 'new' && world.running('web').length === 2;
  };
  await world.clock.until(isDone, 60_000, 'the service uses only the new network');
  t.true(heldWhileUsed.length > 0);
  t.false(heldWhileUsed.includes(false));
});

test('a removed node releases its address', async (t) => {
  const world = await aWorld(2);
  await addNetwork(world, 'ov');
  await world.createService(aServiceOf('log', on('ov', { isGlobal: true })));
  await world.untilRunning('log', 2);
  t.is(Object.keys(network(world, 'ov')?.hosts ?? {}).length, 2);
  await world.loseNode('n2');
  await world.write((tx) => tx.remove('node', 'n2'));
  await world.clock.until(
    () => Object.keys(network(world, 'ov')?.hosts ?? {}).join() === 'n1',
    5_000,
  );
  t.pass();
});

test('subnets avoid the routes of nodes, and conflicts are named', async (t) => {
  const world = await aWorld(2);
  const setRoutes = (routes: readonly string[]): Promise<void> =>
    world.changeNode('n2', (node) => ({
      ...node,
      description: node.description && { ...node.description, routes },
    }));
  await setRoutes(['0.0.0.0/0', '10.0.0.0/23']);
  await addNetwork(world, 'a');
  await world.clock.until(() => network(world, 'a')?.allocation !== undefined, 1_000);
  t.is(network(world, 'a')?.allocation?.subnets[0]?.subnet, '10.0.2.0/24');
  await setRoutes(['10.0.0.0/8']);
  await addNetwork(world, 'b');
  const text =
    'no /24 subnet is left in 10.0.0.0/8 (node routes cover 10.0.0.0/8), 1 in use:' +
    ' remove a network, or specify --subnet';
  await world.clock.until(
    () => network(world, 'b')?.error === text,
    1_000,
    'the error is reported',
  );
  await setRoutes([]);
  await world.clock.until(() => network(world, 'b')?.allocation !== undefined, 1_000);
  t.is(network(world, 'b')?.error, '');
});

test('subnets are allocated from the address pools of the cluster', async (t) => {
  const world = new OrchestrationWorld();
  const networks = {
    addressPools: ['172.30.0.0/28'],
    subnetLength: 29,
    dataPathPort: 0,
    addressPoolV6: '',
  };
  const spec = ClusterSpec.create({ name: 'default', networks });
  await world.write((tx) => tx.create('cluster', Cluster.create({ id: 'c', spec })));
  world.lead();
  for (const id of ['a', 'b', 'c']) await addNetwork(world, id);
  const isRefused = () => (network(world, 'c')?.error ?? '') !== '';
  await world.clock.until(isRefused, 1_000, 'the third is refused');
  t.deepEqual(
    ['a', 'b'].map((id) => network(world, id)?.allocation?.subnets[0]?.subnet),
    ['172.30.0.0/29', '172.30.0.8/29'],
  );
  await world.write((tx) => tx.remove('network', 'a'));
  await world.clock.until(() => network(world, 'c')?.allocation !== undefined, 1_000);
  t.is(network(world, 'c')?.allocation?.subnets[0]?.subnet, '172.30.0.0/29');
});
