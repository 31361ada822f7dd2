import { ControlService, VolumeSpec } from '#proto';
import { warner } from '../../cli.ts';
import { backupWarnings } from '../../volume/volumes.ts';
import type { CommandModule } from '../../command.ts';
import { parseLabel } from '#spec/scalars/key-value';
import { addExamples, collect, flagOf } from '../../flags/shared-flags.ts';
import { addBackupFlags } from '../../volume/backup-flags.ts';
import { backupPolicy } from '#spec/backup-policy';
import type { BackupOptions } from '#spec/backup-policy';

interface Options extends BackupOptions {
  readonly labelAdd?: readonly string[];
  readonly labelRm?: readonly string[];
  readonly shared?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Use '--backup-every none' to stop scheduled backups. Existing backups are kept.",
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
    addBackupFlags(command);
    addExamples(command, [
      'tsctl volume update --backup-every 24h --backup-to host1:/srv/backups db',
      'tsctl volume update --backup-every none db',
      'tsctl volume update --shared uploads',
    ]);
    command.action(async (ref: string, options: Options) => {
      const connection = await cli.connect();
      const { volume } = await connection.call(ControlService.getVolume, { ref });
      const spec = volume?.spec ?? VolumeSpec.create();
      const added = (options.labelAdd ?? []).map((text) => parseLabel('--label-add', text));
      const labels = Object.entries({ ...spec.labels, ...Object.fromEntries(added) }).filter(
        ([key]) => options.labelRm?.includes(key) !== true,
      );
      const updated = await connection.call(ControlService.updateVolume, {
        ref,
        version: volume?.meta?.version ?? 0,
        spec: {
          ...spec,
          labels: Object.fromEntries(labels),
          isShared: options.shared ?? spec.isShared,
          backup: backupPolicy(options, spec.backup, flagOf),
        },
      });
      (await backupWarnings(connection, updated.volume)).forEach(warner(cli));
      cli.terminal.out(`${ref}\n`);
    });
  },
};
