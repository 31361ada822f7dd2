import {
  DiagnoseNetworksResponse,
  HostProblemImpact,
  NetworkCheck,
  NetworkProbeFailureKind,
  NetworkProblem,
  NodeNetworkChecks,
} from '#proto';
import type { HostProblem } from '#proto';
import { groupFaults } from './fault-groups.ts';
import { mtuProblems } from './mtu-problems.ts';
import { pathProblems } from './path-problems.ts';
import { portProblems } from './port-problems.ts';
import { reachProblems } from './reach-problems.ts';
import type { NodeAnswer, NetworkSnapshot } from './network-snapshot.ts';
import { failuresOf, joined } from './network-snapshot.ts';

/** Names of all nodes and networks, by id. */
export interface Names {
  readonly nodes: ReadonlyMap<string, string>;
  readonly networks: ReadonlyMap<string, string>;
}

/**
 * Pings succeed but TCP fails. A node responds to TCP on a closed port only if the checksum is correct. TCP
 * checksums are offloaded to the network card; ICMP checksums never are.
 */
function checksumProblems(snapshot: NetworkSnapshot): readonly NetworkProblem[] {
  const seen = failuresOf(snapshot).filter(
    ({ failure }) => failure.kind === NetworkProbeFailureKind.CHECKSUM,
  );
  const troubles = groupFaults(
    seen,
    ({ from, failure }) => [from, failure.nodeId] as const,
    (id) => snapshot.nodeName(id),
  );
  return troubles.map(({ center, others, items }) => {
    const [first] = items;
    const report = snapshot.reports.get(first?.from ?? '');
    const uplink = report?.uplink || 'UPLINK';
    const target = first?.failure;
    return NetworkProblem.create({
      check: 'checksum',
      nodeIds: [center, ...others],
      what: `TCP fails between ${snapshot.nodeName(center)} and ${joined(others.map((id) => snapshot.nodeName(id)))}, although pings succeed`,
      evidence: `${target?.address ?? ''} (${snapshot.nodeName(target?.nodeId ?? '')} on ${snapshot.networkName(first?.probe.networkId ?? '')}) answers pings from ${snapshot.nodeName(first?.from ?? '')}, but no TCP connection within 3 s${items.length > 1 ? `; and ${items.length - 1} more` : ''}`,
      remedy: `the usual cause is a network card that computes wrong checksums: on ${joined([center, ...others].map((id) => snapshot.nodeName(id)))} try 'ethtool -K ${uplink} tx-udp_tnl-segmentation off tx-udp_tnl-csum-segmentation off' and, if that does not help, 'ethtool -K ${uplink} tx off' and 'ethtool -K ${first?.probe.vxlan ?? ''} tx off'; if neither helps, look for firewall rules that drop TCP from ${first?.probe.bridge ?? ''}`,
    });
  });
}

/** By node id. */
export type HostProblems = ReadonlyMap<string, readonly HostProblem[]>;

const breaksNetworks = ({ impact }: HostProblem): boolean =>
  impact === HostProblemImpact.OVERLAY_NETWORKS || impact === HostProblemImpact.NETWORKS;

/** One problem per cause, with all nodes that have it. */
export function hostProblems(
  snapshot: NetworkSnapshot,
  reported: HostProblems,
): readonly NetworkProblem[] {
  const all = [...reported].flatMap(([nodeId, problems]) =>
    problems.filter(breaksNetworks).map((problem) => ({ nodeId, problem })),
  );
  return [...Map.groupBy(all, ({ problem }) => problem.what)].map(([what, items]) => {
    const nodeIds = items.map(({ nodeId }) => nodeId);
    const names = joined(nodeIds.map((id) => snapshot.nodeName(id)));
    return NetworkProblem.create({
      check: 'host',
      nodeIds,
      what: `cluster networks do not work on ${names}`,
      evidence: what,
      remedy: `on ${names}: ${items[0]?.problem.remedy ?? ''}`,
    });
  });
}

/** The problems found, and the checks of every queried node, sorted by name. */
export function diagnose(
  answers: readonly NodeAnswer[],
  names: Names,
  reported: HostProblems = new Map(),
): DiagnoseNetworksResponse {
  const snapshot = snapshotOf(answers, names);
  const ofHosts = hostProblems(snapshot, reported);
  const brokenIds = new Set(ofHosts.flatMap(({ nodeIds }) => nodeIds));
  const problems = [
    ...ofHosts,
    ...answers.filter(({ report }) => report === undefined).map((one) => noAnswer(snapshot, one)),
    ...reachProblems(snapshot),
    ...mtuProblems(snapshot),
    ...checksumProblems(snapshot),
    ...pathProblems(snapshot, brokenIds),
    ...portProblems(snapshot),
    ...answers.flatMap(({ nodeId, report }) =>
      (report?.problems ?? []).map((problem) => ({ ...problem, nodeIds: [nodeId] })),
    ),
  ];
  const nodes = answers
    .map(({ nodeId, report, error }) =>
      NodeNetworkChecks.create({
        nodeId,
        nodeHostname: snapshot.nodeName(nodeId),
        error,
        checks: (report?.checks ?? []).map((check) => counted(check, nodeId, problems)),
      }),
    )
    .toSorted((a, b) => a.nodeHostname.localeCompare(b.nodeHostname, 'en', { numeric: true }));
  return DiagnoseNetworksResponse.create({ nodes, problems });
}

/** Counts, in a node's check, the problems that only show when reports of several nodes are compared. */
function counted(
  check: NetworkCheck,
  nodeId: string,
  problems: readonly NetworkProblem[],
): NetworkCheck {
  const own = problems.filter((one) => one.check === check.name && one.nodeIds.includes(nodeId));
  return NetworkCheck.create({ ...check, wrong: Math.max(check.wrong, own.length) });
}

function snapshotOf(answers: readonly NodeAnswer[], { nodes, networks }: Names): NetworkSnapshot {
  const shared = Map.groupBy(nodes, ([, name]) => name);
  return {
    answers,
    reports: new Map(
      answers.flatMap(({ nodeId, report }) =>
        report === undefined ? [] : [[nodeId, report] as const],
      ),
    ),
    nodeName: (id) => {
      const name = nodes.get(id) || id;
      return (shared.get(name)?.length ?? 0) > 1 ? `${name} (${id.slice(0, 12)})` : name;
    },
    networkName: (id) => networks.get(id) || id,
  };
}

function noAnswer(snapshot: NetworkSnapshot, { nodeId, error }: NodeAnswer): NetworkProblem {
  const name = snapshot.nodeName(nodeId);
  return NetworkProblem.create({
    check: 'answer',
    nodeIds: [nodeId],
    what: `${name} could not be checked`,
    evidence: error,
    remedy: `see 'tsctl node inspect ${name}' and the tesserad log on that node; if it is busy, use a longer --timeout; if it is permanently lost, remove it with 'tsctl node rm ${name}'`,
  });
}
