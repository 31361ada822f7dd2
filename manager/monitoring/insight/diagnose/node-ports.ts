/** Decides which nodes probe which ports of which others. */
import { clusterPorts, NodePort, NodeState, PacketPath, PacketPathKind, volumePort } from '#proto';
import type { Node, Volume, WorkTracePackets } from '#proto';
import { dataPathAddress } from '../../../leader/dispatcher/network-content.ts';

/** Number of nodes that each node sends datagrams to: constant, so that several nodes probe each port at any scale. */
const neighboursMax = 16;

export interface PortOptions {
  readonly dataPathPort: number;
  readonly hasEncrypted: boolean;
}

/** The TLS ports of managers that a node must reach. */
export function managerPorts(nodes: readonly Node[], nodeId: string): readonly NodePort[] {
  return nodes.flatMap(({ id, managerStatus }) => {
    const [, host, port] = /^\[?([^\]]+)\]?:(\d+)$/.exec(managerStatus?.address ?? '') ?? [];
    if (id === nodeId || host === undefined) return [];
    const [control] = clusterPorts({ managerPort: Number(port) });
    const purpose = control?.purpose ?? '';
    return [
      NodePort.create({ nodeId: id, address: host, port: Number(port), protocol: 'tcp', purpose }),
    ];
  });
}

/** The datagrams that each READY node sends and expects, by node. */
export function udpExchange(
  nodes: readonly Node[],
  options: PortOptions,
  volumes: readonly Volume[] = [],
): ReadonlyMap<string, Pick<WorkTracePackets, 'sent' | 'awaited'>> {
  const ready = nodes.filter(({ status }) => status?.state === NodeState.READY);
  const ports = clusterPorts(options).filter(({ protocol }) => protocol === 'udp');
  const work = new Map(
    ready.map(({ id }) => [id, { sent: [] as PacketPath[], awaited: [] as PacketPath[] }]),
  );
  const probe = (from?: Node, target?: Node, probed = ports): void => {
    const to = dataPathAddress(target);
    if (from === undefined || target === undefined || to === '') return;
    for (const { ports: numbers, purpose } of probed)
      for (const port of numbers) {
        const base = { kind: PacketPathKind.NODE_PORT, to, port, protocol: 'udp', purpose };
        work.get(from.id)?.sent.push(PacketPath.create({ ...base, nodeId: target.id }));
        work.get(target.id)?.awaited.push(PacketPath.create({ ...base, nodeId: from.id }));
      }
  };
  const count = Math.min(neighboursMax, ready.length - 1);
  for (const [i, from] of ready.entries())
    for (let step = 1; step <= count; step++) probe(from, ready[(i + step) % ready.length]);
  const byId = new Map(ready.map((node) => [node.id, node]));
  const pairs = volumes.flatMap(({ nodeId, mirror }) =>
    mirror?.secondaryId ? [nodeId, mirror.secondaryId].toSorted().join() : [],
  );
  for (const pair of new Set(pairs)) {
    const [one, other] = pair.split(',').map((id) => byId.get(id));
    probe(one, other, [volumePort]);
    probe(other, one, [volumePort]);
  }
  return work;
}
