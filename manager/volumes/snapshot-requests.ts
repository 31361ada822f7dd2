/** What users ask of snapshots and clones: the checks and the transactions. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import {
  Volume,
  VolumeOperation,
  VolumeOperationKind,
  hasSnapshots,
  isMissing,
  isUserSnapshot,
  snapshotId,
} from '#proto';
import type { Node, Snapshot, VolumeSpec } from '#proto';
import type { ReadTransaction, WriteTransaction } from '../store/types.ts';
import { nameOf, refused, requireIdle, sourceOf } from './data-requests.ts';
import { nodeForClones } from './place-clones.ts';
import { createVolume } from './write-volume.ts';

/** The node that has the volume's snapshots. FAILED_PRECONDITION, UNAVAILABLE. */
export function requireSnapshots(tx: ReadTransaction, volume: Volume): Node {
  const name = nameOf(volume);
  const node = sourceOf(tx, volume);
  if (volume.isFresh) throw refused(`volume ${name} has no data yet`);
  if (volume.disk === undefined)
    throw refused(
      `volume ${name} is a folder, which has no snapshots: run 'tsctl volume update --size 10G ${name}', with the size that it needs`,
    );
  if (!hasSnapshots(volume))
    throw refused(`volume ${name} has ${volume.disk.filesystem}, which has no snapshots`);
  return node;
}

/** `ref`: a name or an id. NOT_FOUND, AMBIGUOUS_NAME. */
export function findSnapshot(volume: Volume, all: readonly Snapshot[], ref: string): Snapshot {
  const found = all.filter(isUserSnapshot).filter(({ id, name }) => id === ref || name === ref);
  const [first, second] = found;
  if (first === undefined)
    throw new ClusterError(
      'NOT_FOUND',
      `volume ${nameOf(volume)} has no snapshot ${JSON.stringify(ref.slice(0, 100))}: see 'tsctl volume snapshot ls ${nameOf(volume)}'`,
    );
  if (second === undefined) return first;
  throw new ClusterError(
    'AMBIGUOUS_NAME',
    `volume ${nameOf(volume)} has several snapshots ${ref}: use one of the IDs ${found.map(({ id }) => id).join(', ')}`,
  );
}

export interface Restore {
  readonly id: string;
  readonly snapshot: string;
  readonly startedAtMs: Ms;
  /** As in `VolumeOperation`. */
  readonly stack?: string;
}

/** `seen`: the volumes as they were when their nodes listed the snapshot. */
export function beginRestore(
  tx: WriteTransaction,
  seen: readonly Volume[],
  restore: Restore,
): void {
  const kind = VolumeOperationKind.RESTORE_SNAPSHOT;
  for (const { id, epoch, spec } of seen) {
    const volume = tx.get('volume', id);
    if (volume?.epoch !== epoch || volume.isRemoving)
      throw refused(`volume ${spec?.name ?? id} was changed or moved in the meantime: try again`);
    requireSnapshots(tx, volume);
    requireIdle(volume);
    const operation = VolumeOperation.create({ ...restore, kind, isStopping: true });
    tx.update('volume', { ...volume, operation, failedOperation: undefined });
  }
}

/** A clone has the original's size, but none of its schedules: they would share its backups' place, and cost space. */
export function specOfClone(
  { spec, disk }: Volume,
  name: string,
  labels: VolumeSpec['labels'],
): Partial<VolumeSpec> {
  const skipsDeploymentSnapshots = spec?.storage?.skipsDeploymentSnapshots === true;
  const none = {
    snapshotPeriodMs: 0,
    snapshotKeep: 0,
    standbyPeriodMs: 0,
    resetFields: [],
    copies: 0,
    access: spec?.storage?.access ?? '',
  };
  const storage = disk && { ...disk, ...none, skipsDeploymentSnapshots };
  return { name, labels, isShared: spec?.isShared === true, storage };
}

export interface Clone {
  /** The id of the new volume, and its spec as from `checkedVolumeSpec`. */
  readonly id: string;
  readonly spec: VolumeSpec;
  readonly source: Volume;
  /** The id of a snapshot; empty = the present data. */
  readonly snapshot: string;
  /** Undefined = the original's node if it has room, or else the one with the most. */
  readonly node: Node | undefined;
}

/**
 * Creates a volume that gets a copy of another one's data. Clones with one `request` are taken at one moment, if their
 * originals have snapshots and are on one node.
 */
export function beginClone(
  tx: WriteTransaction,
  clone: Clone,
  request: Omit<Restore, 'snapshot'>,
): void {
  const { id, spec, source } = clone;
  const home = sourceOf(tx, source);
  if (source.isFresh || isMissing(source, home))
    throw refused(`volume ${nameOf(source)} has no data to clone`);
  if (source.operation?.isStopping === true) requireIdle(source);
  const node = nodeForClones(tx, [source], [], clone.node);
  createVolume(tx, id, spec);
  const present = hasSnapshots(source) ? snapshotId(request.startedAtMs, 'copy', request.id) : '';
  const operation = VolumeOperation.create({
    ...request,
    kind: VolumeOperationKind.CLONE,
    isStopping: true,
    sourceId: source.id,
    snapshot: clone.snapshot || present,
  });
  const place = { nodeId: node.id, epoch: 2, sinceEpoch: 2, disk: source.disk };
  tx.update('volume', Volume.create({ ...tx.get('volume', id), ...place, operation }));
}
