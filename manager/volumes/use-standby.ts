/** Has a node make a volume's data from its standby copy. */
import { ClusterError, hasCode } from '#lib';
import type { Volume, VolumeOperation } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { nextUserOf } from './claims.ts';
import { hostOf, nameOf } from './data-requests.ts';
import type { SizedAction } from './node-requests.ts';
import { companions, waitingFor } from './volume-users.ts';

/**
 * The copy may have a later state in place of the recorded one, if the volume was so full that it deleted that snapshot.
 * That is as good for a task's only volume. Otherwise NOT_FOUND: the user decides.
 */
export async function useStandby(
  tx: ReadTransaction,
  volume: Volume,
  { snapshot, sourceId }: VolumeOperation,
  ask: (action: SizedAction) => Promise<void>,
): Promise<void> {
  const use = (id: string): Promise<void> =>
    ask({
      kind: 'useStandby',
      useStandby: { volumeId: volume.id, epoch: volume.epoch, snapshot: id },
    });
  try {
    await use(snapshot);
  } catch (cause) {
    if (!hasCode(cause, 'NOT_FOUND') || sourceId !== '') throw cause;
    const tasks = [...waitingFor(tx, volume), nextUserOf(tx, volume)];
    if (tasks.every((task) => companions(tx, task, volume).length === 0)) return use('');
    const node = tx.get('node', volume.nodeId);
    throw new ClusterError(
      'NOT_FOUND',
      `its standby copy is not from the same moment as the other volumes of its task, but later: to use it anyway, run 'tsctl volume adopt ${nameOf(volume)} ${node === undefined ? volume.nodeId : hostOf(node)}'`,
      { cause },
    );
  }
}
