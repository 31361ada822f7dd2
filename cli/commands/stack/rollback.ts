import { RollbackStackRequest } from '#proto';
import type { CommandModule } from '../../command.ts';
import { parseInteger } from '#spec/scalars/integer';
import { addExamples } from '../../flags/shared-flags.ts';
import { countMax } from '#spec/service/settings/setting';
import { addPlanFlags, isPlanWanted, planChange, withPlanCodes } from '../../plan/plan-change.ts';
import type { PlanFlags } from '../../plan/plan-change.ts';
import { rollbackStack } from '../../stack/rollback-stack.ts';

interface Options extends PlanFlags {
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
    addPlanFlags(command);
    addExamples(command, [
      '# Undo the last deployment',
      'tsctl stack rollback shop',
      'tsctl stack rollback shop --to 3',
      '# Undo a migration too',
      'tsctl stack rollback --with-data --dry-run shop',
      'tsctl stack rollback --with-data shop',
    ]);
    const run = async (ref: string, options: Options): Promise<void> => {
      const toRevision =
        options.to === undefined ? 0 : parseInteger('--to', options.to, 1, countMax);
      const wanted = { toRevision, restoresData: options.withData === true };
      const connection = await cli.connect();
      if (isPlanWanted(options)) {
        const planned = RollbackStackRequest.create({ ref, ...wanted });
        const request = { kind: 'rollbackStack', rollbackStack: planned } as const;
        return planChange(cli, connection, { request }, options);
      }
      await rollbackStack(cli, connection, ref, {
        ...wanted,
        isDetached: options.detach === true,
        isQuiet: options.quiet === true,
      });
    };
    command.action((ref: string, options: Options) =>
      withPlanCodes(options, () => run(ref, options)),
    );
  },
};
