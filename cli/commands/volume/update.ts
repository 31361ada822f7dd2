import { ClusterError, UsageError, hasCode } from '#lib';
import { ControlService, NodeState, Volume, VolumeSpec, isMissing } from '#proto';
import type { Connection } from '#client/connection';
import { listNodes, nameOf } from '#client/lists';
import { restartsForCopy } from '#spec/mirror-text';
import { volumeStorage } from '#spec/volume-storage';
import type { StorageOptions } from '#spec/volume-storage';
import { warner } from '../../cli.ts';
import type { Cli } from '../../cli.ts';
import { awaitCopies } from '../../volume/await-copies.ts';
import { followVolume, inBackground } from '../../volume/follow-volume.ts';
import { addStorageFlags } from '../../volume/storage-flags.ts';
import { backupWarnings, storageWarnings } from '../../volume/volumes.ts';
import type { CommandModule } from '../../command.ts';
import { parseLabel } from '#spec/scalars/key-value';
import { addExamples, collect, flagOf } from '../../flags/shared-flags.ts';
import { addBackupFlags } from '../../volume/backup-flags.ts';
import { backupPolicy } from '#spec/backup-policy';
import type { BackupOptions } from '#spec/backup-policy';

interface Options extends BackupOptions, StorageOptions {
  readonly detach?: boolean;
  readonly labelAdd?: readonly string[];
  readonly labelRm?: readonly string[];
  readonly shared?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        '--size grows a volume while it is in use. A folder is copied into a file system of that size, and its tasks ' +
          'restart once. So do those of a volume with one copy that gets a second one. ' +
          "Use 'none' with --backup-every, --snapshot-every, --standby-every or --compare-every to stop these. " +
          'Existing backups and snapshots are kept, and the standby copy is deleted.',
      )
      .argument('<VOLUME>', 'name or ID of the volume')
      .option('--label-add <key=value>', 'add or update a volume label (repeatable)', collect)
      .option('--label-rm <key>', 'remove a label by its key (repeatable)', collect)
      .option(
        '--shared',
        'several writers are safe: allow start-first updates, and do not warn about replicas',
      )
      .option(
        '--no-shared',
        'update its services stop-first; several replicas still write at once, with a warning',
      );
    addStorageFlags(command, 'grow the volume to this size, or give a folder one, e.g. 20G');
    addBackupFlags(command);
    command.option('-d, --detach', 'exit immediately instead of waiting for the new size or copy');
    addExamples(command, [
      'tsctl volume update --backup-every 24h --backup-to host1:/srv/backups db',
      'tsctl volume update --backup-format restic --backup-password-secret key db',
      "tsctl volume update --backup-command 'pg_dumpall -f $PGDATA/dump.sql' db",
      'tsctl volume update --backup-every none db',
      'tsctl volume update --size 40G db',
      'tsctl volume update --standby-every 10s db',
      'tsctl volume update --copies 2 db',
      'tsctl volume update --shared uploads',
    ]);
    command.action(async (ref: string, options: Options) => {
      const connection = await cli.connect();
      const volume = await update(connection, ref, options);
      (await backupWarnings(connection, volume)).forEach(warner(cli));
      (await storageWarnings(connection, volume)).forEach(warner(cli));
      if (options.copies !== undefined && restartsForCopy(volume))
        warner(cli)(`tasks that use volume ${nameOf(volume)} restart once for its second copy`);
      if (options.size !== undefined && options.detach !== true)
        await awaitSize(cli, connection, volume);
      if (options.copies !== undefined && options.detach !== true)
        await awaitCopies(cli, connection, volume);
      cli.terminal.out(`${ref}\n`);
    });
  },
};

/** The managers write to a volume too, as after each update of its standby copy. */
const attemptsMax = 5;

async function update(connection: Connection, ref: string, options: Options): Promise<Volume> {
  for (let attempt = 1; ; attempt++) {
    const { volume } = await connection.call(ControlService.getVolume, { ref });
    const spec = volume?.spec ?? VolumeSpec.create();
    const added = (options.labelAdd ?? []).map((text) => parseLabel('--label-add', text));
    const labels = Object.entries({ ...spec.labels, ...Object.fromEntries(added) }).filter(
      ([key]) => options.labelRm?.includes(key) !== true,
    );
    const storage = volumeStorage(options, spec.storage, flagOf);
    if (storage === undefined && volume?.disk !== undefined)
      throw new UsageError(
        `volume ${spec.name} cannot become a folder again: restore a backup of it into a new volume`,
      );
    try {
      const updated = await connection.call(ControlService.updateVolume, {
        ref,
        version: volume?.meta?.version ?? 0,
        spec: {
          ...spec,
          labels: Object.fromEntries(labels),
          isShared: options.shared ?? spec.isShared,
          backup: backupPolicy(options, spec.backup, flagOf),
          storage,
        },
      });
      return Volume.create(updated.volume);
    } catch (error) {
      if (!hasCode(error, 'STALE_VERSION') || attempt === attemptsMax) throw error;
    }
  }
}

/** FAILED_PRECONDITION if the volume does not get the size. One without data gets it when it is created. */
async function awaitSize(cli: Cli, connection: Connection, updated: Volume): Promise<void> {
  const sizeBytes = updated.spec?.storage?.sizeBytes ?? 0;
  const hasSize = ({ disk, nodeId }: Volume): boolean =>
    nodeId === '' || (disk?.sizeBytes ?? 0) >= sizeBytes;
  const nodes = hasSize(updated) ? [] : await listNodes(connection);
  const node = nodes.find(({ id }) => id === updated.nodeId);
  if (!hasSize(updated) && (node?.status?.state !== NodeState.READY || isMissing(updated, node)))
    throw new ClusterError(
      'UNAVAILABLE',
      `volume ${nameOf(updated)} gets the size when its node is ready and has its data: see 'tsctl volume inspect --pretty ${nameOf(updated)}'`,
    );
  const volume = await followVolume(cli, connection, updated, {
    isDone: (one) =>
      hasSize(one) ||
      one.failedOperation !== undefined ||
      one.spec?.storage?.sizeBytes !== sizeBytes,
    errorOf: ({ operation }) => operation?.error ?? '',
    farewell: inBackground(updated),
  });
  if (hasSize(volume)) return;
  const why = volume.failedOperation?.error ?? 'its size was changed again';
  const earlier = volume.disk === undefined ? 'none' : `${volume.disk.sizeBytes / 2 ** 20}M`;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `volume ${nameOf(volume)} is unchanged: ${why}; to give up, run 'tsctl volume update --size ${earlier} ${nameOf(volume)}'`,
  );
}
