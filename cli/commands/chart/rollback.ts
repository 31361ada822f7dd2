import { ControlService } from '#proto';
import { requireRelease } from '#client/stack/release';
import { addHooksFlag, addNamespaceFlag } from '../../chart/release-flags.ts';
import type { HooksFlag, NamespaceFlag } from '../../chart/release-flags.ts';
import { hooksFor, runHooks } from '../../chart/run-hooks.ts';
import type { CommandModule } from '../../command.ts';
import { parseInteger } from '#spec/scalars/integer';
import { addExamples } from '../../flags/shared-flags.ts';
import { countMax } from '#spec/service/settings/setting';
import { rollbackStack } from '../../stack/rollback-stack.ts';

interface Options extends NamespaceFlag, HooksFlag {
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<NAME>', 'name of the release')
      .argument(
        '[REVISION]',
        "revision to restore, see 'tsctl chart history NAME' (default: undo the last upgrade)",
      )
      .option('-q, --quiet', 'suppress progress output')
      .option('-d, --detach', 'exit immediately instead of waiting for the services');
    addNamespaceFlag(command);
    addHooksFlag(command, 'rollback');
    addExamples(command, ['tsctl chart rollback site', 'tsctl chart rollback site 3']);
    command.action(async (name: string, revision: string | undefined, options: Options) => {
      const toRevision =
        revision === undefined ? 0 : parseInteger('REVISION', revision, 1, countMax);
      const connection = await cli.connect();
      const { stack } = await requireRelease(connection, name, options.namespace);
      // As with Helm, the hooks are those of the revision that is restored.
      const target = { ref: name, revision: toRevision, isPrevious: toRevision === 0 };
      const { spec } = await connection.call(ControlService.getStack, target);
      const { pre, post } = hooksFor(spec, 'rollback', options);
      await runHooks(cli, connection, pre, `${name} was not rolled back; --no-hooks skips it`);
      await rollbackStack(cli, connection, name, {
        toRevision,
        revision: pre.length + post.length > 0 ? stack.revision : undefined,
        isDetached: options.detach === true,
        isQuiet: options.quiet === true,
        onStarted: () =>
          runHooks(cli, connection, post, `the rollback continues: see 'tsctl stack ps ${name}'`),
      });
    });
  },
};
