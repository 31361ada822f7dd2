/** How tsctl, the dashboard and alerts describe volumes with a size. */
import { humanMemory } from '#lib';
import type { Ms } from '#lib';
import { VolumeOperationKind, diskOf, heldCopy } from '#proto';
import type { Node, Volume } from '#proto';

export interface Trouble {
  readonly isCritical: boolean;
  readonly summary: string;
  readonly cause: string;
  readonly remedy: string;
}

export interface VolumeContext {
  readonly nowMs: Ms;
  readonly node: (id: string) => Node | undefined;
}

export const hostOf = ({ node }: VolumeContext, id: string): string =>
  node(id)?.description?.hostname || id;

export const operationStates: Readonly<Record<VolumeOperationKind, string>> = {
  [VolumeOperationKind.GROW]: 'is growing',
  [VolumeOperationKind.CONVERT]: 'is getting a file system of its own',
  [VolumeOperationKind.RESTORE_SNAPSHOT]: 'is being restored from a snapshot',
  [VolumeOperationKind.CLONE]: 'is being cloned',
  [VolumeOperationKind.USE_STANDBY]: 'is being made from its copy',
  [VolumeOperationKind.MIRROR]: 'is being prepared for a second copy',
};

export const operationNames: Readonly<Record<VolumeOperationKind, string>> = {
  [VolumeOperationKind.GROW]: 'growing',
  [VolumeOperationKind.CONVERT]: 'giving it a size',
  [VolumeOperationKind.RESTORE_SNAPSHOT]: 'restoring a snapshot',
  [VolumeOperationKind.CLONE]: 'cloning',
  [VolumeOperationKind.USE_STANDBY]: 'using the copy',
  [VolumeOperationKind.MIRROR]: 'preparing it for a second copy',
};

export interface VolumeUsage {
  readonly sizeBytes: number;
  /** With its snapshots. Undefined if the volume is not mounted. */
  readonly usedBytes: number | undefined;
}

/** `node`: the volume's. Undefined for a folder. */
export function usageOf(volume: Volume, node: Node | undefined): VolumeUsage | undefined {
  const disk = volume.nodeId === '' ? diskOf(volume.spec?.storage) : volume.disk;
  return (
    disk && { sizeBytes: disk.sizeBytes, usedBytes: heldCopy(volume, node)?.usedBytes || undefined }
  );
}

/** E.g. "1.2GiB of 20GiB (6%)"; empty for a folder. */
export function usageText(usage: VolumeUsage | undefined): string {
  if (usage === undefined) return '';
  const { sizeBytes, usedBytes } = usage;
  if (usedBytes === undefined) return humanMemory(sizeBytes);
  const percent = Math.min(100, Math.round((100 * usedBytes) / sizeBytes));
  return `${humanMemory(usedBytes)} of ${humanMemory(sizeBytes)} (${percent}%)`;
}

/** While a volume does not change, the time of its standby copy is renewed this seldom. */
export const idleRecordMs: Ms = 60_000;

export function ageText(ageMs: Ms): string {
  const seconds = Math.max(0, Math.floor(ageMs / 1_000));
  if (seconds < 120) return `${seconds}s`;
  return seconds < 7_200 ? `${Math.floor(seconds / 60)}m` : `${Math.floor(seconds / 3_600)}h`;
}

/** E.g. "host2, 4s old"; empty if the volume has none, and needs none. */
export function standbyText(
  { spec, standby }: Volume,
  nowMs: Ms,
  hostOf: (nodeId: string) => string,
): string {
  const periodMs = spec?.storage?.standbyPeriodMs ?? 0;
  if (periodMs === 0) return '';
  const { nodeId = '', targetId = '', atMs = 0, isIdle = false, error = '' } = standby ?? {};
  if (nodeId === '' && error !== '') return 'none, failing';
  if (nodeId === '') return targetId === '' ? 'none yet' : `copying to ${hostOf(targetId)}`;
  const isCurrent = isIdle && error === '' && nowMs < atMs + idleRecordMs + 2 * periodMs;
  const age = isCurrent ? 'up to date' : `${ageText(nowMs - atMs)} old`;
  return `${hostOf(nodeId)}, ${age}${error === '' ? '' : ', now failing'}`;
}

/** One line about the present operation, or the last one if it was given up; empty without either. */
export function operationText({ operation, failedOperation }: Volume): string {
  if (operation === undefined)
    return failedOperation === undefined
      ? ''
      : `${operationNames[failedOperation.kind]} has failed: ${failedOperation.error}`;
  const name = operationNames[operation.kind];
  return operation.error === '' ? name : `${name}; last error: ${operation.error}`;
}

/** What was lost when the standby copy was last used; empty if it never was. */
export function failoverText({ failover }: Volume): string {
  if (failover === undefined) return '';
  const seconds = Math.ceil(failover.lostMs / 1_000);
  const lost =
    failover.standbyAtMs > 0 ? `the writes of up to ${seconds} seconds` : 'the last writes';
  return `the standby copy is used, and ${lost} are lost`;
}
