/** What each node is told about its copies. Pure. */
import { CopyPhase, MirrorOrder, MirrorRole, NodeState, TunnelPeer, VolumeMirror } from '#proto';
import { WorkMirrors, hasTwoCopies, isPresent, wantsTwoCopies } from '#proto';
import type { Node, Volume } from '#proto';

export interface OrderFacts {
  readonly nodes: ReadonlyMap<string, Node>;
  lineage(volume: Volume): number;
  /** Of the node's tunnel; empty = not known. */
  publicKey(nodeId: string): string;
}

const unshown = {
  singleSinceMs: 0,
  syncedPercent: 0,
  unfitSinceMs: 0,
  error: '',
  failoverAtMs: 0,
  failoverFromId: '',
  comparison: undefined,
} as const;

/** For a node that has a copy, and no part in the volume's mirror. */
function formerRole(volume: Volume, nodeId: string, facts: OrderFacts): MirrorRole {
  const home = facts.nodes.get(volume.nodeId);
  const isAtHand = home?.status?.state === NodeState.READY && isPresent(volume, home);
  if (nodeId === volume.nodeId) return isAtHand ? MirrorRole.PLAIN : MirrorRole.RETIRED;
  const isCovered = wantsTwoCopies(volume) ? hasTwoCopies(volume) : volume.mirror === undefined;
  return isAtHand && isCovered ? MirrorRole.REMOVED : MirrorRole.RETIRED;
}

function orderFor(volume: Volume, nodeId: string, facts: OrderFacts): MirrorOrder {
  const { id: volumeId, mirror, sinceEpoch: dataEpoch } = volume;
  const common = { volumeId, dataEpoch, lineage: facts.lineage(volume) };
  const isPrimary = nodeId === volume.nodeId;
  if (mirror === undefined || (!isPrimary && nodeId !== mirror.secondaryId)) {
    const { sinceEpoch = volume.epoch, epoch = 0 } = mirror ?? {};
    const role = formerRole(volume, nodeId, facts);
    return MirrorOrder.create({
      ...common,
      role,
      mirror: VolumeMirror.create({ sinceEpoch, epoch }),
    });
  }
  return MirrorOrder.create({
    ...common,
    role: isPrimary ? MirrorRole.PRIMARY : MirrorRole.SECONDARY,
    mirror: { ...mirror, ...unshown },
    peerId: isPrimary ? mirror.secondaryId : volume.nodeId,
    filesystem: volume.disk?.filesystem ?? '',
    comparison: mirror.comparison?.startedAtMs ?? 0,
  });
}

/** By node id, for each node that has a copy or is to get one. No copy is touched while its volume is searched for. */
export function ordersOf(
  volumes: readonly Volume[],
  facts: OrderFacts,
): ReadonlyMap<string, WorkMirrors> {
  const held = [...facts.nodes.values()].flatMap(({ id: nodeId, description }) =>
    (description?.volumeReport?.copies ?? [])
      .filter(({ phase }) => phase === CopyPhase.MIRROR)
      .map(({ volumeId }) => ({ volumeId, nodeId })),
  );
  const holders = Map.groupBy(held, ({ volumeId }) => volumeId);
  const all = volumes
    .filter(({ isRemoving, search }) => !isRemoving && search === undefined)
    .flatMap((volume) => {
      const members = volume.mirror === undefined ? [] : [volume.nodeId, volume.mirror.secondaryId];
      const ids = new Set([
        ...members,
        ...(holders.get(volume.id) ?? []).map(({ nodeId }) => nodeId),
      ]);
      return [...ids]
        .filter((id) => facts.nodes.has(id))
        .map((nodeId) => ({ nodeId, order: orderFor(volume, nodeId, facts) }));
    });
  const byNode = Map.groupBy(all, ({ nodeId }) => nodeId);
  return new Map(
    [...byNode].map(([nodeId, own]) => {
      const orders = own.map(({ order }) => order);
      const ids = new Set([nodeId, ...orders.map(({ peerId }) => peerId)]);
      const peers = [...ids].flatMap((id) => peerOf(facts.nodes.get(id), facts) ?? []);
      return [nodeId, WorkMirrors.create({ orders, peers })];
    }),
  );
}

export function peerOf(node: Node | undefined, facts: OrderFacts): TunnelPeer | undefined {
  if (node === undefined) return undefined;
  const address = node.description?.dataPathAddress || (node.status?.address ?? '');
  return TunnelPeer.create({ nodeId: node.id, address, publicKey: facts.publicKey(node.id) });
}
