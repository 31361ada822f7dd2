/** The accept rules for tasks follow changes of other firewalls and of the host's devices and addresses. */
import test from 'ava';
import { ClusterError, silentMetrics } from '#lib';
import type { Logger } from '#lib';
import { OtherFirewalls } from '#agent/network/firewall/index';
import type { ForeignTable } from '#agent/network/firewall/firewall-host';
import { parseSave } from '#agent/network/firewall/iptables';
import { filteringTables, nftChange, nftRemoval, parseTable } from '#agent/network/firewall/nft';
import { acceptRulesOf } from '#agent/network/firewall/accept-rules';
import { uplinksOf } from '#agent/network/firewall/uplinks';
import type { Device } from '#agent/network/firewall/uplinks';
import { userTableRemoval, userTableText } from '#agent/network/firewall/user-chains';
import { LiveNetworkView } from '#agent/network/view/view';
import { Network, NetworkChanges, NetworkHost } from '#proto';
import { VirtualClock } from '#test/_support/virtual-clock';

const dropping = '*filter\n:FORWARD DROP [0:0]\nCOMMIT\n';
const tableOf = (text: string): ForeignTable => ({
  tool: 'iptables-nft',
  name: 'filter',
  chains: parseSave(text),
});

function world(t: { teardown: (end: () => Promise<void>) => void }) {
  const clock = new VirtualClock();
  const state = {
    tables: [] as ForeignTable[],
    userTables: 0,
    flushes: 0,
    hasUserChains: true,
    changes: [] as string[],
    reads: 0,
    refusal: '',
    isRefusingNftAlone: false,
    logged: [] as string[],
    onChange: () => undefined as void,
    isClosed: false,
  };
  const note = (message: string) => state.logged.push(message);
  const firewalls = new OtherFirewalls({
    nodeId: 'n1',
    onFlushed: () => state.flushes++,
    clock,
    log: { info: note, warn: note } as unknown as Logger,
    metrics: silentMetrics,
    host: {
      read() {
        state.reads++;
        return Promise.resolve({ tables: state.tables, hasUserChains: state.hasUserChains });
      },
      apply(tool, change) {
        if (change === userTableText) {
          state.userTables++;
          return Promise.resolve();
        }
        if (state.refusal !== '' && !(state.isRefusingNftAlone && tool !== 'nft'))
          return Promise.reject(new ClusterError('RUNTIME_ERROR', state.refusal));
        state.changes.push(change);
        return Promise.resolve();
      },
      list: () => Promise.resolve(undefined),
      uplinks: () => Promise.resolve(['eth0']),
      watch: (onChange) => {
        const isNew = state.onChange === undefined;
        state.onChange = onChange;
        return isNew;
      },
      close: () => (state.isClosed = true),
    },
  });
  t.teardown(() => firewalls.stop());
  return { clock, state, firewalls };
}

test('a firewall that starts later is detected quickly through change events', async (t) => {
  const { clock, state, firewalls } = world(t);
  await firewalls.start();
  t.deepEqual(state.changes, []);
  await clock.advance(1_000);
  state.tables = [tableOf(dropping)];
  state.onChange();
  await clock.advance(1);
  t.is(state.changes.length, 1);
});

test('a firewall that loads its chains in steps gets all rules before the managers are reached', async (t) => {
  const { clock, state, firewalls } = world(t);
  await firewalls.start();
  state.tables = [tableOf('*filter\n:INPUT DROP [0:0]\nCOMMIT\n')];
  state.onChange();
  await clock.advance(1_000);
  t.regex(state.changes.join(), /TESSERA-INPUT/);
  const loaded =
    '*filter\n:INPUT DROP [0:0]\n:FORWARD DROP [0:0]\n:TESSERA-INPUT - [0:0]\nCOMMIT\n';
  state.tables = [tableOf(loaded)];
  state.onChange();
  await clock.advance(1_000);
  t.regex(state.changes.at(-1) ?? '', /TESSERA-FORWARD/);
});

test('many changes in a row cause only a few checks', async (t) => {
  const { clock, state, firewalls } = world(t);
  await firewalls.start();
  const before = state.reads;
  for (let i = 0; i < 100; i++) {
    state.onChange();
    await clock.advance(10);
  }
  t.true(state.reads - before >= 5 && state.reads - before <= 10, `${state.reads - before} checks`);
});

test('unreported changes are detected within 15 s', async (t) => {
  const { clock, state, firewalls } = world(t);
  await firewalls.start();
  state.tables = [tableOf(dropping)];
  await clock.advance(15_000);
  t.is(state.changes.length, 1);
});

test('a table that cannot be changed is logged once and tried again', async (t) => {
  const { clock, state, firewalls } = world(t);
  state.tables = [tableOf(dropping)];
  state.refusal = 'Operation not permitted';
  await firewalls.start();
  await clock.advance(60_000);
  t.deepEqual(state.logged, ['another firewall may drop task traffic']);
  state.refusal = '';
  await clock.advance(15_000);
  t.is(state.changes.length, 1);
});

test('when firewalld owns its table, task traffic is allowed through firewall-cmd', async (t) => {
  const { clock, state, firewalls } = world(t);
  const named = (name: string, more: object = {}) => ({
    chain: { family: 'inet', table: 'firewalld', name, ...more },
  });
  const goto = (chain: string, device: string, target: string) =>
    rule(chain, 7, ...(device === '' ? [] : [iifname(device)]), { goto: { target } });
  const table = (...rules: readonly object[]): ForeignTable => ({
    tool: 'nft',
    name: 'inet firewalld',
    chains: parseTable(
      listing(
        ...['filter_INPUT_ZONES', 'filter_IN_public', 'filter_IN_dmz'].map((name) => named(name)),
        named('filter_FORWARD', { type: 'filter', hook: 'forward', policy: 'accept' }),
        ...rules,
        goto('filter_INPUT_ZONES', 'eth0', 'filter_IN_dmz'),
        goto('filter_INPUT_ZONES', 'docker0', 'filter_IN_docker'),
        goto('filter_INPUT_ZONES', '', 'filter_IN_public'),
        rule('filter_FORWARD', 8, reject),
      ),
    ),
  });
  state.tables = [table()];
  state.refusal = 'nft -f -: Error: Could not process rule: Operation not permitted';
  state.isRefusingNftAlone = true;
  await firewalls.start();
  const view = new LiveNetworkView();
  view.apply(
    NetworkChanges.create({
      networks: [Network.create({ id: 'n' })],
      hosts: [NetworkHost.create({ networkId: 'n', nodeId: 'n1', dataPathAddress: '192.0.2.1' })],
    }),
  );
  await firewalls.apply(view);
  t.deepEqual(state.changes, [
    '--zone=trusted --add-interface=tsb+ --add-interface=tessera0\n',
    '--zone=trusted --add-interface=tsb+ --add-interface=tessera0\n' +
      '--zone=dmz --add-port=4789/udp\n--zone=public --add-port=4789/udp\n',
  ]);
  const allowed = (zone: string) => [
    named(`filter_IN_${zone}_allow`),
    rule(`filter_IN_${zone}_allow`, 9, { match: udpPort(4789) }, { accept: null }),
  ];
  state.tables = [
    table(
      ...['tsb*', 'tessera0'].map((one) => goto('filter_INPUT_ZONES', one, 'filter_IN_trusted')),
      ...allowed('dmz'),
      ...allowed('public'),
    ),
  ];
  await clock.advance(60_000);
  t.is(state.changes.length, 2);
});

test('a restarted daemon keeps existing accept rules until it knows its networks', async (t) => {
  const { clock, state, firewalls } = world(t);
  const open = '-A TESSERA-INPUT -d 192.0.2.1/32 -p udp -m udp --dport 4789 -j ACCEPT';
  const chains = ':INPUT DROP [0:0]\n:TESSERA-INPUT - [0:0]\n-A INPUT -j TESSERA-INPUT';
  state.tables = [tableOf(`*filter\n${chains}\n${open}\nCOMMIT\n`)];
  await firewalls.start();
  await clock.advance(60_000);
  t.deepEqual(state.changes, []);
  await firewalls.apply(new LiveNetworkView());
  t.is(state.changes.length, 1);
  t.notRegex(state.changes.join(), /4789/);
});

test('the rules are kept when the daemon stops, and removed when the node leaves the cluster', async (t) => {
  const { state, firewalls } = world(t);
  const text = dropping.replace(
    'COMMIT',
    ':TESSERA-FORWARD - [0:0]\n-A FORWARD -j TESSERA-FORWARD\nCOMMIT',
  );
  state.tables = [tableOf(text)];
  await firewalls.stop();
  t.deepEqual(state.changes, []);
  t.true(state.isClosed);
  await firewalls.leave();
  t.regex(state.changes.join(), /^-X TESSERA-FORWARD$/m);
});

test('user chains are created at startup and restored after a flush', async (t) => {
  const { clock, state, firewalls } = world(t);
  state.hasUserChains = false;
  await firewalls.start();
  t.is(state.userTables, 1);
  state.hasUserChains = true;
  await clock.advance(60_000);
  t.is(state.userTables, 1);
  state.hasUserChains = false;
  state.onChange();
  await clock.advance(200);
  t.deepEqual([state.userTables, state.flushes], [2, 1]);
});

test("the administrator's rules are kept when the node leaves the cluster", (t) => {
  const chain = (name: string) => ({ chain: { ...{ family: 'inet', table: 'u' }, name } });
  const chains = ['published', 'outgoing', 'from_tasks', 'forward'].map(chain);
  const calls = rule('forward', 7, { goto: { target: 'published' } });
  t.is(userTableRemoval(parseTable(listing(...chains, calls))), 'delete table inet tessera_user\n');
  const kept = userTableRemoval(
    parseTable(listing(...chains, calls, rule('published', 8, reject))),
  );
  t.notRegex(kept, /delete table|published/);
  t.regex(kept, /^delete chain inet tessera_user forward$/m);
});

const device = (name: string, more: Partial<Device> = {}): Device => ({
  ...{ name, isBridge: false, ports: [], isPort: false, isCard: false },
  ...more,
});

test('uplinks are network cards, tunnels and bridges with cards, not bridges of other containers', (t) => {
  const devices = [
    device('lo'),
    device('eth0', { isCard: true }),
    device('wg0'),
    device('eth1', { isCard: true, isPort: true }),
    device('br0', { isBridge: true, ports: ['eth1', 'vnet0'] }),
    device('docker0', { isBridge: true, ports: ['veth1'] }),
    device('veth1', { isPort: true }),
    device('tessera0', { isBridge: true }),
  ];
  t.deepEqual(uplinksOf(devices), ['br0', 'eth0', 'wg0']);
});

const base = (name: string, hook: string, more: object = {}) => ({
  chain: {
    ...{ family: 'inet', table: 'fw', name, handle: 1, type: 'filter', hook, prio: 10 },
    ...{ policy: 'accept', ...more },
  },
});
const rule = (chain: string, handle: number, ...expr: readonly object[]) => ({
  rule: { family: 'inet', table: 'fw', chain, handle, expr },
});
const reject = { reject: { type: 'icmpx', expr: 'admin-prohibited' } };
const iifname = (name: string) => ({
  match: { op: '==', left: { meta: { key: 'iifname' } }, right: name },
});
const udpPort = (port: number) => ({
  op: '==',
  left: { payload: { protocol: 'udp', field: 'dport' } },
  right: port,
});
const listing = (...nftables: readonly object[]): string => JSON.stringify({ nftables });

test('in nftables tables the rules are placed before the final drop', (t) => {
  const eth0 = iifname('eth0');
  const reversePath = {
    match: {
      op: '==',
      left: { fib: { result: 'oif', flags: ['saddr', 'mark', 'iif'] } },
      right: false,
    },
  };
  const chains = parseTable(
    listing(
      base('pre', 'prerouting'),
      base('fwd', 'forward'),
      base('in', 'input', { policy: 'drop' }),
      { chain: { family: 'inet', table: 'fw', name: 'zones', handle: 4 } },
      { chain: { family: 'inet', table: 'fw', name: 'public', handle: 5 } },
      rule('pre', 9, reversePath, { drop: null }),
      rule('fwd', 10, eth0, { drop: null }),
      rule('fwd', 11, { jump: { target: 'zones' } }),
      rule('fwd', 12, reject),
      rule('zones', 13, eth0, { goto: { target: 'public' } }),
      rule('zones', 14, { goto: { target: 'public' } }),
      rule('public', 15, reject),
    ),
  );
  const passes = acceptRulesOf(
    ['eth0'],
    [{ address: '192.0.2.1', portMin: 24_789, portMax: 24_790 }],
  );
  const lines = nftChange('inet fw', chains, passes).split('\n');
  const has = (line: string) => t.true(lines.includes(line), `${line} in\n${lines.join('\n')}`);
  has('insert rule inet fw pre position 9 jump TESSERA-PREROUTING');
  has('insert rule inet fw fwd position 11 jump TESSERA-FORWARD');
  has('add rule inet fw in jump TESSERA-INPUT');
  has('add rule inet fw TESSERA-INPUT ip daddr 192.0.2.1 udp dport 24789-24790 accept');
  t.is(nftRemoval('inet fw', chains), '');
});

test('our own tables are ignored', (t) => {
  const own = { table: 'tessera_overlay' };
  const text = listing(base('a', 'forward', own), base('b', 'forward'), base('c', 'postrouting'));
  t.deepEqual(filteringTables(text), ['inet fw']);
});
