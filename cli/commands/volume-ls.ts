import type { CommandModule } from '../command.ts';
import { filtered, matchesLabel } from '../flags/filters.ts';
import { addListFlags, collect } from '../flags/shared-flags.ts';
import { printList } from '../output/list.ts';
import type { ListOptions } from '../output/list.ts';
import { ago } from '../output/units.ts';
import {
  hostnamesOf,
  lastBackupOf,
  listVolumes,
  nameOf,
  placeOf,
  printable,
} from '../volume/volumes.ts';

interface Options extends ListOptions {
  readonly filter?: readonly string[];
}

export const command: CommandModule = {
  configure(command, cli) {
    command.option(
      '-f, --filter <key=value>',
      'filter by name=, driver=, node= or label= (repeatable)',
      collect,
    );
    addListFlags(command, ['tsctl volume ls', 'tsctl volume ls -f node=host1']);
    command.action(async (options: Options) => {
      const connection = await cli.connect();
      const volumes = await listVolumes(connection);
      const hostnames = await hostnamesOf(connection);
      const nowMs = cli.clock.now();
      const headers = ['DRIVER', 'VOLUME NAME', 'NODE', 'CREATED'];
      // Last and only if needed, because scripts read the other columns by position.
      const hasBackups = volumes.some(({ spec }) => spec?.backup !== undefined);
      printList(cli, options, {
        headers: hasBackups ? [...headers, 'LAST BACKUP'] : headers,
        items: filtered(volumes, options.filter, {
          name: (volume, value) => nameOf(volume).includes(value),
          driver: ({ spec }, value) => spec?.driver === value,
          node: ({ nodeId }, value) => [nodeId, hostnames.get(nodeId)].includes(value),
          label: ({ spec }, value) => matchesLabel(spec?.labels ?? {}, value),
        }),
        row: (volume) => [
          volume.spec?.driver ?? '',
          nameOf(volume),
          placeOf(volume, hostnames),
          ago(nowMs, volume.meta?.createdAtMs ?? 0),
          ...(hasBackups ? [lastBackupOf(volume, nowMs)] : []),
        ],
        id: nameOf,
        name: nameOf,
        json: (volume) => printable(volume).json,
        fields: {
          Name: nameOf,
          // Available even when the column is hidden because no volume has a backup schedule.
          LastBackup: (volume) => lastBackupOf(volume, nowMs),
          Labels: ({ spec }) => new Map(Object.entries(spec?.labels ?? {})),
        },
      });
    });
  },
};
