import test from 'ava';
import type { ExecutionContext } from 'ava';
import fc from 'fast-check';
import {
  Endpoint,
  HostAddresses,
  Network,
  NetworkAllocation,
  NetworkChanges,
  NetworkHost,
  NetworkService,
  NetworkSpec,
  PortConfig,
  Protocol,
  SubnetConfig,
} from '#proto';
import { Expression, NetworkPolicy, PolicyPeer, PolicyRule, PolicyRules } from '#proto';
import { parseDnsName } from '#spec/service/syntax/names';
import { LoadBalancerRules } from '#agent/network/load-balancer/load-balancer-rules';
import type { TableChange } from '#agent/network/load-balancer/table-contents';
import { LiveNetworkView } from '#agent/network/view/view';
import { applied } from '#test/_support/load-balancer-table';
import { tornReads } from '#test/_support/torn-reads';

const network = (n: number, isIsolated = false) =>
  Network.create({
    id: `n${n}`,
    spec: NetworkSpec.create({ name: `net${n}`, isIsolated }),
    allocation: NetworkAllocation.create({
      vni: 4096 + n,
      subnets: [
        SubnetConfig.create({ subnet: `10.0.${n}.0/24`, gateway: `10.0.${n}.1` }),
        SubnetConfig.create({ subnet: `fd10:0:0:${n}::/64`, gateway: `fd10:0:0:${n}::1` }),
      ],
    }),
  });
const host = (n: number, node: number) =>
  NetworkHost.create({
    networkId: `n${n}`,
    nodeId: `node${node}`,
    dataPathAddress: `192.168.0.${node}`,
    addresses: HostAddresses.create({ address: `10.0.${n}.${200 + node}` }),
  });
const endpoint = (n: number, service: number, task: number, init: Partial<Endpoint> = {}) =>
  Endpoint.create({
    networkId: `n${n}`,
    taskId: `t${task}`,
    nodeId: `node${task % 3}`,
    serviceId: `s${service}`,
    address: `10.0.${n}.${20 + task}`,
    addressV6: `fd10:0:0:${n}::${20 + task}`,
    isServing: true,
    ...init,
  });
const service = (n: number, id: number, init: Partial<NetworkService> = {}) =>
  NetworkService.create({
    networkId: `n${n}`,
    serviceId: `s${id}`,
    name: `service${id}`,
    address: `10.0.${n}.${2 + id}`,
    addressV6: `fd10:0:0:${n}::${2 + id}`,
    ...init,
  });

const byText = (a: unknown, b: unknown) => (String(a) < String(b) ? -1 : 1);

class World {
  readonly rules = new LoadBalancerRules('node1');
  readonly view = new LiveNetworkView();
  table: ReturnType<typeof applied>;
  /** Lookups that found nothing because a packet arrived between two transactions. */
  readonly torn: string[] = [];

  constructor() {
    this.#apply(this.rules.contents.takeAll());
  }

  #apply({ steps }: TableChange): void {
    for (const step of steps) {
      const before = this.table;
      this.table = applied(before, step);
      if (before !== undefined && this.table !== undefined)
        this.torn.push(...tornReads(before, this.table));
    }
  }

  /** Applies a message; returns the number of changed elements. */
  update(init: Partial<NetworkChanges>): number {
    this.rules.apply(this.view.apply(NetworkChanges.create(init)));
    return this.flush();
  }

  flush(): number {
    const change = this.rules.contents.take();
    this.#apply(change);
    return change.elementCount;
  }

  /** Adopts the table of a previous run. */
  adopt(table: World['table']): void {
    const { elements, kinds } = table ?? { elements: new Map(), kinds: new Map() };
    this.table = table;
    this.#apply(this.rules.contents.takeDifference({ elements, kinds }));
  }

  /** A new instance that gets the whole state in one message. */
  rebuilt(): World {
    const world = new World();
    const { networks, hosts, endpoints, services } = this.view;
    world.update({
      isFull: true,
      networks: [...networks.values()],
      hosts: [...hosts.values()],
      endpoints: [...endpoints.values()],
      services: [...services.values()],
    });
    return world;
  }

  map(name: string): Record<string, string> {
    return Object.fromEntries([...(this.table?.elements.get(name) ?? [])].sort(byText));
  }

  /** Backends of a frontend, sorted; empty without any. */
  backends(kind: string, key: string): readonly string[] {
    const chain = this.map(kind)[key];
    if (chain === undefined) return [];
    const isAffine = chain.includes('_affinity_');
    const draw = isAffine ? this.map(`${kind}_draws`)[key] : chain;
    const count = Number(/_of_(\d+)$/.exec(draw ?? '')?.[1]);
    return Array.from({ length: count }, (_, i) => {
      const number = `${key} . ${i}`;
      if (!isAffine) return this.map(`${kind}_backends`)[number] ?? 'nothing';
      const mark = this.map(`${kind}_marks`)[number] ?? 'no mark';
      return this.map(`${kind}_by_mark`)[`${key} . ${mark}`] ?? 'nothing';
    }).sort();
  }
}

function small(): World {
  const world = new World();
  world.update({
    isFull: true,
    networks: [network(1)],
    hosts: [host(1, 1), host(1, 2)],
    services: [service(1, 0)],
    endpoints: [endpoint(1, 0, 1), endpoint(1, 0, 2), endpoint(1, 0, 3)],
  });
  return world;
}

test('a virtual address forwards to the serving tasks on all nodes', (t) => {
  const world = small();
  t.deepEqual(world.backends('vip4', '10.0.1.2'), ['10.0.1.21', '10.0.1.22', '10.0.1.23']);
  t.deepEqual(world.backends('vip6', 'fd10:0:0:1::2'), [
    'fd10:0:0:1::21',
    'fd10:0:0:1::22',
    'fd10:0:0:1::23',
  ]);
  t.deepEqual(world.map('gateways4'), { '10.0.1.1': '' });
  // `selves` lists only the local task, and `origins` only the other nodes.
  t.deepEqual(world.map('selves4'), { '10.0.1.21 . 10.0.1.21': '' });
  t.deepEqual(world.map('origins'), { '02:42:0a:00:01:ca': String(0x0a0001ca) });
  t.deepEqual(world.map('origin_links'), { [String(0x0a0001ca)]: '02:42:0a:00:01:ca' });
  t.deepEqual(world.map('origin_zones'), { '02:42:0a:00:01:ca': String(0x01ca) });
});

test('a draining task gets no new connections, and only a few elements change', (t) => {
  const world = small();
  const changed = world.update({ endpoints: [endpoint(1, 0, 1, { isServing: false })] });
  t.deepEqual(world.backends('vip4', '10.0.1.2'), ['10.0.1.22', '10.0.1.23']);
  // For each family: the last backend takes its number, the last number is deleted, the count changes.
  t.is(changed, 6);
  t.deepEqual(world.rules.releasedAddresses.take(), []);
  world.update({ removedEndpoints: ['n1/t1'] });
  t.deepEqual(world.rules.releasedAddresses.take(), ['10.0.1.21', 'fd10:0:0:1::21']);
  t.deepEqual(world.map('selves4'), {});
});

test('connections to a task that stays on its lost node are dropped, unless the node comes back', (t) => {
  const world = small();
  const lost = endpoint(1, 0, 1, { isServing: false, isLost: true });
  const { releasedAddresses } = world.rules;
  world.update({ endpoints: [lost] });
  const batch = releasedAddresses.take();
  t.deepEqual(batch, ['10.0.1.21', 'fd10:0:0:1::21']);
  world.update({ endpoints: [{ ...lost, isStarted: true }] });
  t.deepEqual(releasedAddresses.take(), [], 'once');
  t.true(releasedAddresses.isUnassigned(batch, '10.0.1.21'));
  world.update({ endpoints: [endpoint(1, 0, 1)] });
  t.false(releasedAddresses.isUnassigned(batch, '10.0.1.21'));
});

test('a service without a serving task rejects connections', (t) => {
  const world = small();
  world.update({ removedEndpoints: ['n1/t1', 'n1/t2', 'n1/t3'] });
  t.deepEqual(world.backends('vip4', '10.0.1.2'), []);
  t.deepEqual(world.map('idle4'), { '10.0.1.2': '' });
  world.update({ endpoints: [endpoint(1, 0, 5)] });
  t.deepEqual(world.backends('vip4', '10.0.1.2'), ['10.0.1.25']);
  t.deepEqual(world.map('idle4'), {});
  world.update({ removedServices: ['n1/s0'] });
  t.deepEqual([world.map('vip4'), world.map('vip4_backends'), world.map('idle4')], [{}, {}, {}]);
});

test('a published port forwards to the target port, on one or all addresses of the host', (t) => {
  const world = small();
  const port = (init: Partial<PortConfig>) => PortConfig.create({ targetPort: 80, ...init });
  const ports = [
    port({ publishedPort: 8080 }),
    port({ publishedPort: 53, protocol: Protocol.UDP, hostIp: '192.168.0.1' }),
    port({ publishedPort: 9, protocol: Protocol.SCTP, hostIp: '::' }),
    port({ publishedPort: 0 }),
  ];
  world.update({ services: [service(1, 0, { ports })] });
  const addresses = ['10.0.1.21', '10.0.1.22', '10.0.1.23'];
  t.deepEqual(world.backends('port4', '6 . 8080'), addresses);
  t.is(world.backends('port6', '6 . 8080').length, 3);
  t.is(world.map('port4_targets')['6 . 8080'], '80');
  t.deepEqual(world.backends('address_port4', '192.168.0.1 . 17 . 53'), addresses);
  t.deepEqual(world.backends('port4', '17 . 53'), []);
  t.deepEqual(world.backends('port4', '132 . 9'), []);
  t.is(world.backends('port6', '132 . 9').length, 3);
  // A host process keeps its port.
  world.rules.setHostOwnedPorts(new Set(['6 . 8080']), new Set(['17 . 53']));
  world.flush();
  t.deepEqual(world.backends('port4', '6 . 8080'), []);
  t.deepEqual(world.map('kept'), { '17 . 53': '' });
  world.rules.setHostOwnedPorts(new Set(), new Set());
  world.flush();
  t.deepEqual(world.backends('port4', '6 . 8080'), addresses);
});

test('when two services have the same port for a moment, the first keeps it until it is released', (t) => {
  const world = small();
  const ports = [PortConfig.create({ publishedPort: 80, targetPort: 80 })];
  world.update({ services: [service(1, 0, { ports })] });
  world.update({ services: [service(1, 1, { ports })], endpoints: [endpoint(1, 1, 9)] });
  t.is(world.backends('port4', '6 . 80').length, 3);
  world.update({ removedServices: ['n1/s0'] });
  t.deepEqual(world.backends('port4', '6 . 80'), ['10.0.1.29']);
  world.update({ removedServices: ['n1/s1'] });
  t.deepEqual(world.backends('port4', '6 . 80'), []);
});

test('session affinity uses marks that do not change when other backends do', (t) => {
  const world = small();
  world.update({ services: [service(1, 0, { sessionAffinitySeconds: 60 })] });
  t.deepEqual(world.backends('vip4', '10.0.1.2'), ['10.0.1.21', '10.0.1.22', '10.0.1.23']);
  const before = world.map('vip4_by_mark');
  world.update({ endpoints: [endpoint(1, 0, 2, { isServing: false })] });
  t.deepEqual(world.backends('vip4', '10.0.1.2'), ['10.0.1.21', '10.0.1.23']);
  const mark = `10.0.1.2 . ${0x0a000116}`;
  const { [mark]: gone, ...others } = before;
  t.is(gone, '10.0.1.22');
  t.deepEqual(world.map('vip4_by_mark'), others);
  t.is(world.map('vip4')['10.0.1.2'], 'goto vip4_affinity_10_0_1_2_60s');
  world.update({ services: [service(1, 0, { sessionAffinitySeconds: 5 })] });
  t.is(world.map('vip4')['10.0.1.2'], 'goto vip4_affinity_10_0_1_2_5s');
  world.update({ services: [service(1, 0)] });
  const left = [...(world.table?.kinds.keys() ?? [])].filter((name) =>
    /affinity|callers/.test(name),
  );
  t.deepEqual(left, []);
});

test('on an isolated network only allowed services reach the tasks of this node', (t) => {
  const world = new World();
  world.update({
    isFull: true,
    networks: [network(1, true)],
    services: [service(1, 0, { allowFromIds: ['s1'] }), service(1, 1), service(1, 2)],
    endpoints: [
      endpoint(1, 0, 1),
      endpoint(1, 0, 2),
      endpoint(1, 1, 3, { isServing: false }),
      endpoint(1, 2, 5),
    ],
  });
  t.deepEqual(world.map('guarded4'), { '10.0.1.21': 'goto guard4_n1_s0' });
  const allowed = () => Object.keys(world.map('allowed4_n1_s0'));
  t.deepEqual(allowed(), ['10.0.1.21', '10.0.1.22', '10.0.1.23']);
  // One more task of an allowed service: one element of each family, and its entry in the pool.
  world.update({ endpoints: [endpoint(1, 1, 6)] });
  t.deepEqual(allowed(), ['10.0.1.21', '10.0.1.22', '10.0.1.23', '10.0.1.26']);
  world.update({ services: [service(1, 0)] });
  t.deepEqual(allowed(), ['10.0.1.21', '10.0.1.22']);
  world.update({ networks: [network(1, false)] });
  t.deepEqual(world.map('guarded4'), {});
  t.false(world.table?.kinds.has('allowed4_n1_s0'));
});

test('an isolated service is guarded on a network that is not, and its neighbours are not', (t) => {
  const world = new World();
  const isolated = service(1, 0, { isIsolated: true, allowFromIds: ['s1'] });
  world.update({
    isFull: true,
    networks: [network(1)],
    services: [isolated, service(1, 1), service(1, 2)],
    endpoints: [endpoint(1, 0, 1), endpoint(1, 1, 3), endpoint(1, 2, 5), endpoint(1, 2, 9)],
  });
  t.deepEqual(world.map('guarded4'), { '10.0.1.21': 'goto guard4_n1_s0' });
  t.deepEqual(Object.keys(world.map('allowed4_n1_s0')), ['10.0.1.21', '10.0.1.23']);
  world.update({ services: [{ ...isolated, isIsolated: false }] });
  t.deepEqual(world.map('guarded4'), {});
});

test('on the ingress network the tasks of this node are reached at published ports only', (t) => {
  const world = new World();
  const port = (publishedPort: number, targetPort: number, protocol: Protocol = Protocol.TCP) =>
    PortConfig.create({ publishedPort, targetPort, protocol });
  world.update({
    isFull: true,
    networks: [{ ...network(1), isIngress: true }],
    services: [service(1, 0, { ports: [port(80, 8000), port(53, 5300, Protocol.UDP)] })],
    endpoints: [endpoint(1, 0, 1), endpoint(1, 0, 2)],
  });
  const open = () => Object.keys(world.map('open4'));
  t.deepEqual(world.map('guarded4'), { '10.0.1.21': 'goto published_only' });
  t.deepEqual(world.map('guarded6'), { 'fd10:0:0:1::21': 'goto published_only' });
  t.deepEqual(open(), ['10.0.1.21 . 17 . 5300', '10.0.1.21 . 6 . 8000']);
  // A port with mode=host is forwarded there as well, and may have the same number.
  world.rules.setHostPorts('t1', ['10.0.1.21'], [port(81, 8000), port(82, 8001)]);
  world.flush();
  t.deepEqual(open(), ['10.0.1.21 . 17 . 5300', '10.0.1.21 . 6 . 8000', '10.0.1.21 . 6 . 8001']);
  world.update({ services: [service(1, 0, { ports: [port(53, 5300, Protocol.UDP)] })] });
  t.deepEqual(open(), ['10.0.1.21 . 17 . 5300', '10.0.1.21 . 6 . 8000', '10.0.1.21 . 6 . 8001']);
  world.rules.setHostPorts('t1', [], []);
  world.flush();
  t.deepEqual(open(), ['10.0.1.21 . 17 . 5300']);
  world.update({ removedEndpoints: ['n1/t1'] });
  t.deepEqual([open(), world.map('guarded4')], [[], {}]);
});

test('routed ports are open to the nodes only, and only while they are routed', (t) => {
  const world = new World();
  world.update({
    isFull: true,
    networks: [{ ...network(1), isIngress: true }, network(2)],
    hosts: [host(1, 1), host(1, 2), host(2, 2)],
    services: [service(1, 0, { routedPorts: [8080] })],
    endpoints: [endpoint(1, 0, 1), endpoint(1, 0, 2)],
  });
  const keys = (name: string) => Object.keys(world.map(name));
  t.deepEqual(world.map('guarded4'), { '10.0.1.21': 'goto from_proxies4' });
  t.deepEqual([keys('routed4'), keys('open4')], [['10.0.1.21 . 6 . 8080'], []]);
  world.update({ hosts: [host(1, 3)], removedHosts: ['n1/node2'] });
  t.deepEqual(keys('nodes4'), ['10.0.1.201', '10.0.1.203']);
  world.update({ services: [service(1, 0)] });
  t.deepEqual(world.map('guarded4'), { '10.0.1.21': 'goto published_only' });
  t.deepEqual([keys('routed4'), keys('nodes4')], [[], []]);
  world.update({ services: [service(1, 0, { routedPorts: [81] })] });
  t.deepEqual(world.map('guarded4'), { '10.0.1.21': 'goto from_proxies4' });
  world.update({ services: [service(1, 0, { routedPorts: [82], formerRoutedPorts: [81] })] });
  t.deepEqual(keys('routed4'), ['10.0.1.21 . 6 . 81', '10.0.1.21 . 6 . 82']);
});

test('a host port is forwarded in the address families that port and task share', (t) => {
  const world = small();
  const ports = [
    PortConfig.create({ publishedPort: 80, targetPort: 8000 }),
    PortConfig.create({ publishedPort: 81, targetPort: 8001, hostIp: '192.168.0.1' }),
  ];
  world.rules.setHostPorts('t1', ['10.0.1.21', 'fd10:0:0:1::21'], ports);
  world.flush();
  t.deepEqual(world.map('host_port4'), { '6 . 80': '10.0.1.21 . 8000' });
  t.deepEqual(world.map('host_port6'), { '6 . 80': 'fd10:0:0:1::21 . 8000' });
  t.deepEqual(world.map('address_host_port4'), { '192.168.0.1 . 6 . 81': '10.0.1.21 . 8001' });
  world.rules.setHostPorts('t1', [], []);
  world.flush();
  t.deepEqual([world.map('host_port4'), world.map('address_host_port4')], [{}, {}]);
});

function admitting(namespace: string): NetworkPolicy {
  const labels = [Expression.create({ key: 'io.kubernetes.namespace', values: [namespace] })];
  const rules = [PolicyRule.create({ peers: [PolicyPeer.create({ labels })] })];
  return NetworkPolicy.create({ ingress: PolicyRules.create({ rules }) });
}

const nameForSlot = (n: number, id: number, slot: number) => ({
  dnsNames: [parseDnsName('', `name=one,slot=${slot}`)],
  nameAddresses: [
    { name: 'one', networkId: `n${n}`, address: `10.0.${n}.${10 + id}`, addressV6: '' },
  ],
});

test('the virtual IP of a name with a slot follows the task in that slot', (t) => {
  const world = new World();
  const inSlot = (task: number, slot: number) => endpoint(1, 0, task, { slot });
  const endpoints = [inSlot(1, 1), inSlot(2, 2)];
  world.update({
    networks: [network(1)],
    services: [service(1, 0, nameForSlot(1, 0, 2))],
    endpoints,
  });
  t.deepEqual(world.backends('vip4', '10.0.1.10'), ['10.0.1.22']);
  world.update({ removedEndpoints: ['n1/t2'] });
  t.deepEqual(Object.keys(world.map('idle4')), ['10.0.1.10']);
  world.update({ endpoints: [inSlot(3, 2)] });
  t.deepEqual(world.backends('vip4', '10.0.1.10'), ['10.0.1.23']);
});

test('a policy stops admitting an address that has passed to another task', (t) => {
  const world = new World();
  const within = (id: number, namespace: string, networkPolicies: readonly NetworkPolicy[] = []) =>
    service(1, id, { labels: { 'io.kubernetes.namespace': namespace }, networkPolicies });
  const admitted = () =>
    [...(world.table?.elements ?? [])].flatMap(([name, keys]) =>
      name.startsWith('peers4') ? [...keys.keys()] : [],
    );
  const services = [within(0, 'b', [admitting('a')]), within(1, 'a'), within(2, 'b')];
  world.update({
    networks: [network(1)],
    services,
    endpoints: [endpoint(1, 0, 1), endpoint(1, 1, 2)],
  });
  t.deepEqual(admitted(), ['10.0.1.22']);
  const heir = (id: number, task: number) => endpoint(1, id, task, { address: '10.0.1.22' });
  world.update({ removedEndpoints: ['n1/t2'], endpoints: [heir(1, 3)] });
  t.deepEqual(admitted(), ['10.0.1.22']);
  world.update({ removedEndpoints: ['n1/t3'], endpoints: [heir(2, 5)] });
  t.deepEqual(admitted(), []);
});

const services = 3;
const tasks = 12;
const message = fc.oneof(
  { weight: 24, arbitrary: fc.tuple(fc.nat(1), fc.nat(tasks - 1), fc.boolean()).map(toEndpoint) },
  {
    weight: 8,
    arbitrary: fc.tuple(fc.nat(1), fc.nat(tasks - 1)).map(([n, task]) => ({
      removedEndpoints: [`n${n}/t${task}`],
    })),
  },
  {
    weight: 12,
    arbitrary: fc
      .record({
        n: fc.nat(1),
        id: fc.nat(services - 1),
        hasPort: fc.boolean(),
        affinity: fc.constantFrom(0, 0, 60),
        from: fc.subarray(['s0', 's1', 's2', 's3']),
        hasVip: fc.boolean(),
        isIsolated: fc.boolean(),
        label: fc.constantFrom('a', 'b'),
        admitted: fc.subarray(['a', 'b']),
        slot: fc.nat(2),
      })
      .map(({ n, id, hasPort, affinity, from, hasVip, isIsolated, label, admitted, slot }) => ({
        services: [
          service(n, id, {
            ...(hasVip ? {} : { address: '', addressV6: '' }),
            ports: hasPort
              ? [PortConfig.create({ publishedPort: 8000 + n * services + id, targetPort: 80 })]
              : [],
            sessionAffinitySeconds: affinity,
            allowFromIds: from,
            isIsolated,
            labels: { 'io.kubernetes.namespace': label },
            networkPolicies: admitted.map(admitting),
            ...(slot === 0 ? {} : nameForSlot(n, id, slot)),
          }),
        ],
      })),
  },
  fc
    .tuple(fc.nat(1), fc.nat(services - 1))
    .map(([n, id]) => ({ removedServices: [`n${n}/s${id}`] })),
  fc
    .tuple(fc.nat(1), fc.boolean())
    .map(([n, isIsolated]) => ({ networks: [network(n, isIsolated)] })),
  fc.nat(1).map((n) => ({ removedNetworkIds: [`n${n}`] })),
  fc.tuple(fc.nat(1), fc.nat(3)).map(([n, node]) => ({ hosts: [host(n, node)] })),
  fc.tuple(fc.nat(1), fc.nat(3)).map(([n, node]) => ({ removedHosts: [`n${n}/node${node}`] })),
);

function toEndpoint([n, task, isServing]: readonly [number, number, boolean]) {
  return { endpoints: [endpoint(n, task % services, task, { isServing, slot: 1 + (task % 2) })] };
}

/** The table without the order of backends, and without chains that are kept for later. */
function essence(world: World): unknown {
  const elements = [...(world.table?.elements ?? [])].flatMap(([name, keys]) => {
    const entries = [...keys].map(([key, value]) => {
      const isNumbered = /_(?:backends|marks)$/.test(name);
      return isNumbered ? `${key.replace(/ \. \d+$/, '')} : ${value}` : `${key} : ${value}`;
    });
    return entries.length === 0 ? [] : [[name, entries.sort()]];
  });
  const kinds = [...(world.table?.kinds.keys() ?? [])].filter((name) => !/_of_\d+$/.test(name));
  return { elements: elements.sort(byText), kinds: kinds.sort() };
}

/** The assertion's own comparison is slow. */
function same(t: ExecutionContext, a: World, b: World): void {
  if (JSON.stringify(essence(a)) !== JSON.stringify(essence(b)))
    t.deepEqual(essence(a), essence(b));
}

/** Backends of each frontend must be numbered from 0 without gaps. Returns violations. */
function gaps(world: World): readonly string[] {
  return ['vip4', 'vip6', 'port4', 'port6'].flatMap((kind) =>
    Object.keys(world.map(kind)).flatMap((key) =>
      world.backends(kind, key).filter((target) => target === 'nothing'),
    ),
  );
}

test('the table does not depend on the order of changes', (t) => {
  fc.assert(
    fc.property(
      fc.array(message, { minLength: 20, maxLength: 120, size: 'max' }),
      fc.nat(4),
      (messages, batch) => {
        const world = new World();
        for (const [i, changes] of messages.entries()) {
          world.rules.apply(world.view.apply(NetworkChanges.create(changes)));
          if (i % (batch + 1) === 0) world.flush();
        }
        world.flush();
        const fresh = world.rebuilt();
        same(t, world, fresh);
        t.deepEqual(gaps(world), []);
        // A table adopted by a new instance ends up the same.
        fresh.adopt(world.table);
        same(t, fresh, world);
        t.deepEqual(gaps(fresh), []);
        t.deepEqual([...world.torn, ...fresh.torn], []);
      },
    ),
    { numRuns: 100 },
  );
});
