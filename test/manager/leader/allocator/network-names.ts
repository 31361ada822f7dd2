/** Older agents would misroute the connections of tasks whose networks have names or port maps. */
import test from 'ava';
import { EndpointSpec, MappedPort, Network, NetworkAttachmentConfig, NetworkSpec } from '#proto';
import { NodeDescription, Service, SubnetConfig } from '#proto';
import { virtualAddressesOf } from '#manager/store/network-keys';
import { parseDnsName } from '#spec/service/syntax/names';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';

test('tasks on such networks wait for a node that is new enough; a namespace is larger', async (t) => {
  const world = new OrchestrationWorld({});
  await world.addNodes(1);
  const setVersion = (storeVersion: number) =>
    world.write((tx) => {
      for (const node of tx.list('node')) {
        const description = NodeDescription.create({ ...node.description, storeVersion });
        tx.update('node', { ...node, description });
      }
    });
  await setVersion(4);
  await world.write((tx) => {
    const on = (network: string) => ({ networks: [NetworkAttachmentConfig.create({ network })] });
    for (const [id, namespace] of Object.entries({
      plain: '',
      mapped: '',
      named: 'prod',
      slotted: '',
    })) {
      const spec = NetworkSpec.create({ name: id, namespace });
      tx.create('network', Network.create({ id, spec }));
      tx.create('service', aServiceOf(id, { replicas: 1, task: on(id) }));
    }
    const portMap = [MappedPort.create({ port: 80, targetPort: 81 })];
    const spec = { endpoint: EndpointSpec.create({ portMap }) };
    const dnsNames = [parseDnsName('', 'name=first,slot=1')];
    const slotted = { endpoint: EndpointSpec.create({ dnsNames }) };
    tx.create('service', aServiceOf('one', { replicas: 0, task: on('slotted'), spec: slotted }));
    tx.create('service', aServiceOf('server', { replicas: 0, task: on('mapped'), spec }));
  });
  world.lead();
  const placed = async (): Promise<readonly string[]> => {
    await world.clock.advance(5_000);
    const tasks = world.store.view((tx) => [...tx.list('task')]);
    return tasks.flatMap(({ nodeId, serviceId }) => (nodeId === '' ? [] : serviceId)).toSorted();
  };
  t.deepEqual(await placed(), ['plain']);
  const subnets = world.store.view((tx) =>
    ['plain', 'named'].map((id) => tx.get('network', id)?.allocation?.subnets[0]?.subnet.slice(-3)),
  );
  t.deepEqual(subnets, ['/24', '/20']);
  await setVersion(5);
  t.deepEqual(await placed(), ['mapped', 'named', 'plain']);
  await setVersion(6);
  t.deepEqual(await placed(), ['mapped', 'named', 'plain', 'slotted']);
});

test('a name with its own virtual IP keeps it under a new leader, and gives it back', async (t) => {
  const world = new OrchestrationWorld({});
  await world.addNodes(1);
  const setNames = async (...names: readonly string[]): Promise<readonly string[]> => {
    const dnsNames = names.map((name) => parseDnsName('', `name=${name},slot=1`));
    await world.write((tx) => {
      const { spec, ...rest } = tx.get('service', 'db') ?? Service.create();
      const endpoint = EndpointSpec.create({ dnsNames });
      tx.update('service', { ...rest, spec: spec && { ...spec, endpoint } });
    });
    await world.clock.advance(5_000);
    const { endpoint } = world.store.view((tx) => tx.get('service', 'db')) ?? {};
    t.is(endpoint?.error, '');
    return virtualAddressesOf(endpoint).map(({ address }) => address);
  };
  await world.write((tx) => {
    const subnets = [SubnetConfig.create({ subnet: '10.9.0.0/29' })];
    tx.create(
      'network',
      Network.create({ id: 'n', spec: NetworkSpec.create({ name: 'n', subnets }) }),
    );
    const networks = [NetworkAttachmentConfig.create({ network: 'n' })];
    tx.create('service', aServiceOf('db', { replicas: 0, task: { networks } }));
  });
  world.lead();
  const first = await setNames('a', 'b');
  t.is(new Set(first).size, 3);
  await world.resign();
  world.lead();
  for (const name of 'cdefghij') {
    const addresses = await setNames('a', name);
    t.deepEqual(addresses.slice(0, 2), first.slice(0, 2));
    t.is(new Set(addresses).size, 3);
  }
});
