import { clusterImages, findImage } from '#client/images/cluster-images';
import { tagImage } from '#client/images/read-image';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { showImageProgress } from '../../image/image-progress.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('Loads the image under the new name on the nodes that have it.')
      .argument('<IMAGE>', 'name or ID of the image')
      .argument('<NAME>', 'new name: REPOSITORY[:TAG]');
    addExamples(command, ['tsctl image tag web:1 web:stable']);
    command.action(async (ref: string, name: string) => {
      const connection = await cli.connect();
      const image = findImage(await clusterImages(connection), ref);
      await showImageProgress(cli, tagImage(connection, image, name, cli.signal), false);
    });
  },
};
