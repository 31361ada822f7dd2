/** From the proxies' samples, through the agents' reports, to what the autoscaler reads. */
import test from 'ava';
import { AutoscaleSpec, ForwardAuth, NodeDescription, Route, ServiceSpec } from '#proto';
import type { Service } from '#proto';
import { DemandReporter } from '#agent/ingress/demand-reporter';
import type { Demand } from '#manager/ingress/demand';
import { MovingMean } from '#manager/ingress/moving-mean';
import { makeTestDispatcher } from '#test/_support/dispatcher';
import { FakeAgent } from '#test/_support/fake-agent';
import { serviceOn } from '#test/_support/network-objects';

function routed(id: string, spec: Partial<ServiceSpec>, route: Partial<Route> = {}): Service {
  const routes = [Route.create({ host: `${id}.test`, targetPort: 80, ...route })];
  return serviceOn(id, [], { spec: ServiceSpec.create({ name: id, routes, ...spec }) });
}

const web = routed('web', { autoscale: AutoscaleSpec.create({ max: 3 }) });

async function made() {
  const own = await makeTestDispatcher();
  const { clock, store, demand } = own;
  await store.update((tx) => {
    tx.create('service', web);
    tx.create('service', routed('fixed', {}));
  });
  const join = async (nodeId: string, storeVersion = 5) => {
    const description = NodeDescription.create({ hostname: nodeId, storeVersion });
    const agent = new FakeAgent(own.dispatcher, nodeId).hello({ description });
    await clock.advance(100);
    agent.beat(clock);
    const node = { agent, sentCount: 0 };
    const reporter = new DemandReporter({
      clock,
      send: ({ body }) => {
        node.sentCount++;
        return body !== undefined && agent.say(body) === agent;
      },
    });
    const sample = (load: { open?: number; held?: number; busyAtMs?: number }, id = 'web') =>
      reporter.take(new Map([[id, { open: 0, held: 0, busyAtMs: clock.monotonic(), ...load }]]));
    return Object.assign(node, { reporter, sample, none: () => reporter.take(new Map()) });
  };
  const read = (): ReturnType<Demand['of']> => store.view((tx) => demand.of(tx, web));
  return { ...own, join, read };
}

test('requests of all nodes add up, and a service is idle from the end of its last one', async (t) => {
  const { clock, join, read } = await made();
  const [n1, n2] = [await join('n1'), await join('n2')];
  const sent = n1.agent.networks.flatMap(({ routedServices }) => routedServices);
  t.deepEqual(Object.fromEntries(sent.map(({ name, isAutoscaled }) => [name, isAutoscaled])), {
    web: true,
    fixed: false,
  });
  n1.sample({ open: 4 });
  n2.sample({ open: 2 });
  await clock.advance(10_000);
  n1.sample({});
  await clock.advance(10_000);
  // A WebSocket, without a new request.
  t.like(read(), { idleMs: 0, held: 0, gap: '' });
  t.deepEqual([read().meanInFlight(6_000), read().meanInFlight(60_000)], [2, 4]);
  const busyAtMs = clock.monotonic();
  n2.sample({ busyAtMs });
  const count = n2.sentCount;
  for (let second = 0; second < 5; second++) {
    await clock.advance(1_000);
    n2.sample({ busyAtMs });
  }
  t.is(read().idleMs, 5_000);
  t.is(n2.sentCount, count, 'an idle node is silent');
  // A request that began and ended between two samples.
  n2.sample({ busyAtMs: clock.monotonic() - 300 });
  t.is(read().idleMs, 300);
});

test('a held request is announced at once, and only for a service that autoscales', async (t) => {
  const { demand, join, read } = await made();
  const n1 = await join('n1');
  const woken: string[] = [];
  demand.onHeld((id) => woken.push(id));
  n1.sample({ open: 1 });
  n1.sample({ held: 1 }, 'fixed');
  n1.sample({ held: 1 }, 'unknown');
  n1.sample({ held: 200 });
  t.deepEqual(woken, ['web']);
  t.like(read(), { held: 200, idleMs: 0 });
});

test('a silent, restarting or old node keeps a service from looking idle, until it is down', async (t) => {
  const { clock, join, read } = await made();
  const [n1, n2] = [await join('n1'), await join('n2')];
  n1.none();
  read();
  await clock.advance(5_000);
  const silent = { idleMs: 0, gap: 'ingress node n2 has not reported its requests', obstacle: '' };
  t.like(read(), silent);
  n2.none();
  t.like(read(), { idleMs: 5_000, gap: '' });
  n2.reporter.take(undefined);
  t.like(read(), silent);
  n2.none();
  n2.agent.say({ kind: 'restarting', restarting: {} }).hangUp();
  await clock.advance(3_000);
  t.like(read(), silent);
  (await join('n2')).sample({ busyAtMs: clock.monotonic() - 2_000 });
  t.true(Math.abs(read().idleMs - 2_000) <= 100, 'its request in the meantime counts');

  const old = await join('n3', 4);
  await clock.advance(1_000);
  t.like(read(), {
    idleMs: 0,
    obstacle: 'ingress node n3 needs tesserad 0.5.0 or later to hold requests',
  });
  old.agent.hangUp();
  await clock.advance(60_000);
  t.like(read(), { gap: '', obstacle: '' });
  t.true(read().idleMs > 60_000);
});

test('a new leader, and autoscaling that begins again, count idle time from 0', async (t) => {
  const { clock, store, dispatcher, join, read } = await made();
  (await join('n1')).none();
  read();
  await clock.advance(9_000);
  await dispatcher.stop();
  await clock.resolve(dispatcher.start(), 1_000);
  t.like(read(), { idleMs: 0, gap: 'ingress node n1 has not reported its requests' });
  const n1 = await join('n1');
  n1.sample({ busyAtMs: clock.monotonic() - 8_000 });
  t.is(read().idleMs, 100);
  n1.sample({ open: 5 });
  for (const spec of [routed('web', {}).spec, web.spec])
    await store.update((tx) =>
      tx.update('service', { ...(tx.get('service', 'web') as Service), spec }),
    );
  n1.none();
  t.deepEqual([read().idleMs, read().meanInFlight(6_000)], [0, 0]);
});

test('a server of forward auth is never idle', async (t) => {
  const { clock, store, join, read } = await made();
  const forwardAuth = ForwardAuth.create({ url: 'http://web:80/verify' });
  await store.update((tx) => tx.create('service', routed('shop', {}, { forwardAuth })));
  (await join('n1')).none();
  read();
  await clock.advance(1_000);
  t.like(read(), { idleMs: 0, obstacle: 'a route asks this service for forward auth' });
});

test('the moving mean equals the mean of every millisecond', (t) => {
  const mean = new MovingMean(7);
  const values: number[] = [];
  for (const [value, ms] of [
    [3, 450],
    [0, 1_300],
    [9, 20],
    [5, 130_000],
    [1, 2_230],
  ] as const) {
    mean.set(value, 7 + values.length);
    for (let at = 0; at < ms; at++) values.push(value);
    for (const windowMs of [6_000, 60_000]) {
      const last = values.slice(
        Math.max(0, Math.floor((values.length - windowMs) / 1_000) * 1_000),
      );
      t.is(mean.over(windowMs, 7 + values.length), last.reduce((a, b) => a + b) / last.length);
    }
  }
});
