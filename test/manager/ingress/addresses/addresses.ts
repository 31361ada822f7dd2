/** The leader's loop for floating addresses, in virtual time, and what is refused. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { AddressProbe, AddressProvider, AddressReport, Availability } from '#proto';
import { FloatingAddressSpec, NodeDescription, NodeSpec, NodeState, NodeStatus } from '#proto';
import { Secret, SecretSpec } from '#proto';
import type { Node } from '#proto';
import {
  AddressLoop,
  addressPlans,
  addressStatus,
  checkedSpec,
} from '#manager/ingress/addresses/index';
import {
  createAddress,
  draftAddress,
  findAddress,
  moveAddress,
} from '#manager/ingress/addresses/index';
import { judgeAddress } from '#manager/monitoring/alerts/rules/addresses';
import type { SendHttp } from '#manager/base/hooks/hook';
import { FakeHetzner, FakeHook, providerToken } from '#test/_support/address-providers';
import { aCluster, aNode } from '#test/_support/objects';
import { makeTestStore } from '#test/_support/test-store';
import { VirtualClock } from '#test/_support/virtual-clock';

// The loop loads it on demand, which takes real time.
await import('#manager/ingress/addresses/providers');

const { LAN, HETZNER, HOOK } = AddressProvider;

async function makeWorld(
  t: ExecutionContext,
  provider: AddressProvider,
  { address = '203.0.113.7', token = providerToken } = {},
) {
  const clock = new VirtualClock();
  const { store } = makeTestStore({ clock });
  const random = seededRandom(1);
  const [hetzner, hook] = [new FakeHetzner(clock), new FakeHook()];
  const send: SendHttp = provider === HOOK ? hook.send : hetzner.send;
  const run = async (ms: number): Promise<void> => {
    for (let left = ms; left > 0; left -= 500) {
      await clock.advance(500);
      await nextTurn();
    }
  };
  const write = async (change: Parameters<typeof store.update>[0], ms = 1_000): Promise<void> => {
    await Promise.all([store.update(change), run(ms)]);
  };
  const probed = [1, 2, 3].map((number) => {
    const probe = AddressProbe.create({
      localAddress: `203.0.113.1${number}`,
      machineId: `10${number}`,
    });
    const report = AddressReport.create({
      ...probe,
      address,
      isHeld: provider !== LAN || number === 1,
    });
    const description = { hostname: `host${number}`, storeVersion: 8, floatingAddresses: [report] };
    const node = aNode(`n${number}`, {
      description: NodeDescription.create(description),
      status: NodeStatus.create({ state: NodeState.READY }),
    });
    return { node, probe };
  });
  const url = provider === HOOK ? 'https://hook.example/' : '';
  const spec = FloatingAddressSpec.create({ address, provider, secret: 'token', url });
  await write((tx) => {
    tx.create('cluster', aCluster());
    for (const { node } of probed) tx.create('node', node);
    const data = Buffer.from(`${token}\n`);
    tx.create(
      'secret',
      Secret.create({ id: 's', spec: SecretSpec.create({ name: 'token' }), data }),
    );
    createAddress(tx, draftAddress(spec, probed), random);
  });
  const loop = new AddressLoop({
    store,
    clock,
    random,
    log: silentLogger,
    metrics: silentMetrics,
    send,
  });
  t.teardown(() => Promise.all([loop.stop(), run(500)]).then(() => undefined));
  const setNode = (id: string, edit: (node: Node) => Partial<Node>): Promise<void> =>
    write((tx) => {
      const node = tx.get('node', id) ?? aNode(id);
      tx.update('node', { ...node, ...edit(node) });
    });
  return {
    hetzner,
    hook,
    run,
    restore: () =>
      write((tx) => {
        for (const one of tx.list('cluster'))
          tx.update('cluster', { ...one, restoredAtMs: clock.now() });
      }),
    start: (ms: number) => (loop.start(), run(ms)),
    server: () => hetzner.addresses.at(-1)?.server,
    status: () => store.view((tx) => addressStatus(tx, findAddress(tx, address))),
    alerts: () => store.view((tx) => Object.keys(judgeAddress(tx, findAddress(tx, address)))),
    plan: () => store.view(addressPlans)[0],
    move: (node: string) => write((tx) => moveAddress(tx, address, node, clock.now())),
    setState: (id: string, state: NodeState) =>
      setNode(id, () => ({ status: NodeStatus.create({ state }) })),
    drain: (id: string) =>
      setNode(id, () => ({ spec: NodeSpec.create({ availability: Availability.DRAIN }) })),
    report: (id: string, fields: Partial<AddressReport>) =>
      setNode(id, ({ description }) => ({
        description: description && {
          ...description,
          floatingAddresses: description.floatingAddresses.map((one) => ({ ...one, ...fields })),
        },
      })),
  };
}

test("Hetzner's address leaves a lost and a drained node, and does not come back", async (t) => {
  const world = await makeWorld(t, HETZNER);
  await world.start(5_000);
  t.deepEqual(world.alerts(), ['address-not-held'], 'the action is still running');
  await world.run(6_000);
  t.deepEqual([world.server(), world.status().holders], [101, ['host1']]);
  await world.setState('n1', NodeState.DOWN);
  await world.run(10_000);
  t.is(world.server(), 102);
  await world.setState('n1', NodeState.READY);
  const before = world.hetzner.requestCount;
  await world.run(130_000);
  t.deepEqual([world.server(), world.hetzner.requestCount - before], [102, 4]);
  await world.drain('n2');
  await world.run(10_000);
  t.deepEqual([world.server(), world.alerts()], [101, []]);
});

test('a rate limit and a failed action are reported, and tried again at a bounded rate', async (t) => {
  const world = await makeWorld(t, HETZNER, { address: '2001:db8:1::1' });
  world.hetzner.remaining = -20;
  world.hetzner.failsActions = true;
  await world.start(15_000);
  t.regex(world.status().problem, /status 429: limit of 3600/);
  t.true(world.hetzner.requestCount <= 4);
  await world.run(60_000);
  t.regex(world.status().problem, /Action failed/);
  world.hetzner.failsActions = false;
  await world.run(60_000);
  t.deepEqual([world.hetzner.addresses.at(-2)?.server, world.status().problem], [101, '']);
});

test('a move at the provider is accepted, and a foreign server keeps the address until asked', async (t) => {
  const world = await makeWorld(t, HETZNER);
  const assign = (server: number): void =>
    void Object.assign(world.hetzner.addresses.at(-1) ?? {}, { server });
  assign(103);
  await world.start(2_000);
  t.deepEqual([world.status().holders, world.hetzner.actions], [['host3'], []]);
  assign(999);
  await world.run(130_000);
  t.is(world.server(), 999);
  t.regex(world.status().problem, /assigned to 999, which is no node/);
  await world.move('host2');
  await world.run(10_000);
  t.like(world.status(), { holders: ['host2'], problem: '', address: { move: undefined } });
});

test('a restored copy of a cluster does not take the address of the original', async (t) => {
  const world = await makeWorld(t, HOOK);
  await world.restore();
  await world.start(2_000);
  t.deepEqual(world.hook.messages, []);
  t.regex(world.status().problem, /was restored/);
});

test('no error quotes the token', async (t) => {
  const world = await makeWorld(t, HETZNER, { token: 'CONFIDENTIAL-wrong' });
  await world.start(2_000);
  t.is(
    world.status().problem,
    'Hetzner answered with status 401: unable to authenticate Bearer ***',
  );
});

test('a hook is read before each move, and its Retry-After is obeyed', async (t) => {
  const world = await makeWorld(t, HOOK);
  await world.start(1_000);
  t.like(world.hook.messages, [
    { type: 'address.read', address: '203.0.113.7' },
    { type: 'address.assign', machine: 'host1', node: { id: 'n1', hostname: 'host1' } },
  ]);
  world.hook.retryAfterSeconds = 40;
  await world.move('');
  world.hook.retryAfterSeconds = 0;
  await world.run(35_000);
  t.deepEqual([world.hook.messages.length, world.alerts()], [3, ['address-provider-failing']]);
  await world.run(6_000);
  t.is(world.hook.machine, 'host2');
});

test('on a LAN a drained node is excluded unless it is the last, and a lost one stays a member', async (t) => {
  const world = await makeWorld(t, LAN);
  await world.start(1_000);
  await world.drain('n2');
  t.deepEqual(world.plan()?.excludedNodeIds, ['n2']);
  await world.setState('n3', NodeState.DOWN);
  t.is(world.plan()?.wantedNodeId, '');
  await world.setState('n1', NodeState.DOWN);
  t.like(world.plan(), { excludedNodeIds: [], wantedNodeId: 'n2' });
  t.is(world.plan()?.members.length, 3);
  await world.report('n2', { isHeld: true, localAddress: 'x }\nnotify /bin/sh' });
  t.is(world.plan()?.wantedNodeId, '');
  t.is(world.plan()?.members[1]?.localAddress, '203.0.113.12');
  await world.setState('n1', NodeState.READY);
  t.deepEqual(world.alerts(), ['address-held-twice']);
});

test('addresses and URLs that cannot work, or would expose the token, are refused', (t) => {
  const check = (init: Partial<FloatingAddressSpec>) => () =>
    checkedSpec(FloatingAddressSpec.create({ address: '192.0.2.1', ...init }));
  t.is(check({ address: '2001:DB8:0::01' })().address, '2001:db8::1');
  t.throws(check({ address: '192.0.2.1/24' }), { message: /without a prefix length/ });
  for (const address of ['127.0.0.1', '224.0.0.18', 'fe80::1', '::ffff:192.0.2.1'])
    t.throws(check({ address }), { message: /special purpose/ });
  t.throws(check({ secret: 'a' }), { message: /only for a --provider/ });
  t.throws(check({ provider: HETZNER }), { message: /needs --secret/ });
  const hook = { provider: HOOK, secret: 'a' };
  t.throws(check(hook), { message: /needs --url/ });
  t.throws(check({ ...hook, url: 'http://hook.example/' }), { message: /use https/ });
  t.throws(check({ ...hook, url: 'https://hook.example/?key=a' }), {
    message: /viewers could read/,
  });
});
