/** A volume's `x-tessera`: its backup schedule. */
import { stringify } from 'yaml';
import type { VolumeBackupPolicy } from '#proto';
import { UsageError } from '#lib';
import type { ComposeVolume } from '../model.ts';
import { parseYaml } from '../../yaml/yaml-value.ts';
import { optionKey } from '../../service/settings/settings.ts';
import { backupPolicy } from '../../backup-policy.ts';
import type { BackupOptions } from '../../backup-policy.ts';
import type { Context } from './context.ts';
import { attribute, located } from './extension.ts';
import { plainName } from '../../service/settings/setting.ts';

/** `shared` is read with the mounts. */
export const volumeFields = [
  'backup-every',
  'backup-keep',
  'backup-to',
  'backup-secret',
  'backup-format',
  'backup-password-secret',
  'backup-check-every',
  'backup-command',
  'backup-command-timeout',
  'shared',
];

/** Whether it has any field for backups. */
export function hasExtension({ [attribute]: given }: ComposeVolume): boolean {
  if (given === undefined || given === null) return false;
  return typeof given !== 'object' || Object.keys(given).join() !== 'shared';
}

/** As written: the names of secrets in the file or in the cluster. */
export function backupSecretsOf({ [attribute]: given }: ComposeVolume): readonly string[] {
  const fields = given as Readonly<Record<string, unknown>> | null | undefined;
  const names = [fields?.['backup-secret'], fields?.['backup-password-secret']];
  return names.filter((name) => typeof name === 'string');
}

/** Undefined if the file leaves the schedule to be set manually. */
export function backupsOf(
  context: Context,
  key: string,
  volume: ComposeVolume,
): VolumeBackupPolicy | undefined {
  if (!hasExtension(volume)) return undefined;
  const at = `volumes.${key}.${attribute}`;
  return located(at, () => {
    const given = parseYaml(at, stringify(volume[attribute])).fields(volumeFields);
    const options: BackupOptions = Object.fromEntries(
      [...given].map(([field, value]) => [optionKey(field), value.text()]),
    );
    const { backupEvery } = options;
    if (backupEvery === 'none')
      throw new UsageError(
        `backup-every: a deployment cannot disable backups: use 'tsctl volume update --backup-every none ${volume.name}'`,
      );
    const policy = backupPolicy(options, undefined, plainName);
    // `vault` in the file is `shop_vault` in the cluster.
    const named = (secret: string): string => context.project.secrets?.[secret]?.name ?? secret;
    return (
      policy && {
        ...policy,
        secret: named(policy.secret),
        passwordSecret: named(policy.passwordSecret),
      }
    );
  });
}
