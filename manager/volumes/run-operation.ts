/** Has the nodes do one step of a volume's operation. */
import { ClusterError, assertNever } from '#lib';
import {
  NodeState,
  VolumeOperationKind,
  VolumeSendMode,
  hasSnapshots,
  parseSnapshotId,
  timedSnapshotId,
} from '#proto';
import type { Volume, VolumeOperation } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { dataOf, lineageOf, takeSnapshots } from './node-requests.ts';
import type { SizedAction } from './node-requests.ts';
import type { VolumeTransfers } from './transfers.ts';
import { useStandby } from './use-standby.ts';

/** The snapshot of the data that a restore replaces. */
export const replacedSnapshotOf = ({ startedAtMs }: Pick<VolumeOperation, 'startedAtMs'>): string =>
  timedSnapshotId(startedAtMs, 'restore', 'before-restore');

export async function runOperation(
  transfers: VolumeTransfers,
  tx: ReadTransaction,
  volume: Volume,
  operation: VolumeOperation,
  signal: AbortSignal,
): Promise<void> {
  const { kind, disk, snapshot, isStopping: isFinal } = operation;
  const data = dataOf(volume);
  const ask = async (action: SizedAction): Promise<void> =>
    void (await transfers.sized(volume.nodeId, action, signal));
  switch (kind) {
    case VolumeOperationKind.GROW:
      return ask({ kind: 'grow', grow: { volume: data, disk, isFinal } });
    case VolumeOperationKind.CONVERT:
      return ask({ kind: 'convert', convert: { volume: data, disk, isFinal } });
    case VolumeOperationKind.RESTORE_SNAPSHOT: {
      const restoreSnapshot = { volume: data, snapshot, replaced: replacedSnapshotOf(operation) };
      return ask({ kind: 'restoreSnapshot', restoreSnapshot });
    }
    case VolumeOperationKind.USE_STANDBY:
      return useStandby(tx, volume, operation, ask);
    case VolumeOperationKind.CLONE:
      return copyClone(transfers, tx, volume, operation, signal);
    // The mirror's orders do the work.
    case VolumeOperationKind.MIRROR:
      return undefined;
    default:
      return assertNever(kind);
  }
}

async function copyClone(
  transfers: VolumeTransfers,
  tx: ReadTransaction,
  clone: Volume,
  { id, sourceId, snapshot }: VolumeOperation,
  signal: AbortSignal,
): Promise<void> {
  const source = tx.get('volume', sourceId);
  if (source === undefined || source.isRemoving || source.nodeId === '')
    throw new ClusterError('NOT_FOUND', 'the original was removed, or has lost its data');
  if (tx.get('node', source.nodeId)?.status?.state !== NodeState.READY)
    throw new ClusterError('UNAVAILABLE', 'the node of the original is not ready');
  if (parseSnapshotId(snapshot)?.kind === 'copy') {
    // The originals of one request, as far as they are on this node. The first clone to get here takes all snapshots.
    const sources = [...tx.list('volume')]
      .filter(({ operation }) => operation?.id === id && operation.snapshot === snapshot)
      .flatMap(({ operation }) => tx.get('volume', operation?.sourceId ?? '') ?? [])
      .filter(({ nodeId }) => nodeId === source.nodeId);
    await takeSnapshots(transfers, sources, { snapshot }, signal);
  }
  const transfer = {
    ...dataOf(source),
    fromNodeId: source.nodeId,
    toNodeId: clone.nodeId,
    mode: hasSnapshots(clone) ? VolumeSendMode.CLONE : VolumeSendMode.ARCHIVE,
    snapshot,
    disk: clone.disk,
    lineage: lineageOf(tx, clone),
    into: { volumeId: clone.id, epoch: clone.epoch },
  };
  await transfers.copy(transfer, signal);
}
