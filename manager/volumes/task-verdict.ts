import { isServed } from '#proto';
import type { Task, Volume } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { isLeaving, isMountedAnywhere, stopsClients } from '../base/tasks/volume-location.ts';

/**
 * How a task's volumes affect its placement. `leave`: one is moving to another node, and the task must stop first.
 * `stop`: the data of one is about to be replaced on its node.
 * `hold`: it has data here, which is copied before the task leaves a drained node. `gone`: the volume has other
 * data now, or is on another node.
 */
export type VolumeVerdict = 'leave' | 'stop' | 'hold' | 'gone' | undefined;

export function volumeVerdict(tx: ReadTransaction, { nodeId, volumes }: Task): VolumeVerdict {
  let verdict: VolumeVerdict;
  for (const { volumeId, epoch, sinceEpoch, isServed: isClient, filesEpoch } of volumes) {
    const volume = tx.get('volume', volumeId);
    if (volume === undefined || isMountedAnywhere(volume)) continue;
    if (isClient) {
      if (filesEpoch !== volume.filesEpoch || !isServed(volume)) return 'gone';
      if (stopsClients(volume)) return volume.operation?.isStopping === true ? 'stop' : 'leave';
      continue;
    }
    const isOlderAdopted = volume.sinceEpoch > 0 && volume.sinceEpoch < sinceEpoch;
    if (volume.nodeId !== nodeId || epoch < volume.sinceEpoch || isOlderAdopted) return 'gone';
    if (volume.operation?.isStopping === true) return 'stop';
    if (isLeaving(volume)) return 'leave';
    if (!volume.isFresh) verdict = 'hold';
  }
  return verdict;
}

/** Whether the change may alter the verdict for tasks that mount the volume by NFS, which are on any node. */
export const affectsClients = (old: Volume, volume: Volume): boolean =>
  isServed(old) &&
  (!isServed(volume) ||
    old.filesEpoch !== volume.filesEpoch ||
    stopsClients(old) !== stopsClients(volume));
