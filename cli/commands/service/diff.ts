import { UsageError } from '#lib';
import type { CommandModule } from '../../command.ts';
import { parseInteger } from '#spec/scalars/integer';
import { addExamples } from '../../flags/shared-flags.ts';
import { addDiffFlags, printDiff } from '../../output/redacted-diff.ts';
import type { DiffFlags } from '../../output/redacted-diff.ts';
import { describeRevision, findRevision, listRevisions } from '#client/service-revisions';
import { countMax } from '#spec/service/settings/setting';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<SERVICE>', 'name or ID of the service')
      .argument(
        '[REVISION]',
        "revision to compare from, see 'tsctl service history SERVICE' (default: previous)",
      )
      .argument('[REVISION]', 'revision to compare to (default: current)');
    addDiffFlags(command);
    addExamples(command, [
      '# Show the most recent change',
      'tsctl service diff web',
      'tsctl service diff web 3',
      'tsctl service diff web 3 5',
    ]);
    command.action(
      async (ref: string, from: string | undefined, to: string | undefined, flags: DiffFlags) => {
        const [earlier, later] = [from, to].map((text) =>
          text === undefined ? undefined : parseInteger('REVISION', text, 1, countMax),
        );
        const revisions = await listRevisions(await cli.connect(), ref);
        const find = (number: number | undefined, at: number): (typeof revisions)[number] => {
          const found = number === undefined ? revisions[at] : findRevision(revisions, ref, number);
          if (found !== undefined) return found;
          throw new UsageError(`service ${ref} has only one revision`);
        };
        const [before, after] = [find(earlier, 1), find(later, 0)];
        const sides = [describeRevision(before), describeRevision(after)] as const;
        printDiff(cli, sides, after.hiddenValues ?? [], flags);
      },
    );
  },
};
