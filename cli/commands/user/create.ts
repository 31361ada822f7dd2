import { ControlService } from '#proto';
import { lifeOf } from '../../access/expiry.ts';
import { addGrantFlags, grantsOf } from '../../access/grants.ts';
import type { GrantOptions } from '../../access/grants.ts';
import { addInvitationFlags, printInvitation } from '../../access/invitation.ts';
import type { InvitationOptions } from '../../access/invitation.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('Prints a one-time invitation, with which the user connects one device.')
      .argument('<NAME>', 'name of the user');
    addInvitationFlags(addGrantFlags(command));
    addExamples(command, [
      'tsctl user create alice --role admin',
      "tsctl user create bob --role deployer --stack 'shop-*'",
      '# For a user who reaches the cluster through NAT or a load balancer',
      'tsctl user create carol --role viewer --manager tessera.example.com:7377',
    ]);
    command.action(async (name: string, options: GrantOptions & InvitationOptions) => {
      const request = {
        name,
        grants: grantsOf(options),
        invitationLifeMs: lifeOf(options.expires),
      };
      const connection = await cli.connect();
      const { invitation } = await connection.call(ControlService.createUser, request);
      printInvitation(cli, name, invitation, options);
    });
  },
};
