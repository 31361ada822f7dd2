import { UsageError } from '#lib';
import type { CommandModule } from '../../command.ts';
import { parseInteger } from '#spec/scalars/integer';
import { addExamples } from '../../flags/shared-flags.ts';
import { addDiffFlags, printDiff } from '../../output/redacted-diff.ts';
import type { DiffFlags } from '../../output/redacted-diff.ts';
import type { Described } from '../../output/yaml-diff.ts';
import { countMax } from '#spec/service/settings/setting';
import { addProjectFlags, projectRequest } from '../../stack/project-flags.ts';
import { readStack } from '#client/checkout/read-stack-io';
import type { ProjectFlags } from '../../stack/project-flags.ts';
import { listStackRevisions, readStackRevision, shownStack } from '#client/stack/revisions';
import type { ShownRevision } from '#client/stack/revisions';
import { frontEnd } from '../../front-end.ts';

const describe = ({ info, spec }: ShownRevision): Described => ({
  title: `revision ${info.number}`,
  value: shownStack(spec),
});

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<STACK>', 'name of the stack')
      .argument(
        '[REVISION]',
        "earlier revision, see 'tsctl stack history STACK' (default: the previous one)",
      )
      .argument('[REVISION]', 'later revision (default: the current one)');
    addProjectFlags(command);
    addDiffFlags(command);
    addExamples(command, [
      '# Show what the last deployment changed',
      'tsctl stack diff shop',
      'tsctl stack diff shop 3 5',
      '# Show what deploying this file would change',
      'tsctl stack diff -c compose.yaml shop',
    ]);
    command.action(
      async (
        ref: string,
        first: string | undefined,
        second: string | undefined,
        options: ProjectFlags & DiffFlags,
      ) => {
        const [earlier, later] = [first, second].map((text) =>
          text === undefined ? undefined : parseInteger('REVISION', text, 1, countMax),
        );
        const connection = await cli.connect();
        const read = (number = 0): Promise<ShownRevision> =>
          readStackRevision(connection, ref, number);
        if (options.composeFile === undefined) {
          const [current, previous] = await listStackRevisions(connection, ref);
          const from = earlier ?? previous?.number;
          if (from === undefined) throw new UsageError(`stack ${ref} has only one revision`);
          const after = await read(later ?? current?.number);
          printDiff(
            cli,
            [describe(await read(from)), describe(after)],
            after.hiddenValues,
            options,
          );
          return;
        }
        if (later !== undefined)
          throw new UsageError(
            '--compose-file can be compared with only one revision: omit the second',
          );
        const request = projectRequest(cli, ref, options);
        const { spec, fileValues } = await readStack(frontEnd(cli), request);
        const files = { title: options.composeFile.join(' '), value: shownStack(spec) };
        const before = await read(earlier);
        printDiff(cli, [describe(before), files], [...fileValues, ...before.hiddenValues], options);
      },
    );
  },
};
