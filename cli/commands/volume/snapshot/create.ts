import { ControlService } from '#proto';
import { warner } from '../../../cli.ts';
import type { CommandModule } from '../../../command.ts';
import { addExamples } from '../../../flags/shared-flags.ts';
import { parseSnapshotRef } from '../../../volume/snapshot-ref.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The tasks keep running. Their other volumes get the snapshot too, at the same moment. It takes space of ' +
          'the volume as the data changes, and stays until you remove it. Only volumes with a size and btrfs have snapshots.',
      )
      .argument('<VOLUME>', 'name or ID of the volume, or VOLUME@NAME')
      .argument('[NAME]', 'name of the snapshot (default: the time)');
    addExamples(command, [
      'tsctl volume snapshot create db',
      'tsctl volume snapshot create db before-migration',
    ]);
    command.action(async (text: string, given: string | undefined) => {
      const { ref, snapshot: name } = parseSnapshotRef(text, given);
      const connection = await cli.connect();
      const answer = await connection.call(ControlService.createSnapshot, { ref, name });
      answer.warnings.forEach(warner(cli));
      for (const volume of answer.volumes) cli.terminal.out(`${volume}@${answer.snapshot?.name}\n`);
    });
  },
};
