import { UsageError } from '#lib';
import { ControlService, LoginRule, ProviderType, jobClaims } from '#proto';
import { parseLabel } from '#spec/scalars/key-value';
import { lifeOf } from '../../access/expiry.ts';
import { addGrantFlags, grantsOf } from '../../access/grants.ts';
import type { GrantOptions } from '../../access/grants.ts';
import { findProvider, providerName } from '../../access/providers.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';

interface Options extends GrantOptions {
  readonly provider?: string;
  readonly group?: string;
  readonly repositoryId?: string;
  readonly ref?: string;
  readonly environment?: string;
  readonly claim?: readonly string[];
  readonly expires?: string;
}

function claimsOf(type: ProviderType, options: Options): Readonly<Record<string, string>> {
  const { repositoryId = 'repository_id', ref = 'ref' } = jobClaims(type) ?? {};
  const entries = [
    [repositoryId, options.repositoryId],
    [ref, options.ref],
    ['environment', options.environment],
    ...(options.claim ?? []).map((text) => parseLabel('--claim', text)),
  ].filter((entry): entry is [string, string] => entry[1] !== undefined);
  const claims = Object.fromEntries(entries);
  if (Object.keys(claims).length === entries.length) return claims;
  throw new UsageError('a claim is given twice: create one rule for each value');
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('A person or a job has the roles of all rules that match.')
      .argument('<NAME>', 'name of the rule')
      .option('--provider <name>', 'provider that the rule belongs to (default: the only one)');
    addGrantFlags(command)
      .option('--group <group>', 'people: the members of this group')
      .option('--repository-id <number>', "CI: GitHub's repository ID or GitLab's project ID")
      .option('--ref <pattern>', "CI: branch or tag, e.g. refs/heads/main; '*' matches any text")
      .option('--environment <pattern>', "CI: the job's environment")
      .option(
        '--claim <name=pattern>',
        'CI: another claim that the ID token must have (repeatable)',
        collect,
      )
      .option(
        '--expires <duration>',
        "CI: how long a job's token is valid, at most 12h (default 15m)",
      );
    addExamples(command, [
      'tsctl auth-rule create ops --provider sso --group platform --role admin',
      'tsctl auth-rule create shop --provider github --repository-id 123456 \\',
      '  --ref refs/heads/main --role deployer --stack shop',
    ]);
    command.action(async (name: string, options: Options) => {
      const fields = {
        name,
        grants: grantsOf(options),
        group: options.group ?? '',
        tokenLifeMs: lifeOf(options.expires),
      };
      const provider = await findProvider(cli, options.provider);
      const rule = LoginRule.create({
        ...fields,
        claims: claimsOf(provider.spec?.type ?? ProviderType.OIDC, options),
      });
      await (await cli.connect()).call(ControlService.createLoginRule, {
        provider: providerName(provider),
        rule,
      });
      cli.terminal.out(`${name}\n`);
    });
  },
};
