import { existsSync } from 'node:fs';
import { parseNodePath } from '#spec/validation';
import { ControlService, RestoreVolumeHeader, RestoreVolumeRequest } from '#proto';
import type { CommandModule } from '../../command.ts';
import { readArchive } from '../../files/volume-file-io.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { isStoreUrl } from '#spec/backup-policy';
import { passwordFlag } from '../../volume/backup-flags.ts';
import type { StoreOptions } from '../../volume/backup-flags.ts';
import { hostnamesOf, placeOf } from '../../volume/volumes.ts';

interface Options extends StoreOptions {
  readonly node?: string;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Replaces the volume's data. The volume must not be in use by any task. If its node is lost, the volume is " +
          'restored on another node, and pending tasks start there.',
      )
      .argument('<VOLUME>', 'name or ID of the volume')
      .argument(
        '<FILE>',
        "tar archive (plain or compressed with gzip), '-' for standard input, NODE:/PATH, s3://BUCKET/NAME.tar, or a restic backup as 'tsctl volume backups' lists it",
      )
      .option(
        '--secret <secret>',
        "secret containing the S3 credentials (default: the backup schedule's secret)",
      )
      .option(...passwordFlag)
      .option('--node <node>', 'node to restore the volume on');
    addExamples(command, [
      'tsctl volume restore db db.tar',
      'tsctl volume restore --node host2 db /srv/backups/db.tar.gz',
      'tsctl volume restore db "$(tsctl volume backups -q db | tail -n 1)"',
      'tsctl volume restore db host1:/srv/backups/db.tar',
      'tsctl volume restore db host1:/srv/backups/db.restic@1a2b3c4d',
      'tsctl volume restore db s3://backups/shop/db-20260131T030000Z.tar',
    ]);
    command.action(async (ref: string, path: string, options: Options) => {
      const connection = await cli.connect();
      const { node = '', secret = '', passwordSecret = '' } = options;
      // A local file may have such a name too, as all have on Windows.
      const isOnNode = parseNodePath(path) !== undefined && !existsSync(path);
      const url = isOnNode || isStoreUrl(path) ? path : '';
      const header = RestoreVolumeHeader.create({
        ref,
        nodeRef: node,
        url,
        secret,
        passwordSecret,
      });
      const answers = connection.exchange(
        ControlService.restoreVolume,
        requests(path, header),
        cli.signal,
      );
      for await (const { volume } of answers)
        if (volume !== undefined)
          cli.terminal.out(
            `${ref}: restored on ${placeOf(volume, await hostnamesOf(connection))}\n`,
          );
    });
  },
};

async function* requests(
  path: string,
  header: RestoreVolumeHeader,
): AsyncGenerator<RestoreVolumeRequest> {
  if (header.url !== '') {
    yield RestoreVolumeRequest.create({ part: { kind: 'header', header } });
    return;
  }
  const archive = readArchive(path);
  // Read before anything is sent, so that an unreadable file causes no request.
  const first = await archive.next();
  yield RestoreVolumeRequest.create({ part: { kind: 'header', header } });
  if (first.done !== true)
    yield RestoreVolumeRequest.create({ part: { kind: 'chunk', chunk: first.value } });
  for await (const chunk of archive)
    yield RestoreVolumeRequest.create({ part: { kind: 'chunk', chunk } });
}
