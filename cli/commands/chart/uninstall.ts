import { findRelease, requireRelease } from '#client/stack/release';
import { addHooksFlag, addNamespaceFlag, requireNoHooks } from '../../chart/release-flags.ts';
import type { HooksFlag, NamespaceFlag } from '../../chart/release-flags.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addWaitFlags } from '../../service/progress/wait-flags.ts';
import { removeStacks } from '../../stack/remove-stacks.ts';
import type { RemovalFlags } from '../../stack/remove-stacks.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('Uninstalls releases and waits until they are removed. Volumes are kept.')
      .argument('<NAME...>', 'names of releases')
      .option(
        '-v, --volumes',
        'also remove the volumes and their data, even after the releases are gone',
      );
    addNamespaceFlag(command);
    addHooksFlag(command, 'delete');
    addWaitFlags(command, 'exit immediately instead of waiting for the removal to finish');
    addExamples(command, ['tsctl chart uninstall site']);
    command.action(
      async (names: readonly string[], options: RemovalFlags & NamespaceFlag & HooksFlag) => {
        const connection = await cli.connect();
        // The volumes of a release outlive it.
        const check = options.volumes === true ? findRelease : requireRelease;
        await removeStacks(cli, connection, names, options, async (name) =>
          requireNoHooks(await check(connection, name, options.namespace), 'delete', options),
        );
      },
    );
  },
};
