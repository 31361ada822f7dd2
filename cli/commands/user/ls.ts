import { listUsers } from '#client/lists';
import { UserDetails, toJson } from '#proto';
import { ago } from '#spec/units';
import { grantCells } from '#spec/grants';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';

const nameOf = ({ user }: UserDetails): string => user?.name ?? '';

export const command: CommandModule = {
  configure(command, cli) {
    addListFlags(command, ['tsctl user ls'], 'names');
    command.action(async (options: ListOptions) => {
      const users = await listUsers(await cli.connect());
      const nowMs = cli.clock.now();
      printList(cli, options, {
        headers: ['NAME', 'ROLE', 'STACKS', 'DEVICES', 'CREATED'],
        items: users.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b), 'en')),
        row: ({ user, deviceCount }) => [
          user?.name ?? '',
          ...grantCells(user?.grants ?? []),
          String(deviceCount),
          ago(nowMs, user?.meta?.createdAtMs ?? 0),
        ],
        id: nameOf,
        name: nameOf,
        json: (details) => toJson(UserDetails, details),
      });
    });
  },
};
