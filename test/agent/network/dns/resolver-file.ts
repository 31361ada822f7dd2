import test from 'ava';
import { Network, NetworkAddress, NetworkAllocation, SubnetConfig, Task } from '#proto';
import { DnsConfig } from '#proto';
import { gatewaysOfTask } from '#agent/network/view/gateways';
import { LiveNetworkView } from '#agent/network/view/view';
import { hasReachableServer, hostsText, resolverText } from '#agent/network/dns/resolver-file';

const host = 'nameserver 127.0.0.53\nnameserver 192.0.2.53\nsearch corp.example\noptions edns0\n';

test('a task on a network uses its gateway as name server, with ndots:0', (t) => {
  t.is(
    resolverText(['10.0.0.1', 'fd00::1'], undefined, host),
    'nameserver 10.0.0.1\nnameserver fd00::1\nsearch corp.example\noptions edns0 ndots:0\n',
  );
});

test('custom name servers are used by the node only; search domains and options go to the task', (t) => {
  const dns = DnsConfig.create({
    nameservers: ['192.0.2.9'],
    search: ['a.example', 'b.example'],
    options: ['ndots:2', 'timeout:1'],
  });
  t.is(
    resolverText(['10.0.0.1'], dns, host),
    'nameserver 10.0.0.1\nsearch a.example b.example\noptions ndots:2 timeout:1\n',
  );
  t.is(resolverText([], dns, host).split('\n')[0], 'nameserver 192.0.2.9');
});

test('a task without networks uses the reachable servers of the host', (t) => {
  t.is(
    resolverText([], undefined, host),
    'nameserver 192.0.2.53\nsearch corp.example\noptions edns0\n',
  );
  t.true(hasReachableServer(host));
  t.false(hasReachableServer('nameserver 127.0.0.53\nnameserver ::1\n'));
});

test('a single dot means no search domains', (t) => {
  t.notRegex(resolverText([], DnsConfig.create({ search: ['.'] }), host), /search/);
});

test('/etc/hosts contains all addresses of the task and the extra hosts', (t) => {
  const text = hostsText('web', ['10.0.0.9', '', 'fd00::9'], ['db:192.0.2.1', 'six:2001:db8::1']);
  t.deepEqual(text.split('\n').slice(2), [
    '192.0.2.1\tdb',
    '2001:db8::1\tsix',
    '10.0.0.9\tweb',
    'fd00::9\tweb',
    '',
  ]);
});

test('the gateways are those of the first network other than the ingress network', (t) => {
  const view = new LiveNetworkView();
  const network = (id: string, gateway: string, isIngress = false): void => {
    const subnets = [SubnetConfig.create({ gateway })];
    const allocation = NetworkAllocation.create({ subnets });
    view.networks.set(id, Network.create({ id, isIngress, allocation }));
  };
  network('in', '10.0.0.1', true);
  network('a', '10.0.1.1');
  network('b', '10.0.2.1');
  const on = (...ids: readonly string[]) =>
    Task.create({ networks: ids.map((networkId) => NetworkAddress.create({ networkId })) });
  t.deepEqual(gatewaysOfTask(view, on('in', 'b', 'a')), ['10.0.2.1']);
  t.deepEqual(gatewaysOfTask(view, on('in')), []);
  t.deepEqual(gatewaysOfTask(view, on()), []);
});

test('with a domain name, the full name comes first', (t) => {
  t.regex(hostsText('db-0', ['10.0.0.9'], [], 'db.prod'), /^10\.0\.0\.9\tdb-0\.db\.prod db-0$/m);
});
