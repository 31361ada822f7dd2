import test from 'ava';
import { requireAccepted } from '#agent/network/overlay/missing';
import { withoutRefused } from '#agent/network/view/refusals';
import { LiveNetworkView } from '#agent/network/view/view';
import {
  Endpoint,
  Network,
  NetworkAddress,
  NetworkChanges,
  NetworkHost,
  NetworkService,
  NetworkSpec,
  SubnetConfig,
} from '#proto';

const network = (id: string, subnet: string) =>
  Network.create({
    id,
    spec: NetworkSpec.create({ name: id }),
    allocation: { vni: 4_097, subnets: [SubnetConfig.create({ subnet })] },
  });

function world(...addresses: readonly string[]) {
  const view = new LiveNetworkView();
  const take = (init: Partial<NetworkChanges>): void => {
    view.apply(withoutRefused(NetworkChanges.create(init), view, () => addresses));
  };
  const shown = () => ({
    networks: [...view.networks.keys()],
    others: [...view.hosts.keys(), ...view.endpoints.keys(), ...view.services.keys()],
    refused: [...view.refusals.keys()],
  });
  return { view, take, shown };
}

test('a network that contains a host address is refused, along with everything on it', (t) => {
  const { view, take, shown } = world('192.168.0.5', '10.0.3.5');
  const on = (networkId: string) => ({
    hosts: [NetworkHost.create({ networkId, nodeId: 'h' })],
    endpoints: [Endpoint.create({ networkId, taskId: 't' })],
    services: [NetworkService.create({ networkId, serviceId: 's' })],
  });
  const [lan, other] = [network('lan', '10.0.3.0/24'), network('other', '10.0.4.0/24')];
  take({ isFull: true, networks: [lan, other], ...on('lan') });
  take(on('lan'));
  t.deepEqual(shown(), { networks: ['other'], others: [], refused: ['lan'] });
  const attach = (networkId: string) => () =>
    requireAccepted(view, [NetworkAddress.create({ networkId })]);
  t.notThrows(attach('other'));
  t.throws(attach('lan'), {
    code: 'FAILED_PRECONDITION',
    message:
      "this node cannot join network lan: its subnet 10.0.3.0/24 contains the node's own address 10.0.3.5",
  });
  take({ removedNetworkIds: ['lan'] });
  t.deepEqual(shown().refused, []);
  take(on('other'));
  t.deepEqual(shown().others, ['other/h', 'other/t', 'other/s']);
});

test('IPv6 subnets count too; a network that the host has already joined is kept', (t) => {
  const addresses: string[] = [];
  const view = new LiveNetworkView();
  const take = (...networks: readonly Network[]): readonly string[] => {
    const message = NetworkChanges.create({ isFull: true, networks });
    view.apply(withoutRefused(message, view, () => addresses));
    return [...view.networks.keys()];
  };
  t.deepEqual(take(network('a', '10.0.1.0/24')), ['a']);
  addresses.push('10.0.1.7', 'fd00:1::7', 'fe80::1%eth0');
  t.deepEqual(take(network('a', '10.0.1.0/24'), network('b', 'fd00:1::/64')), ['a']);
  t.deepEqual([...view.refusals.keys()], ['b']);
});
