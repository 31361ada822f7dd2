import { Volume, VolumeSpec } from '#proto';
import type { Node } from '#proto';
import { listNodes, listVolumes, nameOf } from '#client/lists';
import type { CommandModule } from '../../command.ts';
import { filtered, matchesLabel } from '../../flags/filters.ts';
import { addListFlags, collect } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { secondCopyText } from '#spec/mirror-text';
import { ago } from '#spec/units';
import { operationNames, standbyText, usageOf, usageText } from '#spec/volume-text';
import {
  hostnamesIn,
  lastBackupOf,
  missingFolder,
  placeOf,
  printable,
} from '../../volume/volumes.ts';

interface Options extends ListOptions {
  readonly filter?: readonly string[];
}

interface Listed {
  /** For a local volume, only the name and the driver. */
  readonly volume: Volume;
  readonly scope: 'cluster' | 'local';
  readonly nodeIds: readonly string[];
}

/** One entry for each name, with all nodes that have it. */
function localVolumes(nodes: readonly Node[]): readonly Listed[] {
  const all = nodes.flatMap(({ id, description }) =>
    (description?.volumes ?? []).map((name) => ({ id, name })),
  );
  return [...Map.groupBy(all, ({ name }) => name)]
    .toSorted(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
    .map(([name, holders]) => ({
      volume: Volume.create({ spec: VolumeSpec.create({ name, driver: 'local' }) }),
      scope: 'local',
      nodeIds: holders.map(({ id }) => id),
    }));
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Lists cluster volumes, then the local volumes of all nodes. With --quiet or --format, local volumes are ' +
          'listed only with --filter scope=local.',
      )
      .option(
        '-f, --filter <key=value>',
        'filter by name=, driver=, node=, label= or scope=cluster|local (repeatable)',
        collect,
      );
    addListFlags(command, [
      'tsctl volume ls',
      'tsctl volume ls -f node=host1',
      'tsctl volume ls -f scope=local',
    ]);
    command.action(async (options: Options) => {
      const connection = await cli.connect();
      const volumes = await listVolumes(connection);
      const nodes = await listNodes(connection);
      const hostnames = hostnamesIn(nodes);
      // Scripts pass the names to commands for cluster volumes.
      const isForScript = options.quiet === true || options.format !== undefined;
      const isAsked = options.filter?.includes('scope=local') === true;
      const local = isForScript && !isAsked ? [] : localVolumes(nodes);
      const all = [
        ...volumes.map(
          (volume): Listed => ({ volume, scope: 'cluster', nodeIds: [volume.nodeId] }),
        ),
        ...local,
      ];
      const nowMs = cli.clock.now();
      // Last and only if needed, because scripts read the other columns by position.
      const hasBackups = volumes.some(({ spec }) => spec?.backup !== undefined);
      const hasSizes = volumes.some(({ spec, disk }) => (disk ?? spec?.storage) !== undefined);
      const hasStandbys = volumes.some(({ spec }) => Boolean(spec?.storage?.standbyPeriodMs));
      const hasAccess = volumes.some(({ spec }) => spec?.storage?.access === 'many');
      const access = ({ volume }: Listed): string => volume.spec?.storage?.access || 'one';
      const byId = new Map(nodes.map((node) => [node.id, node]));
      const size = ({ volume }: Listed): string =>
        usageText(usageOf(volume, byId.get(volume.nodeId)));
      const standby = ({ volume }: Listed): string =>
        standbyText(volume, nowMs, (id) => hostnames.get(id) ?? id);
      const second = ({ volume }: Listed): string =>
        secondCopyText(volume, (id) => hostnames.get(id) ?? id);
      const hasSeconds = all.some((one) => second(one) !== '');
      const hasLocal = local.length > 0;
      const hostsOf = ({ nodeIds }: Listed): readonly string[] =>
        nodeIds.map((id) => hostnames.get(id) ?? id).toSorted();
      const name = ({ volume }: Listed): string => nameOf(volume);
      const place = (volume: Volume): string => {
        const { operation } = volume;
        if (!isForScript && operation !== undefined)
          return `${placeOf(volume, hostnames)} (${operationNames[operation.kind]})`;
        const isMarked = !isForScript && missingFolder(volume, nodes) !== '';
        return `${placeOf(volume, hostnames)}${isMarked ? ' (data missing)' : ''}`;
      };
      const lastBackup = (volume: Volume): string => {
        const isMarked =
          !isForScript && volume.nodeId !== '' && volume.spec?.backup?.nodeId === volume.nodeId;
        return `${lastBackupOf(volume, nowMs)}${isMarked ? ' (on the same node)' : ''}`;
      };
      printList(cli, options, {
        headers: [
          'DRIVER',
          'VOLUME NAME',
          'NODE',
          'CREATED',
          ...(hasBackups ? ['LAST BACKUP'] : []),
          ...(hasLocal ? ['SCOPE'] : []),
          ...(hasSizes ? ['SIZE'] : []),
          ...(hasStandbys ? ['STANDBY'] : []),
          ...(hasSeconds ? ['SECOND COPY'] : []),
          ...(hasAccess ? ['ACCESS'] : []),
        ],
        items: filtered(all, options.filter, {
          name: (one, value) => name(one).includes(value),
          driver: ({ volume }, value) => volume.spec?.driver === value,
          node: (one, value) => [...one.nodeIds, ...hostsOf(one)].includes(value),
          label: ({ volume }, value) => matchesLabel(volume.spec?.labels ?? {}, value),
          scope: ({ scope }, value) => scope === value,
        }),
        row: (one) => [
          one.volume.spec?.driver ?? '',
          name(one),
          ...(one.scope === 'local'
            ? [hostsOf(one).join(','), '']
            : [place(one.volume), ago(nowMs, one.volume.meta?.createdAtMs ?? 0)]),
          ...(hasBackups ? [lastBackup(one.volume)] : []),
          ...(hasLocal ? [one.scope] : []),
          ...(hasSizes ? [size(one)] : []),
          ...(hasStandbys ? [standby(one)] : []),
          ...(hasSeconds ? [second(one)] : []),
          ...(hasAccess ? [access(one)] : []),
        ],
        id: name,
        name,
        json: ({ volume, scope, nodeIds }) =>
          scope === 'local'
            ? { spec: { name: nameOf(volume), driver: 'local' }, scope, nodeIds }
            : printable(volume).json,
        fields: {
          Name: name,
          // Available even when their columns are hidden.
          LastBackup: ({ volume }) => lastBackupOf(volume, nowMs),
          Size: size,
          Standby: standby,
          SecondCopy: second,
          Access: access,
          Scope: ({ scope }) => scope,
          Labels: ({ volume }) => new Map(Object.entries(volume.spec?.labels ?? {})),
        },
      });
    });
  },
};
