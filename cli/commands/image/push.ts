import { UsageError } from '#lib';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { pushArchiveFile, pushImage } from '#client/images/push-image-io';
import { frontEnd } from '../../front-end.ts';

interface Options {
  readonly input?: string;
  readonly name?: string;
  readonly quiet?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The image is read from docker, podman or buildah on this machine. No registry is needed. ' +
          'Only layers that are missing from the cluster are uploaded, and nodes fetch the image from each other.',
      )
      .argument('[IMAGE]', 'local image to push')
      .option('-i, --input <file>', "push the images in an archive, or '-' for standard input")
      .option('--name <image>', 'name to give the image (single-image archives only)')
      .option('-q, --quiet', 'suppress progress output');
    addExamples(command, [
      'tsctl image push web:1',
      'tsctl image push --input web.tar --name web:1',
      '# As a deployer of the stack shop',
      'tsctl image push web:1 --name tessera.internal/shop/web:1',
    ]);
    command.action(async (image: string | undefined, options: Options) => {
      const { input, name = '', quiet: isQuiet = false } = options;
      if ((image === undefined) === (input === undefined))
        throw new UsageError('specify either an IMAGE or an archive with --input');
      const front = frontEnd(cli, isQuiet);
      if (input !== undefined) await pushArchiveFile(front, input, name);
      else await pushImage(front, image ?? '', name === '' ? {} : { name });
    });
  },
};
