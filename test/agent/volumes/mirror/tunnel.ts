import { BlockList } from 'node:net';
import test from 'ava';
import { addressOf, networkOf, tunnelNetwork } from '#agent/volumes/mirror/addresses';
import { peerArguments } from '#agent/volumes/mirror/tunnel-peers';
import { volumeTunnelPort } from '#proto';

function contains(network: string, address: string): boolean {
  const [base = '', bits] = network.split('/');
  const list = new BlockList();
  list.addSubnet(base, Number(bits), 'ipv6');
  return list.check(address, 'ipv6');
}

const settings = (host: string, nodeId: string): string =>
  `endpoint ${host}:${volumeTunnelPort} allowed-ips ${networkOf(nodeId)}`;

test("each copy has its own address, in its node's network and no other", (t) => {
  const address = addressOf('n1', 'v1');
  t.is(new Set([address, addressOf('n1', 'v2'), addressOf('n2', 'v1')]).size, 3);
  t.true(contains(tunnelNetwork, address));
  t.true(contains(networkOf('n1'), address));
  t.false(contains(networkOf('n2'), address));
});

test('a new key replaces the former one, and a peer that is not wanted is removed', (t) => {
  const peers = [{ nodeId: 'n1', address: '2001:db8::1', publicKey: 'new' }];
  t.is(
    peerArguments(peers, `old\t${networkOf('n1')}\nother\t(none)\n`).join(' '),
    `peer old remove peer other remove peer new ${settings('[2001:db8::1]', 'n1')}`,
  );
});

test('a peer keeps its key while the leader does not know it', (t) => {
  const peers = ['n1', 'n2'].map((nodeId) => ({ nodeId, address: '192.0.2.1', publicKey: '' }));
  t.is(
    peerArguments(peers, `old\t${networkOf('n1')}`).join(' '),
    `peer old ${settings('192.0.2.1', 'n1')}`,
  );
});

test('a peer without an IP address is left out', (t) => {
  t.deepEqual(peerArguments([{ nodeId: 'n1', address: 'remove', publicKey: 'key' }], ''), []);
});
