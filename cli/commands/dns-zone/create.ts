import { ControlService, DnsZoneSpec } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addChangeFlags, addZoneFlags, withZoneFlags, zoneName } from '../../dns/zone-flags.ts';
import type { ZoneOptions } from '../../dns/zone-flags.ts';
import { followChange, providerLimits } from '../../dns/zone-text.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';

interface Options extends ZoneOptions {
  readonly target?: readonly string[];
  readonly allow?: readonly string[];
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Each route under the zone gets records that point to the floating address, or else to the ingress nodes ' +
          'that are up. Records that the cluster did not create are never changed. The zone also answers DNS-01, ' +
          'so wildcard routes get certificates. Without --allow, every stack may have any free name.',
      )
      .argument('<NAME>', 'name of a zone that exists at the provider');
    addZoneFlags(command)
      .option('--target <ip>', 'point the records to this address instead (repeatable)', collect)
      .option(
        '--allow <name[=stack]>',
        'let stacks have only these names; *.NAME covers all below NAME (repeatable)',
        collect,
      );
    addChangeFlags(command);
    addExamples(command, [
      'tsctl dns-zone create example.com --provider cloudflare --secret cf --dry-run',
      'tsctl dns-zone create example.com --provider rfc2136 --secret tsig \\',
      "  --server ns1.example.com --allow '*.shop.example.com=shop'",
    ]);
    command.action(async (name: string, options: Options) => {
      const { target: targets = [], allow: allowed = [], dryRun: isDryRun = false } = options;
      const bare = DnsZoneSpec.create({ name: zoneName(name), targets, allowed });
      const request = { spec: withZoneFlags(bare, options), isDryRun };
      const connection = await cli.connect();
      const changed = await connection.call(ControlService.createDnsZone, request, providerLimits);
      await followChange(cli, connection, changed, options);
    });
  },
};
