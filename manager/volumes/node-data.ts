/** The data that the cluster loses with a node. */
import { NodeData } from '#proto';
import type { ReadTransaction } from '../store/types.ts';

export function nodeDataOf(tx: ReadTransaction, nodeId: string): NodeData {
  const volumes: string[] = [];
  const keptVolumes: string[] = [];
  for (const volume of tx.list('volume')) {
    const name = volume.spec?.name ?? volume.id;
    if (volume.isRemoving) continue;
    if (volume.nodeId === nodeId) volumes.push(name);
    else if (volume.oldCopies.some((copy) => copy.isKept && copy.nodeId === nodeId))
      keptVolumes.push(name);
  }
  const localVolumes = tx.get('node', nodeId)?.description?.volumes ?? [];
  return NodeData.create({ volumes, keptVolumes, localVolumes });
}
