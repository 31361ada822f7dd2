/** Older agents would misroute the connections of tasks whose networks have names or port maps. */
import test from 'ava';
import { EndpointSpec, MappedPort, Network, NetworkAttachmentConfig, NetworkSpec } from '#proto';
import { NodeDescription } from '#proto';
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
    for (const [id, namespace] of Object.entries({ plain: '', mapped: '', named: 'prod' })) {
      const spec = NetworkSpec.create({ name: id, namespace });
      tx.create('network', Network.create({ id, spec }));
      tx.create('service', aServiceOf(id, { replicas: 1, task: on(id) }));
    }
    const portMap = [MappedPort.create({ port: 80, targetPort: 81 })];
    const spec = { endpoint: EndpointSpec.create({ portMap }) };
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
});
