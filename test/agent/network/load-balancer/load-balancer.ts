import test from 'ava';
import { NetworkPolicy } from '#proto';
import { deferred, seededRandom, silentLogger, silentMetrics } from '#lib';
import { LoadBalancer } from '#agent/network/load-balancer/load-balancer';
import type { ViewSource } from '#agent/network/view/consumer';
import { LiveNetworkView } from '#agent/network/view/view';
import {
  Endpoint,
  Network,
  NetworkAddress,
  NetworkAllocation,
  NetworkChanges,
  NetworkSpec,
  NetworkService,
  PortConfig,
  Protocol,
} from '#proto';
import { FakeLoadBalancerHost } from '#test/_support/load-balancer-table';
import { VirtualClock } from '#test/_support/virtual-clock';

const service = (init: Partial<NetworkService> = {}) =>
  NetworkService.create({ networkId: 'n', serviceId: 's', address: '10.0.1.2', ...init });
const task = (n: number) =>
  Endpoint.create({
    networkId: 'n',
    serviceId: 's',
    taskId: `t${n}`,
    nodeId: 'here',
    address: `10.0.1.${10 + n}`,
    isServing: true,
  });

class Instance {
  readonly view = new LiveNetworkView();
  readonly loadBalancer: LoadBalancer;

  constructor(clock: VirtualClock, host: FakeLoadBalancerHost) {
    this.loadBalancer = new LoadBalancer({
      nodeId: 'here',
      host,
      clock,
      random: seededRandom(1),
      log: silentLogger,
      metrics: silentMetrics,
    });
  }

  update(
    init: Partial<NetworkChanges>,
    source?: ViewSource,
    before?: Promise<unknown>,
  ): Promise<void> {
    return this.loadBalancer.apply(
      this.view,
      this.view.apply(NetworkChanges.create(init)),
      source,
      before,
    );
  }
}

function world() {
  const clock = new VirtualClock();
  const host = new FakeLoadBalancerHost();
  const instance = new Instance(clock, host);
  const update = (init: Partial<NetworkChanges>) => settled(clock, instance.update(init));
  return { clock, host, instance, update };
}
/** Advances the clock until the promise is settled. */
async function settled(clock: VirtualClock, promise: Promise<void>): Promise<void> {
  let isDone = false;
  void promise.then(() => {
    isDone = true;
  });
  for (let i = 0; i < 10_000 && !isDone; i++) await clock.step();
  await promise;
}
const route = (host: FakeLoadBalancerHost) => host.table?.elements.get('vip4')?.get('10.0.1.2');

test('the first change is written immediately, later ones are batched', async (t) => {
  const { clock, host, instance } = world();
  await settled(
    clock,
    instance.update({ isFull: true, services: [service()], endpoints: [task(1)] }),
  );
  t.is(clock.monotonic(), 0);
  t.is(route(host), 'goto vip4_of_1');
  const all = [2, 3, 4, 5].map((n) => instance.update({ endpoints: [task(n)] }));
  await settled(
    clock,
    Promise.all(all).then(() => undefined),
  );
  // The chain for the new number of backends, then the reference to it.
  t.is(host.applied.length, 3);
  t.is(clock.monotonic(), 50);
  t.is(route(host), 'goto vip4_of_5');
  instance.loadBalancer.close();
});

test('after a failed write the table is read back and the change is retried', async (t) => {
  const { clock, host, instance } = world();
  await settled(
    clock,
    instance.update({ isFull: true, services: [service()], endpoints: [task(1)] }),
  );
  host.refusals = 3;
  await settled(clock, instance.update({ endpoints: [task(2)] }));
  t.is(route(host), 'goto vip4_of_2');
  // Another program deletes an element: the next change of it fails, and the table is repaired.
  host.table?.elements.get('vip4')?.clear();
  await settled(clock, instance.update({ endpoints: [task(3)] }));
  t.is(route(host), 'goto vip4_of_3');
  host.table = undefined;
  await settled(clock, instance.update({ endpoints: [task(4)] }));
  t.is(route(host), 'goto vip4_of_4');
  instance.loadBalancer.close();
});

const addresses = [NetworkAddress.create({ networkId: 'n', address: '10.0.1.11' })];
const { signal } = new AbortController();

test('a task waits for its rules, and learns why they are not written', async (t) => {
  const { clock, host, instance } = world();
  host.refusals = Infinity;
  void instance.update({ isFull: true, services: [service()], endpoints: [task(1)] });
  const refused = t.throwsAsync(instance.loadBalancer.waitForRules(addresses, signal), {
    code: 'UNAVAILABLE',
    message: /refused by the test/,
  });
  await clock.advance(10_000);
  await refused;
  host.refusals = 0;
  await clock.advance(5_000);
  await settled(clock, instance.loadBalancer.waitForRules(addresses, signal));
  t.is(route(host), 'goto vip4_of_1');
  instance.loadBalancer.close();
});

test('a task on an isolated network waits until its address is guarded', async (t) => {
  const { clock, host, instance, update } = world();
  const spec = NetworkSpec.create({ isIsolated: true });
  const network = Network.create({ id: 'n', spec, allocation: NetworkAllocation.create() });
  await update({ isFull: true, networks: [network], services: [service()] });
  const guarded = instance.loadBalancer
    .waitForRules(addresses, signal)
    .then(() => host.table?.elements.get('guarded4')?.has('10.0.1.11'));
  await clock.advance(1_000);
  await update({ endpoints: [task(1)] });
  await clock.advance(1_000);
  t.true(await guarded);
  instance.loadBalancer.close();
});

test('in a namespace a task waits to learn that its service is isolated, and to be guarded', async (t) => {
  const { clock, host, instance, update } = world();
  const spec = NetworkSpec.create({ namespace: 'shop' });
  const network = Network.create({ id: 'n', spec, allocation: NetworkAllocation.create() });
  await update({ isFull: true, networks: [network] });
  const guarded = instance.loadBalancer
    .waitForRules(addresses, signal)
    .then(() => host.table?.elements.get('guarded4')?.has('10.0.1.11'));
  await clock.advance(1_000);
  await update({ services: [{ ...service(), isIsolated: true }], endpoints: [task(1)] });
  await clock.advance(1_000);
  t.true(await guarded);
  instance.loadBalancer.close();
});

test('a task with a network policy waits for the rules of all its addresses', async (t) => {
  const { clock, host, instance, update } = world();
  const networks = [
    Network.create({ id: 'n', spec: NetworkSpec.create({ namespace: 'shop' }) }),
    Network.create({ id: 'm', spec: NetworkSpec.create() }),
  ];
  const limited = {
    ...service(),
    networkPolicies: [NetworkPolicy.create({ egress: { rules: [] } })],
  };
  await update({ isFull: true, networks, services: [limited], endpoints: [task(1)] });
  const second = { networkId: 'm', address: '10.0.2.11', addressV6: '' };
  const guarded = instance.loadBalancer
    .waitForRules([...addresses, second], signal)
    .then(() => [...(host.table?.elements.get('egress4')?.keys() ?? [])]);
  await clock.advance(1_000);
  const there = { ...limited, networkId: 'm', address: '10.0.2.2', ports: [] };
  await update({ services: [there], endpoints: [{ ...task(1), ...second }] });
  await clock.advance(1_000);
  t.deepEqual(await guarded, ['10.0.1.11', '10.0.2.11']);
  instance.loadBalancer.close();
});

test('traffic is routed to new tasks once their links are ready, or after a deadline', async (t) => {
  for (const isReady of [true, false]) {
    const { clock, host, instance } = world();
    const old = { isFull: true, services: [service()], endpoints: [task(1)] };
    await settled(clock, instance.update(old));
    instance.loadBalancer.close();
    const written = host.applied.length;
    const next = new Instance(clock, host);
    const links = deferred<void>();
    const now = { ...old, endpoints: [task(2), task(3)] };
    const done = next.update(now, 'managers', links.promise);
    const later = next.loadBalancer.setHostPorts('t2', ['10.0.1.12'], []);
    await clock.advance(900);
    t.is(host.applied.length, written);
    if (isReady) links.resolve();
    // Before the managers' own deadline, after which the old task is stopped.
    await clock.advance(isReady ? 60 : 400);
    t.is(route(host), 'goto vip4_of_2');
    await Promise.all([done, later]);
    next.loadBalancer.close();
  }
});

test('changes by other programs are repaired within minutes', async (t) => {
  const { clock, host, instance } = world();
  await settled(
    clock,
    instance.update({ isFull: true, services: [service()], endpoints: [task(1)] }),
  );
  host.table?.elements.get('vip4')?.clear();
  while (route(host) === undefined && clock.monotonic() < 700_000) await clock.step();
  t.is(route(host), 'goto vip4_of_1');
  t.true(clock.monotonic() <= 340_000);
  instance.loadBalancer.close();
});

test('a restarted agent keeps the existing table until the managers send state, or for 10 s', async (t) => {
  for (const hasManagers of [true, false]) {
    const { clock, host, instance } = world();
    const old = { isFull: true, services: [service()], endpoints: [task(1)] };
    await settled(clock, instance.update(old));
    await settled(clock, instance.update({ endpoints: [task(2)] }));
    instance.loadBalancer.close();
    const startMs = clock.monotonic();
    const written = host.applied.length;
    const next = new Instance(clock, host);
    // The saved state is older than the table.
    const port = PortConfig.create({ publishedPort: 90, targetPort: 80 });
    void next.loadBalancer.setHostPorts('t1', ['10.0.1.11'], [port]);
    for (let i = 0; i < 20; i++) await clock.step(startMs + 1_000);
    t.is(host.applied.length, written);
    const first = next.update(old, 'saved');
    if (hasManagers) {
      await clock.step();
      t.is(host.applied.length, written);
      const state = { isFull: true, services: [service()], endpoints: [task(1), task(2)] };
      await settled(clock, next.update(state));
      // Only the host port.
      t.is(host.applied.length, written + 1);
      t.regex(host.applied.at(-1) ?? '', /^add element inet tessera_mesh host_port4 [^\n]*\n$/);
      t.true(clock.monotonic() - startMs < 2_000);
    } else {
      await settled(clock, first);
      t.is(clock.monotonic() - startMs, 10_000);
      t.is(route(host), 'goto vip4_of_1');
    }
    next.loadBalancer.close();
  }
});

test('a restarted agent without saved state applies the first state from the managers immediately', async (t) => {
  const { clock, host, instance } = world();
  const all = { isFull: true, services: [service()], endpoints: [task(1)] };
  await settled(clock, instance.update(all));
  instance.loadBalancer.close();
  const next = new Instance(clock, host);
  const startMs = clock.monotonic();
  await settled(clock, next.update({ ...all, endpoints: [task(1), task(2)] }));
  t.true(clock.monotonic() - startMs <= 50);
  t.is(route(host), 'goto vip4_of_2');
  next.loadBalancer.close();
});

test('UDP flows of a removed task are deleted immediately, TCP connections after 2.5 s; without networks the table is deleted', async (t) => {
  const { clock, host, instance } = world();
  await settled(
    clock,
    instance.update({ isFull: true, services: [service()], endpoints: [task(1)] }),
  );
  await settled(clock, instance.update({ removedEndpoints: ['n/t1'] }));
  t.deepEqual(host.deletedFlows.splice(0), ['datagrams of 10.0.1.11']);
  await clock.advance(2_499);
  t.deepEqual(host.deletedFlows, []);
  await clock.advance(1);
  t.deepEqual(host.deletedFlows, ['connections of 10.0.1.11']);
  t.not(host.table, undefined);
  await settled(clock, instance.update({ isFull: true }));
  t.is(host.table, undefined);
  instance.loadBalancer.close();
});

test('connections to an address that is in use again are kept', async (t) => {
  const { clock, host, instance } = world();
  const all = { isFull: true, services: [service()], endpoints: [task(1), task(2)] };
  await settled(clock, instance.update(all));
  await settled(clock, instance.update({ removedEndpoints: ['n/t1', 'n/t2'] }));
  host.deletedFlows.length = 0;
  await clock.advance(1_500);
  const again = Endpoint.create({ ...task(1), taskId: 't3' });
  await settled(clock, instance.update({ endpoints: [again] }));
  await clock.advance(10_000);
  t.deepEqual(host.deletedFlows, ['connections of 10.0.1.12']);
  // Removed again, it gets the full period again.
  await settled(clock, instance.update({ removedEndpoints: ['n/t3'] }));
  host.deletedFlows.length = 0;
  await clock.advance(2_500);
  t.deepEqual(host.deletedFlows, ['connections of 10.0.1.11']);
  instance.loadBalancer.close();
});

test('connections get the full period after every release of an address', async (t) => {
  const { clock, host, instance, update } = world();
  await update({ isFull: true, services: [service()], endpoints: [task(1), task(2)] });
  await update({ removedEndpoints: ['n/t1'] });
  await clock.advance(1_500);
  await update({ endpoints: [task(1)] });
  await update({ removedEndpoints: ['n/t1'] });
  host.deletedFlows.length = 0;
  await clock.advance(2_499);
  t.deepEqual(host.deletedFlows, []);
  await clock.advance(1);
  t.deepEqual(host.deletedFlows, ['connections of 10.0.1.11']);
  instance.loadBalancer.close();
});

test('no traffic is routed to an address while its connections are being deleted', async (t) => {
  const { clock, host, instance, update } = world();
  await update({ isFull: true, services: [service()], endpoints: [task(1), task(2)] });
  await update({ removedEndpoints: ['n/t1'] });
  host.deletedFlows.length = 0;
  const listing = deferred<void>();
  host.listed = listing.promise;
  await clock.advance(2_500);
  const done = instance.update({ endpoints: [task(1)] });
  await clock.advance(1_000);
  t.is(route(host), 'goto vip4_of_1');
  listing.resolve();
  await settled(clock, done);
  t.is(route(host), 'goto vip4_of_2');
  t.deepEqual(host.deletedFlows, []);
  instance.loadBalancer.close();
});

test('UDP flows to a published port are deleted when it gets its first backend only', async (t) => {
  const { clock, host, instance } = world();
  const udp = { protocol: Protocol.UDP, targetPort: 80 };
  const ports = [
    PortConfig.create({ ...udp, publishedPort: 53 }),
    PortConfig.create({ ...udp, publishedPort: 54, hostIp: '192.168.0.1' }),
    PortConfig.create({ publishedPort: 80, targetPort: 80 }),
  ];
  await settled(clock, instance.update({ isFull: true, services: [service({ ports })] }));
  t.deepEqual(host.deletedUdpPorts, []);
  await settled(clock, instance.update({ endpoints: [task(1)] }));
  const expected = [
    { address: undefined, port: 53 },
    { address: '192.168.0.1', port: 54 },
  ];
  t.deepEqual(host.deletedUdpPorts.splice(0), expected);
  await settled(clock, instance.update({ endpoints: [task(2)] }));
  await settled(clock, instance.update({ removedEndpoints: ['n/t1'] }));
  t.deepEqual(host.deletedUdpPorts, []);
  await settled(clock, instance.update({ removedEndpoints: ['n/t2'] }));
  await settled(clock, instance.update({ endpoints: [task(1)] }));
  t.deepEqual(host.deletedUdpPorts.splice(0), expected);
  const own = [PortConfig.create({ ...udp, publishedPort: 55 })];
  await settled(clock, instance.loadBalancer.setHostPorts('t1', ['10.0.1.11'], own));
  t.deepEqual(host.deletedUdpPorts, [{ address: undefined, port: 55 }]);
  instance.loadBalancer.close();
});

test('a port in use by a process is published once it is free; a process that starts later is reported', async (t) => {
  const { clock, host, instance } = world();
  const port = (publishedPort: number) => PortConfig.create({ publishedPort, targetPort: 80 });
  host.listening = [{ port: '6 . 22', address: undefined }];
  const ports = [port(22), port(80)];
  const done = instance.update({
    isFull: true,
    services: [service({ ports })],
    endpoints: [task(1)],
  });
  await settled(clock, done);
  const published = () => [...(host.table?.elements.get('port4')?.keys() ?? [])];
  t.deepEqual(published(), ['6 . 80']);
  t.deepEqual([...instance.loadBalancer.conflicts.blocked], ['6 . 22']);
  host.listening = [{ port: '6 . 80', address: undefined }];
  while (published().length < 2 && clock.monotonic() < 100_000) await clock.step();
  t.deepEqual(published(), ['6 . 80', '6 . 22']);
  t.deepEqual([...instance.loadBalancer.conflicts.shadowed], ['6 . 80']);
  instance.loadBalancer.close();
  // The next run keeps both ports published, including the one that shadows a process.
  const next = new Instance(clock, host);
  void next.update({ isFull: true, services: [service({ ports })], endpoints: [task(1)] });
  await settled(clock, next.update({ endpoints: [task(2)] }));
  t.deepEqual(published(), ['6 . 80', '6 . 22']);
  next.loadBalancer.close();
});

const published = (host: FakeLoadBalancerHost) => [
  ...(host.table?.elements.get('port4')?.keys() ?? []),
];

test('a process keeps its port while the sockets of the host cannot be listed', async (t) => {
  const { clock, host, instance, update } = world();
  const ports = [22, 80].map((port) => PortConfig.create({ publishedPort: port, targetPort: 80 }));
  host.listening = [
    { port: '6 . 22', address: undefined },
    { port: '6 . 80', address: '127.0.0.1' },
  ];
  await update({ isFull: true, services: [service({ ports })], endpoints: [task(1)] });
  const kept = () => [...(host.table?.elements.get('kept')?.keys() ?? [])];
  t.deepEqual([published(host), kept()], [['6 . 80'], ['6 . 80']]);
  host.listening = new Error('ss took longer than 15000 ms');
  while (clock.monotonic() < 100_000) await clock.step();
  await update({ endpoints: [task(2)] });
  t.deepEqual([published(host), kept()], [['6 . 80'], ['6 . 80']]);
  instance.loadBalancer.close();
});

test('a port that a service no longer publishes belongs to the process that takes it', async (t) => {
  const { clock, host, instance, update } = world();
  const ports = [80, 81].map((port) => PortConfig.create({ publishedPort: port, targetPort: 80 }));
  await update({ isFull: true, services: [service({ ports })], endpoints: [task(1)] });
  await update({ services: [service({ ports: ports.slice(1) })] });
  host.listening = [{ port: '6 . 80', address: undefined }];
  while (clock.monotonic() < 40_000) await clock.step();
  t.deepEqual([...instance.loadBalancer.conflicts.shadowed], []);
  await update({ services: [service({ ports })] });
  t.deepEqual(published(host), ['6 . 81']);
  t.deepEqual([...instance.loadBalancer.conflicts.blocked], ['6 . 80']);
  instance.loadBalancer.close();
});
