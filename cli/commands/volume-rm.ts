import { hasCode } from '#lib';
import { ControlService } from '#proto';
import type { CommandModule } from '../command.ts';
import { addExamples } from '../flags/shared-flags.ts';
import { forEach } from '../output/inspect.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('The data is deleted. Volumes that are in use by a service cannot be removed.')
      .argument('<VOLUME...>', 'names or IDs of volumes')
      .option('-f, --force', 'do not fail if a volume does not exist');
    addExamples(command, ['tsctl volume rm old-data']);
    command.action(async (refs: readonly string[], options: { readonly force?: boolean }) => {
      const connection = await cli.connect();
      await forEach(cli, refs, async (ref) => {
        try {
          await connection.call(ControlService.removeVolume, { ref });
        } catch (error) {
          if (options.force !== true || !hasCode(error, 'NOT_FOUND')) throw error;
        }
        cli.terminal.out(`${ref}\n`);
      });
    });
  },
};
