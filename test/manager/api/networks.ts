import test from 'ava';
import { checkedClusterSpec } from '#manager/cluster/write-cluster';
import { serviceOn } from '#manager/leader/dispatcher/network-content';
import {
  ClusterSpec,
  CreateNetworkRequest,
  CreateServiceRequest,
  EndpointMode,
  EndpointSpec,
  GetNetworkRequest,
  HostAddresses,
  Network,
  NetworkAddress,
  NetworkAllocation,
  NetworkAttachmentConfig,
  NetworkDefaults,
  NetworkDriver,
  NetworkSpec,
  NodeDescription,
  PortConfig,
  PublishMode,
  RemoveNetworkRequest,
  Service,
  ServiceEndpoint,
  SubnetConfig,
  UpdateClusterRequest,
  UpdateConfig,
  UpdateOrder,
  UpdateServiceRequest,
} from '#proto';
import type { ServiceSpec } from '#proto';
import { parseDnsName, parseMappedPort } from '#spec/service/syntax/names';
import { aCall, aReadyNode, aSpec, makeTestControl, refusal } from '#test/_support/control';
import type { TestControl } from '#test/_support/control';
import { aTask } from '#test/_support/objects';

const call = aCall();
type Spec = Partial<NetworkSpec>;

function create(own: TestControl, spec: Spec): Promise<string> {
  const request = CreateNetworkRequest.create({
    spec: NetworkSpec.create({ name: 'ov', ...spec }),
  });
  return refusal(own.control.createNetwork(request, call));
}

function subnet(text: string, init: Partial<SubnetConfig> = {}): SubnetConfig {
  return SubnetConfig.create({ subnet: text, ...init });
}

const refused: readonly (readonly [Spec, string])[] = [
  [{ name: '' }, 'invalid network name ""'],
  [{ name: '-a' }, 'invalid network name "-a"'],
  [{ namespace: 'a.b' }, 'invalid --namespace "a.b"'],
  [{ name: 'ingress' }, 'network name "ingress" is reserved'],
  [{ name: 'Host' }, 'network name "host" is reserved'],
  [
    { subnets: [subnet('10.1.0.5/24')] },
    'invalid --subnet "10.1.0.5/24": use a subnet such as 10.1.0.0/24',
  ],
  [{ subnets: [subnet('10.1.0.0')] }, 'use a subnet such as 10.1.0.0/24'],
  [{ subnets: [subnet('127.0.0.0/24')] }, '--subnet 127.0.0.0/24 is reserved for loopback'],
  [{ subnets: [subnet('10.1.0.0/30')] }, 'use a prefix of /8 to /29 for IPv4'],
  [{ subnets: [subnet('fd00::/127')] }, 'use a prefix of /32 to /124 for IPv6'],
  [{ subnets: [subnet('10.1.0.0/24'), subnet('10.2.0.0/24')] }, 'more than one IPv4 --subnet'],
  [{ subnets: [subnet('', { gateway: '10.1.0.1' })] }, '--gateway and --ip-range require --subnet'],
  [
    { subnets: [subnet('10.1.0.0/24', { gateway: '10.1.1.1' })] },
    '--gateway "10.1.1.1" is not a usable address in 10.1.0.0/24',
  ],
  [
    { subnets: [subnet('10.1.0.0/24', { gateway: '10.1.0.255' })] },
    '--gateway "10.1.0.255" is not a usable address',
  ],
  [
    { subnets: [subnet('10.1.0.0/24', { ipRange: '10.1.1.0/25' })] },
    'invalid --ip-range "10.1.1.0/25": use a subnet within 10.1.0.0/24',
  ],
  [{ mtu: 100 }, '--opt mtu is 100: use a whole number from 576 to 65535'],
  [{ mtu: 1000, isIpv6: true }, '--opt mtu is 1000: use a whole number from 1280 to 65535'],
  [
    { driver: NetworkDriver.BRIDGE, isEncrypted: true },
    '--opt encrypted requires --driver overlay',
  ],
  [{ driver: NetworkDriver.BRIDGE, isIsolated: true }, '--isolated requires --driver overlay'],
];

for (const [spec, text] of refused) {
  test(`a network is refused: ${text}`, async (t) => {
    const answer = await create(await makeTestControl(), spec);
    t.true(answer.startsWith('INVALID_SPEC: '), answer);
    t.true(answer.includes(text), answer);
  });
}

test('an overlay may be encrypted', async (t) => {
  const own = await makeTestControl();
  t.is(await create(own, { isEncrypted: true }), 'accepted');
  t.true(own.store.view((tx) => tx.byName('network', 'ov'))?.spec?.isEncrypted);
});

test('a name or subnet in use by another network is refused, naming that network', async (t) => {
  const own = await makeTestControl();
  t.is(await create(own, { subnets: [subnet('10.1.0.0/16')] }), 'accepted');
  t.regex(await create(own, {}), /^ALREADY_EXISTS: network ov already exists/);
  t.is(
    await create(own, { name: 'b', subnets: [subnet('10.1.7.0/24')] }),
    'FAILED_PRECONDITION: --subnet 10.1.7.0/24 overlaps 10.1.0.0/16 of network ov:' +
      ' choose another, or omit --subnet to get a free one',
  );
});

test('a subnet that overlaps a route of a node is refused, naming node and route', async (t) => {
  const own = await makeTestControl();
  const description = NodeDescription.create({
    hostname: 'host7',
    routes: ['0.0.0.0/0', '192.168.1.0/24'],
  });
  await own.store.update((tx) => tx.create('node', aReadyNode('n7', 'host7', { description })));
  t.is(
    await create(own, { subnets: [subnet('192.168.0.0/16')] }),
    'FAILED_PRECONDITION: --subnet 192.168.0.0/16 overlaps the route 192.168.1.0/24 of node host7:' +
      ' choose another',
  );
  t.is(await create(own, { subnets: [subnet('192.168.2.0/24')] }), 'accepted');
});

test('addresses are stored in canonical form, and an IPv6 subnet enables IPv6', async (t) => {
  const own = await makeTestControl();
  const subnets = [subnet('FD00:0:0::/64', { gateway: 'fd00:0::A' })];
  t.is(await create(own, { subnets }), 'accepted');
  const network = own.store.view((tx) => tx.byName('network', 'ov'));
  t.deepEqual(network?.spec?.subnets, [{ subnet: 'fd00::/64', gateway: 'fd00::a', ipRange: '' }]);
  t.true(network?.spec?.isIpv6);
});

/** A network with allocated addresses: gateway .1, node n1 .2. */
async function withNetwork(): Promise<TestControl> {
  const own = await makeTestControl();
  const allocation = NetworkAllocation.create({
    vni: 4097,
    subnets: [subnet('10.1.0.0/24', { gateway: '10.1.0.1' })],
  });
  await own.store.update((tx) => {
    tx.create('node', aReadyNode('n1', 'host1'));
    for (const id of ['net1', 'net2'])
      tx.create(
        'network',
        Network.create({
          id,
          spec: NetworkSpec.create({ name: id === 'net1' ? 'ov' : 'other' }),
          allocation: id === 'net1' ? allocation : undefined,
          hosts: id === 'net1' ? { n1: HostAddresses.create({ address: '10.1.0.2' }) } : {},
        }),
      );
  });
  return own;
}

function on(
  networks: readonly Partial<NetworkAttachmentConfig>[],
  init: Partial<ServiceSpec> = {},
) {
  const spec = aSpec(init);
  const list = networks.map((one) => NetworkAttachmentConfig.create(one));
  return { ...spec, task: spec.task && { ...spec.task, networks: list } };
}

const put = (own: TestControl, spec: ServiceSpec): Promise<string> =>
  refusal(own.control.createService(CreateServiceRequest.create({ spec }), call));

test('network names in a service spec are stored as ids', async (t) => {
  const own = await withNetwork();
  t.is(
    await put(own, on([{ network: 'ov', aliases: ['db', 'db.example'] }, { network: 'net2' }])),
    'accepted',
  );
  const networks = own.store.view((tx) => tx.serviceByName('web')?.spec?.task?.networks);
  t.deepEqual(
    networks?.map(({ network }) => network),
    ['net1', 'net2'],
  );
});

const ingress = PortConfig.create({ targetPort: 80, publishedPort: 80, mode: PublishMode.INGRESS });
const dnsrr = EndpointSpec.create({ mode: EndpointMode.DNSRR });
const startFirst = UpdateConfig.create({ order: UpdateOrder.START_FIRST });

function named(names: string, ports = '', init: Partial<EndpointSpec> = {}): ServiceSpec {
  const dnsNames = (names.match(/\S+/g) ?? []).map((text) => parseDnsName('', text));
  const portMap = (ports.match(/\S+/g) ?? []).map((text) => parseMappedPort('', text));
  return on([{ network: 'ov' }], { endpoint: EndpointSpec.create({ dnsNames, portMap, ...init }) });
}

const refusedServices: readonly (readonly [ServiceSpec, string])[] = [
  [named('', '80:81 80:82'), 'INVALID_SPEC: --port-map leads port 80 to both 81 and 82'],
  [
    named('', '80:81', { mode: EndpointMode.DNSRR }),
    'INVALID_SPEC: --port-map requires --endpoint-mode vip',
  ],
  [
    named('a', '', { mode: EndpointMode.DNSRR }),
    'INVALID_SPEC: --dns-name a requires --endpoint-mode vip',
  ],
  [{ ...named('a'), task: on([]).task }, 'INVALID_SPEC: --dns-name requires a --network'],
  [named('a a'), 'INVALID_SPEC: duplicate --dns-name a'],
  [named('a..b'), 'INVALID_SPEC: invalid --dns-name "a..b"'],
  [named('name=a,type=external'), 'INVALID_SPEC: invalid --dns-name target ""'],
  [named('name=a,task-prefix=a,target=b'), 'INVALID_SPEC: --dns-name a has a task-prefix'],
  [named('name=a,type=vip,slot=1'), 'INVALID_SPEC: --dns-name a has a slot'],
  [on([{ network: 'nowhere' }]), "NOT_FOUND: network nowhere not found: see 'tsctl network ls'"],
  [on([{ network: 'ov' }, { network: 'net1' }]), 'INVALID_SPEC: duplicate --network ov'],
  [
    on([{ network: 'host' }, { network: 'ov' }]),
    'INVALID_SPEC: --network host cannot be combined with other networks',
  ],
  [
    on([{ network: 'none', aliases: ['a'] }]),
    'INVALID_SPEC: --network none does not support aliases',
  ],
  [on([{ network: 'ov', aliases: ['a b'] }]), 'INVALID_SPEC: invalid --network alias "a b"'],
  [
    on([{ network: 'ov', addresses: ['10.1'] }]),
    'INVALID_SPEC: --network ip "10.1" is not an IP address',
  ],
  [
    on([{ network: 'ov', addresses: ['10.2.0.5'] }]),
    'INVALID_SPEC: --network ip 10.2.0.5 is not a usable address in 10.1.0.0/24 of network ov',
  ],
  [
    on([{ network: 'ov', addresses: ['10.1.0.1'] }]),
    'FAILED_PRECONDITION: --network ip 10.1.0.1 on network ov is in use by the gateway',
  ],
  [
    on([{ network: 'ov', addresses: ['10.1.0.2'] }]),
    'FAILED_PRECONDITION: --network ip 10.1.0.2 on network ov is in use by node host1',
  ],
  [
    on([{ network: 'ov', addresses: ['10.1.0.9', '10.1.0.9'] }]),
    'INVALID_SPEC: duplicate --network ip 10.1.0.9',
  ],
  [
    on([{ network: 'ov', addresses: ['10.1.0.9'] }], { update: startFirst }),
    'INVALID_SPEC: --update-order start-first cannot be used with',
  ],
  [
    on([{ network: 'ov', addresses: ['10.1.0.9'] }], { mode: { kind: 'global', global: {} } }),
    'INVALID_SPEC: --network ip= requires --mode replicated',
  ],
  [
    on([], { endpoint: { ...dnsrr, sessionAffinitySeconds: 60 } }),
    'INVALID_SPEC: --session-affinity requires --endpoint-mode vip',
  ],
  [
    on([], { allowFrom: ['nobody'] }),
    "NOT_FOUND: service nobody not found: see 'tsctl service ls'",
  ],
];

for (const [spec, text] of refusedServices) {
  test(`a service is refused: ${text}`, async (t) => {
    const answer = await put(await withNetwork(), spec);
    t.true(answer.startsWith(text), answer);
  });
}

test('a fixed address in use by another service or its task is refused, naming it', async (t) => {
  const own = await withNetwork();
  t.is(
    await put(own, on([{ network: 'ov', addresses: ['10.1.0.9'] }], { name: 'first' })),
    'accepted',
  );
  t.regex(
    await put(own, on([{ network: 'ov', addresses: ['10.1.0.9'] }], { name: 'second' })),
    /10\.1\.0\.9 on network ov is in use by service first/,
  );
  const networks = [NetworkAddress.create({ networkId: 'net1', address: '10.1.0.7' })];
  await own.store.update((tx) =>
    tx.create('task', aTask({ id: 't7', serviceId: 'x', serviceName: 'db', slot: 3, networks })),
  );
  t.regex(
    await put(own, on([{ network: 'ov', addresses: ['10.1.0.7'] }], { name: 'third' })),
    /10\.1\.0\.7 on network ov is in use by task db\.3/,
  );
});

test('TestServiceEndpointSpecUpdate: a published port in use by another service is refused, naming it', async (t) => {
  const own = await withNetwork();
  const spec = aSpec({ name: 'front', endpoint: EndpointSpec.create({ ports: [ingress] }) });
  await own.store.update((tx) => tx.create('service', Service.create({ id: 's1', spec })));
  const host = { ...ingress, mode: PublishMode.HOST };
  const taken = (port: PortConfig): Promise<string> =>
    put(own, aSpec({ endpoint: EndpointSpec.create({ ports: [port] }) }));
  t.is(
    await taken(host),
    "FAILED_PRECONDITION: port '80' is already in use by service 'front' (s1) as an ingress port",
  );
  t.is(await taken({ ...host, publishedPort: 81 }), 'accepted');
});

test('TestServiceUpdateRejectNetworkChange: no service is attached to the ingress network by name', async (t) => {
  const own = await withNetwork();
  const spec = NetworkSpec.create({ name: 'ingress' });
  const network = Network.create({ id: 'in', spec, isIngress: true });
  await own.store.update((tx) => tx.create('network', network));
  t.is(
    await put(own, on([{ network: 'ingress' }])),
    'INVALID_SPEC: --network cannot attach a service to the ingress network: publish a port instead',
  );
});

test('two services may publish the same host port', async (t) => {
  const own = await withNetwork();
  const endpoint = EndpointSpec.create({ ports: [{ ...ingress, mode: PublishMode.HOST }] });
  t.is(await put(own, aSpec({ name: 'a', endpoint })), 'accepted');
  t.is(await put(own, aSpec({ name: 'b', endpoint })), 'accepted');
});

test('a single service can be isolated only on a network with a namespace', async (t) => {
  const own = await withNetwork();
  t.regex(
    await put(own, on([{ network: 'ov', isIsolated: true }])),
    /needs a network with a namespace/,
  );
  await create(own, { name: 'prod', namespace: 'prod' });
  t.is(await put(own, on([{ network: 'prod', isIsolated: true }])), 'accepted');
  const published = own.store.view((tx) => {
    const service = tx.serviceByName('web');
    return service && serviceOn(service.spec?.task?.networks[0]?.network ?? '', service, tx);
  });
  t.true(published?.isIsolated);
});

test('changing networks replaces the tasks; changing allowed services, names or mapped ports does not', async (t) => {
  const own = await withNetwork();
  await put(own, on([{ network: 'ov' }]));
  await put(own, aSpec({ name: 'caller' }));
  const update = async (change: (spec: ServiceSpec) => ServiceSpec): Promise<number> => {
    const service = own.store.view((tx) => tx.serviceByName('web'));
    const request = UpdateServiceRequest.create({
      ref: 'web',
      version: service?.meta?.version ?? 0,
      spec: service?.spec && change(service.spec),
    });
    const answer = await own.control.updateService(request, call);
    return answer.service?.specVersion ?? 0;
  };
  t.is(await update((spec) => ({ ...spec, allowFrom: ['caller'] })), 1);
  const { endpoint } = named('www', '80:81 web=80:81 80:82/udp');
  t.is(await update((spec) => ({ ...spec, endpoint })), 1);
  const changed = await update((spec) => ({ ...spec, task: on([{ network: 'other' }]).task }));
  t.true(changed > 1);
});

test('a network in use cannot be removed, and the error names its users; an unused one can', async (t) => {
  const own = await withNetwork();
  const remove = (ref: string): Promise<string> =>
    refusal(own.control.removeNetwork(RemoveNetworkRequest.create({ ref }), call));
  await put(own, on([{ network: 'ov' }]));
  t.is(
    await remove('ov'),
    "FAILED_PRECONDITION: network ov is in use by service web: disconnect them with 'tsctl service" +
      " update --network-rm', or remove them first",
  );
  t.is(await remove('other'), 'accepted');
});

test('a network is in use while a service or one of its tasks has an address on it', async (t) => {
  const own = await withNetwork();
  const virtualAddresses = [NetworkAddress.create({ networkId: 'net1', address: '10.1.0.3' })];
  const endpoint = ServiceEndpoint.create({ virtualAddresses });
  await own.store.update((tx) => {
    tx.create('service', Service.create({ id: 's1', spec: aSpec(), endpoint }));
    const networks = [NetworkAddress.create({ networkId: 'net2', address: '10.2.0.3' })];
    tx.create('task', aTask({ serviceName: 'web', slot: 2, networks }));
  });
  const remove = (ref: string): Promise<string> =>
    refusal(own.control.removeNetwork(RemoveNetworkRequest.create({ ref }), call));
  t.regex(await remove('ov'), /is in use by service web/);
  t.regex(await remove('other'), /is in use by task web\.2/);
});

test('inspecting a network shows its tasks and services', async (t) => {
  const own = await withNetwork();
  await put(own, on([{ network: 'ov' }]));
  const address = NetworkAddress.create({ networkId: 'net1', address: '10.1.0.5' });
  await own.store.update((tx) =>
    tx.create('task', aTask({ nodeId: 'n1', serviceName: 'web', slot: 1, networks: [address] })),
  );
  const answer = await own.control.getNetwork(GetNetworkRequest.create({ ref: 'ov' }), call);
  t.like(answer.endpoints, [{ taskId: 't1', nodeId: 'n1', serviceName: 'web', address }]);
  t.is(answer.serviceIds.length, 1);
});

const refusedDefaults: readonly (readonly [Partial<NetworkDefaults>, string])[] = [
  [
    { addressPools: ['10.0.0.1/8'] },
    'invalid --default-addr-pool "10.0.0.1/8": use a subnet such as 10.0.0.0/8',
  ],
  [{ addressPools: ['fd00::/48'] }, '--default-addr-pool fd00::/48 is an IPv6 subnet'],
  [
    { addressPools: ['10.0.0.0/8', '10.9.0.0/16'] },
    '--default-addr-pool 10.9.0.0/16 overlaps 10.0.0.0/8',
  ],
  [
    { addressPools: ['10.0.0.0/26'] },
    '--default-addr-pool-mask-length 24 is shorter than the prefix of pool 10.0.0.0/26',
  ],
  [{ addressPools: ['10.0.0.0/8'], subnetLength: 29 }, 'splits 10.0.0.0/8 into too many subnets'],
  [{ subnetLength: 30 }, '--default-addr-pool-mask-length is 30: use a whole number from 8 to 29'],
  [
    { dataPathPort: 24_791 },
    '--data-path-port 24791 is reserved for encrypted networks: choose another',
  ],
  [{ dataPathPort: 80 }, '--data-path-port is 80: use a whole number from 1024 to 49151'],
];

for (const [defaults, text] of refusedDefaults) {
  test(`a cluster cannot be created with ${text}`, (t) => {
    const networks = NetworkDefaults.create(defaults);
    const error = t.throws(() => checkedClusterSpec(ClusterSpec.create({ networks })));
    t.true(error.message.includes(text), error.message);
  });
}

test('address pools cannot be changed after the cluster was created', async (t) => {
  const own = await makeTestControl();
  const { cluster } = await own.control.getCluster({}, call);
  const networks = NetworkDefaults.create({ addressPools: ['10.20.0.0/16'] });
  const spec = cluster?.spec && { ...cluster.spec, networks };
  const request = UpdateClusterRequest.create({ version: cluster?.meta?.version ?? 0, spec });
  t.regex(
    await refusal(own.control.updateCluster(request, call)),
    /^FAILED_PRECONDITION: the address pools and the data path port cannot be changed/,
  );
});

test('a port map is refused while an older node has a task on the network', async (t) => {
  const own = await withNetwork();
  const networks = [NetworkAddress.create({ networkId: 'net1', address: '10.1.0.7' })];
  await own.store.update((tx) => tx.create('task', aTask({ id: 't1', nodeId: 'n1', networks })));
  t.regex(
    await put(own, named('', '80:81')),
    /^FAILED_PRECONDITION: .* network ov on node host1: update/,
  );
  await own.store.update((tx) => {
    const description = NodeDescription.create({ storeVersion: 5 });
    for (const node of tx.list('node')) tx.update('node', { ...node, description });
  });
  t.is(await put(own, named('', '80:81')), 'accepted');
});
