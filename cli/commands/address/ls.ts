import { addressText, listAddresses } from '#client/addresses';
import { AddressProviderNames, AddressStatus, toJson } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { truncated } from '../../output/table.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('STANDBY is the number of other nodes that would take the address over.')
      .option('--no-trunc', 'do not truncate the output');
    addListFlags(command, ['tsctl address ls', 'tsctl address ls --format json'], 'names');
    command.action(async (options: ListOptions) => {
      printList(cli, options, {
        headers: ['ADDRESS', 'PROVIDER', 'HOLDER', 'STANDBY', 'PROBLEM'],
        items: await listAddresses(await cli.connect()),
        row: (one) => [
          addressText(one),
          AddressProviderNames[one.address?.spec?.provider ?? 0]?.toLowerCase() ?? '',
          one.holders.join(', '),
          String(one.nodes.filter(({ isHolder, obstacle }) => !isHolder && obstacle === '').length),
          one.problem,
        ],
        flexible: { PROBLEM: truncated },
        id: addressText,
        name: addressText,
        json: (one) => toJson(AddressStatus, one),
      });
    });
  },
};
