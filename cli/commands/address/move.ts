import { addressText, awaitHolder } from '#client/addresses';
import { ControlService } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Connections that stay open, such as WebSockets, break. The address stays on the node until it has a reason to leave.',
      )
      .argument('<ADDRESS>', 'floating address')
      .argument('[NODE]', 'host name or ID of an ingress node (default: any other)')
      .option('-d, --detach', 'do not wait until the node holds it');
    addExamples(command, ['tsctl address move 192.168.1.100 host2']);
    command.action(
      async (address: string, node: string | undefined, options: { readonly detach?: boolean }) => {
        const connection = await cli.connect();
        const moving = await connection.call(ControlService.moveAddress, {
          address,
          node: node ?? '',
        });
        cli.terminal.out(`${addressText(moving)}\n`);
        if (options.detach === true) return;
        const { holders } = await awaitHolder(cli, connection, moving);
        cli.terminal.err(`${holders.join()} holds it\n`);
      },
    );
  },
};
