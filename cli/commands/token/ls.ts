import { listTokens } from '#client/lists';
import { TokenDetails, toJson } from '#proto';
import { expiryText } from '../../access/expiry.ts';
import { grantCells } from '#spec/grants';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';

const nameOf = ({ credential }: TokenDetails): string => credential?.name ?? '';

export const command: CommandModule = {
  configure(command, cli) {
    command.description('Admins see all tokens, other users their own.');
    addListFlags(command, ['tsctl token ls'], 'names');
    command.action(async (options: ListOptions) => {
      const tokens = await listTokens(await cli.connect());
      const nowMs = cli.clock.now();
      printList(cli, options, {
        headers: ['NAME', 'ROLE', 'STACKS', 'OWNER', 'EXPIRES'],
        items: tokens.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b), 'en')),
        row: ({ credential, owner }) => [
          credential?.name ?? '',
          ...grantCells(credential?.grants ?? []),
          owner || 'root',
          expiryText(nowMs, credential?.expiresAtMs ?? 0),
        ],
        id: nameOf,
        name: nameOf,
        json: (details) => toJson(TokenDetails, details),
      });
    });
  },
};
