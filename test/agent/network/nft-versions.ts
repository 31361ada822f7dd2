/** Every table, with all of its optional parts, is loaded and read back with the oldest and the newest supported nft. */
import test from 'ava';
import { createSocket } from 'node:dgram';
import { MappedPort, PacketPath, PortConfig } from '#proto';
import { toolEnvironment } from '#agent/host/command-io';
import { fullTable, noTable, portChange } from '#agent/network/bridge/rules';
import { parseSubnet } from '#agent/network/bridge/subnet';
import { dropsIn, traceLines } from '#agent/network/doctor/packet-trace';
import { runTrace } from '#agent/network/doctor/packet-tracer-io';
import { awaitingLines } from '#agent/network/doctor/port-probes';
import { suspectsIn } from '#agent/network/doctor/suspects';
import { kernelFastPath } from '#agent/network/fast-path/index';
import { tableText as fastPathText } from '#agent/network/fast-path/rules';
import { acceptRulesOf } from '#agent/network/firewall/accept-rules';
import { kernelFirewalls } from '#agent/network/firewall/index';
import { nftChange, nftRemoval } from '#agent/network/firewall/nft';
import { userTableText } from '#agent/network/firewall/user-chains';
import { elementDifferences } from '#agent/network/load-balancer/differences';
import { nftHost } from '#agent/network/load-balancer/index';
import { isIntact } from '#agent/network/load-balancer/intact';
import { LoadBalancerRules } from '#agent/network/load-balancer/load-balancer-rules';
import { NftSession } from '#agent/network/load-balancer/nft-session-io';
import { kernelHost } from '#agent/network/overlay/index';
import { entryKey } from '#agent/network/overlay/entries';
import { tableText as overlayText } from '#agent/network/overlay/rules';
import { LiveNetworkView } from '#agent/network/view/view';
import { Endpoint, HostAddresses, Network, NetworkAllocation, NetworkChanges } from '#proto';
import { NetworkHost, NetworkService, NetworkSpec, Protocol, SubnetConfig } from '#proto';
import { NetworkPolicy, PolicyPeer, PolicyPort, PolicyRule, PolicyRules } from '#proto';
import { run } from '#test/_support/command';
import type { Suite } from '#test/_support/host-programs';
import { firewalldStart } from '#test/_support/other-firewalls';
import { runsInOwnNamespaces } from '#test/_support/own-namespaces';
import { poll } from '#test/_support/poll';

const suites: readonly Suite[] = ['bookworm', 'trixie', 'sid'];
const env = toolEnvironment;
const sh = (script: string) => run(['sh', '-ec', script], { env });
const load = (input: string) => run(['nft', '-f', '-'], { input, env });

const portsFrom = (first: number): PortConfig[] =>
  ['', '192.0.2.1', '2001:db8::1'].flatMap((hostIp, i) =>
    [Protocol.TCP, Protocol.UDP, Protocol.SCTP].map((protocol) =>
      PortConfig.create({ hostIp, protocol, publishedPort: first + i, targetPort: 80 }),
    ),
  );

const { TCP, UDP, SCTP } = Protocol;
const allowed = PolicyRules.create({
  rules: [
    PolicyRule.create({
      peers: [
        {},
        { cidr: '0.0.0.0/0', except: ['10.0.0.0/8', '10.1.0.0/16'] },
        { cidr: '::/0', except: ['fd00::1/128'] },
      ].map((one) => PolicyPeer.create(one)),
      ports: [
        { protocol: TCP, port: 80, endPort: 90 },
        { protocol: UDP },
        { protocol: SCTP, port: 9 },
      ].map((one) => PolicyPort.create(one)),
    }),
    PolicyRule.create(),
  ],
});
const policy = NetworkPolicy.create({ ingress: allowed, egress: allowed });

/** An isolated network and the ingress network, each with a plain service, one with affinity and one without tasks. */
function everything(): NetworkChanges {
  const parts = [1, 2].map((n) => {
    const networkId = `n${n}`;
    const at = (last: number) => ({ address: `10.0.${n}.${last}`, addressV6: `fd0${n}::${last}` });
    const subnets = [
      SubnetConfig.create({ subnet: `10.0.${n}.0/24`, gateway: at(1).address }),
      SubnetConfig.create({ subnet: `fd0${n}::/64`, gateway: at(1).addressV6 }),
    ];
    const network = Network.create({
      id: networkId,
      isIngress: n === 2,
      spec: NetworkSpec.create({ isIsolated: n === 1 }),
      allocation: NetworkAllocation.create({ subnets }),
    });
    const host = NetworkHost.create({
      networkId,
      nodeId: 'there',
      addresses: HostAddresses.create(at(9)),
    });
    const services = [2, 3, 4].map((i) =>
      NetworkService.create({
        networkId,
        serviceId: `s${i}`,
        routedPorts: n === 2 && i === 2 ? [8080] : [],
        ...at(i),
        sessionAffinitySeconds: i === 3 ? 60 : 0,
        portMap: (n === 1 ? [Protocol.TCP, Protocol.UDP] : []).map((protocol) =>
          MappedPort.create({ protocol, port: 80, targetPort: 8080 }),
        ),
        labels: { 'io.kubernetes.namespace': 'prod' },
        networkPolicies: [policy],
        ports: network.isIngress ? portsFrom(1_000 * i) : [],
      }),
    );
    const endpoints = [20, 21, 30, 31].map((i) =>
      Endpoint.create({
        networkId,
        serviceId: `s${Math.floor(i / 10)}`,
        taskId: `t${i}`,
        nodeId: i % 2 === 0 ? 'here' : 'there',
        ...at(i),
        isServing: true,
      }),
    );
    return { network, host, services, endpoints };
  });
  return NetworkChanges.create({
    isFull: true,
    networks: parts.map(({ network }) => network),
    hosts: parts.map(({ host }) => host),
    services: parts.flatMap(({ services }) => services),
    endpoints: parts.flatMap(({ endpoints }) => endpoints),
  });
}

if (runsInOwnNamespaces(test, import.meta.url, { config: 'ava.config.js', suites })) {
  test.serial('load balancer', async (t) => {
    const [view, rules, host] = [new LiveNetworkView(), new LoadBalancerRules('here'), nftHost()];
    const { contents } = rules;
    const write = async ({ steps }: { readonly steps: readonly string[] }): Promise<void> => {
      for (const step of steps) await host.apply(step);
      const listing = await host.list();
      if (listing === undefined) throw new Error('the table is missing');
      t.deepEqual(elementDifferences(contents.elements, listing.elements), []);
      t.true(contents.matches(listing) && isIntact(listing, new Map()));
    };
    // First as changes to an empty table, then in one transaction.
    await write(contents.takeAll());
    rules.apply(view.apply(everything()));
    rules.setHostPorts('t20', ['10.0.2.20', 'fd02::20'], portsFrom(9_000));
    rules.setHostOwnedPorts(new Set(), new Set(['6 . 2000']));
    await write(contents.take());
    const listing = await host.list();
    const unused = [...(listing?.kinds ?? [])].filter(
      ([name, kind]) => kind !== 'chain' && !/callers/.test(name) && !listing?.elements.has(name),
    );
    t.deepEqual(unused, [], 'every map and set has elements');
    await write(contents.takeAll());
    const services = everything().services.map((one) => ({
      ...one,
      portMap: [],
      networkPolicies: [NetworkPolicy.create({ egress: PolicyRules.create() })],
    }));
    rules.apply(view.apply(NetworkChanges.create({ services })));
    await write(contents.take());
    rules.apply(view.apply(everything()));
    await write(contents.take());
    rules.apply(view.apply(NetworkChanges.create({ isFull: true })));
    await write(contents.take());
    await load('delete table inet tessera_mesh\n');
    t.is(await host.list(), undefined);
  });

  test.serial('interactive mode', async (t) => {
    const session = new NftSession();
    t.is(await session.run('add table inet first', 60_000), '');
    t.regex((await session.run('delete table inet second', 60_000)) ?? '', /No such file/);
    t.is(await session.run('delete table inet first', 60_000), '');
  });

  test.serial('overlay', async (t) => {
    const elements = Object.entries({
      bridges: '"tsb1"',
      within: '"tsb1" . "tsb1"',
      outward: '"tsb1"',
      resolvers: '10.0.1.1',
      resolvers6: 'fd01::1',
      wires: '4789',
      ends: '192.0.2.1 . 4789',
      ends6: '2001:db8::1 . 4789',
      peers: '192.0.2.2',
      peers6: '2001:db8::2',
    });
    const added = elements.map(
      ([set, one]) => `add element inet tessera_overlay ${set} { ${one} }`,
    );
    await load([overlayText(), ...added, ''].join('\n'));
    const { entries } = await kernelHost().read();
    t.true(entries.has(entryKey('table')));
    for (const [set, one] of elements) t.true(entries.has(entryKey('element', set, one)), set);
  });

  test.serial('default bridge', async (t) => {
    const tasks = [{ address: '10.200.0.2', ports: portsFrom(8_000), arePortsOpen: true }];
    await load(fullTable('tessera0', parseSubnet('10.200.0.0/16'), tasks));
    t.regex(await sh('nft list table ip tessera'), /8001 : 10\.200\.0\.2 \. 80/);
    await load(portChange('delete', tasks) + noTable);
  });

  test.serial('fast path', async (t) => {
    await sh('ip link add te1 type veth peer name tsv1; ip link add te2 type veth peer name te3');
    const host = kernelFastPath();
    const links = [1, 2].map((n) => ({
      link: `te${n}`,
      wire: 'tsv1',
      address: `10.0.1.${n}`,
      addressV6: `fd01::${n}`,
    }));
    for (const some of [links, links.slice(1), []]) {
      await host.replace(fastPathText(some));
      t.is(await host.isThere(), some.length > 0);
    }
  });

  test.serial("the administrator's chains, and accept rules in another firewall", async (t) => {
    const [host, table] = [kernelFirewalls(), 'inet firewalld'];
    await load(userTableText);
    await sh(firewalldStart);
    const paths = ['192.0.2.1', '2001:db8::1'].map((address, i) => ({
      address,
      portMin: 4_789,
      portMax: 4_789 + i,
    }));
    const wanted = acceptRulesOf(['eth0'], paths);
    const chains = async () => (await host.list(table))?.chains ?? new Map();
    await host.apply('nft', nftChange(table, await chains(), wanted));
    t.regex(await sh(`nft list table ${table}`), /jump TESSERA-FORWARD/);
    t.is(nftChange(table, await chains(), wanted), '', 'the rules are recognized');
    const { tables, hasUserChains } = await host.read();
    t.deepEqual([tables.map(({ name }) => name), hasUserChains], [[table], true]);
    await host.apply('nft', nftRemoval(table, await chains()));
    t.notRegex(await sh(`nft list table ${table}`), /TESSERA/);
  });

  test.serial('traces', async (t) => {
    await load(`flush ruleset
table inet wall {
  chain in { type filter hook input priority 0; ct state new udp dport 9 drop; }
}
`);
    const rule = 'ct state new udp dport 9 drop';
    t.is(suspectsIn(await sh('nft -t list ruleset'), ['input'])[0]?.rule, rule);
    const protocols = ['udp', 'tcp', 'icmp'] as const;
    const flows = protocols.map((protocol) => ({
      protocol,
      from: '127.0.0.1',
      to: '127.0.0.1',
      port: 9,
    }));
    const awaited = ['udp', 'tcp'].map((protocol) =>
      PacketPath.create({ protocol, port: 10, nodeId: 'there', from: '127.0.0.2' }),
    );
    const socket = createSocket('udp4');
    t.teardown(() => void socket.close());
    const lines = [...awaitingLines(awaited).slice(0, -1), ...traceLines(flows, 4_789)];
    const output = await runTrace(lines, (soFar) =>
      poll('a packet is traced', () => {
        socket.send('?', 9, '127.0.0.1');
        return Promise.resolve(dropsIn(soFar()).size > 0);
      }),
    );
    t.like(dropsIn(output ?? '').get(0), { table: 'inet wall', chain: 'in', rule, inDevice: 'lo' });
  });
}
