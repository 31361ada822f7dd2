import { ControlService } from '#proto';
import type { CommandModule } from '../../../command.ts';
import { addExamples } from '../../../flags/shared-flags.ts';
import { forEach } from '../../../output/inspect.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The leader sends the message, as it does with alerts. The command fails, and says why, if the receiver does not accept it.',
      )
      .argument('<CHANNEL...>', 'names of channels');
    addExamples(command, ['tsctl alert channel test ops']);
    command.action(async (names: readonly string[]) => {
      const connection = await cli.connect();
      await forEach(cli, names, async (name) => {
        await connection.call(ControlService.testAlertChannel, { name });
        cli.terminal.out(`${name}\n`);
      });
    });
  },
};
