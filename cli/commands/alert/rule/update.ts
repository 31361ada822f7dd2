import { UsageError } from '#lib';
import { ControlService } from '#proto';
import { parseDuration } from '#spec/scalars/duration';
import type { CommandModule } from '../../../command.ts';
import { addExamples } from '../../../flags/shared-flags.ts';
import { forEach } from '../../../output/inspect.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description("Alerts that are firing stay so. To turn a kind off, see 'tsctl alert silence'.")
      .argument('<KIND...>', "kinds from 'tsctl alert rule ls'")
      .option('--after <duration>', "how long the condition must hold, or 'default'");
    addExamples(command, [
      'tsctl alert rule update node-down quorum-at-risk --after 5m',
      'tsctl alert rule update node-down --after default',
    ]);
    command.action(async (names: readonly string[], { after }: { readonly after?: string }) => {
      if (after === undefined) throw new UsageError('nothing to update: give --after');
      const change = after === 'default' ? {} : { afterMs: parseDuration('--after', after) };
      const connection = await cli.connect();
      await forEach(cli, names, async (name) => {
        await connection.call(ControlService.updateAlertRule, { name, ...change });
        cli.terminal.out(`${name}\n`);
      });
    });
  },
};
