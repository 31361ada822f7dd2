/** Where tasks that mount a volume may run, as the scheduler sees it. */
import { NodeState, VolumeMovePhase, diskOf, neededDisk, isServed } from '#proto';
import type { Node, Volume } from '#proto';
import { operationStates } from '#spec/volume-text';
import { VolumeIndex } from '#scheduler';
import type { SpaceClaim, VolumeLocation } from '#scheduler';

/** Whether each node mounts the storage itself, so that there is nothing to move. */
export function isMountedAnywhere({ spec }: Volume): boolean {
  return Object.keys(spec?.options ?? {}).length > 0;
}

/** Its tasks are being stopped, or have been, so that the rest of the data can be copied. */
export function isLeaving({ move }: Volume): boolean {
  return move !== undefined && move.phase === VolumeMovePhase.FINAL;
}

/** Tasks that mount it by NFS must stop too, since its files get other handles. The second copy has the same ones. */
export const stopsClients = (volume: Volume): boolean =>
  volume.operation?.isStopping === true || (isLeaving(volume) && volume.mirror === undefined);

type NodeOf = (id: string) => Node | undefined;

const nameOf = (nodeOf: NodeOf, id: string): string =>
  nodeOf(id)?.description?.hostname || id || 'another node';

/** Whether the node with the data was removed or is DOWN. */
export function isLost({ nodeId }: Volume, nodeOf: NodeOf): boolean {
  if (nodeId === '') return false;
  const node = nodeOf(nodeId);
  return node === undefined || node.status?.state === NodeState.DOWN;
}

/** Whether a copy to the node, or a removal there, could destroy kept data: older agents do not set it aside. */
export function endangersKept({ oldCopies }: Volume, node: Node | undefined): boolean {
  const isOld = (node?.description?.storeVersion ?? 0) < 3;
  return isOld && oldCopies.some(({ nodeId, isKept }) => isKept && nodeId === node?.id);
}

/** Undefined for a folder. */
export function spaceClaim(volume: Volume): SpaceClaim | undefined {
  const { id: volumeId, nodeId, move, standby, operation, spec, mirror } = volume;
  const disk = nodeId === '' ? diskOf(spec?.storage) : (operation?.disk ?? volume.disk);
  if (disk === undefined || volume.isRemoving) return undefined;
  const nodeIds = [
    nodeId,
    move?.nodeId ?? '',
    standby?.targetId ?? '',
    mirror?.secondaryId ?? '',
  ].filter((id) => id !== '');
  return { volumeId, disk: neededDisk(disk, spec?.storage), nodeIds, isServed: isServed(volume) };
}

/** With the claims and locations of these volumes. */
export function volumeIndexOf(volumes: Iterable<Volume>): VolumeIndex {
  const index = new VolumeIndex();
  for (const volume of volumes) {
    if (volume.isRemoving) continue;
    index.claim(volume.spec?.name ?? '', spaceClaim(volume));
    index.set(
      volume.spec?.name ?? '',
      volumeLocation(volume, () => undefined),
    );
  }
  return index;
}

/** What a node has yet to reserve for these volumes. */
export function pendingBytesIn(volumes: Iterable<Volume>): (node: Node) => number {
  const index = volumeIndexOf(volumes);
  return (node) => index.pendingBytes(node);
}

/** Undefined if any node will do. */
export function volumeLocation(volume: Volume, nodeOf: NodeOf): VolumeLocation | undefined {
  const { nodeId, move } = volume;
  if (volume.isRemoving) return undefined;
  if (volume.search !== undefined)
    return { nodeId: '', state: 'has not been located since the cluster was restored' };
  if (nodeId === '') return undefined;
  if (volume.operation?.isStopping === true)
    return { nodeId: '', state: operationStates[volume.operation.kind] };
  if (isServed(volume) && !stopsClients(volume))
    return { nodeId, state: `is served by ${nameOf(nodeOf, nodeId)}`, isServed: true };
  const isFallback = volume.failedMoves.length > 0;
  if (!isLeaving(volume)) return { nodeId, state: `is on ${nameOf(nodeOf, nodeId)}`, isFallback };
  const target = move?.nodeId ?? '';
  const state =
    target === ''
      ? 'is waiting for a suitable node'
      : `is being moved to ${nameOf(nodeOf, target)}`;
  return { nodeId: '', state };
}
