/** Requests for volumes with a size, as the leader's loops and the API send them to nodes. */
import { RemoveSnapshots, TakeSnapshots, snapshotsOf } from '#proto';
import type { Snapshot, Volume, VolumeData, WorkSizedVolume } from '#proto';
import type { ReadTransaction } from '../store/types.ts';

export type SizedAction = NonNullable<WorkSizedVolume['action']>;

export interface SizedRequests {
  /** Returns the ids of `SnapshotIds`. Can be repeated after any error. */
  sized(nodeId: string, action: SizedAction, signal: AbortSignal): Promise<readonly string[]>;
}

export const dataOf = ({ id: volumeId, epoch, sinceEpoch }: Volume): VolumeData => ({
  volumeId,
  epoch,
  sinceEpoch,
});

/** As in `RemoveStandby`. After a cluster restore, the data that is found may be older than a standby copy. */
export function lineageOf(tx: ReadTransaction, { replacedAtMs }: Volume): number {
  const [cluster] = tx.list('cluster');
  return Math.max(replacedAtMs, cluster?.restoredAtMs ?? 0);
}

/** Takes the snapshot of volumes that are on one node, at one moment. False if none was needed. */
export async function takeSnapshots(
  requests: SizedRequests,
  volumes: readonly Volume[],
  request: Partial<TakeSnapshots>,
  signal: AbortSignal,
): Promise<boolean> {
  const takeSnapshots = TakeSnapshots.create({ ...request, volumes: volumes.map(dataOf) });
  const nodeId = volumes[0]?.nodeId ?? '';
  return (
    (await requests.sized(nodeId, { kind: 'takeSnapshots', takeSnapshots }, signal)).length > 0
  );
}

export async function listSnapshots(
  requests: SizedRequests,
  volume: Volume,
  signal: AbortSignal,
): Promise<readonly Snapshot[]> {
  const action = { kind: 'listSnapshots', listSnapshots: dataOf(volume) } as const;
  return snapshotsOf(await requests.sized(volume.nodeId, action, signal));
}

export async function removeSnapshots(
  requests: SizedRequests,
  volume: Volume,
  which: Partial<Omit<RemoveSnapshots, 'volume'>>,
  signal: AbortSignal,
): Promise<void> {
  const removeSnapshots = RemoveSnapshots.create({ ...which, volume: dataOf(volume) });
  await requests.sized(volume.nodeId, { kind: 'removeSnapshots', removeSnapshots }, signal);
}
