import { StackRevisionInfo, toJson } from '#proto';
import { requireRelease } from '#client/stack/release';
import { addNamespaceFlag } from '../../chart/release-flags.ts';
import type { NamespaceFlag } from '../../chart/release-flags.ts';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { shortTexts } from '../../output/fit-table.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { ago } from '#spec/units';
import { listStackRevisions } from '#client/stack/revisions';
import { failureText, stateText } from '../../stack/states.ts';

function descriptionOf({ restoredRevision, status }: StackRevisionInfo): string {
  if (restoredRevision > 0) return `rollback to ${restoredRevision}`;
  return failureText(status);
}

export const command: CommandModule = {
  configure(command, cli) {
    command.argument('<NAME>', 'name of the release');
    command.option('--no-trunc', 'do not truncate output');
    addNamespaceFlag(command);
    addListFlags(command, ['tsctl chart history site', 'tsctl chart rollback site 3']);
    command.action(async (name: string, options: ListOptions & NamespaceFlag) => {
      const connection = await cli.connect();
      await requireRelease(connection, name, options.namespace);
      const nowMs = cli.clock.now();
      printList(cli, options, {
        headers: ['REVISION', 'UPDATED', 'STATUS', 'CHART', 'APP VERSION', 'DESCRIPTION', 'AUTHOR'],
        items: (await listStackRevisions(connection, name)).toReversed(),
        row: (one) => [
          String(one.number),
          ago(nowMs, one.createdAtMs),
          stateText(one.status),
          `${one.chart?.name ?? ''}-${one.chart?.version ?? ''}`,
          one.chart?.appVersion ?? '',
          descriptionOf(one),
          one.author,
        ],
        flexible: shortTexts('DESCRIPTION'),
        id: (one) => String(one.number),
        name: (one) => String(one.number),
        json: (one) => toJson(StackRevisionInfo, one),
      });
    });
  },
};
