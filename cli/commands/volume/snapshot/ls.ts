import { ControlService, VolumeSnapshot, toJson } from '#proto';
import { ago } from '#spec/units';
import type { CommandModule } from '../../../command.ts';
import { addListFlags } from '../../../flags/shared-flags.ts';
import { printList } from '../../../output/list.ts';
import type { ListOptions } from '../../../output/list.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Oldest first. The kind tells who took it: manual, scheduled, deployment, or restore for the data that a ' +
          'restore has replaced. With --quiet, prints VOLUME@NAME.',
      )
      .argument('<VOLUME>', 'name or ID of the volume');
    addListFlags(command, ['tsctl volume snapshot ls db']);
    command.action(async (ref: string, options: ListOptions) => {
      const connection = await cli.connect();
      const { snapshots } = await connection.call(ControlService.listSnapshots, { ref });
      const nowMs = cli.clock.now();
      printList(cli, options, {
        headers: ['NAME', 'KIND', 'CREATED'],
        items: snapshots,
        row: ({ name, kind, atMs }) => [name, kind, ago(nowMs, atMs)],
        id: ({ name }) => `${ref}@${name}`,
        name: ({ name }) => name,
        json: (one) => toJson(VolumeSnapshot, one),
        fields: { ID: ({ id }) => id },
      });
    });
  },
};
