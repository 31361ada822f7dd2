/** The cluster's limits for container logs: flags of `init` and `update`. */
import type { Command } from 'commander';
import { LogRetention } from '#proto';
import { parseBytes } from '#spec/scalars/bytes';
import { parseDuration } from '#spec/scalars/duration';
import { UsageError } from '#lib';

export interface LogRetentionFlags {
  readonly logRetention?: string;
  readonly logDiskLimit?: string;
}

export function addLogRetentionFlags(command: Command): void {
  command
    .optionsGroup('Logs:')
    .option(
      '--log-retention <duration>',
      'how long nodes keep the logs of ended tasks; 0 = only while the task is in the history (default 7d)',
    )
    .option('--log-disk-limit <size>', 'disk space for all logs on each node (default 1GiB)');
}

export const hasLogRetentionFlags = ({ logRetention, logDiskLimit }: LogRetentionFlags): boolean =>
  logRetention !== undefined || logDiskLimit !== undefined;

/** Usage errors name the flag and its value. */
export function withLogRetentionFlags(
  present: LogRetention | undefined,
  flags: LogRetentionFlags,
): LogRetention | undefined {
  if (!hasLogRetentionFlags(flags)) return present;
  const { logRetention: age, logDiskLimit: size } = flags;
  const bytesMax = size === undefined ? undefined : parseBytes('--log-disk-limit', size);
  if (bytesMax === 0)
    throw new UsageError(
      `--log-disk-limit '${size}': the limit cannot be off: use a size, e.g. 10g`,
    );
  return LogRetention.create({
    ageMaxMs: age === undefined ? present?.ageMaxMs : parseDuration('--log-retention', age),
    bytesMax: bytesMax ?? present?.bytesMax ?? 0,
  });
}
