import { NetworkProbeFailureKind, NetworkProblem } from '#proto';
import type { NetworkReport } from '#proto';
import { groupFaults } from './fault-groups.ts';
import type { FaultGroup } from './fault-groups.ts';
import { failuresOf, joined } from './network-snapshot.ts';
import type { NetworkSnapshot, ObservedFailure } from './network-snapshot.ts';

/** VXLAN overhead per packet, bytes. */
const headerBytes = { v4: 50, v6: 70 } as const;

const headerOf = ({ dataPathAddress }: NetworkReport): number =>
  dataPathAddress.includes(':') ? headerBytes.v6 : headerBytes.v4;

/** Large packets that are dropped, and networks whose packets are fragmented. */
export function mtuProblems(snapshot: NetworkSnapshot): readonly NetworkProblem[] {
  const seen = failuresOf(snapshot).filter(
    ({ failure }) => failure.kind === NetworkProbeFailureKind.MTU,
  );
  const groups = groupFaults(
    seen,
    ({ from, failure }) => [from, failure.nodeId] as const,
    (id) => snapshot.nodeName(id),
  );
  return [...groups.map((group) => dropped(snapshot, group)), ...fragmented(snapshot)];
}

function dropped(
  snapshot: NetworkSnapshot,
  { center, others, items }: FaultGroup<ObservedFailure>,
): NetworkProblem {
  const nodeIds = [center, ...others];
  const uplinks = nodeIds.flatMap((id) => {
    const report = snapshot.reports.get(id);
    return report === undefined || report.uplinkMtu === 0 ? [] : [{ id, report }];
  });
  const [smallest] = uplinks.toSorted((a, b) => a.report.uplinkMtu - b.report.uplinkMtu);
  const largestMtu = Math.max(0, ...uplinks.map(({ report }) => report.uplinkMtu));
  const passes = items.map(({ failure }) => failure.passesBytes).filter((size) => size > 0);
  const passing = passes.length === 0 ? 0 : Math.min(...passes);
  const [first] = items;
  const network = snapshot.networkName(first?.probe.networkId ?? '');
  const measured = items.find(({ failure }) => failure.passesBytes === passing) ?? first;
  const evidence = [
    `packets of ${first?.probe.mtu ?? 0} bytes are dropped on network ${network}`,
    ...(passing === 0 || measured === undefined
      ? []
      : [
          `at most ${passing} bytes pass from ${snapshot.nodeName(measured.from)} to ${snapshot.nodeName(measured.failure.nodeId)}`,
        ]),
    `uplinks: ${joined(uplinks.map(({ id, report }) => `${snapshot.nodeName(id)} ${report.uplink} ${report.uplinkMtu}`))}`,
  ];
  const bridges = bridgeMtus(snapshot, nodeIds, first?.probe.networkId ?? '');
  const isUplinks = smallest !== undefined && smallest.report.uplinkMtu < largestMtu;
  return NetworkProblem.create({
    check: 'mtu',
    nodeIds,
    what: `large packets are dropped between ${snapshot.nodeName(center)} and ${joined(others.map((id) => snapshot.nodeName(id)))}`,
    evidence: evidence.join('; '),
    remedy: isUplinks
      ? uplinkRemedy(snapshot, smallest.id, smallest.report, largestMtu)
      : new Set(bridges.values()).size > 1
        ? `the nodes have different MTUs on ${network} (${joined([...bridges].map(([id, mtu]) => `${snapshot.nodeName(id)} ${mtu}`))}): if an uplink was changed just now, check again in 15 s; otherwise see 'entries'`
        : betweenRemedy(passing, largestMtu, headerOf(uplinks[0]?.report ?? noReport)),
  });
}

/** The bridge MTU of one network, by node. */
function bridgeMtus(
  { reports }: NetworkSnapshot,
  nodeIds: readonly string[],
  networkId: string,
): ReadonlyMap<string, number> {
  return new Map(
    nodeIds.flatMap((id) => {
      const probe = reports.get(id)?.probes.find((one) => one.networkId === networkId);
      return probe === undefined ? [] : [[id, probe.mtu] as const];
    }),
  );
}

const noReport = { dataPathAddress: '' } as NetworkReport;

function uplinkRemedy(
  snapshot: NetworkSnapshot,
  nodeId: string,
  report: NetworkReport,
  largestMtu: number,
): string {
  const { uplink, uplinkMtu } = report;
  return `raise the MTU of ${uplink} on ${snapshot.nodeName(nodeId)} to ${largestMtu} ('ip link set dev ${uplink} mtu ${largestMtu}', and in the host's network configuration); or lower the MTU of the other uplinks to ${uplinkMtu} (their networks adjust automatically); or create networks with --opt mtu=${uplinkMtu - headerOf(report)}`;
}

function betweenRemedy(passing: number, uplinkMtu: number, header: number): string {
  const raise = `a device between them drops packets of ${uplinkMtu} bytes: raise its MTU`;
  if (passing === 0) return raise;
  return `${raise}; or lower the MTU of the nodes' uplinks to ${passing + header} (their networks adjust automatically); or create networks with --opt mtu=${passing}`;
}

/** Networks whose packets exceed the MTU of the uplink: the kernel fragments them, which costs throughput. */
function fragmented(snapshot: NetworkSnapshot): readonly NetworkProblem[] {
  const found = [...snapshot.reports].flatMap(([nodeId, report]) =>
    report.probes
      .filter(({ mtu }) => report.uplinkMtu > 0 && mtu + headerOf(report) > report.uplinkMtu)
      .map((probe) => ({ nodeId, report, probe })),
  );
  return [...Map.groupBy(found, ({ probe }) => probe.networkId)].map(([networkId, items]) => {
    const [first] = items;
    const network = snapshot.networkName(networkId);
    const { uplink = '', uplinkMtu = 0 } = first?.report ?? {};
    const header = headerOf(first?.report ?? noReport);
    return NetworkProblem.create({
      check: 'mtu',
      nodeIds: items.map(({ nodeId }) => nodeId),
      networkId,
      what: `packets of network ${network} are fragmented on ${joined(items.map(({ nodeId }) => snapshot.nodeName(nodeId)))}: they are slow, and lost where fragments are dropped`,
      evidence: `its MTU ${first?.probe.mtu ?? 0} plus ${header} bytes of VXLAN headers exceeds the MTU ${uplinkMtu} of ${uplink}`,
      remedy: `recreate the network with --opt mtu=${uplinkMtu - header}, or without that option, or raise the MTU of the uplinks`,
    });
  });
}
