/** The data that the cluster loses with a node. */
import { NodeData, mayHaveData } from '#proto';
import type { ReadTransaction } from '../store/types.ts';

export function nodeDataOf(tx: ReadTransaction, nodeId: string): NodeData {
  const node = tx.get('node', nodeId);
  const volumes: string[] = [];
  const keptVolumes: string[] = [];
  for (const volume of tx.list('volume')) {
    const name = volume.spec?.name ?? volume.id;
    if (volume.isRemoving) continue;
    if (node !== undefined && mayHaveData(volume, node)) volumes.push(name);
    else if (volume.oldCopies.some((copy) => copy.isKept && copy.nodeId === nodeId))
      keptVolumes.push(name);
  }
  const localVolumes = node?.description?.volumes ?? [];
  return NodeData.create({ volumes, keptVolumes, localVolumes });
}
