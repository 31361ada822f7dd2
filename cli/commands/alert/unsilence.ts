import { ControlService } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { forEach } from '../../output/inspect.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('Alerts that fired during a silence and are still firing are sent now.')
      .argument('<SILENCE...>', "IDs from 'tsctl alert ls --silences'");
    addExamples(command, ['tsctl alert unsilence 0b7c2mw9x4de']);
    command.action(async (refs: readonly string[]) => {
      const connection = await cli.connect();
      await forEach(cli, refs, async (ref) => {
        await connection.call(ControlService.removeAlertSilence, { ref });
        cli.terminal.out(`${ref}\n`);
      });
    });
  },
};
