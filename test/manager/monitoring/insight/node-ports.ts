import test from 'ava';
import { FirewallRule, ManagerStatus, NetworkReport, NodeDescription, NodeState } from '#proto';
import { NodeStatus, PacketPath } from '#proto';
import type { Node } from '#proto';
import {
  managerPorts,
  followUpTraces,
  udpExchange,
  withTracedRules,
} from '#manager/monitoring/insight/diagnose/index';
import { aNode } from '#test/_support/objects';

const nodes = (count: number, state: NodeState = NodeState.READY): readonly Node[] =>
  Array.from({ length: count }, (_, i) =>
    aNode(`n${i}`, {
      description: NodeDescription.create({ dataPathAddress: `192.0.2.${i}` }),
      status: NodeStatus.create({ state }),
    }),
  );
const options = { dataPathPort: 7789, hasEncrypted: false };

test('every node probes the TLS port of each other manager', (t) => {
  const [one, two] = nodes(2);
  const manager = (node: Node | undefined, address: string): Node => ({
    ...(node as Node),
    managerStatus: ManagerStatus.create({ address }),
  });
  const all = [manager(one, '192.0.2.0:7377'), manager(two, '[2001:db8::1]:7400')];
  t.like(managerPorts(all, 'n0')[0], { nodeId: 'n1', address: '2001:db8::1', port: 7400 });
  t.is(managerPorts(all, 'n9').length, 2);
});

test('every sent packet is expected by another node, on every port in use', (t) => {
  const work = udpExchange(nodes(2), options);
  t.like(work.get('n0')?.sent[0], { nodeId: 'n1', to: '192.0.2.1', port: 7789, protocol: 'udp' });
  t.like(work.get('n1')?.awaited[0], { nodeId: 'n0', to: '192.0.2.1', port: 7789 });
  t.is(udpExchange(nodes(2), { ...options, hasEncrypted: true }).get('n0')?.sent.length, 3);
});

test('the number of packets does not grow with the number of nodes', (t) => {
  const work = udpExchange(nodes(200), { ...options, hasEncrypted: true });
  for (const { sent, awaited } of work.values()) {
    t.is(sent.length, 48);
    t.is(awaited.length, 48);
  }
});

test('nodes without a valid address are not probed', (t) => {
  const [good, bad] = nodes(2);
  const description = NodeDescription.create({
    dataPathAddress: '192.0.2.1 accept\nflush ruleset',
  });
  const all = [good as Node, { ...(bad as Node), description }];
  t.deepEqual(udpExchange(all, options).get('n0')?.sent, []);
  const lost = PacketPath.create({ protocol: 'tcp', nodeId: 'n0', to: '192.0.2.0', port: 7377 });
  const report = NetworkReport.create({ paths: [lost] });
  t.is(followUpTraces([{ nodeId: 'n1', report, error: '' }], all).size, 0);
});

test('nodes that are not ready are not probed', (t) => {
  const work = udpExchange([...nodes(1), ...nodes(2, NodeState.DOWN).slice(1)], options);
  t.deepEqual(
    [...work].map(([id, { sent }]) => [id, sent.length]),
    [['n0', 0]],
  );
});

test('a lost connection is traced on the receiving node, and the rule there is named', (t) => {
  const base = { to: '192.0.2.1', port: 8080, protocol: 'tcp' };
  const lost = PacketPath.create({ ...base, nodeId: 'n1' });
  const answer = (nodeId: string, paths: PacketPath[]) => ({
    nodeId,
    report: NetworkReport.create({ paths }),
    error: '',
  });
  const answers = [answer('n0', [lost]), answer('n1', [])];
  const look = followUpTraces(answers, nodes(2));
  t.deepEqual(look.get('n0')?.sent, [lost]);
  const [awaited] = look.get('n1')?.awaited ?? [];
  t.like(awaited, { ...base, nodeId: 'n0', from: '192.0.2.0' });
  const droppedBy = FirewallRule.create({ table: 'inet fw', chain: 'in', rule: 'drop' });
  const traced = new Map([['n1', [PacketPath.create({ ...awaited, droppedBy })]]]);
  t.like(withTracedRules(answers, traced)[0]?.report?.paths[0], { droppedBy, droppedAt: 'n1' });
});

test('explained losses are not traced again', (t) => {
  const droppedBy = FirewallRule.create({ rule: 'drop' });
  const paths = [PacketPath.create({ protocol: 'tcp', nodeId: 'n1', to: '192.0.2.1', droppedBy })];
  const report = NetworkReport.create({ paths });
  t.is(followUpTraces([{ nodeId: 'n0', report, error: '' }], nodes(2)).size, 0);
});
