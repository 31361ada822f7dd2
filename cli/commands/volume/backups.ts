import { humanBytes } from '#lib';
import { BackupArchive, ControlService, toJson } from '#proto';
import { ago } from '#spec/units';
import { warner } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { passwordFlag } from '../../volume/backup-flags.ts';
import type { StoreOptions } from '../../volume/backup-flags.ts';

interface Options extends ListOptions, StoreOptions {
  readonly from?: string;
}

function writerOf({ isOwn, owner }: BackupArchive): string {
  if (isOwn) return 'this volume';
  return owner === '' ? 'unknown' : 'another volume';
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Lists the archives of all volumes that have had this name, oldest first. 'tsctl volume restore' takes any " +
          'of them. Retention deletes only those that this volume has written.',
      )
      .argument('<VOLUME>', 'name or ID of the volume')
      .option(
        '--from <node:/path>',
        'directory on a node, or s3://BUCKET/FOLDER (default: that of the backup schedule)',
      )
      .option(
        '--secret <secret>',
        "secret containing the S3 credentials (default: the backup schedule's secret)",
      )
      .option(...passwordFlag);
    addListFlags(command, [
      'tsctl volume backups db',
      'tsctl volume backups --from host1:/srv/backups db',
      'tsctl volume backups --from s3://backups/shop --secret vault db',
      'tsctl volume backups --from host1:/srv/backups --password-secret backup-key db',
    ]);
    command.action(async (ref: string, options: Options) => {
      const connection = await cli.connect();
      const { from = '', secret = '', passwordSecret = '' } = options;
      const request = { ref, from, secret, passwordSecret };
      const { archives, warnings } = await connection.call(
        ControlService.listVolumeBackups,
        request,
      );
      warnings.forEach(warner(cli));
      const nowMs = cli.clock.now();
      printList(cli, options, {
        headers: ['ARCHIVE', 'CREATED', 'SIZE', 'WRITTEN BY'],
        items: archives,
        row: (one) => [
          one.location,
          ago(nowMs, one.atMs),
          humanBytes(one.sizeBytes),
          writerOf(one),
        ],
        id: ({ location }) => location,
        name: ({ location }) => location,
        json: (one) => toJson(BackupArchive, one),
      });
    });
  },
};
