import test from 'ava';
import { deferred, seededRandom, silentLogger, silentMetrics } from '#lib';
import { Endpoint, Network, NetworkChanges, NetworkState, ProxySettings } from '#proto';
import { RoutedService, ServedCertificate, ServedRoute } from '#proto';
import { SimulatedProxy } from '#agent/ingress/simulated-proxy';
import { NetworkFollower } from '#agent/network/view/network-follower';
import type { NetworkFollowerOptions } from '#agent/network/view/network-follower';
import { VirtualClock } from '#test/_support/virtual-clock';

const at = (taskId: string, isServing = true): Endpoint =>
  Endpoint.create({ networkId: 'in', serviceId: 's1', taskId, address: '10.0.0.9', isServing });

const full = (): Partial<NetworkChanges> => ({
  isFull: true,
  networks: [Network.create({ id: 'in', isIngress: true })],
  endpoints: [at('a')],
  proxy: [ProxySettings.create({ isEnabled: true, cookieKey: 'SECRET' })],
  routedServices: [
    RoutedService.create({
      serviceId: 's1',
      routes: [ServedRoute.create({ users: { ann: 'SECRET' } })],
    }),
  ],
  certificates: [ServedCertificate.create({ host: 'a.test', keyPem: Buffer.from('SECRET') })],
});

class World {
  readonly clock = new VirtualClock();
  readonly proxy = new SimulatedProxy();
  readonly applied: number[] = [];
  readonly drained: string[] = [];
  readonly saved: NetworkState[] = [];
  /** Settles when the host has its links. */
  links: Promise<void> = Promise.resolve();
  readonly follower = new NetworkFollower({
    nodeId: 'n1',
    clock: this.clock,
    random: seededRandom(1),
    log: silentLogger,
    metrics: silentMetrics,
    ingressProxy: this.proxy,
    consumers: [{ name: 'links', apply: () => this.links }],
    storage: {
      saveNetworks: (state: NetworkState) => Promise.resolve(void this.saved.push(state)),
    },
    ownTasks: () => [],
    aloneAtMs: () => Infinity,
    onApplied: (sequence: number) => this.applied.push(sequence),
    onDrained: (ids: readonly string[]) => this.drained.push(...ids),
    onSettled: () => undefined,
  } as unknown as NetworkFollowerOptions);
  #sequence = 0;

  async send(changes: Partial<NetworkChanges>): Promise<void> {
    if (changes.isFull === true) {
      this.follower.reset();
      this.#sequence = 0;
    }
    this.follower.take(NetworkChanges.create({ ...changes, sequence: ++this.#sequence }));
    await this.clock.advance(10);
  }

  get serving(): readonly string[] | undefined {
    return this.proxy.state?.endpoints.flatMap((one) => (one.isServing ? one.taskId : []));
  }
}

test('keys and hashes are not saved, and the saved state leaves the proxy alone', async (t) => {
  const world = new World();
  await world.send(full());
  t.like(world.proxy.state, {
    services: [{ serviceId: 's1' }],
    certificates: [{ host: 'a.test' }],
  });
  await world.follower.close();
  const [state = NetworkState.create()] = world.saved;
  t.is(state.networks?.endpoints.length, 1);
  t.false(Buffer.from(NetworkState.encode(state)).includes('SECRET'));
  const next = new World();
  next.follower.restore(state);
  await next.clock.advance(5_000);
  t.is(next.proxy.state, undefined);
  await next.send(full());
  t.deepEqual(next.serving, ['a']);
});

test('a new session keeps unchanged objects, and disabling the proxy drops them', async (t) => {
  const world = new World();
  await world.send(full());
  const [service] = world.proxy.state?.services ?? [];
  await world.send(full());
  t.is(world.proxy.state?.services[0], service);
  await world.send({ proxy: [ProxySettings.create()] });
  t.deepEqual([world.proxy.state?.services, world.proxy.state?.certificates], [[], []]);
});

test('a new task gets requests once its link is ready; a stopping one loses them at once', async (t) => {
  const world = new World();
  await world.send(full());
  const links = deferred<void>();
  world.links = links.promise;
  await world.send({ endpoints: [at('a', false), at('b')] });
  t.deepEqual(world.serving, []);
  links.resolve();
  await world.clock.advance(10);
  t.deepEqual(world.serving, ['b']);
});

test('a task is reported as drained after its requests, without delaying acknowledgements', async (t) => {
  const world = new World();
  await world.send(full());
  const requests = deferred<void>();
  world.proxy.openRequests.set('a', requests.promise);
  await world.send({ endpoints: [at('a', false)], drainingTaskIds: ['a'] });
  t.deepEqual([world.applied, world.drained], [[1, 2], []]);
  await world.send({ ...full(), endpoints: [at('a', false)], drainingTaskIds: ['a'] });
  t.deepEqual(world.drained, []);
  requests.resolve();
  await world.clock.advance(10);
  t.deepEqual(world.drained, ['a']);
});

test('a task is drained only when its sole successor has its link', async (t) => {
  const world = new World();
  await world.send(full());
  const links = Promise.withResolvers<void>();
  world.links = links.promise;
  await world.send({ endpoints: [at('a', false), at('b')], drainingTaskIds: ['a'] });
  t.deepEqual([world.serving, world.drained], [['a'], []]);
  links.resolve();
  await world.clock.advance(100);
  t.deepEqual([world.serving, world.drained], [['b'], ['a']]);
});
