import { ControlService } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { forEach } from '../../output/inspect.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The nodes stop answering at the address. At a provider it stays yours, and stays assigned to its last holder.',
      )
      .argument('<ADDRESS...>', 'floating addresses');
    addExamples(command, ['tsctl address rm 192.168.1.100']);
    command.action(async (addresses: readonly string[]) => {
      const connection = await cli.connect();
      await forEach(cli, addresses, async (address) => {
        await connection.call(ControlService.removeAddress, { address });
        cli.terminal.out(`${address}\n`);
      });
    });
  },
};
