import { UsageError } from '#lib';
import { ControlService } from '#proto';
import { nameOf } from '#client/lists';
import type { CommandModule } from '../../../command.ts';
import { addExamples } from '../../../flags/shared-flags.ts';
import { awaitOperation } from '../../../volume/follow-volume.ts';
import { requireSnapshotRef } from '../../../volume/snapshot-ref.ts';

interface Options {
  readonly all?: boolean;
  readonly only?: boolean;
  readonly detach?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Stops the volume's tasks, returns its data to the snapshot, and lets them start again. The data that is " +
          'replaced becomes a snapshot first, so a restore can be undone.',
      )
      .argument('<VOLUME>', 'name or ID of the volume, or VOLUME@SNAPSHOT')
      .argument('[SNAPSHOT]', 'name or ID of the snapshot')
      .option('--all', 'also restore the other volumes of its tasks that have the snapshot')
      .option('--only', 'leave the other volumes of its tasks as they are')
      .option('-d, --detach', 'exit immediately instead of waiting for the restore');
    addExamples(command, ['tsctl volume snapshot restore db@before-migration']);
    command.action(async (text: string, name: string | undefined, options: Options) => {
      if (options.all === true && options.only === true)
        throw new UsageError('specify either --all or --only');
      const given = requireSnapshotRef(text, name);
      const connection = await cli.connect();
      const { volumes, replaced } = await connection.call(ControlService.restoreSnapshot, {
        ...given,
        includesOthers: options.all === true,
        isAlone: options.only === true,
      });
      for (const volume of volumes) {
        if (options.detach !== true) await awaitOperation(cli, connection, volume, 'restored');
        cli.terminal.out(`${nameOf(volume)}\n`);
      }
      cli.terminal.err(`The data from before is kept as ${given.ref}@${replaced?.name}.\n`);
    });
  },
};
