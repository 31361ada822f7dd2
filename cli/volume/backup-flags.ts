import type { Command } from 'commander';
import { keepDefault } from '#spec/backup-policy';

export interface StoreOptions {
  readonly secret?: string;
  readonly passwordSecret?: string;
}

export const passwordFlag = [
  '--password-secret <secret>',
  "secret containing the restic repository's password (default: that of the backup schedule)",
] as const;

export const storeHelp = `
With s3://, the node that holds the volume uploads the archive. The secret uses
the format of an AWS credentials file, with the lines aws_access_key_id=...,
aws_secret_access_key=..., region=..., and, for stores other than AWS,
endpoint_url=https://HOST.`;

export function addBackupFlags(command: Command): void {
  command
    .option('--backup-every <duration>', 'time between backups, e.g. 24h')
    .option('--backup-keep <n>', `number of backups to keep (default ${keepDefault})`)
    .option(
      '--backup-to <node:/path>',
      'backup destination: a directory on a node, or s3://BUCKET/FOLDER',
    )
    .option('--backup-secret <secret>', 'secret containing the S3 credentials')
    .option(
      '--backup-format <format>',
      'tar (default), or restic for incremental, encrypted backups',
    )
    .option(
      '--backup-password-secret <secret>',
      "secret containing the restic repository's password",
    )
    .option(
      '--backup-check-every <duration>',
      "time between checks of the restic repository, or 'none' (default 168h)",
    )
    .option(
      '--backup-command <command>',
      "shell command to run in the volume's task before each backup; '' for none",
    )
    .option(
      '--backup-command-timeout <duration>',
      'time after which that command is killed and the backup fails (default 1h)',
    );
}
