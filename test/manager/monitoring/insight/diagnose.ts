import test from 'ava';
import {
  FirewallRule,
  NetworkCheck,
  NetworkProbe,
  NetworkProbeFailure,
  NetworkProbeFailureKind,
  NetworkProblem,
  NetworkReport,
  PacketPath,
  PacketPathKind,
} from '#proto';
import { diagnose } from '#manager/monitoring/insight/diagnose/diagnose';

const { UNREACHABLE, MTU, CHECKSUM } = NetworkProbeFailureKind;
const nodeIds = ['n1', 'n2', 'n3'];
const networkIds = ['front', 'back'];
const names = {
  nodes: new Map(nodeIds.map((id, i) => [id, `host${i + 1}`])),
  networks: new Map(networkIds.map((id) => [id, id])),
};
const last = (nodeId: string): string => nodeId.slice(1);
const dataPath = (nodeId: string): string => `192.0.2.${last(nodeId)}`;

const failure = (
  nodeId: string,
  kind: NetworkProbeFailureKind,
  more: Partial<NetworkProbeFailure> = {},
): NetworkProbeFailure =>
  NetworkProbeFailure.create({
    nodeId,
    kind,
    address: `10.0.0.${last(nodeId)}`,
    dataPathAddress: dataPath(nodeId),
    ...more,
  });

/** A node's report with these failures, by network. */
function report(
  nodeId: string,
  failures: Readonly<Record<string, readonly NetworkProbeFailure[]>> = {},
  more: Partial<NetworkReport> = {},
): NetworkReport {
  return NetworkReport.create({
    uplink: 'eth0',
    uplinkMtu: 1_500,
    dataPathAddress: dataPath(nodeId),
    dataPathPort: 4_789,
    probes: networkIds.map((networkId) =>
      NetworkProbe.create({
        networkId,
        mtu: 1_450,
        bridge: `tsb${networkId}`,
        vxlan: `tsv${networkId}`,
        asked: 2,
        udpPorts: [4_789],
        failures: [...(failures[networkId] ?? [])],
      }),
    ),
    checks: ['reach', 'mtu', 'checksum'].map((name) => NetworkCheck.create({ name, lookedAt: 4 })),
    ...more,
  });
}

const problemsOf = (...reports: readonly NetworkReport[]): readonly NetworkProblem[] =>
  diagnose(
    reports.map((one, i) => ({ nodeId: nodeIds[i] ?? '', report: one, error: '' })),
    names,
  ).problems;

const both = (one: NetworkProbeFailure) => ({ front: [one], back: [one] });

test('nodes without failures have no problems', (t) => {
  t.deepEqual(problemsOf(report('n1'), report('n2'), report('n3')), []);
});

test('two nodes that cannot reach each other are one problem, with the port to open', (t) => {
  const more = { isUplinkAnswering: true };
  const problems = problemsOf(
    report('n1', both(failure('n2', UNREACHABLE, more))),
    report('n2', both(failure('n1', UNREACHABLE, more))),
    report('n3'),
  );
  t.is(problems.length, 1);
  const [problem] = problems;
  t.deepEqual(problem?.nodeIds, ['n1', 'n2']);
  t.is(problem?.what, 'host1 and host2 cannot reach each other over the overlay (UDP port 4789)');
  t.is(
    problem?.evidence,
    '10.0.0.2 (host2 on front) does not answer host1, and 3 more; pings outside the overlay, to the data-path addresses, are answered',
  );
  t.regex(
    problem?.remedy ?? '',
    /^allow UDP port 4789 between 192\.0\.2\.1, 192\.0\.2\.2, in both directions/,
  );
});

test('a virtual address that may lead to an unreachable node is not another problem', (t) => {
  const paths = [PacketPath.create({ kind: PacketPathKind.SERVICE })];
  const problems = problemsOf(
    report('n1', both(failure('n2', UNREACHABLE)), { paths }),
    report('n2', both(failure('n1', UNREACHABLE)), { paths }),
    report('n3', {}, { paths }),
  );
  t.deepEqual(
    problems.map(({ check, nodeIds: ids }) => `${check} ${ids.join()}`),
    ['reach n1,n2', 'tasks n3'],
  );
});

test('a node that no other can reach is reported as one problem', (t) => {
  const problems = problemsOf(
    report('n1', both(failure('n3', UNREACHABLE))),
    report('n2', both(failure('n3', UNREACHABLE))),
    report('n3', {
      front: [failure('n1', UNREACHABLE), failure('n2', UNREACHABLE)],
      back: [failure('n1', UNREACHABLE), failure('n2', UNREACHABLE)],
    }),
  );
  t.is(problems.length, 1);
  t.regex(problems[0]?.what ?? '', /^host3 and host1, host2 cannot reach each other/);
  t.regex(problems[0]?.evidence ?? '', /are not answered either$/);
  t.regex(problems[0]?.remedy ?? '', /^restore the connection between .*--data-path-addr$/);
});

test('a failure on only one network is reported for that network', (t) => {
  const [problem, ...others] = problemsOf(
    report('n1', { front: [failure('n2', UNREACHABLE, { isUplinkAnswering: true })] }),
    report('n2'),
  );
  t.deepEqual(others, []);
  t.is(problem?.networkId, 'front');
  t.is(
    problem?.what,
    'host1 and host2 cannot reach each other on network front, but can on other networks',
  );
  t.regex(problem?.remedy ?? '', /'entries'.*grep tsbfront/);
});

test('failures of IPv6 only are not reported as a data-path problem', (t) => {
  const v6 = failure('n2', UNREACHABLE, { address: 'fd00::2', isUplinkAnswering: true });
  const [problem] = problemsOf(report('n1', both(v6)), report('n2'));
  t.regex(problem?.what ?? '', /with IPv4, but not with IPv6$/);
  t.regex(problem?.remedy ?? '', /disable_ipv6/);
});

test('failures of IPv6 only are recognized when another network has no IPv6', (t) => {
  const v6 = (nodeId: string) =>
    failure(nodeId, UNREACHABLE, { address: `fd00::${last(nodeId)}`, isUplinkAnswering: true });
  const [problem, ...others] = problemsOf(
    report('n1', { front: [v6('n3')] }),
    report('n2', { front: [v6('n3')] }),
    report('n3', { front: [v6('n1'), v6('n2')] }),
  );
  t.deepEqual(others, []);
  t.is(
    problem?.what,
    'host3 and host1, host2 can reach each other over the overlay with IPv4, but not with IPv6',
  );
  t.regex(problem?.evidence ?? '', /^fd00::3 \(host3 on front\) does not answer host1, and 3 more/);
});

test('a smaller uplink is named as the cause of dropped large packets', (t) => {
  const problems = problemsOf(
    report('n1', { front: [failure('n3', MTU, { passesBytes: 1_354 })] }),
    report('n2', { front: [failure('n3', MTU)] }),
    report('n3', {}, { uplinkMtu: 1_400 }),
  );
  const [problem] = problems.filter(({ networkId }) => networkId === '');
  t.deepEqual(problem?.nodeIds, ['n3', 'n1', 'n2']);
  t.is(problem?.what, 'large packets are dropped between host3 and host1, host2');
  t.is(
    problem?.evidence,
    'packets of 1450 bytes are dropped on network front; at most 1354 bytes pass from host1 to host3; uplinks: host1 eth0 1500, host2 eth0 1500, host3 eth0 1400',
  );
  t.regex(problem?.remedy ?? '', /^raise the MTU of eth0 on host3 to 1500 .* --opt mtu=1350$/);
});

test('with equal uplinks, a device between them is the cause', (t) => {
  const [problem] = problemsOf(
    report('n1', { front: [failure('n2', MTU, { passesBytes: 1_372 })] }),
    report('n2'),
  );
  t.regex(problem?.remedy ?? '', /drops packets of 1500 bytes.* 1422 \(.*--opt mtu=1372$/);
});

test('different bridge MTUs are reported, not a device between the nodes', (t) => {
  const smaller = report('n2');
  const [problem] = problemsOf(report('n1', { front: [failure('n2', MTU)] }), {
    ...smaller,
    probes: smaller.probes.map((one) => ({ ...one, mtu: 1_350 })),
  });
  t.regex(problem?.remedy ?? '', /different MTUs on front \(host1 1450, host2 1350\)/);
});

test('a network with a larger MTU than the uplink is fragmented', (t) => {
  const [problem, ...others] = problemsOf(report('n1', {}, { uplinkMtu: 1_480 }));
  t.is(others.length, 1, 'one for each network');
  t.regex(problem?.what ?? '', /^packets of network front are fragmented on host1/);
  t.is(
    problem?.evidence,
    'its MTU 1450 plus 50 bytes of VXLAN headers exceeds the MTU 1480 of eth0',
  );
  t.regex(problem?.remedy ?? '', /--opt mtu=1430/);
  const v6 = problemsOf(report('n1', {}, { dataPathAddress: '2001:db8::1' }));
  t.regex(v6[0]?.evidence ?? '', /plus 70 bytes of VXLAN/);
});

test('failing TCP suggests the offload settings of the network card', (t) => {
  const [problem] = problemsOf(report('n1', { back: [failure('n2', CHECKSUM)] }), report('n2'));
  t.is(problem?.what, 'TCP fails between host1 and host2, although pings succeed');
  t.regex(problem?.remedy ?? '', /ethtool -K eth0 .*ethtool -K tsvback tx off/);
});

test('a node that did not answer is a problem, and has no checks', (t) => {
  const { nodes, problems } = diagnose(
    [
      { nodeId: 'n2', report: undefined, error: 'node n2 is not connected' },
      { nodeId: 'n1', report: report('n1'), error: '' },
    ],
    names,
  );
  t.deepEqual(
    nodes.map(({ nodeHostname, error, checks }) => [nodeHostname, error, checks.length]),
    [
      ['host1', '', 3],
      ['host2', 'node n2 is not connected', 0],
    ],
  );
  t.is(problems.length, 1);
  t.like(problems[0], { check: 'answer', nodeIds: ['n2'], evidence: 'node n2 is not connected' });
});

test('a problem counts in the checks of every node involved', (t) => {
  const own = NetworkProblem.create({ check: 'ports', what: 'w', nodeIds: ['elsewhere'] });
  const first = report('n1', both(failure('n2', UNREACHABLE)), { problems: [own] });
  const { nodes, problems } = diagnose(
    [first, report('n2')].map((one, i) => ({
      nodeId: nodeIds[i] ?? '',
      report: one,
      error: '',
    })),
    names,
  );
  const wrong = nodes.map(({ checks }) => checks.find(({ name }) => name === 'reach')?.wrong);
  t.deepEqual(wrong, [1, 1]);
  t.deepEqual(problems.find(({ check }) => check === 'ports')?.nodeIds, ['n1']);
});

test('nodes with the same name are distinguished by id', (t) => {
  const shared = { ...names, nodes: new Map([...names.nodes, ['n2', 'host1']]) };
  const { nodes } = diagnose(
    ['n1', 'n2'].map((nodeId) => ({ nodeId, report: report(nodeId), error: '' })),
    shared,
  );
  t.deepEqual(
    nodes.map(({ nodeHostname }) => nodeHostname),
    ['host1 (n1)', 'host1 (n2)'],
  );
});

const policy = FirewallRule.create({
  table: 'ip filter',
  chain: 'FORWARD',
  rule: 'policy drop',
  isTraced: true,
  inDevice: 'tsbfront',
  outDevice: 'eth0',
});

const path = (kind: PacketPathKind, more: Partial<PacketPath> = {}): PacketPath =>
  PacketPath.create({ kind, from: '10.0.0.5', to: '192.0.2.9', protocol: 'icmp', ...more });

test('a rule that drops packets from tasks is one problem, with table, chain and remedy', (t) => {
  const problems = problemsOf(
    report('n1', undefined, {
      paths: [
        path(PacketPathKind.OUTSIDE, { droppedBy: policy }),
        path(PacketPathKind.PUBLISHED_PORT, { droppedBy: policy, nodeId: 'n2', port: 8080 }),
      ],
    }),
    report('n2'),
  );
  t.is(problems.length, 1);
  t.is(
    problems[0]?.what,
    'a firewall rule on host1 drops packets from tasks to external addresses, to published ports of other nodes',
  );
  t.is(
    problems[0]?.evidence,
    "the policy 'drop' of chain FORWARD in table ip filter dropped a ping from 10.0.0.5 to 192.0.2.9, and 1 more",
  );
  t.regex(problems[0]?.remedy ?? '', /^on host1, .*'nft insert rule ip filter FORWARD iifname /);
});

test('a rule that drops packets between nodes is one problem, with the nodes it separates', (t) => {
  const rule = { ...policy, rule: 'udp dport 4789 drop', isOverlayPacket: true };
  const dropped = failure('n2', UNREACHABLE, { isUplinkAnswering: true, droppedBy: rule });
  const lost = path(PacketPathKind.TASK, { nodeId: 'n2' });
  const problems = problemsOf(
    report('n1', both(dropped), { paths: [{ ...lost, droppedBy: rule }] }),
    report('n2', both(failure('n1', UNREACHABLE)), { paths: [{ ...lost, nodeId: 'n1' }] }),
  );
  t.is(problems.length, 1);
  t.regex(
    problems[0]?.evidence ?? '',
    /; the rule 'udp dport 4789 drop' of chain FORWARD in table ip filter on host1 drops them; /,
  );
  t.regex(problems[0]?.remedy ?? '', /'nft insert rule ip filter FORWARD udp dport 4789 accept'/);
});

test('packets that no rule on the sender drops are reported as lost', (t) => {
  const lost = path(PacketPathKind.PUBLISHED_PORT, { protocol: 'tcp', port: 8080, nodeId: 'n2' });
  const [problem] = problemsOf(report('n1', undefined, { paths: [lost] }), report('n2'));
  t.regex(
    problem?.what ?? '',
    /^packets from tasks on host1 to published ports of other nodes are lost/,
  );
  t.regex(problem?.evidence ?? '', /a connection from 10\.0\.0\.5 to 192\.0\.2\.9:8080 \(host2\)/);
});

test('packets lost on the way to a host that drops packets of its own tasks belong to that problem', (t) => {
  const toHost2 = path(PacketPathKind.PUBLISHED_PORT, { port: 8080, nodeId: 'n2' });
  const problems = problemsOf(
    report('n1', undefined, { paths: [toHost2] }),
    report('n2', undefined, { paths: [path(PacketPathKind.OUTSIDE, { droppedBy: policy })] }),
  );
  t.deepEqual(
    problems.map(({ what, nodeIds }) => [what, nodeIds]),
    [
      [
        'a firewall rule on host2 drops packets from tasks to external addresses, to published ports of other nodes',
        ['n2', 'n1'],
      ],
    ],
  );
});

const closedPort = (nodeId: string, more: Partial<PacketPath>): PacketPath =>
  PacketPath.create({ kind: PacketPathKind.NODE_PORT, nodeId, ...more });

test('a closed port is named with both hosts, protocol and number', (t) => {
  const tls = { to: '192.0.2.1', port: 7377, protocol: 'tcp', purpose: 'cluster management (TLS)' };
  const problems = problemsOf(
    report('n1'),
    report('n2', undefined, { paths: [closedPort('n1', tls)] }),
    report('n3', undefined, { paths: [closedPort('n1', tls)] }),
  );
  t.is(problems.length, 1);
  t.is(
    problems[0]?.what,
    'port 7377/tcp on host1 is not reachable from host2, host3: it is needed for cluster management (TLS)',
  );
  t.regex(
    problems[0]?.remedy ?? '',
    /^open 7377\/tcp for the other nodes in the firewall on host1/,
  );
});

test('packets that a node without an answer should have sent do not prove a closed port', (t) => {
  const paths = [closedPort('n2', { to: '192.0.2.1', port: 4789, protocol: 'udp' })];
  const answers = [
    { nodeId: 'n1', report: report('n1', undefined, { paths }), error: '' },
    { nodeId: 'n2', report: undefined, error: 'timed out' },
  ];
  t.deepEqual(
    diagnose(answers, names).problems.map(({ check }) => check),
    ['answer'],
  );
});

test('a rule that closes a UDP port is named, unless the nodes cannot reach each other anyway', (t) => {
  const rule = { ...policy, chain: 'INPUT' };
  const vxlan = { to: '192.0.2.2', port: 4789, protocol: 'udp', droppedBy: rule };
  const closed = { paths: [closedPort('n1', vxlan)] };
  const [problem] = problemsOf(report('n1'), report('n2', undefined, closed));
  t.regex(problem?.what ?? '', /^port 4789\/udp on host2 is not reachable from host1/);
  t.regex(problem?.evidence ?? '', /^the policy 'drop' of chain INPUT in table ip filter on host2/);
  t.regex(problem?.remedy ?? '', /'nft insert rule ip filter INPUT udp dport 4789 accept'/);
  const apart = problemsOf(
    report('n1', both(failure('n2', UNREACHABLE))),
    report('n2', both(failure('n1', UNREACHABLE)), closed),
  );
  t.deepEqual(
    apart.map(({ check }) => check),
    ['reach'],
  );
});
