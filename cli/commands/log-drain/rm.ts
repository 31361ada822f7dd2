import { ControlService } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { forEach } from '../../output/inspect.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('Nodes stop sending at once, also the lines that still wait for the drain.')
      .argument('<DRAIN...>', 'names of log drains');
    addExamples(command, ['tsctl log-drain rm central']);
    command.action(async (names: readonly string[]) => {
      const connection = await cli.connect();
      await forEach(cli, names, async (name) => {
        await connection.call(ControlService.removeLogDrain, { name });
        cli.terminal.out(`${name}\n`);
      });
    });
  },
};
