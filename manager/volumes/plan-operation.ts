/**
 * Decides the steps of an operation: a change of a volume's data on its own node. Pure. Growing and converting begin by
 * themselves when the spec asks for another disk; users begin the others.
 */
import { humanMemory } from '#lib';
import type { Ms } from '#lib';
import {
  VolumeOperation,
  VolumeOperationKind,
  diskOf,
  heldCopy,
  isPresent,
  isServed,
} from '#proto';
import type { Node, Volume, VolumeDisk } from '#proto';

const { GROW, CONVERT, RESTORE_SNAPSHOT, CLONE, USE_STANDBY } = VolumeOperationKind;

/** Pause before a failed change of the disk is tried again. */
const retryMs: Ms = 300_000;
/** An operation is given up when its attempts have failed for this long. */
const failingMaxMs: Ms = 120_000;
/** The same while tasks are stopped that could run without it. */
const stoppedMaxMs: Ms = 20_000;

/** The record with the disk that the node reports, if that is larger: the answer to a request may have been lost. */
export function withReportedDisk(volume: Volume, node: Node): Volume {
  const disk = isPresent(volume, node) ? heldCopy(volume, node)?.disk : undefined;
  const isLarger = (disk?.sizeBytes ?? 0) > (volume.disk?.sizeBytes ?? 0);
  return isLarger ? { ...volume, disk } : volume;
}

/** The disk that the spec asks for, if the volume lacks it. A disk never shrinks, and keeps its file system. */
export function missingDisk({ spec, disk }: Volume): VolumeDisk | undefined {
  const wanted = diskOf(spec?.storage);
  if (wanted === undefined || wanted.sizeBytes <= (disk?.sizeBytes ?? 0)) return undefined;
  return { ...wanted, filesystem: disk?.filesystem ?? wanted.filesystem };
}

/** When the volume is to get the disk of its spec; Infinity = not until a user asks again. */
export function diskDueMs(volume: Volume): Ms {
  const { failedOperation: failed, isFresh } = volume;
  const disk = missingDisk(volume);
  if (disk === undefined || isFresh) return Infinity;
  if (failed?.disk?.sizeBytes !== disk.sizeBytes) return 0;
  // Its tasks are not stopped in vain again.
  return failed.isStopping ? Infinity : failed.failedAtMs + retryMs;
}

/** Why the node cannot have this disk; undefined if it can. `neededBytes`: what it does not have of it yet. */
export function diskObstacle(
  node: Node,
  { filesystem }: Pick<VolumeDisk, 'filesystem'>,
  neededBytes: number,
): string | undefined {
  const { hostname = node.id, volumeReport: report, storeVersion = 0 } = node.description ?? {};
  // A busy node may fail to list its volumes in time. It refuses by itself what it cannot do.
  if (report === undefined && storeVersion >= 7) return undefined;
  if (report?.filesystems.includes(filesystem) !== true)
    return `node ${hostname} cannot have volumes with a size: ${report?.unsupported[filesystem] ?? 'update its tesserad'}`;
  if (neededBytes <= report.freeBytes) return undefined;
  return `node ${hostname} can spare ${humanMemory(report.freeBytes)} of its disk, and the volume needs ${humanMemory(neededBytes)}`;
}

/** The volume with the operation that gives it the disk of its spec. */
export function beginDiskChange(volume: Volume, node: Node, nowMs: Ms, isUsed: boolean): Volume {
  const disk = missingDisk(volume);
  const kind = volume.disk === undefined ? CONVERT : GROW;
  const isStopping = kind === CONVERT && !isUsed;
  const operation = VolumeOperation.create({ kind, disk, startedAtMs: nowMs, id: `${nowMs}` });
  // An older agent would not know the request. Space is left to the node, whose report may be old.
  const obstacle = disk && diskObstacle(node, disk, 0);
  if (obstacle !== undefined) return failOperation({ ...volume, operation }, obstacle, nowMs);
  return { ...volume, operation: { ...operation, isStopping } };
}

/** Whether the spec no longer asks for what the operation does. */
export function isWithdrawn(volume: Volume): boolean {
  const { kind, disk } = volume.operation ?? {};
  const isForDisk = kind === GROW || kind === CONVERT;
  return isForDisk && missingDisk(volume)?.sizeBytes !== disk?.sizeBytes;
}

/** The next epoch opens the volume again, if the operation has closed it. */
export function endOperation(volume: Volume): Volume {
  const { kind, isStopping } = volume.operation ?? {};
  const wasClosed = isStopping === true && (kind === CONVERT || kind === RESTORE_SNAPSHOT);
  const epoch = volume.epoch + (wasClosed ? 1 : 0);
  const filesEpoch = wasClosed && isServed(volume) ? epoch : volume.filesEpoch;
  return { ...volume, operation: undefined, epoch, filesEpoch };
}

export function failOperation(volume: Volume, error: string, failedAtMs: Ms): Volume {
  const { operation } = volume;
  if (operation === undefined) return volume;
  return { ...endOperation(volume), failedOperation: { ...operation, error, failedAtMs } };
}

export const isSameOperationStep = (a: VolumeOperation, b: VolumeOperation | undefined): boolean =>
  a.id === b?.id && a.kind === b.kind && a.isStopping === b.isStopping;

/** The volume after the node has done the present step. `hasSnapshots`: a clone has received them, and not an archive. */
export function afterStep(volume: Volume, step: VolumeOperation, hasSnapshots: boolean): Volume {
  const next = { ...step, error: '', failedAtMs: 0 };
  if (step.kind === CONVERT && !step.isStopping)
    return { ...volume, operation: { ...next, isStopping: true } };
  if (step.kind === CLONE && hasSnapshots)
    return { ...volume, operation: { ...next, kind: USE_STANDBY } };
  return { ...endOperation(volume), failedOperation: undefined, disk: step.disk ?? volume.disk };
}

/** The volume after an attempt has failed: it is tried again, or the operation is given up. */
export function afterFailedStep(
  volume: Volume,
  step: VolumeOperation,
  { error, isLasting, nowMs }: { error: string; isLasting: boolean; nowMs: Ms },
): Volume {
  const failedAtMs = Math.min(step.failedAtMs || nowMs, nowMs);
  const limitMs = step.kind === CONVERT && step.isStopping ? stoppedMaxMs : failingMaxMs;
  // Nothing is gained by giving these up: the volume has no other data.
  const isPatient = step.kind === CLONE || step.kind === USE_STANDBY;
  if (isLasting || (!isPatient && nowMs >= failedAtMs + limitMs))
    return failOperation(volume, error, nowMs);
  if (error === step.error && failedAtMs === step.failedAtMs) return volume;
  return { ...volume, operation: { ...step, error, failedAtMs } };
}
