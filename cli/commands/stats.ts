import { UsageError, humanBytes, humanMemory, messageOf, shortId, sleep } from '#lib';
import type { Ms } from '#lib';
import { ControlService, TaskStats, toJson } from '#proto';
import type { GetTaskStatsResponse } from '#proto';
import type { Cli, StandardStreams } from '../cli.ts';
import type { Connection } from '#client/connection';
import { taskName } from '#client/lists';
import { isTransient, reconnectMax } from '#client/reconnect';
import type { CommandModule } from '../command.ts';
import { parseChoice } from '#spec/scalars/choice';
import { addExamples } from '../flags/shared-flags.ts';
import { shortTexts } from '../output/fit-table.ts';
import { addFormatFlag, formatOf } from '../output/format.ts';
import { listFormats, printList } from '../output/list.ts';
import type { ListOptions } from '../output/list.ts';
import { screen } from '../output/safe-terminal.ts';
import { truncated } from '../output/table.ts';
import { refuseFlags } from '../service/unsupported-flags.ts';
import type { HistoryOptions } from '../stats/print-history.ts';
import { nodeErrorLines } from '../stats/node-errors.ts';
import { usagesOf } from '../stats/usage.ts';
import type { TaskUsage } from '../stats/usage.ts';

/** Shorter, so that the first rates appear quickly. Every reading queries all nodes. */
const firstPeriodMs: Ms = 1_000;
const periodMs: Ms = 2_000;

interface Options extends HistoryOptions {
  readonly stream: boolean;
  readonly recommend?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('[SERVICE|TASK...]', 'names or IDs of services and tasks (default: all)')
      .description(
        "Usage is summed over each task's containers. 100% CPU equals one core. Nodes\n" +
          'keep their samples for a day: every 10 seconds for the last hour, and in steps\nof 5 minutes before that.',
      )
      .option('--since <time>', 'show the history since a time, e.g. 1h or 2026-01-31T10:00:00')
      .option('--tasks', 'with --since: also show each task of the services, including ended ones')
      .option('--nodes', 'with --since: show nodes instead; arguments are nodes (default: all)')
      .option('--recommend', 'propose reservations and limits for services from their history')
      .option('--no-stream', 'disable streaming and only print the first result')
      .option('--sort-by <column>', 'sort order: name, cpu or memory; highest usage first', 'name')
      .option('--no-trunc', 'do not truncate output');
    addFormatFlag(command, 'table, json');
    refuseFlags(command, { '-a, --all': 'only running tasks use resources: omit it' });
    addExamples(command, [
      'tsctl stats',
      'tsctl stats web db.1',
      'tsctl stats --sort-by cpu',
      'tsctl stats --since 1h',
      'tsctl stats --since 24h --tasks web',
      'tsctl stats --since 12h --nodes',
      'tsctl stats --recommend web',
      "tsctl stats --no-stream --format '{{.Name}} {{.CPUPerc}}'",
    ]);
    command.action(async (refs: readonly string[], options: Options) => {
      formatOf(options.format, listFormats);
      parseChoice('--sort-by', options.sortBy, statsOrders);
      requireCompatible(options);
      if (options.recommend === true) {
        const { printRecommendations } = await import('../stats/print-recommendations.ts');
        return printRecommendations(cli, refs, options, command.optsWithGlobals());
      }
      if (options.since !== undefined) {
        const { printHistory } = await import('../stats/print-history.ts');
        return printHistory(cli, refs, options);
      }
      const connection = await cli.connect();
      const display = await displayFor(cli, options);
      let before = await read(connection, refs);
      await pause(cli, firstPeriodMs);
      for (let tries = 0; !cli.signal.aborted; ) {
        try {
          const now = await read(connection, refs);
          display.show(now, before.tasks);
          before = now;
          tries = 0;
          if (!options.stream) return;
        } catch (error) {
          if (!isTransient(error) || tries++ >= reconnectMax) throw error;
          display.warn([messageOf(error)]);
        }
        await pause(cli, periodMs);
      }
    });
  },
};

function requireCompatible({ since, tasks, nodes, recommend }: Options): void {
  if (tasks === true && nodes === true)
    throw new UsageError('--tasks and --nodes cannot be used together');
  if (tasks !== true && nodes !== true) return;
  const flag = tasks === true ? '--tasks' : '--nodes';
  if (recommend === true) throw new UsageError(`--recommend is for services: omit ${flag}`);
  if (since === undefined) throw new UsageError(`${flag} shows history: add e.g. --since 1h`);
}

const read = (connection: Connection, refs: readonly string[]): Promise<GetTaskStatsResponse> =>
  connection.call(ControlService.getTaskStats, { refs });

/** Returns early on Ctrl-C, which also stops the command. */
const pause = (cli: Cli, durationMs: Ms): Promise<void> =>
  sleep(cli.clock, durationMs, cli.signal).catch(() => undefined);

interface Display {
  show(now: GetTaskStatsResponse, before: readonly TaskStats[]): void;
  warn(lines: readonly string[]): void;
}

async function displayFor(cli: Cli, options: Options): Promise<Display> {
  return cli.terminal.isTty && options.stream
    ? liveDisplay(cli, options, await cli.streams())
    : plainDisplay(cli, options);
}

/** Repeats a warning only when it changes. */
function plainDisplay(cli: Cli, options: Options): Display {
  let warned = '';
  const warn = (lines: readonly string[]): void => {
    const text = lines.map((line) => `tsctl: warning: ${line}\n`).join('');
    if (text !== warned) cli.terminal.err(text);
    warned = text;
  };
  return {
    warn,
    show({ tasks, errors }, before) {
      warn(nodeErrorLines(errors));
      printStats(cli, options, usagesOf(tasks, before));
    },
  };
}

/** Each result replaces the previous one. Problems come first: the table may be longer than the terminal. */
function liveDisplay(cli: Cli, options: Options, streams: StandardStreams): Display {
  const { terminal } = cli;
  const draw = (lines: readonly string[]): void => {
    const { columns, rows } = streams.size();
    const fitted = lines.map((line) => truncated(line, columns - 1));
    terminal.out(screen(fitted, rows));
  };
  return {
    warn: draw,
    show({ tasks, errors }, before) {
      let text = '';
      const out = (piece: string | Uint8Array): void => void (text += String(piece));
      const columns = streams.size().columns - 1;
      const own = { ...cli, terminal: { ...terminal, columns, out } };
      printStats(own, options, usagesOf(tasks, before));
      draw([...nodeErrorLines(errors), ...text.trimEnd().split('\n')]);
    },
  };
}

const unknown = '--';
const percent = (value: number | undefined): string =>
  value === undefined ? unknown : `${value.toFixed(2)}%`;
const pair = (one: string, other: string): string => `${one} / ${other}`;

function rowOf({ stats, cpuPercent }: TaskUsage, isTruncated: boolean): readonly string[] {
  const { memoryBytes, memoryLimitBytes } = stats;
  const share = memoryLimitBytes === 0 ? undefined : (100 * memoryBytes) / memoryLimitBytes;
  return [
    isTruncated ? taskName({ ...stats, nodeId: shortId(stats.nodeId) }) : taskName(stats),
    stats.nodeHostname,
    percent(cpuPercent),
    pair(
      humanMemory(memoryBytes),
      memoryLimitBytes === 0 ? unknown : humanMemory(memoryLimitBytes),
    ),
    percent(share),
    pair(humanBytes(stats.receivedBytes), humanBytes(stats.sentBytes)),
    pair(humanBytes(stats.readBytes), humanBytes(stats.writtenBytes)),
    String(stats.processes),
  ];
}

type Order = (a: TaskUsage, b: TaskUsage) => number;

const byName: Order = (a, b) =>
  taskName(a.stats).localeCompare(taskName(b.stats), 'en', { numeric: true });

/** The largest first. */
const statsOrders = {
  name: byName,
  cpu: (a, b) => (b.cpuPercent ?? 0) - (a.cpuPercent ?? 0) || byName(a, b),
  memory: (a, b) => b.stats.memoryBytes - a.stats.memoryBytes || byName(a, b),
} as const satisfies Readonly<Record<string, Order>>;

interface StatsOptions extends ListOptions {
  readonly sortBy: string;
}

/** The output of `tsctl stats`, with docker's columns and template fields. */
function printStats(cli: Cli, options: StatsOptions, usages: readonly TaskUsage[]): void {
  const { trunc = true, sortBy } = options;
  const order = parseChoice<Order>('--sort-by', sortBy, statsOrders);
  printList(cli, options, {
    headers: [
      'NAME',
      'NODE',
      'CPU %',
      'MEM USAGE / LIMIT',
      'MEM %',
      'NET I/O',
      'BLOCK I/O',
      'PIDS',
    ],
    fieldNames: ['Name', 'Node', 'CPUPerc', 'MemUsage', 'MemPerc', 'NetIO', 'BlockIO', 'PIDs'],
    items: usages.toSorted(order),
    row: (one) => rowOf(one, trunc),
    flexible: shortTexts('NODE', 'NAME'),
    omissible: ['BLOCK I/O', 'PIDS', 'MEM %', 'NET I/O'],
    id: ({ stats }) => stats.taskId,
    name: ({ stats }) => taskName(stats),
    json: ({ stats, cpuPercent }) => ({
      ...(toJson(TaskStats, stats) as object),
      ...(cpuPercent === undefined ? {} : { cpuPercent: Number(cpuPercent.toFixed(2)) }),
    }),
    fields: { ID: ({ stats }) => stats.taskId, Container: ({ stats }) => stats.taskId },
  });
}
