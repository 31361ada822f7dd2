/** The fields of a volume's backup schedule. */
import { UsageError } from '#lib';
import type { Ms } from '#lib';
import { VolumeBackupPolicy } from '#proto';
import { parseDuration } from './scalars/duration.ts';
import { parseInteger } from './scalars/integer.ts';
import type { NameOf } from './service/settings/setting.ts';

export interface BackupOptions {
  readonly backupEvery?: string;
  readonly backupKeep?: string;
  readonly backupTo?: string;
  readonly backupSecret?: string;
  readonly backupFormat?: string;
  readonly backupPasswordSecret?: string;
  readonly backupCheckEvery?: string;
  readonly backupCommand?: string;
  readonly backupCommandTimeout?: string;
}

/** Whether `text` is a location in an S3-compatible store. */
export const isStoreUrl = (text: string): boolean => text.startsWith('s3://');

export const keepDefault = 7;
const keepMax = 10_000;
const checkPeriodMsDefault: Ms = 7 * 86_400_000;
const commandTimeoutMsDefault: Ms = 3_600_000;

/** As it is stored: empty for tar. */
function parseBackupFormat(name: string, text: string): string {
  if (text === 'tar') return '';
  if (text === 'restic') return text;
  throw new UsageError(`${name} '${text}': use tar or restic`);
}

function formatFields(
  { backupFormat, backupPasswordSecret, backupCheckEvery }: BackupOptions,
  present: VolumeBackupPolicy,
  nameOf: NameOf,
): Pick<VolumeBackupPolicy, 'format' | 'passwordSecret' | 'checkPeriodMs'> {
  const [formatName, passwordName] = [nameOf('backup-format'), nameOf('backup-password-secret')];
  const format =
    backupFormat === undefined ? present.format : parseBackupFormat(formatName, backupFormat);
  if (format === '') {
    if ((backupPasswordSecret ?? backupCheckEvery) !== undefined)
      throw new UsageError(
        `${passwordName} and ${nameOf('backup-check-every')} need ${formatName} restic: tar archives are neither encrypted nor checked`,
      );
    return { format, passwordSecret: '', checkPeriodMs: 0 };
  }
  const passwordSecret = backupPasswordSecret ?? present.passwordSecret;
  if (passwordSecret === '')
    throw new UsageError(`backups with restic need ${passwordName}: the secret with the password`);
  let checkPeriodMs = present.format === '' ? checkPeriodMsDefault : present.checkPeriodMs;
  if (backupCheckEvery !== undefined)
    checkPeriodMs =
      backupCheckEvery === 'none'
        ? 0
        : parseDuration(nameOf('backup-check-every'), backupCheckEvery);
  return { format, passwordSecret, checkPeriodMs };
}

function commandFields(
  { backupCommand, backupCommandTimeout }: BackupOptions,
  present: VolumeBackupPolicy,
  nameOf: NameOf,
): Pick<VolumeBackupPolicy, 'command' | 'commandTimeoutMs'> {
  const command = backupCommand ?? present.command;
  const timeoutName = nameOf('backup-command-timeout');
  if (backupCommandTimeout === undefined) {
    const timeoutMs = present.commandTimeoutMs || commandTimeoutMsDefault;
    return { command, commandTimeoutMs: command === '' ? 0 : timeoutMs };
  }
  if (command === '') throw new UsageError(`${timeoutName} needs ${nameOf('backup-command')}`);
  return { command, commandTimeoutMs: parseDuration(timeoutName, backupCommandTimeout) };
}

/** The policy after the options are applied to `present`; undefined = no backups. */
export function backupPolicy(
  options: BackupOptions,
  present: VolumeBackupPolicy | undefined,
  nameOf: NameOf,
): VolumeBackupPolicy | undefined {
  const { backupEvery, backupKeep, backupTo, backupSecret } = options;
  if (backupEvery === 'none') return undefined;
  const given = Object.entries(options).filter(([key]) => key.startsWith('backup'));
  if (given.every(([, value]) => value === undefined)) return present;
  const policy = { ...(present ?? VolumeBackupPolicy.create({ keep: keepDefault })) };
  if (backupEvery !== undefined)
    policy.periodMs = parseDuration(nameOf('backup-every'), backupEvery);
  if (backupKeep !== undefined)
    policy.keep = parseInteger(nameOf('backup-keep'), backupKeep, 1, keepMax);
  if (backupTo !== undefined) {
    const url = isStoreUrl(backupTo) ? backupTo : '';
    const [, nodeId = '', directory = ''] =
      url === '' ? (/^([^:]+):(\/.+)$/.exec(backupTo) ?? []) : [];
    if (nodeId === '' && url === '')
      throw new UsageError(
        `${nameOf('backup-to')} '${backupTo}': use NODE:/PATH or s3://BUCKET/FOLDER`,
      );
    Object.assign(policy, { nodeId, directory, url });
  }
  if (backupSecret !== undefined) policy.secret = backupSecret;
  if (policy.url === '') policy.secret = '';
  else if (policy.secret === '')
    throw new UsageError(
      `backups to s3:// need ${nameOf('backup-secret')}: the secret with the credentials`,
    );
  if (policy.periodMs === 0 || (policy.directory === '' && policy.url === ''))
    throw new UsageError(`backups need both ${nameOf('backup-every')} and ${nameOf('backup-to')}`);
  return {
    ...policy,
    ...formatFields(options, policy, nameOf),
    ...commandFields(options, policy, nameOf),
  };
}
