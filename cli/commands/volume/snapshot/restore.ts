import { UsageError, hasCode } from '#lib';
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
      const restored: string[] = [];
      const failures: unknown[] = [];
      for (const volume of volumes)
        try {
          if (options.detach !== true) await awaitOperation(cli, connection, volume, 'restored');
          restored.push(`${nameOf(volume)}@${replaced?.name}`);
          cli.terminal.out(`${nameOf(volume)}\n`);
        } catch (error) {
          if (!hasCode(error, 'FAILED_PRECONDITION')) throw error;
          failures.push(error);
        }
      if (failures.length === 0)
        return cli.terminal.err(
          `The data from before is kept as ${given.ref}@${replaced?.name}.\n`,
        );
      for (const ref of restored)
        cli.terminal.err(
          `The tasks now have data from different moments. To undo that, run 'tsctl volume snapshot restore --only ${ref}'.\n`,
        );
      throw failures[0];
    });
  },
};
