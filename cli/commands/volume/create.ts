import { ControlService, VolumeSpec } from '#proto';
import type { CommandModule } from '../../command.ts';
import { parseLabel } from '#spec/scalars/key-value';
import { addExamples, collect, flagOf } from '../../flags/shared-flags.ts';
import { addBackupFlags } from '../../volume/backup-flags.ts';
import { backupPolicy } from '#spec/backup-policy';
import type { BackupOptions } from '#spec/backup-policy';
import { volumeStorage } from '#spec/volume-storage';
import type { StorageOptions } from '#spec/volume-storage';
import { addStorageFlags } from '../../volume/storage-flags.ts';
import { storageWarnings } from '../../volume/volumes.ts';
import { warner } from '../../cli.ts';

interface Options extends BackupOptions, StorageOptions {
  readonly driver?: string;
  readonly label?: readonly string[];
  readonly opt?: readonly string[];
  readonly shared?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The data is stored on one node, and tasks that mount the volume run on that node. If they have to move, ' +
          'the data moves with them. Storage specified with --opt is mounted by each node instead.',
      )
      .argument('<NAME>', 'name of the new volume')
      .option('-d, --driver <driver>', 'volume driver: local (default local)')
      .option('-l, --label <key=value>', 'volume label (repeatable)', collect)
      .option(
        '-o, --opt <key=value>',
        'driver option (type=, o= or device=), like in docker (repeatable)',
        collect,
      )
      .option(
        '--shared',
        'several writers are safe: allow start-first updates, and do not warn about replicas',
      );
    addStorageFlags(
      command,
      'reserve this much for a file system of its own, e.g. 20G (default: a folder without a limit)',
    );
    addBackupFlags(command);
    addExamples(command, [
      'tsctl volume create db',
      'tsctl volume create --size 20G db',
      'tsctl volume create --size 20G --snapshot-every 1h --standby-every 10s db',
      'tsctl volume create --size 20G --copies 2 db',
      'tsctl volume create --size 20G --access many uploads',
      'tsctl volume create --shared uploads',
      'tsctl volume create --backup-every 24h --backup-to host1:/srv/backups db',
      'tsctl volume create -o type=nfs -o o=addr=192.168.1.5 -o device=:/media media',
      'tsctl volume create -o type=none -o o=bind -o device=/srv/data data',
    ]);
    command.action(async (name: string, options: Options) => {
      const pairs = (flag: string, texts: readonly string[] = []): Record<string, string> =>
        Object.fromEntries(texts.map((text) => parseLabel(flag, text)));
      const spec = VolumeSpec.create({
        name,
        driver: options.driver ?? 'local',
        labels: pairs('--label', options.label),
        options: pairs('--opt', options.opt),
        isShared: options.shared === true,
        storage: volumeStorage(options, undefined, flagOf),
        backup: backupPolicy(options, undefined, flagOf),
      });
      const connection = await cli.connect();
      const { volume } = await connection.call(ControlService.createVolume, { spec });
      (await storageWarnings(connection, volume)).forEach(warner(cli));
      cli.terminal.out(`${name}\n`);
    });
  },
};
