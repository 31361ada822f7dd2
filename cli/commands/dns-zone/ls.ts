import { ControlService, DnsZoneDetails, toJson } from '#proto';
import { namesText, providerText, zoneState } from '#client/routes/dns-zones';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { truncated } from '../../output/table.ts';

const nameOf = ({ zone }: DnsZoneDetails): string => zone?.spec?.name ?? '';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('NAMES counts the names of routes whose records the cluster keeps, and all.')
      .option('--no-trunc', 'do not truncate the output');
    addListFlags(command, ['tsctl dns-zone ls'], 'names');
    command.action(async (options: ListOptions) => {
      const { zones } = await (await cli.connect()).call(ControlService.listDnsZones, {});
      printList(cli, options, {
        headers: ['NAME', 'PROVIDER', 'STATE', 'NAMES', 'TARGETS', 'ERROR'],
        items: zones,
        row: (details) => {
          const { zone } = details;
          const { state, message } = zoneState(details);
          const targets = zone?.status?.targets.join(', ') ?? '';
          return [nameOf(details), providerText(zone), state, namesText(zone), targets, message];
        },
        flexible: { TARGETS: truncated, ERROR: truncated },
        id: nameOf,
        name: nameOf,
        json: (details) => toJson(DnsZoneDetails, details),
      });
    });
  },
};
