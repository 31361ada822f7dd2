import { clusterImages, findImage } from '#client/images/cluster-images';
import { imageHistory } from '#client/images/read-image';
import { humanBytes, shortId } from '#lib';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { truncated } from '../../output/table.ts';

const commandLengthMax = 45;

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('The newest step comes first. Sizes are those of the stored layers.')
      .argument('<IMAGE>', 'name or ID of the image')
      .option('--no-trunc', 'do not truncate output');
    addListFlags(command, ['tsctl image history web:1']);
    command.action(async (ref: string, options: ListOptions) => {
      const connection = await cli.connect();
      const image = findImage(await clusterImages(connection), ref);
      const isWhole = options.trunc === false;
      printList(cli, options, {
        headers: ['IMAGE', 'CREATED AT', 'CREATED BY', 'SIZE', 'COMMENT'],
        items: await imageHistory(connection, image),
        row: ({ Id, Created, CreatedBy, Size, Comment }) => [
          isWhole ? Id : shortId(Id.replace('sha256:', '')),
          Created === 0 ? '' : new Date(Created * 1000).toISOString().replace('.000', ''),
          truncated(CreatedBy.replaceAll(/\s+/g, ' '), isWhole ? Infinity : commandLengthMax),
          humanBytes(Size),
          Comment,
        ],
        id: ({ Id }) => Id,
        name: ({ Id }) => Id,
        json: (step) => step,
      });
    });
  },
};
