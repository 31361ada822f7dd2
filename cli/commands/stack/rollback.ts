import type { CommandModule } from '../../command.ts';
import { parseInteger } from '#spec/scalars/integer';
import { addExamples } from '../../flags/shared-flags.ts';
import { countMax } from '#spec/service/settings/setting';
import { rollbackStack } from '../../stack/rollback-stack.ts';

interface Options {
  readonly detach?: boolean;
  readonly quiet?: boolean;
  readonly to?: string;
  readonly withData?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Undoes the last deployment: the services that it changed return to what was running before it. Jobs are not ' +
          'run, and data in volumes is not changed unless you add --with-data.',
      )
      .argument('<STACK>', 'name of the stack')
      .option(
        '--to <revision>',
        "restore this revision, see 'tsctl stack history STACK' (default: undo the last deployment)",
      )
      .option(
        '--with-data',
        'also return its volumes to their snapshots from the end of that revision; the whole stack restarts',
      )
      .option('-q, --quiet', 'suppress progress output')
      .option('-d, --detach', 'exit immediately instead of waiting for the services');
    addExamples(command, [
      '# Undo the last deployment',
      'tsctl stack rollback shop',
      'tsctl stack rollback shop --to 3',
      '# Undo a migration too',
      'tsctl stack rollback --with-data shop',
    ]);
    command.action(async (ref: string, options: Options) => {
      const toRevision =
        options.to === undefined ? 0 : parseInteger('--to', options.to, 1, countMax);
      await rollbackStack(cli, await cli.connect(), ref, {
        toRevision,
        restoresData: options.withData === true,
        isDetached: options.detach === true,
        isQuiet: options.quiet === true,
      });
    });
  },
};
