import { UsageError } from '#lib';
import { ControlService, DnsZoneSpec } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addChangeFlags, addZoneFlags, withZoneFlags, zoneName } from '../../dns/zone-flags.ts';
import type { ZoneOptions } from '../../dns/zone-flags.ts';
import { followChange, getZone, providerLimits } from '../../dns/zone-text.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';

interface Options extends ZoneOptions {
  readonly targetAdd?: readonly string[];
  readonly targetRm?: readonly string[];
  readonly allowAdd?: readonly string[];
  readonly allowRm?: readonly string[];
  readonly takeOver?: boolean;
}

function edited(
  flag: string,
  list: readonly string[],
  added: readonly string[] = [],
  removed: readonly string[] = [],
): readonly string[] {
  const missing = removed.find((one) => !list.includes(one));
  if (missing !== undefined)
    throw new UsageError(`${flag} '${missing}': the zone has ${list.join(', ') || 'no entries'}`);
  return [...list.filter((one) => !removed.includes(one)), ...added];
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Without flags, compares the records with the provider now. The first --allow-add takes all other names ' +
          "from stacks, with their records: add '*.ZONE' too to keep them, and look with --dry-run first.",
      )
      .argument('<ZONE>', 'name of the zone');
    addZoneFlags(command)
      .option('--target-add <ip>', 'point the records to this address (repeatable)', collect)
      .option('--target-rm <ip>', 'remove a fixed address (repeatable)', collect)
      .option('--allow-add <name[=stack]>', 'let stacks have a name (repeatable)', collect)
      .option('--allow-rm <name[=stack]>', 'remove an allowed name (repeatable)', collect)
      .option('--take-over', 'after a restore, point the records to this cluster');
    addChangeFlags(command);
    addExamples(command, [
      'tsctl dns-zone update --ttl 5m example.com',
      'tsctl dns-zone update --take-over --dry-run example.com',
    ]);
    command.action(async (name: string, options: Options) => {
      const connection = await cli.connect();
      const { zone } = await getZone(connection, zoneName(name));
      const old = zone?.spec ?? DnsZoneSpec.create();
      if (zone?.isRemoving === true)
        cli.terminal.err(
          `tsctl: warning: DNS zone ${old.name} is being removed, and its records are deleted as soon as the provider answers\n`,
        );
      const request = {
        spec: {
          ...withZoneFlags(old, options),
          targets: edited('--target-rm', old.targets, options.targetAdd, options.targetRm),
          allowed: edited('--allow-rm', old.allowed, options.allowAdd, options.allowRm),
        },
        generation: zone?.generation ?? 0,
        takesOver: options.takeOver === true,
        isDryRun: options.dryRun === true,
      };
      const changed = await connection.call(ControlService.updateDnsZone, request, providerLimits);
      await followChange(cli, connection, changed, options);
    });
  },
};
