import { mapBounded } from '#lib';
import { ControlService, StackRevisionInfo, toJson } from '#proto';
import type { ChartRelease, Stack } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { ago } from '#spec/units';
import { unlessMissing } from '#client/stack/deployed-stack';
import { listStacks } from '#client/stack/list-stacks';
import { listStackRevisions } from '#client/stack/revisions';
import { stackStateText } from '../../stack/states.ts';

interface Row {
  readonly stack: Stack;
  readonly info: StackRevisionInfo;
  readonly chart: ChartRelease;
  /** Empty for a Compose chart. */
  readonly namespace: string;
}

const callsMax = 8;

export const command: CommandModule = {
  configure(command, cli) {
    addListFlags(command, ['tsctl chart ls'], 'names');
    command.action(async (options: ListOptions) => {
      const connection = await cli.connect();
      const rows: Row[] = [];
      const stacks = await listStacks(connection);
      await mapBounded(stacks, callsMax, async ({ stack }) => {
        const [info] = (await unlessMissing(listStackRevisions(connection, stack.name))) ?? [];
        if (info?.chart === undefined) return;
        const found = await unlessMissing(
          connection.call(ControlService.getStack, { ref: stack.name }),
        );
        rows.push({ stack, info, chart: info.chart, namespace: found?.spec?.namespace ?? '' });
      });
      const nowMs = cli.clock.now();
      printList(cli, options, {
        headers: ['NAME', 'REVISION', 'UPDATED', 'STATUS', 'CHART', 'APP VERSION', 'NAMESPACE'],
        items: rows.toSorted((a, b) =>
          a.stack.name.localeCompare(b.stack.name, 'en', { numeric: true }),
        ),
        row: ({ stack, info, chart, namespace }) => [
          stack.name,
          String(stack.revision),
          ago(nowMs, info.createdAtMs),
          stackStateText(stack),
          `${chart.name}-${chart.version}`,
          chart.appVersion,
          namespace,
        ],
        id: ({ stack }) => stack.name,
        name: ({ stack }) => stack.name,
        json: ({ stack, info, namespace }) => ({
          name: stack.name,
          namespace,
          ...(toJson(StackRevisionInfo, { ...info, status: stack.status }) as object),
        }),
      });
    });
  },
};
