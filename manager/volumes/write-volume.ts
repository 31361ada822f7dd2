/** Creates, updates and removes cluster volumes. */
import { ClusterError, humanMemory } from '#lib';
import { Volume, diskOf } from '#proto';
import type { VolumeSpec } from '#proto';
import { limits, parseStoreUrl } from '#spec/validation';
import { policies, policyLabel } from '#spec/namespace';
import { findNode, findVolume } from '../base/objects/refs.ts';
import type { ReadTransaction, WriteTransaction } from '../store/types.ts';
import { isSame } from '../base/tasks/task-comparer.ts';
import { backupKey, objectStoreOf } from './object-store.ts';
import { diskObstacle, missingDisk } from './plan-operation.ts';
import { requireCopies, withDefaultCopies } from './require-copies.ts';
import { passwordOf, recordsAfter } from './restic-repositories.ts';
import { requireServable } from './served-volumes.ts';
import { withPresentDisk } from './volume-changes.ts';
import {
  isSameName,
  ownersOf,
  requireNoHiddenData,
  requireNoLocalVolume,
  requireUnusedVolume,
} from './service-volumes.ts';

/** The spec with its backup node resolved to an id. */
function withBackupNode(tx: ReadTransaction, spec: VolumeSpec): VolumeSpec {
  const { backup } = spec;
  if (backup === undefined) return spec;
  if (backup.format === 'restic') passwordOf(tx, backup.passwordSecret);
  if (backup.url !== '') {
    const place = parseStoreUrl(backup.url);
    // Rejects invalid credentials now rather than at the first backup.
    objectStoreOf(tx, backup.secret, place, backupKey(place, spec.name, 0));
    return { ...spec, backup: { ...backup, nodeId: '', directory: '' } };
  }
  return { ...spec, backup: { ...backup, nodeId: findNode(tx, backup.nodeId).id } };
}

/** Marks a volume that was a local one, until a stack that declares it takes it over. */
export const convertedLabel = 'volume.tessera.io/converted';

/** Creates an empty volume. `spec` as from `checkedVolumeSpec`. */
export function createVolume(tx: WriteTransaction, id: string, spec: VolumeSpec): void {
  requireNoHiddenData(tx, (name) => isSameName(name, spec.name));
  storeVolume(tx, id, spec);
}

/** Like `createVolume`, but nodes may have local volumes with the name. */
export function storeVolume(tx: WriteTransaction, id: string, spec: VolumeSpec): void {
  if (tx.byName('volume', spec.name) !== undefined)
    throw new ClusterError('ALREADY_EXISTS', `volume ${spec.name} already exists`);
  if (tx.count('volume') >= limits.volumesMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the cluster can have at most ${limits.volumesMax} volumes: remove unused ones with 'tsctl volume prune'`,
    );
  requireNoLocalVolume(tx, spec.name);
  requireServable(tx, spec.name, spec.storage);
  const storage = spec.storage && withDefaultCopies(tx, spec.storage);
  requireCopies(tx, spec.name, storage);
  tx.create('volume', Volume.create({ id, spec: withBackupNode(tx, { ...spec, storage }) }));
}

/** The volume with a new spec. UNIMPLEMENTED if the name or options change. */
export function volumeAfter(tx: ReadTransaction, volume: Volume, spec: VolumeSpec): Volume {
  const current = volume.spec;
  const isSameStorage = JSON.stringify(spec.options) === JSON.stringify(current?.options ?? {});
  if (spec.name !== current?.name || !isSameStorage)
    throw new ClusterError(
      'UNIMPLEMENTED',
      `the name and options of volume ${current?.name ?? volume.id} cannot be changed: create a new volume`,
    );
  // An unchanged schedule is not resolved again: its node may have been removed.
  const isSameBackup = isSame(spec.backup, current?.backup);
  const { disk } = volume;
  const { filesystem } = diskOf(spec.storage) ?? disk ?? {};
  if (disk !== undefined && filesystem !== disk.filesystem)
    throw new ClusterError(
      'UNIMPLEMENTED',
      `volume ${spec.name} has ${disk.filesystem}, which cannot be changed: restore a backup of it into a new volume`,
    );
  const next = withPresentDisk(volume, isSameBackup ? spec : withBackupNode(tx, spec));
  // The confinement records those of a new author who is no admin.
  const isSameCommand = next.backup?.command === current?.backup?.command;
  const commandGrants = isSameCommand ? volume.commandGrants : [];
  return { ...volume, spec: next, commandGrants, ...recordsAfter(volume, next.backup) };
}

function requireNoOwner(tx: ReadTransaction, volume: Volume): void {
  const { services, stack } = ownersOf(tx, volume);
  const owner = services[0] ?? stack;
  if (owner !== '')
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `volume ${volume.spec?.name} belongs to ${owner}`,
    );
}

export function updateVolume(
  tx: WriteTransaction,
  ref: string,
  version: number,
  spec: VolumeSpec,
): string {
  const volume = findVolume(tx, ref);
  if (version !== 0 && version !== volume.meta?.version)
    throw new ClusterError('STALE_VERSION', `volume ${ref} has changed: read it again`);
  const { disk, nodeId } = volume;
  const isResized =
    spec.storage !== undefined && spec.storage.sizeBytes !== volume.spec?.storage?.sizeBytes;
  if (isResized && disk !== undefined && spec.storage.sizeBytes < disk.sizeBytes)
    throw new ClusterError(
      'UNIMPLEMENTED',
      `volume ${spec.name} has ${humanMemory(disk.sizeBytes)}, and cannot shrink: restore a backup of it into a smaller volume`,
    );
  requireCopies(tx, spec.name, spec.storage, volume);
  requireServable(tx, spec.name, spec.storage, volume);
  const next = volumeAfter(tx, volume, spec);
  const [wanted, node] = [missingDisk(next), tx.get('node', nodeId)];
  const neededBytes = (wanted?.sizeBytes ?? 0) - (disk?.sizeBytes ?? 0);
  const obstacle = isResized && wanted && node && diskObstacle(node, wanted, neededBytes);
  if (obstacle) throw new ClusterError('FAILED_PRECONDITION', obstacle);
  // A change of its disk that was given up is tried again.
  tx.update('volume', { ...next, failedOperation: undefined });
  return volume.id;
}

export function removeVolume(
  tx: WriteTransaction,
  ref: string,
  isPruning: boolean | undefined,
): string {
  const volume = findVolume(tx, ref);
  requireUnusedVolume(tx, volume);
  if (isPruning) requireNoOwner(tx, volume);
  if (isPruning && volume.spec?.labels[policyLabel] === policies.keep)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `volume ${volume.spec.name} has ${policyLabel}=keep: remove it with 'tsctl volume rm'`,
    );
  // The object stays until the nodes have deleted the data.
  if (!volume.isRemoving) tx.update('volume', { ...volume, isRemoving: true });
  return volume.id;
}
