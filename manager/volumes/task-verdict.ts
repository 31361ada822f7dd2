import type { Task } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { isLeaving, isMountedAnywhere } from './location.ts';

/**
 * How a task's volumes affect its placement. `leave`: one is moving to another node, and the task must stop first.
 * `hold`: it has data here, which is copied before the task leaves a drained node. `gone`: one was replaced while
 * the task's node was lost, so that the task has an outdated copy.
 */
export type VolumeVerdict = 'leave' | 'hold' | 'gone' | undefined;

export function volumeVerdict(tx: ReadTransaction, { nodeId, volumes }: Task): VolumeVerdict {
  let verdict: VolumeVerdict;
  for (const { volumeId } of volumes) {
    const volume = tx.get('volume', volumeId);
    if (volume === undefined || isMountedAnywhere(volume)) continue;
    if (volume.nodeId !== nodeId) return 'gone';
    if (isLeaving(volume)) return 'leave';
    verdict = 'hold';
  }
  return verdict;
}
