import { durationText } from '#lib';
import { DnsZoneDetails, DnsZoneSpec } from '#proto';
import { providerText, zoneState } from '#client/routes/dns-zones';
import type { CommandModule } from '../../command.ts';
import { zoneName } from '../../dns/zone-flags.ts';
import { entriesText, getZone } from '../../dns/zone-text.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addFormatFlag } from '../../output/format.ts';
import { forEach, inspectAll, printableMessage } from '../../output/inspect.ts';

interface Options {
  readonly pretty?: boolean;
  readonly format?: string;
}

function prettyText(details: DnsZoneDetails): string {
  const { zone } = details;
  const { name, server, url, secret, ttlSeconds, targets, allowed } = DnsZoneSpec.create(
    zone?.spec,
  );
  const { state, message } = zoneState(details);
  return [
    `Name:      ${name}`,
    `Provider:  ${providerText(zone)} ${server || url}`.trimEnd(),
    `Secret:    ${secret}`,
    `TTL:       ${durationText((ttlSeconds || 60) * 1000)}`,
    `Targets:   ${zone?.status?.targets.join(', ') || 'none'}${targets.length > 0 ? ' (fixed)' : ''}`,
    `Allowed:   ${allowed.join(', ') || 'every free name'}`,
    `State:     ${state}${message && `: ${message}`}`,
    '',
    entriesText(zone),
  ].join('\n');
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('Shows the settings, and for each name its addresses or why it has none.')
      .argument('<ZONE...>', 'names of zones')
      .option('--pretty', 'print the information in a human-friendly format');
    addFormatFlag(command, 'json', '-f, ');
    addExamples(command, ['tsctl dns-zone inspect --pretty example.com']);
    command.action(async (names: readonly string[], options: Options) => {
      const connection = await cli.connect();
      const get = (name: string): Promise<DnsZoneDetails> => getZone(connection, zoneName(name));
      if (options.pretty === true)
        await forEach(cli, names, async (name) => cli.terminal.out(prettyText(await get(name))));
      else
        await inspectAll(cli, options.format, names, async (name) =>
          printableMessage(DnsZoneDetails, await get(name)),
        );
    });
  },
};
