import { clusterImages, findImage } from '#client/images/cluster-images';
import { inspectImage } from '#client/images/read-image';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addFormatFlag } from '../../output/format.ts';
import { inspectAll } from '../../output/inspect.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description("The fields are those of 'docker image inspect'.")
      .argument('<IMAGE...>', 'names or IDs of images');
    addFormatFlag(command, 'json');
    addExamples(command, [
      'tsctl image inspect web:1',
      "tsctl image inspect --format '{{.Config.Cmd}}' web:1",
    ]);
    command.action(async (refs: readonly string[], options: { readonly format?: string }) => {
      const connection = await cli.connect();
      const all = await clusterImages(connection);
      await inspectAll(cli, options.format, refs, async (ref) => {
        const json = await inspectImage(connection, findImage(all, ref));
        return { json, fields: json };
      });
    });
  },
};
