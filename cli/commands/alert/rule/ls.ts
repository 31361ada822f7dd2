import { durationText } from '#lib';
import { AlertRule, ControlService, toJson } from '#proto';
import type { CommandModule } from '../../../command.ts';
import { addListFlags } from '../../../flags/shared-flags.ts';
import { printList } from '../../../output/list.ts';
import type { ListOptions } from '../../../output/list.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command.description('AFTER is how long the condition must hold before an alert fires.');
    addListFlags(command, ['tsctl alert rule ls'], 'names');
    command.action(async (options: ListOptions) => {
      const { rules } = await (await cli.connect()).call(ControlService.listAlertRules, {});
      printList(cli, options, {
        headers: ['KIND', 'AFTER', 'CONDITION'],
        items: rules,
        row: ({ id, afterMs, defaultAfterMs, description }) => [
          id,
          durationText(afterMs) +
            (afterMs === defaultAfterMs ? '' : ` (default ${durationText(defaultAfterMs)})`),
          description,
        ],
        id: ({ id }) => id,
        name: ({ id }) => id,
        json: (rule) => toJson(AlertRule, rule),
      });
    });
  },
};
