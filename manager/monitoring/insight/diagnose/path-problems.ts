/** Test packets sent from a task's network that did not arrive. */
import { dataPathPortDefault, NetworkProblem, PacketPathKind } from '#proto';
import type { FirewallRule, PacketPath } from '#proto';
import { unreachablePairs } from './unreachable-pairs.ts';
import { remedyOf, ruleText } from './rule-text.ts';
import { failuresOf, joined } from './network-snapshot.ts';
import type { NetworkSnapshot } from './network-snapshot.ts';

interface LostPacket {
  /** The node that sent the packet. */
  readonly from: string;
  readonly path: PacketPath;
  /** The node with the firewall rule. */
  readonly at: string;
}

/**
 * One problem per rule that drops packets, and one per node whose packets are lost for unknown reasons. `brokenIds`:
 * nodes with a host problem that explains such losses.
 */
export function pathProblems(
  snapshot: NetworkSnapshot,
  brokenIds: ReadonlySet<string>,
): readonly NetworkProblem[] {
  const apart = unreachablePairs(snapshot);
  const isKnown = (from: string, { kind, nodeId }: PacketPath): boolean =>
    kind === PacketPathKind.TASK && apart.has(`${from}/${nodeId}`);
  const cutOff = new Set([...apart].flatMap((pair) => pair.split('/')));
  // A virtual address or a published port can lead to a task on any node.
  const isExplained = (from: string, { kind, nodeId, droppedBy }: PacketPath): boolean =>
    droppedBy?.isTraced !== true &&
    (kind === PacketPathKind.SERVICE || kind === PacketPathKind.PUBLISHED_PORT
      ? brokenIds.size > 0 || cutOff.has(from)
      : brokenIds.has(from) || brokenIds.has(nodeId));
  const known = new Set(
    failuresOf(snapshot).map(({ from, failure }) => ruleKey(from, failure.droppedBy)),
  );
  const lost = [...snapshot.reports].flatMap(([from, { paths }]) =>
    paths
      .filter(({ kind, isAnswered }) => kind !== PacketPathKind.NODE_PORT && !isAnswered)
      .filter((path) => !isKnown(from, path) && !isExplained(from, path))
      .filter(({ droppedBy }) => droppedBy === undefined || !known.has(ruleKey(from, droppedBy)))
      .map((path): LostPacket => ({ from, path, at: path.droppedAt || from })),
  );
  const byRule = Map.groupBy(lost.map(withRuleThere(lost)), ({ at, path }) =>
    ruleKey(at, path.droppedBy),
  );
  return [...byRule.values()].map((items) => problemOf(snapshot, items));
}

/** Identifies a rule on a node; equal for all packets dropped by an unknown rule. */
const ruleKey = (at: string, rule: FirewallRule | undefined): string =>
  [at, rule?.table, rule?.chain, rule?.rule].join('\n');

/**
 * Packets lost on the way to a node that drops packets of its own tasks are assumed to be dropped there too: the rule
 * is one problem, not one per sender.
 */
function withRuleThere(lost: readonly LostPacket[]): (one: LostPacket) => LostPacket {
  const dropping = new Map(
    lost.flatMap(({ at, path: { droppedBy } }) =>
      droppedBy?.isTraced === true ? [[at, droppedBy] as const] : [],
    ),
  );
  return (one) => {
    const droppedBy = dropping.get(one.path.nodeId);
    if (one.path.droppedBy !== undefined || droppedBy === undefined) return one;
    return { ...one, at: one.path.nodeId, path: { ...one.path, droppedBy } };
  };
}

const destinations: Readonly<Record<number, string>> = {
  [PacketPathKind.TASK]: 'to tasks on other nodes',
  [PacketPathKind.SERVICE]: 'to virtual addresses',
  [PacketPathKind.PUBLISHED_PORT]: 'to published ports of other nodes',
  [PacketPathKind.OUTSIDE]: 'to external addresses',
};

function problemOf(snapshot: NetworkSnapshot, items: readonly LostPacket[]): NetworkProblem {
  const [first] = items;
  const { at = '', path } = first ?? {};
  const rule = path?.droppedBy;
  const name = snapshot.nodeName(at);
  const kinds = joined(items.map((one) => destinations[one.path.kind] ?? ''));
  const sent = first === undefined ? '' : packetText(snapshot, first);
  const more = items.length > 1 ? `, and ${items.length - 1} more` : '';
  const isSure = rule?.isTraced === true;
  return NetworkProblem.create({
    check: 'tasks',
    nodeIds: [...new Set([at, ...items.map(({ from }) => from)])],
    what: isSure
      ? `a firewall rule on ${name} drops packets from tasks ${kinds}`
      : `packets from tasks on ${name} ${kinds} are lost`,
    evidence:
      rule === undefined
        ? `no answer to ${sent}${more}; no nftables rule on ${name} drops it`
        : isSure
          ? `${ruleText(rule)} dropped ${sent}${more}`
          : `no answer to ${sent}${more}; ${name} cannot trace packets, but ${ruleText(rule)} may drop them`,
    remedy:
      rule === undefined
        ? `check the firewalls between the hosts and on the destination host (docs/guides/firewalls.md), and 'iptables-legacy-save' on ${name}: those rules cannot be traced`
        : remedyOf(rule, name, snapshot.reports.get(at)?.dataPathPort || dataPathPortDefault),
  });
}

function packetText(snapshot: NetworkSnapshot, { path }: LostPacket): string {
  const { from, to, port, protocol, nodeId } = path;
  const what = protocol === 'icmp' ? 'a ping' : 'a connection';
  const target = port === 0 ? to : `${to}:${port}`;
  const node = nodeId === '' ? '' : ` (${snapshot.nodeName(nodeId)})`;
  return `${what} from ${from} to ${target}${node}`;
}
