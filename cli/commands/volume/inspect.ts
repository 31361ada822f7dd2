import { ControlService, CopyPhase, Volume, diskOf } from '#proto';
import type { HeldCopy, Node, VolumeBackupPolicy, VolumeCopy } from '#proto';
import { listNodes, nameOf } from '#client/lists';
import { humanBytes } from '#lib';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addFormatFlag } from '../../output/format.ts';
import { forEach, inspectAll } from '../../output/inspect.ts';
import { comparisonText, secondCopyText, secondCopyTookOver } from '#spec/mirror-text';
import { shortDuration } from '#spec/units';
import { failoverText, operationText, standbyText, usageOf, usageText } from '#spec/volume-text';
import { missingFolder, moveText, placeOf, printable } from '../../volume/volumes.ts';

interface Options {
  readonly pretty?: boolean;
  readonly format?: string;
}

const labelWidth = 14;
const unlocated = "unknown since the cluster was restored: see 'tsctl why SERVICE'";

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The output includes the node that holds the data, the progress of any move, and other copies.',
      )
      .argument('<VOLUME...>', 'names or IDs of volumes')
      .option('--pretty', 'print the information in a human-friendly format');
    addFormatFlag(command, 'json', '-f, ');
    addExamples(command, ['tsctl volume inspect --pretty db']);
    command.action(async (refs: readonly string[], options: Options) => {
      const connection = await cli.connect();
      if (options.pretty !== true) {
        await inspectAll(cli, options.format, refs, async (ref) => {
          const { volume } = await connection.call(ControlService.getVolume, { ref });
          return printable(volume ?? Volume.create());
        });
        return;
      }
      const nodes = await listNodes(connection);
      await forEach(cli, refs, async (ref) => {
        const { volume, services } = await connection.call(ControlService.getVolume, { ref });
        if (volume !== undefined)
          cli.terminal.out(pretty(volume, services, nodes, cli.clock.now()));
      });
    });
  },
};

const keptText = 'kept until the volume is removed';

function fateOf({ isKept, expiresAtMs }: VolumeCopy): string {
  if (isKept) return keptText;
  if (expiresAtMs === 0) return 'about to be deleted';
  return `from before a move, kept until ${new Date(expiresAtMs).toISOString()}`;
}

/** One line for each, e.g. "host2:/PATH/_data.1, kept until the volume is removed". */
function describeCopies(volume: Volume, nodes: readonly Node[]): readonly string[] {
  return nodes.flatMap(({ id, description }) => {
    const host = description?.hostname || id;
    const recorded = volume.oldCopies.filter(({ nodeId }) => nodeId === id);
    const report = description?.volumeReport;
    if (report === undefined) return recorded.map((copy) => `${host}, ${fateOf(copy)}`);
    const isInUse =
      volume.search === undefined && (id === volume.nodeId || id === volume.move?.nodeId);
    const describe = ({ epoch, phase, folder }: HeldCopy): readonly string[] => {
      const path = `${host}:${report.directory}/${volume.id}/${folder || '_data'}`;
      if (phase === CopyPhase.SET_ASIDE) return [`${path}, ${keptText}`];
      if (phase === CopyPhase.MIRROR)
        return isInUse || (!volume.search && id === volume.mirror?.secondaryId)
          ? []
          : [`${path}, formerly one of two copies`];
      if (phase === CopyPhase.STANDBY)
        return isInUse || id === volume.standby?.nodeId || epoch === 0
          ? []
          : [`${path}, a former standby copy`];
      if (isInUse) return [];
      if (phase === CopyPhase.RECEIVING) return [`${path}, incomplete`];
      const copy = recorded.find((one) => one.epoch === epoch);
      return [`${path}, ${copy === undefined ? keptText : fateOf(copy)}`];
    };
    return report.copies.filter(({ volumeId }) => volumeId === volume.id).flatMap(describe);
  });
}

function pretty(
  volume: Volume,
  services: readonly string[],
  nodes: readonly Node[],
  nowMs: number,
): string {
  const { id, spec, meta, search, lastBackup, lastCheck } = volume;
  const hostnames = new Map(nodes.map((node) => [node.id, node.description?.hostname || node.id]));
  const pairs = (map: Readonly<Record<string, string>> = {}): string =>
    Object.entries(map)
      .map(([key, value]) => `${key}=${value}`)
      .join(', ');
  const backup =
    lastBackup === undefined || lastBackup.atMs === 0
      ? ''
      : `${new Date(lastBackup.atMs).toISOString()}, ${humanBytes(lastBackup.sizeBytes)}`;
  const missing = missingFolder(volume, nodes);
  const lines: readonly (readonly [string, string])[] = [
    ['ID', id],
    ['Name', nameOf(volume)],
    ['Labels', pairs(spec?.labels)],
    ['Options', pairs(spec?.options)],
    ['Shared', spec?.isShared === true ? 'yes' : ''],
    ['Access', spec?.storage?.access === 'many' ? 'many: tasks on any node mount it by NFS' : ''],
    ['NFS error', volume.shareError],
    ['Node', search === undefined ? placeOf(volume, hostnames) : unlocated],
    ['Data', missing && `missing: mount its disk, put ${missing} back, or see 'tsctl why SERVICE'`],
    ...storageLines(volume, nodes, hostnames, nowMs),
    ['Move', moveText(volume, hostnames)],
    ['Old copies', describeCopies(volume, nodes).join(`\n${' '.repeat(labelWidth)}`)],
    ['Backups', scheduleText(spec?.backup, hostnames)],
    ['Runs first', spec?.backup?.command ?? ''],
    ['Last backup', backup],
    ['Backup error', [lastBackup?.error, lastBackup?.commandOutput].filter(Boolean).join(': ')],
    ['Last check', lastCheck?.atMs ? new Date(lastCheck.atMs).toISOString() : ''],
    ['Check error', lastCheck?.error ?? ''],
    ['Created at', new Date(meta?.createdAtMs ?? 0).toISOString()],
    ['Services', services.join(', ')],
  ];
  const shown = lines.filter(([, value]) => value !== '');
  return `${shown.map(([name, value]) => `${`${name}:`.padEnd(labelWidth)}${value}`).join('\n')}\n\n`;
}

function storageLines(
  volume: Volume,
  nodes: readonly Node[],
  hostnames: ReadonlyMap<string, string>,
  nowMs: number,
): readonly (readonly [string, string])[] {
  const { spec, disk, standby, lastSnapshot, failover, mirror } = volume;
  const { snapshotPeriodMs = 0, snapshotKeep, standbyPeriodMs = 0 } = spec?.storage ?? {};
  const usage = usageText(
    usageOf(
      volume,
      nodes.find(({ id }) => id === volume.nodeId),
    ),
  );
  const filesystem = (disk ?? diskOf(spec?.storage))?.filesystem;
  const snapshots = [
    filesystem === 'btrfs' && !spec?.storage?.skipsDeploymentSnapshots && 'before deployments',
    snapshotPeriodMs > 0 &&
      `every ${shortDuration(snapshotPeriodMs)} (the newest ${snapshotKeep} are kept)`,
  ].filter((text) => text !== false);
  const copy = standbyText(volume, nowMs, (id) => hostnames.get(id) ?? id);
  const second = secondCopyText(volume, (id) => hostnames.get(id) ?? id);
  const lost = mirror && (hostnames.get(mirror.failoverFromId) ?? mirror.failoverFromId);
  const failing = (error = ''): string => error && `; last error: ${error}`;
  return [
    ['Size', usage && `${usage}, ${filesystem}`],
    ['Operation', operationText(volume)],
    [
      'Snapshots',
      `${snapshots.join(', ')}${snapshotPeriodMs > 0 ? failing(lastSnapshot?.error) : ''}`,
    ],
    ['Second copy', second && `${second}${mirror?.error ? `; ${mirror.error}` : ''}`],
    ['Compared', comparisonText(volume, nowMs)],
    [
      'Lost node',
      mirror?.failoverAtMs
        ? `${lost}, at ${new Date(mirror.failoverAtMs).toISOString()}: ${secondCopyTookOver}`
        : '',
    ],
    [
      'Standby',
      copy && `${copy}, updated every ${shortDuration(standbyPeriodMs)}${failing(standby?.error)}`,
    ],
    [
      'Failover',
      failover ? `${new Date(failover.atMs).toISOString()}: ${failoverText(volume)}` : '',
    ],
  ];
}

function scheduleText(
  policy: VolumeBackupPolicy | undefined,
  hostnames: ReadonlyMap<string, string>,
): string {
  if (policy === undefined) return '';
  const { periodMs, keep, nodeId, directory, url, secret, passwordSecret, checkPeriodMs } = policy;
  const checks =
    checkPeriodMs === 0 ? 'never checked' : `checked every ${shortDuration(checkPeriodMs)}`;
  const restic =
    policy.format === '' ? '' : `; restic with the password in secret ${passwordSecret}, ${checks}`;
  const place = url === '' ? `${hostnames.get(nodeId) ?? nodeId}:${directory}` : url;
  const credentials = secret === '' ? '' : `, secret ${secret}`;
  return `every ${shortDuration(periodMs)} to ${place}${credentials}, the newest ${keep} are kept${restic}`;
}
