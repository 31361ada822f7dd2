import { ControlService } from '#proto';
import { warner } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addChangeFlags, zoneName } from '../../dns/zone-flags.ts';
import { followChange, providerLimits } from '../../dns/zone-text.ts';
import type { ChangeOptions } from '../../dns/zone-text.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { forEach } from '../../output/inspect.ts';

interface Options extends ChangeOptions {
  readonly deleteRecords?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The records stay at the provider, so the names keep working, but no longer follow the cluster.',
      )
      .argument('<ZONE...>', 'names of zones')
      .option('--delete-records', 'first delete the records that the cluster has created');
    addChangeFlags(command);
    addExamples(command, [
      'tsctl dns-zone rm example.com',
      'tsctl dns-zone rm --delete-records --dry-run example.com',
    ]);
    command.action(async (names: readonly string[], options: Options) => {
      const { deleteRecords: deletesRecords = false, dryRun: isDryRun = false } = options;
      const connection = await cli.connect();
      await forEach(cli, names, async (name) => {
        const request = { name: zoneName(name), deletesRecords, isDryRun };
        const changed = await connection.call(
          ControlService.removeDnsZone,
          request,
          providerLimits,
        );
        const left = changed.zone?.status?.names.filter(({ addresses }) => addresses.length > 0);
        if (!deletesRecords && !isDryRun && left?.length)
          warner(cli)(
            `the records of ${left.length === 1 ? left[0]?.name : `${left.length} names`} stay at the provider: delete them before you give up their addresses`,
          );
        await followChange(cli, connection, changed, options);
      });
    });
  },
};
