import { dataPathPortDefault, NetworkProbeFailureKind, NetworkProblem } from '#proto';
import { groupFaults } from './fault-groups.ts';
import type { FaultGroup } from './fault-groups.ts';
import { failuresOf, joined } from './network-snapshot.ts';
import { remedyOf, ruleText } from './rule-text.ts';
import type { NetworkSnapshot, ObservedFailure } from './network-snapshot.ts';

/** Nodes that cannot reach each other, on all the networks they share or on some of them. */
export function reachProblems(snapshot: NetworkSnapshot): readonly NetworkProblem[] {
  const all = failuresOf(snapshot).filter(
    ({ failure }) => failure.kind === NetworkProbeFailureKind.UNREACHABLE,
  );
  const withoutIpv4 = new Set(all.filter((one) => !isByIpv6(one)).map(keyOf));
  // The data path carries IPv4, so the problem is IPv6 itself, on any network that has it.
  const byIpv6Alone = all.filter((one) => !withoutIpv4.has(keyOf(one)));
  const seen = all.filter((one) => withoutIpv4.has(keyOf(one)));
  const failed = new Set(seen.map(keyOf));
  const isOnAll = ({ from, failure }: ObservedFailure): boolean =>
    networksOf(snapshot, from).every(
      (networkId) =>
        !isOn(snapshot, failure.nodeId, networkId) ||
        failed.has(`${from}/${failure.nodeId}/${networkId}`),
    );
  const ends = ({ from, failure }: ObservedFailure) => [from, failure.nodeId] as const;
  const nameOf = (id: string): string => snapshot.nodeName(id);
  const onAll = seen.filter(isOnAll);
  const onSome = Map.groupBy(
    seen.filter((one) => !isOnAll(one)),
    ({ probe }) => probe.networkId,
  );
  return [
    ...groupFaults(byIpv6Alone, ends, nameOf).map((group) => ipv6Unreachable(snapshot, group)),
    ...groupFaults(onAll, ends, nameOf).map((group) => unreachable(snapshot, group)),
    ...[...onSome].flatMap(([networkId, items]) =>
      groupFaults(items, ends, nameOf).map((group) => unreachableOn(snapshot, networkId, group)),
    ),
  ];
}

const isByIpv6 = ({ failure }: ObservedFailure): boolean => failure.address.includes(':');

const keyOf = ({ from, failure, probe }: ObservedFailure): string =>
  `${from}/${failure.nodeId}/${probe.networkId}`;

const networksOf = ({ reports }: NetworkSnapshot, nodeId: string): readonly string[] =>
  (reports.get(nodeId)?.probes ?? []).map(({ networkId }) => networkId);

/** False for a node that has not answered. */
const isOn = (snapshot: NetworkSnapshot, nodeId: string, networkId: string): boolean =>
  networksOf(snapshot, nodeId).includes(networkId);

function ipv6Unreachable(
  snapshot: NetworkSnapshot,
  { center, others, items }: FaultGroup<ObservedFailure>,
): NetworkProblem {
  const rest = joined(others.map((id) => snapshot.nodeName(id)));
  return NetworkProblem.create({
    check: 'reach',
    nodeIds: [center, ...others],
    what: `${snapshot.nodeName(center)} and ${rest} can reach each other over the overlay with IPv4, but not with IPv6`,
    evidence: noAnswers(snapshot, items),
    remedy: `make sure that IPv6 is enabled ('sysctl net.ipv6.conf.all.disable_ipv6' prints 0; if it is disabled on purpose, restart tesserad on that node) and that no rule drops ICMPv6 on the bridges of these nodes ('nft list ruleset', 'ip6tables-save')`,
  });
}

function unreachable(
  snapshot: NetworkSnapshot,
  { center, others, items }: FaultGroup<ObservedFailure>,
): NetworkProblem {
  const port = portsOf(items);
  const name = snapshot.nodeName(center);
  const rest = joined(others.map((id) => snapshot.nodeName(id)));
  const isAnswering = items.every(({ failure }) => failure.isUplinkAnswering);
  const addresses = joined(dataPathAddresses(snapshot, items));
  const dropped = items.find(({ failure }) => failure.droppedBy !== undefined);
  const rule = dropped?.failure.droppedBy;
  const at = snapshot.nodeName(dropped?.from ?? '');
  return NetworkProblem.create({
    check: 'reach',
    nodeIds: [center, ...others],
    what: `${name} and ${rest} cannot reach each other over the overlay (UDP port ${port})`,
    evidence: `${noAnswers(snapshot, items)}; ${rule === undefined ? '' : `${ruleText(rule)} on ${at} ${rule.isTraced ? 'drops' : 'may drop'} them; `}pings outside the overlay, to the data-path addresses, are ${isAnswering ? 'answered' : 'not answered either'}`,
    remedy:
      rule !== undefined
        ? `allow UDP port ${port} between ${addresses}, in both directions: ${remedyOf(rule, at, portOf(snapshot, dropped?.from))}`
        : isAnswering
          ? `allow UDP port ${port} between ${addresses}, in both directions: look for rules that drop it in 'nft list ruleset' and 'iptables-save' on these nodes, and in firewalls and security groups between them`
          : `restore the connection between ${addresses}: check cables, routes and firewalls; if a node has another address that the others can reach, join it with --data-path-addr`,
  });
}

function unreachableOn(
  snapshot: NetworkSnapshot,
  networkId: string,
  { center, others, items }: FaultGroup<ObservedFailure>,
): NetworkProblem {
  const network = snapshot.networkName(networkId);
  const rest = joined(others.map((id) => snapshot.nodeName(id)));
  return NetworkProblem.create({
    check: 'reach',
    nodeIds: [center, ...others],
    networkId,
    what: `${snapshot.nodeName(center)} and ${rest} cannot reach each other on network ${network}, but can on other networks`,
    evidence: noAnswers(snapshot, items),
    remedy: `look for rules that drop UDP port ${portsOf(items)} between them, and for problems of ${network} under 'entries' and 'data-path'; if there are none, look for other firewall rules there that drop packets from its bridge ('nft list ruleset | grep ${items[0]?.probe.bridge ?? ''}')`,
  });
}

/** The first unanswered probe, and the number of others. */
function noAnswers(snapshot: NetworkSnapshot, items: readonly ObservedFailure[]): string {
  const [first] = items;
  if (first === undefined) return '';
  const { from, failure, probe } = first;
  const text = `${failure.address} (${snapshot.nodeName(failure.nodeId)} on ${snapshot.networkName(probe.networkId)}) does not answer ${snapshot.nodeName(from)}`;
  return items.length === 1 ? text : `${text}, and ${items.length - 1} more`;
}

const portOf = ({ reports }: NetworkSnapshot, nodeId = ''): number =>
  reports.get(nodeId)?.dataPathPort || dataPathPortDefault;

const portsOf = (items: readonly ObservedFailure[]): string =>
  joined(items.flatMap(({ probe }) => probe.udpPorts.map(String)));

function dataPathAddresses(
  { reports }: NetworkSnapshot,
  items: readonly ObservedFailure[],
): readonly string[] {
  return items.flatMap(({ from, failure }) => [
    failure.dataPathAddress,
    reports.get(from)?.dataPathAddress ?? '',
  ]);
}
