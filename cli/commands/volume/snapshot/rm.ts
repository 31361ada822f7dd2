import { ControlService } from '#proto';
import type { CommandModule } from '../../../command.ts';
import { addExamples } from '../../../flags/shared-flags.ts';
import { forEach } from '../../../output/inspect.ts';
import { requireSnapshotRef } from '../../../volume/snapshot-ref.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('The space of a snapshot is freed within a minute.')
      .argument('<VOLUME@SNAPSHOT...>', 'snapshots, or a volume and then names of its snapshots');
    addExamples(command, [
      'tsctl volume snapshot rm db@before-migration',
      'tsctl volume snapshot rm db monday tuesday',
    ]);
    command.action(async (texts: readonly string[]) => {
      const [first = '', ...rest] = texts;
      const isSplit = !first.includes('@') && rest.length > 0;
      const refs = isSplit ? rest.map((name) => `${first}@${name}`) : texts;
      for (const text of refs) requireSnapshotRef(text);
      const connection = await cli.connect();
      await forEach(cli, refs, async (text) => {
        await connection.call(ControlService.removeSnapshot, requireSnapshotRef(text));
        cli.terminal.out(`${text}\n`);
      });
    });
  },
};
