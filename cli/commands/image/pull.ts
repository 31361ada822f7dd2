import { ControlService } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { showImageProgress } from '../../image/image-progress.ts';
import { retryTransfer } from '#client/images/retry-transfer';
import { readRegistryAuth } from '../../image/registry-auth.ts';
import { frontEnd } from '../../front-end.ts';

interface Options {
  readonly node?: readonly string[];
  readonly quiet?: boolean;
  readonly withRegistryAuth?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<IMAGE>', 'image to pull, by tag or digest')
      .option(
        '--node <node>',
        'pull onto this node (repeatable; default: all ready nodes)',
        collect,
      )
      .option('--with-registry-auth', 'send local registry credentials to the nodes')
      .option('-q, --quiet', 'suppress progress output');
    addExamples(command, [
      'tsctl image pull busybox:1.36',
      'tsctl image pull --node host2 registry.example:5000/team/app:2',
    ]);
    command.action(async (image: string, options: Options) => {
      const auth = options.withRegistryAuth === true ? readRegistryAuth(image, cli.env) : undefined;
      const connection = await cli.connect();
      const request = { image, nodeRefs: options.node ?? [], auth };
      const answers = retryTransfer(frontEnd(cli), connection, {
        what: `pulling ${image}`,
        run: () => connection.stream(ControlService.pullImage, request, cli.signal),
      });
      await showImageProgress(cli, answers, options.quiet === true);
    });
  },
};
