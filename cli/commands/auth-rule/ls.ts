import { LoginRule, toJson } from '#proto';
import { grantCells } from '#spec/grants';
import { listProviders, providerName } from '../../access/providers.ts';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';

const matchText = ({ group, claims }: LoginRule): string =>
  Object.entries(group === '' ? claims : { group })
    .map((entry) => entry.join('='))
    .join(', ');

export const command: CommandModule = {
  configure(command, cli) {
    addListFlags(command, ['tsctl auth-rule ls'], 'names');
    command.action(async (options: ListOptions) => {
      const providers = await listProviders(cli);
      printList(cli, options, {
        headers: ['NAME', 'PROVIDER', 'MATCHES', 'ROLE', 'STACKS'],
        items: providers.flatMap((one) =>
          one.rules.map((rule) => ({ provider: providerName(one), rule })),
        ),
        row: ({ provider, rule }) => [
          rule.name,
          provider,
          matchText(rule),
          ...grantCells(rule.grants),
        ],
        id: ({ rule }) => rule.name,
        name: ({ rule }) => rule.name,
        json: ({ provider, rule }) => ({ provider, rule: toJson(LoginRule, rule) }),
      });
    });
  },
};
