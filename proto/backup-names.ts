/** The names of volume backups: VOLUME-TIME-OWNER.tar for a scheduled one, and VOLUME-TIME.tar for any other. */
import type { Ms } from '#lib';
import type { VolumeBackupPolicy } from './gen/tessera.ts';
import { compactTime } from './snapshots.ts';

export interface BackupName {
  /** Everything before the time: the folder if the name has one, the volume's name and a hyphen. */
  readonly prefix: string;
  /** In whole seconds. */
  readonly atMs: Ms;
  readonly owner: string;
}

/**
 * Names are reused, so retention goes by this. A cluster that is restored from a backup has the volume's ID too, and may
 * run beside the original.
 */
export const backupOwner = (clusterId: string, volumeId: string): string =>
  `${volumeId.slice(0, 8)}${clusterId.slice(-4)}`;

export function backupName(volumeName: string, atMs: Ms, owner = ''): string {
  return `${volumeName}-${compactTime(atMs)}${owner === '' ? '' : `-${owner}`}.tar`;
}

/** Undefined for any other name. */
export function parseBackupName(name: string): BackupName | undefined {
  const match = /^(.*-)(\d{8}T\d{6}Z)(?:-([\da-z]+))?\.tar(?:\.gz)?$/s.exec(name);
  const [, prefix = '', time = '', owner = ''] = match ?? [];
  try {
    return { prefix, atMs: Temporal.Instant.from(time).epochMilliseconds, owner };
  } catch {
    return undefined;
  }
}

/** The names of the secrets that a schedule needs, in lower case. */
export const backupSecrets = (policy: VolumeBackupPolicy | undefined): readonly string[] =>
  [policy?.secret, policy?.passwordSecret].flatMap((name) => name?.toLowerCase() || []);
