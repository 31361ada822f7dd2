/** Closed ports between nodes. */
import { NetworkProblem, PacketPathKind } from '#proto';
import type { PacketPath } from '#proto';
import { unreachablePairs } from './unreachable-pairs.ts';
import { remedyOf, ruleText } from './rule-text.ts';
import { joined } from './network-snapshot.ts';
import type { NetworkSnapshot } from './network-snapshot.ts';

interface ClosedPort {
  readonly from: string;
  /** The node with the port. */
  readonly at: string;
  readonly path: PacketPath;
}

/** One problem per port of each node, with the nodes that cannot reach it. */
export function portProblems(snapshot: NetworkSnapshot): readonly NetworkProblem[] {
  const apart = unreachablePairs(snapshot);
  const silent = new Set(
    snapshot.answers.filter(({ report }) => report === undefined).map(({ nodeId }) => nodeId),
  );
  const closed = [...snapshot.reports].flatMap(([nodeId, { paths }]) =>
    paths
      .filter(({ kind, isAnswered }) => kind === PacketPathKind.NODE_PORT && !isAnswered)
      .map(
        (path): ClosedPort =>
          // Datagrams are reported by their receiver, connections by their client.
          path.protocol === 'udp'
            ? { from: path.nodeId, at: nodeId, path }
            : { from: nodeId, at: path.nodeId, path },
      )
      .filter(({ from, at, path }) => path.protocol !== 'udp' || !apart.has(`${from}/${at}`))
      // A node that gave no answer may have sent nothing.
      .filter(({ from, path }) => !silent.has(from) || path.droppedBy !== undefined),
  );
  const byPort = Map.groupBy(closed, ({ at, path }) => `${at}/${path.port}/${path.protocol}`);
  return [...byPort.values()].map((items) => problemOf(snapshot, items));
}

function problemOf(snapshot: NetworkSnapshot, items: readonly ClosedPort[]): NetworkProblem {
  const dropped = items.find(({ path }) => path.droppedBy !== undefined);
  const { from = '', at = '', path } = dropped ?? items[0] ?? {};
  const rule = path?.droppedBy;
  const name = snapshot.nodeName(at);
  const port = `${path?.port ?? 0}/${path?.protocol ?? ''}`;
  const senders = joined(items.map((one) => snapshot.nodeName(one.from)));
  const address = path?.to ?? '';
  const isUdp = path?.protocol === 'udp';
  return NetworkProblem.create({
    check: 'open-ports',
    nodeIds: [...new Set([at, ...items.map((one) => one.from)])],
    what: `port ${port} on ${name} is not reachable from ${senders}: it is needed for ${path?.purpose ?? 'the cluster'}`,
    evidence:
      rule !== undefined
        ? `${ruleText(rule)} on ${name} drops packets from ${snapshot.nodeName(from)} to ${address}`
        : isUdp
          ? `packets from ${snapshot.nodeName(from)} to ${address} do not arrive`
          : `no connection from ${snapshot.nodeName(from)} to ${address} within 3 s`,
    remedy:
      rule === undefined
        ? `open ${port} for the other nodes in the firewall on ${name}, and in firewalls and security groups between the hosts (docs/guides/firewalls.md)`
        : remedyOf(rule, name, 0, `${path?.protocol} dport ${path?.port}`),
  });
}
