import { humanMemory } from '#lib';
import { ControlService, LogDrainInfo, toJson } from '#proto';
import { ago } from '#spec/units';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';

function statusOf({ failures: [first], failingNodes }: LogDrainInfo): string {
  if (first === undefined) return 'OK';
  const others = failingNodes > 1 ? ` and ${failingNodes - 1} more` : '';
  return `Failing on ${first.nodeHostname}${others}: ${first.error}`;
}

export const command: CommandModule = {
  configure(command, cli) {
    command.description(
      'DROPPED is the output that nodes removed before they could send it, or that the receiver rejected.',
    );
    addListFlags(
      command,
      ['tsctl log-drain ls', "tsctl log-drain ls --format '{{.Name}} {{.Format}}'"],
      'names',
    );
    command.action(async (options: ListOptions) => {
      const connection = await cli.connect();
      const { drains } = await connection.call(ControlService.listLogDrains);
      const nowMs = cli.clock.now();
      printList(cli, options, {
        headers: ['NAME', 'TYPE', 'CREATED', 'DROPPED', 'STATUS'],
        items: drains,
        row: (drain) => [
          drain.name,
          drain.type,
          ago(nowMs, drain.createdAtMs),
          humanMemory(drain.droppedBytes),
          statusOf(drain),
        ],
        id: ({ name }) => name,
        name: ({ name }) => name,
        fields: { Format: ({ format }) => format },
        json: (drain) => toJson(LogDrainInfo, drain),
      });
    });
  },
};
