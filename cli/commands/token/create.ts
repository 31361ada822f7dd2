import { ControlService } from '#proto';
import { dateText, lifeOf } from '../../access/expiry.ts';
import { addGrantFlags, grantsOf } from '../../access/grants.ts';
import type { GrantOptions } from '../../access/grants.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';

interface Options extends GrantOptions {
  readonly expires?: string;
  readonly quiet?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The token is shown only once. A token that a user creates never allows more than that user may do, and is ' +
          'removed with the user.',
      )
      .argument('<NAME>', 'name of the token');
    addGrantFlags(command)
      .option('--expires <duration>', 'how long the token is valid, at most 3650d (default 90d)')
      .option('-q, --quiet', 'only print the token');
    addExamples(command, [
      'tsctl token create ci-shop --role deployer --stack shop --expires 30d',
      'tsctl token create -q monitoring --role viewer >token',
    ]);
    command.action(async (name: string, options: Options) => {
      const request = { name, grants: grantsOf(options), lifeMs: lifeOf(options.expires) };
      const connection = await cli.connect();
      const { token, credential, managerAddresses } = await connection.call(
        ControlService.createToken,
        request,
      );
      cli.terminal.out(
        options.quiet === true
          ? `${token}\n`
          : `Token ${name} is valid until ${dateText(credential?.expiresAtMs ?? 0)}, and is not shown again. ` +
              'Set these where tsctl runs:\n\n' +
              `    TESSERA_HOST=${managerAddresses[0] ?? 'HOST:7377'}\n    TESSERA_TOKEN=${token}\n`,
      );
    });
  },
};
