import { clusterImages, findImage } from '#client/images/cluster-images';
import { imageArchive } from '#client/images/read-image';
import { UsageError } from '#lib';
import type { CommandModule } from '../../command.ts';
import { saveArchive } from '../../files/volume-file-io.ts';
import { addExamples } from '../../flags/shared-flags.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('The archive is an OCI layout, and also has the format of Docker.')
      .argument('<IMAGE>', 'name or ID of the image')
      .option(
        '-o, --output <file>',
        'file to write, compressed if it ends in .gz or .tgz (default: standard output)',
      );
    addExamples(command, [
      'tsctl image save -o web.tar web:1',
      'tsctl image save web:1 | docker load',
    ]);
    command.action(async (ref: string, { output = '-' }: { readonly output?: string }) => {
      if (output === '-' && cli.terminal.isTty)
        throw new UsageError('refusing to write an archive to a terminal: use -o FILE or a pipe');
      const connection = await cli.connect();
      const image = findImage(await clusterImages(connection), ref);
      await saveArchive(output, imageArchive(connection, image, cli.signal));
    });
  },
};
