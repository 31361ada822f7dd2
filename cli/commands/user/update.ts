import { UsageError } from '#lib';
import { ControlService } from '#proto';
import { addGrantFlags, grantsOf } from '../../access/grants.ts';
import type { GrantOptions } from '../../access/grants.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "The change applies at once, also to the user's tokens. --stack replaces the present patterns. Another role " +
          'ends host access, unless --host-access is given again.',
      )
      .argument('<USER>', 'name or ID of the user');
    addGrantFlags(command).option('--all-stacks', 'apply the role to the whole cluster');
    addExamples(command, [
      'tsctl user update bob --role operator',
      'tsctl user update bob --stack shop --stack blog',
      'tsctl user update bob --host-access=false',
      'tsctl user update bob --role admin --all-stacks',
    ]);
    command.action(async (ref: string, options: GrantOptions) => {
      const { role, stack, hostAccess, allStacks } = options;
      if ((role ?? stack ?? hostAccess ?? allStacks) === undefined)
        throw new UsageError(
          'nothing to change: use --role, --stack, --all-stacks or --host-access',
        );
      const connection = await cli.connect();
      const { user } = await connection.call(ControlService.getUser, { ref });
      await connection.call(ControlService.updateUser, {
        ref: user?.id ?? ref,
        version: user?.meta?.version ?? 0,
        grants: grantsOf(options, user?.grants),
      });
      cli.terminal.out(`${ref}\n`);
    });
  },
};
