import { NetworkProbeFailureKind, NetworkProblem } from '#proto';
import { groupFaults } from './fault-groups.ts';
import { failuresOf, joined } from './network-snapshot.ts';
import type { NetworkSnapshot } from './network-snapshot.ts';

/**
 * Pings succeed but TCP fails. A node responds to TCP on a closed port only if the checksum is correct. TCP
 * checksums are offloaded to the network card; ICMP checksums never are.
 */
export function checksumProblems(snapshot: NetworkSnapshot): readonly NetworkProblem[] {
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
