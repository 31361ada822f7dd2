/** What a deployment does to the sizes and schedules of its volumes. */
import { ClusterError, humanMemory } from '#lib';
import type { Ms } from '#lib';
import { NodeState, StackSpec, VolumeOperationKind, VolumeStorage } from '#proto';
import { clusterMountsOf, diskOf, isMissing, replicasMaxOf, wantsTwoCopies } from '#proto';
import type { ServiceSpec, StackRevision, Volume, VolumeDisk } from '#proto';
import { mountStorageOf } from '#spec/template/task-templates';
import { mirrorObstacle, restartsForCopy } from '#spec/mirror-text';
import { operationText } from '#spec/volume-text';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { pendingBytesIn } from '../../base/tasks/volume-location.ts';
import { nameOf } from '../../volumes/data-requests.ts';
import { diskObstacle, missingDisk } from '../../volumes/plan-operation.ts';
import { findStackRevision } from './stack-revisions.ts';
import { unscoped } from '../../store/unscoped.ts';

const { MIRROR } = VolumeOperationKind;

/** The settings in the stack's present revision, by the names of its volumes. */
export function deployedStorage(
  tx: ReadTransaction,
  { name, volumes }: StackSpec,
): ReadonlyMap<string, VolumeStorage | undefined> {
  const stack = tx.byName('stack', name);
  const hasSizes = volumes.some((one) => tx.byName('volume', one.name)?.spec?.storage);
  if (stack === undefined || stack.revision === 0 || !hasSizes) return new Map();
  const spec = StackSpec.decode(findStackRevision(tx, stack, stack.revision).spec);
  return new Map(spec.volumes.map((one) => [one.name, one.storage]));
}

/**
 * A setting follows the files if they have it, or had it in the last deployment (`deployed`). Otherwise it stays as it
 * was set by hand. A disk stays in any case.
 */
export function mergedStorage(
  { spec, disk }: Volume,
  given: VolumeStorage | undefined,
  deployed: VolumeStorage | undefined,
): VolumeStorage | undefined {
  if (given === undefined && deployed === undefined) return spec?.storage;
  if (given === undefined && disk === undefined) return undefined;
  const present = VolumeStorage.create(spec?.storage);
  const next = VolumeStorage.create(given);
  const filesystem =
    next.filesystem || (disk === undefined && deployed?.filesystem ? '' : present.filesystem);
  const sourceOf = (field: string, key: keyof VolumeStorage): VolumeStorage =>
    next[key] || deployed?.[key] || next.resetFields.includes(field) || filesystem === 'ext4'
      ? next
      : present;
  const { snapshotPeriodMs, snapshotKeep } = sourceOf('snapshot-every', 'snapshotPeriodMs');
  const { skipsDeploymentSnapshots } = sourceOf('deployment-snapshots', 'skipsDeploymentSnapshots');
  return VolumeStorage.create({
    sizeBytes: (given ?? present).sizeBytes,
    filesystem,
    snapshotPeriodMs,
    snapshotKeep,
    skipsDeploymentSnapshots,
    standbyPeriodMs: sourceOf('standby-every', 'standbyPeriodMs').standbyPeriodMs,
    access: next.access || (deployed?.access ? 'one' : present.access),
    copies: (next.copies || deployed?.copies ? next : present).copies,
    comparePeriodMs: ((next.comparePeriodMs ?? deployed?.comparePeriodMs) === undefined
      ? present
      : next
    ).comparePeriodMs,
  });
}

/** The volumes that the service's tasks have created, with the settings of their mounts. */
function* mountedWithSize(
  tx: ReadTransaction,
  spec: ServiceSpec,
): Generator<readonly [Volume, VolumeStorage]> {
  if (clusterMountsOf(spec.task).every(({ storage }) => storage === undefined)) return;
  const { name: serviceName, labels, task } = spec;
  const named = { serviceId: tx.serviceByName(serviceName)?.id ?? '', serviceName, labels };
  for (let slot = 1; slot <= Math.min(replicasMaxOf(spec), tx.count('volume')); slot++)
    for (const [name, storage] of mountStorageOf({ ...named, slot, spec: task })) {
      const volume = tx.byName('volume', name);
      if (volume?.isAutomatic === true) yield [volume, storage];
    }
}

interface DiskChange {
  readonly volume: Volume;
  readonly disk: VolumeDisk;
}

/** The volumes with data that are smaller than the spec says, or are folders. */
function diskChanges(tx: ReadTransaction, { volumes, services }: StackSpec): readonly DiskChange[] {
  const changes = new Map<string, DiskChange>();
  for (const [volume, storage] of [
    ...services.flatMap((spec) => [...mountedWithSize(tx, spec)]),
    ...volumes.map(({ name, storage }) => [tx.byName('volume', name), storage] as const),
  ]) {
    if (volume === undefined || volume.nodeId === '' || volume.isFresh) continue;
    if (storage === undefined || storage.sizeBytes <= (volume.disk?.sizeBytes ?? 0)) continue;
    const disk = { ...diskOf(storage), ...volume.disk, sizeBytes: storage.sizeBytes };
    changes.set(volume.id, { volume, disk });
  }
  return [...changes.values()];
}

/** Such a volume does not hold up a deployment, which may be what brings its service back. */
function isOutOfReach(tx: ReadTransaction, volume: Volume): boolean {
  const node = tx.get('node', volume.nodeId);
  if (node === undefined || node.status?.state === NodeState.DOWN) return true;
  return volume.search !== undefined || (!volume.operation && isMissing(volume, node));
}

/** The volumes with data that the spec gives two copies, and whose tasks have yet to restart for that. */
function gettingCopies(tx: ReadTransaction, { volumes }: StackSpec): readonly Volume[] {
  return volumes.flatMap(({ name, storage }) => {
    const volume = storage?.copies === 2 ? tx.byName('volume', name) : undefined;
    if (volume === undefined || isOutOfReach(tx, volume)) return [];
    return restartsForCopy(volume) || volume.operation?.kind === MIRROR ? volume : [];
  });
}

/** After the stack's objects are written. Second copies that were given up are tried again; returns the names of their volumes. */
export function retryCopies(tx: WriteTransaction, spec: StackSpec): readonly string[] {
  const failed = gettingCopies(tx, spec).filter((one) => one.failedOperation?.kind === MIRROR);
  for (const volume of failed) tx.update('volume', { ...volume, failedOperation: undefined });
  return failed.map(nameOf);
}

/**
 * After the stack's objects are written. FAILED_PRECONDITION if a node cannot give its volumes their sizes. Changes of
 * disks that were given up are tried again; returns the names of their volumes.
 */
export function startDiskChanges(tx: WriteTransaction, spec: StackSpec): readonly string[] {
  const changes = diskChanges(tx, spec).filter(
    ({ volume }) => volume.operation === undefined && !isOutOfReach(tx, volume),
  );
  if (changes.length === 0) return [];
  const pendingBytes = pendingBytesIn(unscoped(tx).list('volume'));
  const needed = new Map<string, number>();
  for (const { volume, disk } of changes) {
    const node = unscoped(tx).get('node', volume.nodeId);
    if (node === undefined) continue;
    const othersBytes = needed.get(node.id) ?? pendingBytes(node);
    const neededBytes = othersBytes + disk.sizeBytes - (volume.disk?.sizeBytes ?? 0);
    needed.set(node.id, neededBytes);
    const obstacle = diskObstacle(node, disk, neededBytes);
    if (obstacle !== undefined)
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `volume ${nameOf(volume)} cannot get a size of ${humanMemory(disk.sizeBytes)}: ${obstacle}${othersBytes > 0 ? ' together with others' : ''}; ask for less, or move it with 'tsctl volume move'`,
      );
  }
  const failed = changes.filter(({ volume }) => volume.failedOperation?.disk !== undefined);
  for (const { volume } of failed) tx.update('volume', { ...volume, failedOperation: undefined });
  return failed.map(({ volume }) => nameOf(volume));
}

/** After the deployment is written: what it does to disks besides growing them at once. */
export function diskChangeWarnings(tx: ReadTransaction, spec: StackSpec): readonly string[] {
  const copies = gettingCopies(tx, spec).map(
    (volume) =>
      `volume ${nameOf(volume)} gets a second copy: its tasks restart once, and the data is then copied in the background; see 'tsctl volume ls'`,
  );
  const sizes = diskChanges(tx, spec).flatMap(({ volume, disk }) => {
    const what = `volume ${nameOf(volume)} gets a size of ${humanMemory(disk.sizeBytes)}`;
    if (isOutOfReach(tx, volume)) return `${what} only when its node and its data are back`;
    if (volume.disk !== undefined) return [];
    return `${what}: the deployment waits until its files are copied, and its tasks restart once for that`;
  });
  return [...sizes, ...copies];
}

export interface DiskWait {
  readonly hasFailed: boolean;
  readonly message: string;
}

/** Undefined once no task has to restart for a second copy. */
function copyWait(tx: ReadTransaction, revision: StackRevision): DiskWait | undefined {
  const isUnderWay = (one: Volume): boolean =>
    wantsTwoCopies(one) && (!one.mirror || !!one.operation);
  if (![...tx.list('volume')].some(isUnderWay)) return undefined;
  let wait: DiskWait | undefined;
  for (const volume of gettingCopies(tx, StackSpec.decode(revision.spec))) {
    const what = `volume ${nameOf(volume)}`;
    const node = tx.get('node', volume.nodeId);
    if (volume.failedOperation?.kind === MIRROR)
      return { hasFailed: true, message: `${what}: ${operationText(volume)}` };
    if (node !== undefined && mirrorObstacle(node) === undefined && volume.disk !== undefined)
      wait ??= {
        hasFailed: false,
        message: `${what} was not ready for a second copy by the deployment's deadline`,
      };
  }
  return wait;
}

/** Undefined once the volumes have the sizes that the revision asks for. `sinceMs`: the start of its deployment. */
export function diskWait(
  tx: ReadTransaction,
  revision: StackRevision,
  sinceMs: Ms,
): DiskWait | undefined {
  // A rollback restores service, and never depends on space.
  if (revision.restoredRevision > 0) return undefined;
  if (![...tx.list('volume')].some((one) => one.nodeId !== '' && missingDisk(one)))
    return copyWait(tx, revision);
  let wait: DiskWait | undefined;
  for (const { volume, disk } of diskChanges(tx, StackSpec.decode(revision.spec))) {
    // Its task has not been replaced, or its size was changed by hand.
    if (missingDisk(volume)?.sizeBytes !== disk.sizeBytes) continue;
    const { operation, failedOperation: failed, nodeId } = volume;
    const what = `volume ${nameOf(volume)}`;
    if (isOutOfReach(tx, volume)) {
      const status = tx.get('node', nodeId)?.status;
      if (status?.state !== NodeState.DOWN || status.changedAtMs <= sinceMs) continue;
      return { hasFailed: true, message: `${what} did not get its size: its node is down` };
    }
    if (operation === undefined && failed?.disk?.sizeBytes === disk.sizeBytes)
      return { hasFailed: true, message: `${what}: ${operationText(volume)}` };
    wait ??= {
      hasFailed: false,
      message: `${what} did not have its size by the deployment's deadline`,
    };
  }
  return wait ?? copyWait(tx, revision);
}
