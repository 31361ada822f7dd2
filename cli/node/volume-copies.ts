/** The copies of cluster volumes on a node, for `node inspect --pretty`. */
import { humanMemory } from '#lib';
import { CopyPhase, hasTwoCopies } from '#proto';
import type { HeldCopy, Node, Volume } from '#proto';
import { nameOf } from '#client/lists';

function roleOf({ phase, epoch }: HeldCopy, node: Node, volume: Volume | undefined): string {
  if (phase === CopyPhase.MIRROR) {
    if (volume?.mirror?.secondaryId !== node.id) return 'formerly one of two copies';
    return `its second copy (${hasTwoCopies(volume) ? 'current' : 'not current'})`;
  }
  if (phase === CopyPhase.STANDBY)
    return epoch === 0 ? 'an incomplete copy from another node' : 'a standby copy';
  if (phase === CopyPhase.RECEIVING) return 'an incomplete copy from another node';
  if (phase === CopyPhase.SET_ASIDE) return 'a kept copy';
  return volume === undefined || volume.nodeId === node.id ? 'its data' : 'an old copy';
}

/** One line for each. Those of volumes that the cluster does not know have their path, since nothing deletes them. */
export function copyLines(node: Node, volumes: readonly Volume[]): readonly string[] {
  const { copies = [], directory } = node.description?.volumeReport ?? {};
  const byId = new Map(volumes.map((volume) => [volume.id, volume]));
  const describe = (copy: HeldCopy): string => {
    const { volumeId, folder, disk, isReadOnly } = copy;
    const volume = byId.get(volumeId);
    const parts = [
      roleOf(copy, node, volume),
      disk && `${humanMemory(disk.sizeBytes)} with ${disk.filesystem}`,
      isReadOnly && 'read-only after an error',
      volume === undefined && `in ${directory}/${volumeId}/${folder || '_data'}`,
    ];
    return `${volume ? nameOf(volume) : 'unknown to the cluster'}: ${parts.filter(Boolean).join(', ')}`;
  };
  // The primary reports its file twice.
  const isData = ({ volumeId, phase }: HeldCopy): boolean =>
    phase === CopyPhase.MIRROR && byId.get(volumeId)?.nodeId === node.id;
  return copies
    .filter((copy) => !isData(copy))
    .map(describe)
    .toSorted();
}
