/** DNS answers to tasks, based on the network state of their node. */
import test from 'ava';
import fc from 'fast-check';
import {
  Endpoint,
  EndpointMode,
  HostAddresses,
  Network,
  NetworkAllocation,
  NetworkChanges,
  NetworkHost,
  NetworkService,
  NetworkSpec,
  SubnetConfig,
} from '#proto';
import { LiveNetworkView } from '#agent/network/view/view';
import { decide } from '#agent/network/dns/decide';
import { MessageReader, framed } from '#agent/network/dns/frames';
import { NameTable, ttlSeconds } from '#agent/network/dns/name-table';
import { resolversIn } from '#agent/network/dns/resolvers';
import { parseDnsName, parseMappedPort } from '#spec/service/syntax/names';
import { ask, read } from '#test/_support/dns';
import type { Asked, Read } from '#test/_support/dns';

const aNetwork = (id: string, gateway: string, init: Partial<NetworkSpec> = {}): Network =>
  Network.create({
    id,
    spec: NetworkSpec.create({ name: id, ...init }),
    allocation: NetworkAllocation.create({ subnets: [SubnetConfig.create({ gateway })] }),
  });

const task = (
  networkId: string,
  taskId: string,
  address: string,
  init: Partial<Endpoint> = {},
): Endpoint =>
  Endpoint.create({
    networkId,
    taskId,
    address,
    serviceId: 'web',
    nodeId: 'n2',
    isServing: true,
    ...init,
  });

const service = (networkId: string, id: string, init: Partial<NetworkService> = {}) =>
  NetworkService.create({ networkId, serviceId: id, name: id, ...init });

class World {
  readonly view = new LiveNetworkView();
  readonly table = new NameTable('n1');

  constructor(changes: Partial<NetworkChanges> = {}) {
    this.change({ isFull: true, ...changes });
  }

  change(changes: Partial<NetworkChanges>): void {
    this.table.apply(this.view.apply(NetworkChanges.create(changes)));
  }

  /** The answer, or the decision kind when there is no answer. */
  ask(name: string, type = 'A', asked: Asked = {}, source = '10.0.0.9'): Read | string {
    const decision = decide(ask(name, type, asked), source, true, this.table);
    return decision.kind === 'answer' ? read(decision.message) : decision.kind;
  }

  records(name: string, type = 'A', source = '10.0.0.9'): readonly string[] | string {
    const answer = this.ask(name, type, {}, source);
    return typeof answer === 'string' ? answer : answer.records;
  }
}

/** The client 10.0.0.9 is a task on this node in network front; service web has three tasks. */
const front = (): World =>
  new World({
    networks: [aNetwork('front', '10.0.0.1'), aNetwork('back', '10.0.1.1')],
    services: [
      service('front', 'web', {
        address: '10.0.0.2',
        addressV6: 'fd00::2',
        aliases: ['WWW', 'proxy'],
      }),
      service('front', 'db', { mode: EndpointMode.DNSRR }),
      service('back', 'hidden', { address: '10.0.1.2' }),
    ],
    endpoints: [
      task('front', 'w1', '10.0.0.11', { slot: 1, addressV6: 'fd00::11' }),
      task('front', 'w2', '10.0.0.12', { slot: 2 }),
      task('front', 'w3', '10.0.0.13', { slot: 3, isServing: false }),
      task('front', 'd1', '10.0.0.21', { serviceId: 'db', slot: 1 }),
      task('front', 'd2', '10.0.0.22', { serviceId: 'db', slot: 2 }),
      task('front', 'me', '10.0.0.9', { serviceId: 'client', nodeId: 'n1' }),
    ],
  });

test('a service name resolves to the virtual address, also by alias and in any case', (t) => {
  const world = front();
  for (const name of ['web', 'WEB', 'wWw', 'proxy'])
    t.deepEqual(world.records(name), ['A 10.0.0.2']);
  t.deepEqual(world.records('web', 'AAAA'), ['AAAA fd00:0000:0000:0000:0000:0000:0000:0002']);
});

test('the tasks of a service are found by an alias with dots', (t) => {
  const world = front();
  const aliases = ['web.example.com'];
  world.change({ services: [service('front', 'web', { address: '10.0.0.2', aliases })] });
  t.deepEqual(world.records('web.example.com'), ['A 10.0.0.2']);
  t.deepEqual(world.records('tasks.web.example.com'), ['A 10.0.0.11', 'A 10.0.0.12']);
  t.deepEqual(world.records('2.web.example.com'), ['A 10.0.0.12']);
  t.is(world.records('3.example.com'), 'forward');
});

test('an answer repeats the original question, is authoritative and has a short TTL', (t) => {
  const answer = front().ask('WeB', 'A', { id: 77 });
  t.like(answer, { id: 77, code: 0, isAuthoritative: true, question: 'WeB', isRecursive: true });
  t.deepEqual((answer as Read).ttls, [ttlSeconds]);
  t.true(ttlSeconds <= 5);
});

test('tasks.NAME resolves to all serving tasks, SLOT.NAME to one of them', (t) => {
  const world = front();
  t.deepEqual(world.records('tasks.web'), ['A 10.0.0.11', 'A 10.0.0.12']);
  t.deepEqual(world.records('tasks.www'), ['A 10.0.0.11', 'A 10.0.0.12']);
  t.deepEqual(world.records('2.web'), ['A 10.0.0.12']);
  t.deepEqual(world.records('1.web', 'ANY').length, 2);
});

test('a service without a virtual address resolves to its tasks', (t) => {
  t.deepEqual(front().records('db'), ['A 10.0.0.21', 'A 10.0.0.22']);
});

test('NXDOMAIN and empty answers are distinguished, and both can be cached', (t) => {
  const world = front();
  const none = { records: [], authorities: ['SOA'], isAuthoritative: true };
  t.like(world.ask('3.web'), { code: 3, ...none }, 'it does not serve');
  t.like(world.ask('9.web'), { code: 3, ...none });
  t.like(world.ask('db', 'AAAA'), { code: 0, ...none });
  t.like(world.ask('web', 'MX'), { code: 0, ...none });
  t.deepEqual((world.ask('9.web') as Read).ttls, [ttlSeconds]);
});

test('the name of a service without tasks exists but has no addresses', (t) => {
  const world = front();
  world.change({ removedEndpoints: ['front/d1', 'front/d2'] });
  t.like(world.ask('db'), { code: 0, records: [] });
  t.like(world.ask('tasks.db'), { code: 0, records: [] });
});

test('other names are forwarded', (t) => {
  const world = front();
  for (const name of ['example.com', 'tasks.example.com', 'a.web', 'tasks.nosuch', 'nosuch', ''])
    t.is(world.ask(name), 'forward');
});

test('a task can resolve names of its own networks only', (t) => {
  const world = front();
  t.is(world.ask('hidden'), 'forward');
  world.change({
    endpoints: [task('back', 'me', '10.0.1.9', { serviceId: 'client', nodeId: 'n1' })],
  });
  t.deepEqual(world.records('hidden'), ['A 10.0.1.2']);
  t.deepEqual(world.records('web', 'A', '10.0.1.9'), ['A 10.0.0.2'], 'by whichever address');
  world.change({ removedEndpoints: ['back/me'] });
  t.is(world.ask('hidden'), 'forward');
});

test('unknown clients are refused; the host itself can resolve names of the network it asks from', (t) => {
  const world = front();
  t.like(world.ask('web', 'A', {}, '192.0.2.7'), { code: 5, records: [] });
  t.like(world.ask('web', 'A', {}, '10.0.0.11'), { code: 5 }, 'a task of another node');
  t.deepEqual(world.records('web', 'A', '10.0.0.1'), ['A 10.0.0.2']);
  const addresses = HostAddresses.create({ address: '10.0.1.3' });
  world.change({ hosts: [NetworkHost.create({ networkId: 'back', nodeId: 'n1', addresses })] });
  t.deepEqual(world.records('hidden', 'A', '10.0.1.3'), ['A 10.0.1.2']);
  t.is(world.ask('web', 'A', {}, '10.0.1.3'), 'forward');
});

test('an IPv6 client is recognized in any notation of its address', (t) => {
  const world = front();
  world.change({
    endpoints: [task('front', 'me', '10.0.0.9', { nodeId: 'n1', addressV6: 'fd00:0:0::0009' })],
  });
  t.deepEqual(world.records('web', 'A', 'fd00::9%br0'), ['A 10.0.0.2']);
});

test('no name resolves to a task that has stopped serving', (t) => {
  const world = front();
  world.change({
    endpoints: [task('front', 'd1', '10.0.0.21', { serviceId: 'db', slot: 1, isServing: false })],
  });
  t.deepEqual(world.records('db'), ['A 10.0.0.22']);
  t.like(world.ask('1.db'), { code: 3 });
  t.is(world.ask('21.0.0.10.in-addr.arpa', 'PTR'), 'forward');
  world.change({ removedEndpoints: ['front/d2'] });
  t.deepEqual(world.records('tasks.db'), []);
});

test('while no task is healthy, task names resolve to all started tasks', (t) => {
  const unhealthy = { serviceId: 'db', isServing: false, isStarted: true };
  const db = [1, 2, 3].map((slot) =>
    task('front', `d${slot}`, `10.0.0.2${slot}`, { ...unhealthy, slot, isStarted: slot < 3 }),
  );
  const world = front();
  world.change({ endpoints: db });
  for (const name of ['db', 'tasks.db'])
    t.deepEqual(world.records(name), ['A 10.0.0.21', 'A 10.0.0.22'], name);
  t.deepEqual(world.records('2.db'), ['A 10.0.0.22']);
  t.like(world.ask('3.db'), { code: 3 });
  t.is(world.ask('21.0.0.10.in-addr.arpa', 'PTR'), 'forward', 'they serve no clients');
  world.change({ endpoints: [task('front', 'd1', '10.0.0.21', { serviceId: 'db', slot: 1 })] });
  for (const name of ['db', 'tasks.db']) t.deepEqual(world.records(name), ['A 10.0.0.21'], name);
  t.deepEqual(world.records('2.db'), ['A 10.0.0.22'], 'the name of a slot means no other task');
  const next = task('front', 'next', '10.0.0.31', { ...unhealthy, slot: 1 });
  world.change({ endpoints: [next] });
  t.deepEqual(world.records('1.db'), ['A 10.0.0.21'], 'until its successor is healthy');
});

test('a starting task resolves its service name and its slot name to itself', (t) => {
  const mine = { serviceId: 'db', nodeId: 'n1', slot: 1, isServing: false };
  const world = new World({
    networks: [aNetwork('front', '10.0.0.1')],
    services: [
      service('front', 'db', { address: '10.0.0.2', aliases: ['sql', 'data'] }),
      service('front', 'other', { address: '10.0.0.3', aliases: ['data'] }),
    ],
    endpoints: [task('front', 'me', '10.0.0.9', { ...mine, addressV6: 'fd00::9' })],
  });
  for (const name of ['db', 'sql', '1.db']) t.deepEqual(world.records(name), ['A 10.0.0.9'], name);
  t.deepEqual(world.records('db', 'AAAA'), ['AAAA fd00:0000:0000:0000:0000:0000:0000:0009']);
  t.deepEqual(world.records('data'), ['A 10.0.0.2', 'A 10.0.0.3'], 'a shared name');
  t.deepEqual(world.records('tasks.db'), [], 'only those that serve');
  const next = task('front', 'next', '10.0.0.10', { serviceId: 'db', slot: 1 });
  world.change({ endpoints: [next] });
  t.deepEqual(world.records('db'), ['A 10.0.0.9'], 'the task that it replaces is not meant');
  world.change({ endpoints: [{ ...next, slot: 2, isServing: false }] });
  t.deepEqual(world.records('db'), ['A 10.0.0.2'], 'a service of several');
  t.deepEqual(world.records('1.db'), ['A 10.0.0.9']);
  t.like(world.ask('2.db'), { code: 3 });
});

test('reverse lookups return the service name', (t) => {
  const world = front();
  t.deepEqual(world.records('12.0.0.10.in-addr.arpa', 'PTR'), ['PTR 2.web']);
  t.deepEqual(world.records('2.0.0.10.IN-ADDR.arpa', 'PTR'), ['PTR web']);
  const nibbles = `1.1.${'0.'.repeat(26)}0.0.d.f.ip6.arpa`;
  t.deepEqual(world.records(nibbles, 'PTR'), ['PTR 1.web']);
  t.is(world.ask('2.1.0.10.in-addr.arpa', 'PTR'), 'forward', 'on a network of others');
  t.is(world.ask('300.0.0.10.in-addr.arpa', 'PTR'), 'forward');
});

test('two services can share an alias; the order of addresses rotates', (t) => {
  const world = front();
  world.change({
    services: [service('front', 'db', { mode: EndpointMode.DNSRR, aliases: ['www'] })],
  });
  t.deepEqual(world.records('www'), ['A 10.0.0.2', 'A 10.0.0.21', 'A 10.0.0.22']);
  const first = (): number => {
    const decision = decide(ask('db', 'A'), '10.0.0.9', true, world.table);
    return decision.kind === 'answer' ? (decision.message.at(-17) ?? 0) : 0;
  };
  t.deepEqual(
    [first(), first()].toSorted((a, b) => a - b),
    [21, 22],
  );
});

test('names are removed with their service and with their network', (t) => {
  const world = front();
  world.change({ removedServices: ['front/web'] });
  t.is(world.ask('web'), 'forward');
  world.change({ removedNetworkIds: ['front'] });
  t.like(world.ask('db'), { code: 5 });
});

test('a task on internal networks only cannot resolve external names', (t) => {
  const world = front();
  world.change({ networks: [aNetwork('front', '10.0.0.1', { isInternal: true })] });
  t.like(world.ask('example.com'), { code: 5 });
  t.deepEqual(world.records('web'), ['A 10.0.0.2']);
});

test('the ingress network has no names', (t) => {
  const world = front();
  world.change({
    networks: [{ ...aNetwork('in', '10.0.2.1'), isIngress: true }],
    services: [service('in', 'other', { address: '10.0.2.2' })],
    endpoints: [task('in', 'me', '10.0.2.9', { nodeId: 'n1' })],
  });
  t.is(world.ask('other'), 'forward');
});

// ---- wire format

test('an answer that is too large for UDP is truncated and marked', (t) => {
  const world = front();
  const endpoints = Array.from({ length: 100 }, (_, i) =>
    task('front', `x${i}`, `10.0.0.${100 + i}`, { slot: 10 + i }),
  );
  world.change({ endpoints });
  const plain = world.ask('tasks.web') as Read;
  t.true(plain.isTruncated && plain.length <= 512 && plain.records.length > 25);
  const edns = world.ask('tasks.web', 'A', { ednsSize: 4096 }) as Read;
  t.true(edns.isTruncated && edns.length <= 1232 && edns.hasEdns && edns.records.length > 70);
  const small = world.ask('tasks.web', 'A', { ednsSize: 100 }) as Read;
  t.true(small.length <= 512 && small.length > 100);
  const decision = decide(ask('tasks.web', 'A'), '10.0.0.9', false, world.table);
  const byTcp = read(decision.kind === 'answer' ? decision.message : new Uint8Array(0));
  t.is(byTcp.records.length, 102);
  t.false(byTcp.isTruncated);
});

test('invalid queries get the matching error code', (t) => {
  const world = front();
  t.like(world.ask('web', 'A', { flags: 0x2000 }), { code: 4 });
  t.like(world.ask('web', 'A', { class: 3 }), { code: 5, question: 'web' });
  t.like(world.ask('web', 'A', { ednsSize: 1232, ednsVersion: 1 }), { code: 16, hasEdns: true });
  t.is(world.ask('web', 'A', { flags: 0x8100 }), 'drop', 'an answer');
  const twice = ask('web', 'A');
  twice.writeUInt16BE(2, 4);
  const pointing = Buffer.concat([
    ask('', 'A').subarray(0, 12),
    Buffer.from([0xc0, 12, 0, 1, 0, 1]),
  ]);
  for (const bytes of [twice, pointing, ask('web', 'A').subarray(0, -1)]) {
    const decision = decide(bytes, '10.0.0.9', true, world.table);
    t.is(decision.kind === 'answer' ? read(decision.message).code : -1, 1);
  }
});

test('arbitrary input never throws, and answers are complete messages', (t) => {
  const world = front();
  const question = fc
    .tuple(fc.constantFrom('web', 'tasks.web', 'db', 'nosuch.example'), fc.nat(300), fc.nat(5_000))
    .map(([name, type, ednsSize]) => ask(name, 'A', { type, ednsSize }));
  const broken = fc
    .tuple(question, fc.array(fc.tuple(fc.nat(60), fc.nat(255)), { maxLength: 4 }), fc.nat(60))
    .map(([bytes, changes, length]) => {
      for (const [at, value] of changes) if (at < bytes.length) bytes[at] = value;
      return bytes.subarray(0, length > 50 ? bytes.length : length);
    });
  fc.assert(
    fc.property(
      fc.oneof(fc.uint8Array({ maxLength: 600 }), broken),
      fc.boolean(),
      (bytes, isUdp) => {
        const decision = decide(bytes, '10.0.0.9', isUdp, world.table);
        if (decision.kind !== 'answer') return;
        const answer = read(decision.message);
        t.is(answer.id, (bytes[0] ?? 0) * 256 + (bytes[1] ?? 0));
        t.true(!isUdp || answer.length <= 1232);
      },
    ),
    { numRuns: 3_000, seed: 20_263 },
  );
});

test('a stream is split into the same messages regardless of chunk boundaries', (t) => {
  fc.assert(
    fc.property(
      fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 5 }),
      fc.array(fc.nat(200), { maxLength: 6 }),
      (messages, cuts) => {
        const stream = Buffer.concat(messages.map(framed));
        const places = [...new Set([0, ...cuts, stream.length])]
          .filter((place) => place <= stream.length)
          .toSorted((a, b) => a - b);
        const reader = new MessageReader();
        const got = places.flatMap((place, index) =>
          reader.read(stream.subarray(place, places[index + 1] ?? stream.length)),
        );
        t.deepEqual(
          got.map((each) => [...each]),
          messages.map((each) => [...each]),
        );
      },
    ),
    { numRuns: 300, seed: 20_264 },
  );
});

test('name servers are read from resolv.conf, without our own', (t) => {
  const text = [
    '# nameserver 192.0.2.1',
    'nameserver 10.0.0.1',
    'search example.com',
    ' nameserver\t127.0.0.53',
    'nameserver fe80::1%eth0',
    'nameserver nonsense',
    'nameserver 192.0.2.2',
    'nameserver 192.0.2.3',
  ].join('\n');
  t.deepEqual(resolversIn(text, new Set(['10.0.0.1'])), [
    '127.0.0.53',
    'fe80::1%eth0',
    '192.0.2.2',
  ]);
});

const named = (names: readonly string[], ports: readonly string[] = []) => ({
  dnsNames: names.map((text) => parseDnsName('', text)),
  portMap: ports.map((text) => parseMappedPort('', text)),
});

const dbNames = named(
  [
    'pg',
    'name=ready,type=headless,task-prefix=db',
    'name=all,type=headless-all,task-prefix=db',
    'name=plain,type=headless',
  ],
  ['sql=80:5432', 'also=80:5432', 'stats=9125/udp'],
);
const full = '.prod.svc.cluster.local';

/** In the namespace prod, db-0 serves, db-1 has started and db-2 has not. The client is 10.0.0.9. */
const prod = (): World =>
  new World({
    networks: [aNetwork('front', '10.0.0.1', { namespace: 'prod' })],
    services: [service('front', 'db', { address: '10.0.0.2', ...dbNames })],
    endpoints: [
      task('front', 'd1', '10.0.0.21', { serviceId: 'db', slot: 1, isStarted: true }),
      task('front', 'd2', '10.0.0.22', {
        serviceId: 'db',
        slot: 2,
        isStarted: true,
        isServing: false,
      }),
      task('front', 'd3', '10.0.0.23', {
        serviceId: 'db',
        slot: 3,
        isServing: false,
        nodeId: 'n1',
      }),
      task('front', 'me', '10.0.0.9', { serviceId: 'client', nodeId: 'n1' }),
    ],
  });
const missing = { code: 3, isAuthoritative: true };

test('in a namespace every name has four forms, and unknown names of the cluster stay in it', (t) => {
  const world = prod();
  for (const ending of ['', '.prod', '.prod.svc', full]) {
    for (const name of ['pg', 'db']) t.deepEqual(world.records(name + ending), ['A 10.0.0.2']);
    t.deepEqual(world.records(`db-0.ready${ending}`), ['A 10.0.0.21']);
  }
  for (const name of [`other${full}`, 'pg.dev.svc', 'pg.svc.cluster.local', `example.com${full}`])
    t.like(world.ask(name), missing, name);
  for (const name of ['pg.dev', 'other.prod', 'www.ready']) t.is(world.ask(name), 'forward', name);
  t.deepEqual(world.records('kube-dns.kube-system.svc.cluster.local'), ['A 10.0.0.1']);
  for (const name of ['web.front', 'web.front.svc.cluster.local'])
    t.is(front().ask(name), 'forward');
});

test("in a clone, the original's namespace leads to the clone, but not for its guests", (t) => {
  const network = aNetwork('front', '10.0.0.1', { namespace: 'staging' });
  const world = new World({
    networks: [{ ...network, formerNamespaces: ['prod'] }],
    services: [
      service('front', 'db', { address: '10.0.0.2', ...dbNames }),
      service('front', 'guest', { isGuest: true }),
    ],
    endpoints: [
      task('front', 'me', '10.0.0.9', { serviceId: 'client', nodeId: 'n1' }),
      task('front', 'g1', '10.0.0.8', { serviceId: 'guest', nodeId: 'n1' }),
    ],
  });
  for (const ending of ['.prod', '.prod.svc', full, '.staging.svc'])
    t.deepEqual(world.records(`pg${ending}`), ['A 10.0.0.2']);
  t.deepEqual(world.records('10-0-0-5.prod.pod.cluster.local'), ['A 10.0.0.5']);
  t.deepEqual(world.records(`pg${full}`, 'A', '10.0.0.8'), []);
  t.deepEqual(world.records('pg.staging', 'A', '10.0.0.8'), ['A 10.0.0.2']);
});

test('a headless name has the ready tasks, or all, and names them from 0', (t) => {
  const world = prod();
  t.deepEqual(world.records('ready'), ['A 10.0.0.21']);
  t.deepEqual(world.records('all'), ['A 10.0.0.21', 'A 10.0.0.22', 'A 10.0.0.23']);
  t.deepEqual(world.records('db-2.all'), ['A 10.0.0.23']);
  for (const name of ['db-2.ready', 'db-3.all']) t.like(world.ask(name), missing, name);
  t.deepEqual(world.records('db-2.ready', 'A', '10.0.0.23'), ['A 10.0.0.23'], 'its own name');
  t.deepEqual(world.records('21.0.0.10.in-addr.arpa', 'PTR'), [`PTR db-0.ready${full}`]);
  const next = task('front', 'd4', '10.0.0.24', { serviceId: 'db', slot: 1, isServing: false });
  world.change({ endpoints: [next] });
  t.deepEqual(world.records('db-0.all'), ['A 10.0.0.21'], 'not yet its successor');
  world.change({ removedEndpoints: ['front/d1'] });
  t.deepEqual(world.records('db-0.all'), ['A 10.0.0.24']);
  t.like(world.ask('ready'), missing);
  world.change({ endpoints: [{ ...next, isLost: true }] });
  t.like(world.ask('db-0.all'), missing);
  world.change({ services: [service('front', 'db', named(['pg']))] });
  t.is(world.ask('all'), 'forward');
});

test('a name for one slot has its own virtual IP and ports, or that task', (t) => {
  const world = prod();
  const names = named([
    'pg',
    'name=first,slot=1,port=sql=81:5432',
    'name=third,type=headless-all,slot=3',
  ]);
  const nameAddresses = [{ name: 'first', networkId: 'front', address: '10.0.0.7', addressV6: '' }];
  world.change({
    services: [service('front', 'db', { address: '10.0.0.2', ...names, nameAddresses })],
  });
  t.deepEqual(world.records('first'), ['A 10.0.0.7']);
  t.deepEqual(world.records('_sql._tcp.first', 'SRV'), [`SRV 81 first${full}`]);
  t.like(world.ask('_sql._tcp.pg', 'SRV'), missing);
  t.deepEqual(world.records('third'), ['A 10.0.0.23']);
  const pointer = (last: number) => world.records(`${last}.0.0.10.in-addr.arpa`, 'PTR');
  t.deepEqual(
    [2, 7, 21].flatMap(pointer),
    ['pg', 'first', '10-0-0-21.pg'].map((name) => `PTR ${name}${full}`),
  );
  t.deepEqual(world.records(`10-0-0-21.pg${full}`), ['A 10.0.0.21']);
});

test('a pod record has the address that it spells', (t) => {
  const world = prod();
  for (const ending of ['', '.cluster.local'])
    t.deepEqual(world.records(`10-0-0-21.prod.pod${ending}`), ['A 10.0.0.21']);
  t.deepEqual(world.records('fd00--1.prod.pod', 'AAAA'), [
    'AAAA fd00:0000:0000:0000:0000:0000:0000:0001',
  ]);
  for (const name of ['10-0-0-21.dev.pod', '10-0-0.prod.pod', '10-0-0-256.prod.pod'])
    t.like(world.ask(`${name}.cluster.local`), missing, name);
});

test('the only task of a service gets the virtual IP if that has other ports', (t) => {
  const world = prod();
  const own = (ports: readonly string[], name: string) => {
    world.change({
      services: [service('front', 'client', { address: '10.0.0.3', ...named(['me'], ports) })],
    });
    return world.records(name);
  };
  t.deepEqual(own(['http=80'], 'client'), ['A 10.0.0.9']);
  t.deepEqual(own(['80:8080'], 'client'), ['A 10.0.0.3']);
  t.deepEqual(own([], 'me'), ['A 10.0.0.3']);
});

test('a name of two services leaves out the one without ready tasks', (t) => {
  const world = prod();
  world.change({ services: [service('front', 'web', { address: '10.0.0.3', ...named(['pg']) })] });
  t.deepEqual(world.records('pg'), ['A 10.0.0.2']);
  world.change({ endpoints: [task('front', 'w1', '10.0.0.11')] });
  t.deepEqual(world.records('pg'), ['A 10.0.0.2', 'A 10.0.0.3']);
  world.change({ removedEndpoints: ['front/d1', 'front/w1'] });
  t.deepEqual(world.records('pg'), ['A 10.0.0.2', 'A 10.0.0.3']);
});

test("SRV records have the virtual IP's ports, or the tasks and their own ports", (t) => {
  const world = prod();
  const srv = (name: string) => world.records(name, 'SRV');
  t.deepEqual(srv('_sql._tcp.pg.prod'), [`SRV 80 pg${full}`]);
  t.deepEqual(srv('_stats._udp.db'), [`SRV 9125 db${full}`]);
  t.deepEqual(srv('pg'), [`SRV 80 pg${full}`, `SRV 9125 pg${full}`]);
  t.deepEqual(
    srv('_sql._tcp.all'),
    [0, 1, 2].map((n) => `SRV 5432 db-${n}.all${full}`),
  );
  t.deepEqual(srv('_sql._tcp.plain'), [`SRV 5432 10-0-0-21.plain${full}`]);
  t.deepEqual(world.records(`10-0-0-21.plain${full}`), ['A 10.0.0.21']);
  t.like(world.ask('_sql._udp.pg', 'SRV'), missing);
});

test('another namespace is visible only from its network, and only with its name', (t) => {
  const world = prod();
  world.change({
    networks: [aNetwork('a', '10.0.1.1', { namespace: 'dev' })],
    services: [service('a', 'dev_db', { address: '10.0.1.2', ...named(['pg', 'cache']) })],
  });
  t.like(world.ask('pg.dev.svc.cluster.local'), missing);
  world.change({
    services: [service('a', 'client', { isGuest: true })],
    endpoints: [task('a', 'me', '10.0.1.9', { serviceId: 'client', nodeId: 'n1' })],
  });
  t.deepEqual(world.records('pg.dev'), ['A 10.0.1.2']);
  t.deepEqual(world.records('pg'), ['A 10.0.0.2']);
  t.is(world.ask('cache'), 'forward');
});

test('an external name is followed within the cluster, but not in a loop or out of an internal network', (t) => {
  const world = prod();
  const names = [
    'name=a,target=b',
    `name=b,target=pg${full}`,
    'name=c,target=c',
    'name=d,target=x.test',
  ];
  world.change({ services: [service('front', 'client', named(names))] });
  t.deepEqual(world.records('a'), ['A 10.0.0.2', 'CNAME b', `CNAME pg${full}`]);
  t.like(world.ask('c'), { code: 2, records: [] });
  t.is(world.ask('d'), 'forward');
  world.change({ networks: [aNetwork('front', '10.0.0.1', { isInternal: true })] });
  t.deepEqual(world.records('d'), ['CNAME x.test']);
});
