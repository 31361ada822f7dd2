import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { changeService } from '#client/updates';
import { parseInteger } from '#spec/scalars/integer';
import { countMax } from '#spec/service/settings/setting';
import { followService } from '../../service/progress/follow.ts';
import { addWaitFlags, timeoutOf } from '../../service/progress/wait-flags.ts';
import type { WaitFlags } from '../../service/progress/wait-flags.ts';
import { warner } from '../../cli.ts';

interface Options extends WaitFlags {
  readonly quiet?: boolean;
  readonly to?: string;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<SERVICE>', 'name or ID of the service')
      .option(
        '--to <revision>',
        "revision to roll back to, see 'tsctl service history SERVICE'; the number of replicas is not changed",
      )
      .option('-q, --quiet', 'suppress progress output');
    addWaitFlags(command, 'exit immediately instead of waiting for the service to converge');
    addExamples(command, [
      '# Undo the last change',
      'tsctl service rollback web',
      'tsctl service rollback web --to 3',
    ]);
    command.action(async (ref: string, options: Options) => {
      const { to } = options;
      const target =
        to === undefined ? 'rollback' : { toRevision: parseInteger('--to', to, 1, countMax) };
      const connection = await cli.connect();
      const service = await changeService(warner(cli), connection, ref, () => target);
      cli.terminal.out(`${ref}\n`);
      if (service.jobStatus !== undefined && service.spec?.job?.schedule === undefined)
        cli.terminal.err(
          `tsctl: a rollback does not run a job: 'tsctl service trigger ${ref}' does\n`,
        );
      else if (options.detach !== true)
        await followService(cli, connection, service.id, {
          isQuiet: options.quiet === true,
          isRollback: true,
          changed: service,
          timeoutMs: timeoutOf(options),
        });
    });
  },
};
