import { ControlService } from '#proto';
import type { CommandModule } from '../../../command.ts';
import { addExamples } from '../../../flags/shared-flags.ts';
import { forEach } from '../../../output/inspect.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('Messages that a channel has not accepted yet are dropped.')
      .argument('<CHANNEL...>', 'names of channels');
    addExamples(command, ['tsctl alert channel rm ops']);
    command.action(async (names: readonly string[]) => {
      const connection = await cli.connect();
      await forEach(cli, names, async (name) => {
        await connection.call(ControlService.removeAlertChannel, { name });
        cli.terminal.out(`${name}\n`);
      });
    });
  },
};
