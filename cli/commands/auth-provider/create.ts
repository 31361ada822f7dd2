import { ControlService, ProviderSpec } from '#proto';
import { parseChoice } from '#spec/scalars/choice';
import { addProviderFlags, providerFields, providerTypes } from '../../access/providers.ts';
import type { ProviderOptions } from '../../access/providers.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';

interface Options extends ProviderOptions {
  readonly type?: string;
  readonly issuer?: string;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "A provider gives nobody a role until it has rules: see 'tsctl auth-rule create --help'.",
      )
      .argument('<NAME>', 'name of the provider')
      .option('--type <type>', 'oidc for people, github or gitlab for CI jobs (default oidc)')
      .option('--issuer <url>', 'issuer URL (default for CI: that of github.com or gitlab.com)');
    addProviderFlags(command);
    addExamples(command, [
      'tsctl auth-provider create sso --issuer https://id.example.com \\',
      '  --client-id tessera --client-secret-file secret',
      'tsctl auth-provider create github --type github',
    ]);
    command.action(async (name: string, options: Options) => {
      const type = parseChoice('--type', options.type ?? 'oidc', providerTypes);
      const fields = await providerFields(cli, options);
      const spec = ProviderSpec.create({ ...fields, name, type, issuer: options.issuer ?? '' });
      await (await cli.connect()).call(ControlService.createProvider, { spec });
      cli.terminal.out(`${name}\n`);
    });
  },
};
