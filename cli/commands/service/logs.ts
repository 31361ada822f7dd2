import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addLogFlags, printLogs } from '../../service/logs/print-logs.ts';
import type { LogFlags } from '../../service/logs/print-logs.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The logs of a service include the ended tasks that nodes still have logs of. A removed service is found by its ID.',
      )
      .argument('<SERVICE|TASK>', 'name or ID of a service or task');
    addLogFlags(command);
    addExamples(command, [
      'tsctl service logs web',
      'tsctl service logs -f --tail 100 web',
      'tsctl service logs --since 10m -t web.2',
      "tsctl service logs --since 12h --until 6h --grep '(?i)error|panic' web",
    ]);
    command.action(async (ref: string, options: LogFlags) => {
      await printLogs(cli, await cli.connect(), [ref], options);
    });
  },
};
