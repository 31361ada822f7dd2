import type { Task } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { isLeaving, isMountedAnywhere } from '../tasks/volume-location.ts';

/**
 * How a task's volumes affect its placement. `leave`: one is moving to another node, and the task must stop first.
 * `stop`: the data of one is about to be replaced on its node.
 * `hold`: it has data here, which is copied before the task leaves a drained node. `gone`: the volume has other
 * data now, or is on another node.
 */
export type VolumeVerdict = 'leave' | 'stop' | 'hold' | 'gone' | undefined;

export function volumeVerdict(tx: ReadTransaction, { nodeId, volumes }: Task): VolumeVerdict {
  let verdict: VolumeVerdict;
  for (const { volumeId, epoch, sinceEpoch } of volumes) {
    const volume = tx.get('volume', volumeId);
    if (volume === undefined || isMountedAnywhere(volume)) continue;
    const isOlderAdopted = volume.sinceEpoch > 0 && volume.sinceEpoch < sinceEpoch;
    if (volume.nodeId !== nodeId || epoch < volume.sinceEpoch || isOlderAdopted) return 'gone';
    if (volume.operation?.isStopping === true) return 'stop';
    if (isLeaving(volume)) return 'leave';
    if (!volume.isFresh) verdict = 'hold';
  }
  return verdict;
}
