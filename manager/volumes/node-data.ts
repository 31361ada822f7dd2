/** The data that the cluster loses with a node. */
import { Node, NodeData, mayHaveData, keepsEarlierData } from '#proto';
import type { ReadTransaction } from '../store/types.ts';

export function nodeDataOf(tx: ReadTransaction, nodeId: string): NodeData {
  const node = tx.get('node', nodeId) ?? Node.create({ id: nodeId });
  const volumes: string[] = [];
  const keptVolumes: string[] = [];
  for (const volume of tx.list('volume')) {
    const name = volume.spec?.name ?? volume.id;
    if (volume.isRemoving) continue;
    if (mayHaveData(volume, node)) volumes.push(name);
    else if (keepsEarlierData(volume, node)) keptVolumes.push(name);
  }
  const localVolumes = node.description?.volumes ?? [];
  return NodeData.create({ volumes, keptVolumes, localVolumes });
}
