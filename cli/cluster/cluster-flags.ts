/** Cluster settings: flags of `init` and `update`. */
import { ClusterSpec, ImageRetention } from '#proto';
import type { Command } from 'commander';
import { parseDuration } from '#spec/scalars/duration';
import { parseInteger } from '#spec/scalars/integer';
import { addLogRetentionFlags, hasLogRetentionFlags, withLogRetentionFlags } from './log-flags.ts';
import type { LogRetentionFlags } from './log-flags.ts';
import { addSchedulingFlags, hasSchedulingFlags, withSchedulingFlags } from './scheduling-flags.ts';
import type { SchedulingFlags } from './scheduling-flags.ts';

export interface ImageFlags {
  readonly imageDiskLimit?: string;
  readonly imageUnusedLimit?: string;
}

function addImageFlags(command: Command): void {
  command
    .optionsGroup('Images:')
    .option(
      '--image-disk-limit <percent>',
      'disk usage above which nodes remove unused images; 100 = never (default 85)',
    )
    .option(
      '--image-unused-limit <duration>',
      'remove images that have been unused for this long; 0 = only when disk space runs low (default 0)',
    );
}

const hasImageFlags = ({ imageDiskLimit, imageUnusedLimit }: ImageFlags): boolean =>
  imageDiskLimit !== undefined || imageUnusedLimit !== undefined;

/** Usage errors name the flag and its value. */
function withImageFlags(
  present: ImageRetention | undefined,
  flags: ImageFlags,
): ImageRetention | undefined {
  if (!hasImageFlags(flags)) return present;
  const { imageDiskLimit, imageUnusedLimit } = flags;
  return {
    ...(present ?? ImageRetention.create()),
    ...(imageDiskLimit === undefined
      ? {}
      : { diskPercent: parseInteger('--image-disk-limit', imageDiskLimit, 1, 100) }),
    ...(imageUnusedLimit === undefined
      ? {}
      : { unusedMaxMs: parseDuration('--image-unused-limit', imageUnusedLimit) }),
  };
}

export interface ClusterFlags extends SchedulingFlags, ImageFlags, LogRetentionFlags {
  readonly autolock?: boolean;
  readonly certExpiry?: string;
  readonly dispatcherHeartbeat?: string;
  readonly snapshotInterval?: string;
  readonly taskHistoryLimit?: string;
}

export function addClusterFlags(command: Command): void {
  command
    .optionsGroup('Cluster:')
    .option('--autolock', 'require the unlock key when a manager restarts (default off)')
    .option('--cert-expiry <duration>', 'validity period for node certificates (default 2160h)')
    .option('--dispatcher-heartbeat <duration>', 'node heartbeat period (default 1s)')
    .option(
      '--snapshot-interval <n>',
      'number of log entries between Raft snapshots (default 10000)',
    )
    .option(
      '--task-history-limit <n>',
      'number of tasks to keep per slot, including the current one; negative = unlimited (default 5)',
    );
  addImageFlags(command);
  addLogRetentionFlags(command);
  addSchedulingFlags(command);
  command.optionsGroup('Options:');
}

export function hasClusterFlags(flags: ClusterFlags): boolean {
  const { autolock, certExpiry, dispatcherHeartbeat, snapshotInterval, taskHistoryLimit } = flags;
  const given = [autolock, certExpiry, dispatcherHeartbeat, snapshotInterval, taskHistoryLimit];
  if (hasSchedulingFlags(flags) || hasImageFlags(flags) || hasLogRetentionFlags(flags)) return true;
  return given.some((flag) => flag !== undefined);
}

/** Applies the flags to `spec`. Usage errors name the flag and its value. */
export function withClusterFlags(spec: ClusterSpec, flags: ClusterFlags): ClusterSpec {
  const { autolock, certExpiry, dispatcherHeartbeat, snapshotInterval, taskHistoryLimit } = flags;
  return {
    ...spec,
    ...(autolock === undefined ? {} : { autolockManagers: autolock }),
    ...(certExpiry === undefined
      ? {}
      : { certificateLifeMs: parseDuration('--cert-expiry', certExpiry) }),
    ...(dispatcherHeartbeat === undefined
      ? {}
      : { heartbeatPeriodMs: parseDuration('--dispatcher-heartbeat', dispatcherHeartbeat) }),
    ...(snapshotInterval === undefined
      ? {}
      : { snapshotInterval: parseInteger('--snapshot-interval', snapshotInterval, 1, 2 ** 31) }),
    ...(taskHistoryLimit === undefined
      ? {}
      : {
          taskHistoryLimit: parseInteger('--task-history-limit', taskHistoryLimit, -1, 1_000_000),
        }),
    images: withImageFlags(spec.images, flags),
    logs: withLogRetentionFlags(spec.logs, flags),
    scheduling: withSchedulingFlags(spec.scheduling, flags),
  };
}
