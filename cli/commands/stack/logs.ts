import { UsageError } from '#lib';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addLogFlags, printLogs } from '../../service/logs/print-logs.ts';
import type { LogFlags } from '../../service/logs/print-logs.ts';
import { servicesOf } from '#client/stack/list-stacks';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<STACK>', 'name of the stack')
      .argument(
        '[SERVICE...]',
        'service names as in the Compose file, or full names (default: all)',
      );
    addLogFlags(command);
    addExamples(command, [
      'tsctl stack logs shop',
      'tsctl stack logs -f --tail 20 shop web db',
      'tsctl stack logs --since 1d --grep timeout shop',
    ]);
    command.action(async (name: string, wanted: readonly string[], options: LogFlags) => {
      const connection = await cli.connect();
      const { services } = await servicesOf(connection, name);
      const known = services.map(({ spec }) => spec?.name ?? '');
      const chosen = wanted.map((one) => {
        const found = known.find((service) => service === one || service === `${name}_${one}`);
        if (found !== undefined) return found;
        throw new UsageError(`stack ${name} has no service ${one}: it has ${known.join(', ')}`);
      });
      await printLogs(cli, connection, chosen.length > 0 ? chosen : known, options);
    });
  },
};
