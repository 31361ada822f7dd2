import { ClusterError, UsageError, humanBytes, messageOf } from '#lib';
import { ControlService, VolumeChunk } from '#proto';
import type { BackupVolumeRequest } from '#proto';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { saveArchive } from '../../files/volume-file-io.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { redrawn } from '../../output/safe-terminal.ts';
import { passwordFlag, storeHelp } from '../../volume/backup-flags.ts';
import { isStoreUrl } from '#spec/backup-policy';
import type { StoreOptions } from '../../volume/backup-flags.ts';

interface Options extends StoreOptions {
  readonly restic?: boolean;
  readonly command: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Writes a point-in-time copy of the volume as a tar archive, or into a restic repository. Tasks keep running, and are only paused while the ' +
          'final changes are copied.',
      )
      .argument('<VOLUME>', 'name or ID of the volume')
      .argument(
        '[FILE]',
        "file to write (compressed if it ends in .gz or .tgz), '-' for standard output, or s3://BUCKET/FOLDER (default VOLUME.tar); with --restic NODE:/PATH or s3://BUCKET/FOLDER (default: that of the backup schedule)",
      )
      .option(
        '--secret <secret>',
        "secret containing the S3 credentials (default: the backup schedule's secret)",
      )
      .option('--restic', 'add the backup to a restic repository instead of writing an archive')
      .option(...passwordFlag)
      .option('--no-command', "do not run the backup schedule's command first");
    command.addHelpText('after', storeHelp);
    addExamples(command, [
      'tsctl volume backup db',
      'tsctl volume backup db /srv/backups/db.tar.gz',
      'tsctl volume backup db - | ssh vault "cat >db.tar"',
      'tsctl volume backup --secret s3-credentials db s3://backups/shop',
      'tsctl volume backup --restic db',
      'tsctl volume backup --restic --password-secret key db host1:/srv/backups',
    ]);
    command.action(async (ref: string, path: string | undefined, options: Options) => {
      try {
        await backUp(cli, ref, path, options);
      } catch (error) {
        const output = error instanceof ClusterError ? error.details['output'] : undefined;
        if (!output) throw error;
        throw new ClusterError('RUNTIME_ERROR', `${messageOf(error)}: ${output}`);
      }
    });
  },
};

async function backUp(
  cli: Cli,
  ref: string,
  given: string | undefined,
  options: Options,
): Promise<void> {
  const { secret = '', passwordSecret = '' } = options;
  const request = { ref, skipsCommand: !options.command };
  if (options.restic === true)
    return storeIn(cli, { ...request, url: given ?? '', secret, format: 'restic', passwordSecret });
  if (passwordSecret !== '')
    throw new UsageError('--password-secret needs --restic: tar archives are not encrypted');
  const path = given ?? `${ref}.tar`;
  if (isStoreUrl(path)) return storeIn(cli, { ...request, url: path, secret });
  if (path === '-' && cli.terminal.isTty)
    throw new UsageError('refusing to write a backup to a terminal: use a file or a pipe');
  const bytes = await saveArchive(path, received(cli, request));
  if (path !== '-') cli.terminal.out(`${path}: ${humanBytes(bytes)}\n`);
}

/** The node that holds the data uploads the backup to the object store or the repository. */
async function storeIn(cli: Cli, request: Partial<BackupVolumeRequest>): Promise<void> {
  const connection = await cli.connect();
  const { terminal } = cli;
  let last = VolumeChunk.create();
  let drawnCount = 0;
  for await (last of connection.stream(ControlService.backupVolume, request, cli.signal)) {
    if (!terminal.isTty || last.storedUrl !== '') continue;
    terminal.out(redrawn(drawnCount, [`uploaded: ${humanBytes(last.storedBytes)}`]));
    drawnCount = 1;
  }
  if (last.storedUrl === '')
    throw new ClusterError('CANCELLED', 'interrupted: no backup was written');
  const done = `${last.storedUrl}: ${humanBytes(last.storedBytes)}`;
  terminal.out(drawnCount === 0 ? `${done}\n` : redrawn(drawnCount, [done]));
}

async function* received(
  cli: Cli,
  request: Partial<BackupVolumeRequest>,
): AsyncGenerator<Uint8Array> {
  const connection = await cli.connect();
  for await (const { chunk } of connection.stream(ControlService.backupVolume, request, cli.signal))
    yield chunk;
  if (cli.signal.aborted) throw new ClusterError('CANCELLED', 'interrupted: no backup was written');
}
