/** `tsctl stats --since`. */
import type { Connection } from '#client/connection';
import { listNodes, listServices, taskName } from '#client/lists';
import { durationText, humanMemory, shortId } from '#lib';
import { UsageKind, fineUsage } from '#proto';
import type { UsageSeries } from '#proto';
import type { Cli } from '../cli.ts';
import { shortTexts } from '../output/fit-table.ts';
import { formatOf } from '../output/format.ts';
import { listFormats, printList } from '../output/list.ts';
import type { ListOptions } from '../output/list.ts';
import { cellWidth, columnGap } from '../output/table.ts';
import { durationSince, readHistory, warn } from './read-history.ts';
import type { TimedSeries } from './read-history.ts';
import { sparkline, sumOf, summaryOf } from './summary.ts';
import type { Summary } from './summary.ts';

export interface HistoryOptions extends ListOptions {
  readonly sortBy: string;
  readonly since?: string;
  readonly tasks?: boolean;
  readonly nodes?: boolean;
}

type Column = {
  [Name in keyof UsageSeries]: UsageSeries[Name] extends readonly number[] ? Name : never;
}[keyof UsageSeries];

interface Metric {
  readonly label: string;
  readonly column: Column;
  /** The highest samples, of which a step's mean may show little. A service has them only for single tasks. */
  readonly peaks?: Column;
  readonly weights?: Column;
  /** From the column's unit to the one that is printed. */
  readonly factor?: number;
  /** A sparkline reaches at least this high, in the printed unit. */
  readonly topMin?: number;
  readonly text: (value: number) => string;
}

const short = (value: number): string =>
  String(Number(value.toFixed(value >= 100 ? 0 : value >= 1 ? 1 : 2)));
const perSecond = (value: number): string => `${short(value)}/s`;

/** By their names in JSON. */
const metrics: Readonly<Record<string, Metric>> = {
  cpuPercent: {
    label: 'CPU',
    column: 'cpus',
    peaks: 'peakCpus',
    factor: 100,
    topMin: 1,
    text: (value) => `${value.toFixed(1)}%`,
  },
  memoryBytes: {
    label: 'memory',
    column: 'memoryBytes',
    peaks: 'peakMemoryBytes',
    text: (value) => humanMemory(Math.round(value)),
  },
  tasks: { label: 'tasks', column: 'tasks', text: short },
  requestsPerSecond: { label: 'requests', column: 'requestsPerSecond', text: perSecond },
  errorsPerSecond: { label: 'errors', column: 'errorsPerSecond', text: perSecond },
  latencyMs: {
    label: 'latency',
    column: 'latencyMs',
    weights: 'requestsPerSecond',
    text: (value) => (value < 1_000 ? `${short(value)}ms` : `${short(value / 1_000)}s`),
  },
};

/** One metric of one series. */
interface Line {
  readonly series: TimedSeries;
  readonly key: string;
  readonly metric: Metric;
  readonly values: readonly number[];
  readonly summary: Summary | undefined;
}

function linesOf(series: TimedSeries): readonly Line[] {
  return Object.entries(metrics).flatMap(([key, metric]) => {
    const { column, peaks, weights, factor = 1 } = metric;
    const values = series[column].map((value) => value * factor);
    if (values.length === 0) return [];
    const ofSteps = summaryOf(values, weights && series[weights]);
    const highest = peaks === undefined || series.kind === UsageKind.SERVICE ? [] : series[peaks];
    const max = Math.max(ofSteps?.max ?? 0, ...highest.map((value) => value * factor));
    return [{ series, key, metric, values, summary: ofSteps && { ...ofSteps, max } }];
  });
}

/** A slot has had several tasks, so the name of each ends with its ID. */
function nameOf({ kind, id, name, slot, nodeId, nodeHostname }: UsageSeries): string {
  if (kind !== UsageKind.TASK) return name;
  return `${taskName({ serviceName: name, slot, nodeId: nodeHostname || nodeId })}.${shortId(id)}`;
}

function sorted(all: readonly TimedSeries[], sortBy: string): readonly TimedSeries[] {
  const column = sortBy === 'cpu' ? 'cpus' : 'memoryBytes';
  const meanOf = (series: TimedSeries): number =>
    sortBy === 'name' ? 0 : (summaryOf(series[column])?.mean ?? -1);
  return all
    .map((series) => ({ series, name: nameOf(series), mean: meanOf(series) }))
    .toSorted((a, b) => b.mean - a.mean || a.name.localeCompare(b.name, 'en', { numeric: true }))
    .map(({ series }) => series);
}

const kindNames: Readonly<Record<UsageKind, string>> = {
  [UsageKind.SERVICE]: 'service',
  [UsageKind.TASK]: 'task',
  [UsageKind.NODE]: 'node',
};

/** Samples are 32-bit floats: further digits would be noise. */
const rounded = (value: number): number =>
  value >= 1e6 ? Math.round(value) : Number(value.toPrecision(6));

function jsonOf(series: TimedSeries): unknown {
  const { kind, id, serviceId, nodeId, nodeHostname, startMs, stepMs } = series;
  const columns = linesOf(series).map(({ key, values, summary }) => [
    key,
    {
      ...(summary && {
        min: rounded(summary.min),
        mean: rounded(summary.mean),
        max: rounded(summary.max),
      }),
      values: values.map((value) => (value < 0 ? null : rounded(value))),
    },
  ]);
  return {
    kind: kindNames[kind],
    id,
    name: nameOf(series),
    ...(kind === UsageKind.TASK && { serviceId, nodeId, nodeHostname }),
    ...(kind === UsageKind.SERVICE && { oomKills: sumOf(series.oomKills) }),
    startMs,
    stepMs,
    ...(Object.fromEntries(columns) as object),
  };
}

const headers = ['NAME', 'METRIC', 'MIN', 'MEAN', 'MAX'];
const sparklineWidth = { min: 12, piped: 30, max: 60 } as const;

function cellsOf({ series, metric, summary }: Line): readonly string[] {
  const figure = (value: number | undefined): string =>
    value === undefined ? '--' : metric.text(value);
  return [
    nameOf(series),
    metric.label,
    figure(summary?.min),
    figure(summary?.mean),
    figure(summary?.max),
  ];
}

/** What the other columns leave of the terminal. */
function widthFor({ terminal }: Cli, lines: readonly Line[]): number {
  if (!terminal.isTty) return sparklineWidth.piped;
  const rows = [headers, ...lines.map(cellsOf)];
  const widthOf = (column: number): number =>
    rows.reduce((widest, row) => Math.max(widest, cellWidth(row[column] ?? '')), 0);
  const free = terminal.columns - sumOf(headers.map((_, column) => widthOf(column) + columnGap));
  return Math.min(sparklineWidth.max, Math.max(sparklineWidth.min, free));
}

async function allIds(connection: Connection, areNodes: boolean): Promise<readonly string[]> {
  const all = areNodes ? await listNodes(connection) : (await listServices(connection)).services;
  return all.map(({ id }) => id);
}

function killWarnings(all: readonly TimedSeries[]): readonly string[] {
  return all.flatMap(({ name, oomKills }) => {
    const count = sumOf(oomKills);
    const times = count === 1 ? 'once' : `${count} times`;
    return count === 0
      ? []
      : [`${name} ran out of memory ${times}: see 'tsctl stats --recommend ${name}'`];
  });
}

export async function printHistory(
  cli: Cli,
  given: readonly string[],
  options: HistoryOptions,
): Promise<void> {
  const { since = '', nodes: areNodes = false, tasks: includesTasks = false } = options;
  const durationMs = durationSince(cli, since);
  const connection = await cli.connect();
  const refs = given.length > 0 ? given : await allIds(connection, areNodes);
  const history = await readHistory(connection, { refs, areNodes, includesTasks, durationMs });
  const all = sorted(history.series, options.sortBy);
  warn(cli, [...history.warnings, ...killWarnings(all)]);
  const format = formatOf(options.format, listFormats);
  if (format === 'json' || format === 'name') {
    const names = { id: nameOf, name: nameOf };
    printList(cli, options, { headers, items: all, row: () => [], ...names, json: jsonOf });
    return;
  }
  const lines = all.flatMap(linesOf);
  const width = widthFor(cli, lines);
  const units = durationMs > fineUsage.durationMs ? ['h', 'm'] : ['h', 'm', 's'];
  printList(cli, options, {
    headers: [...headers, `LAST ${durationText(durationMs, units)}`],
    fieldNames: ['Name', 'Metric', 'Min', 'Mean', 'Max', 'History'],
    items: lines,
    row: (line) => [...cellsOf(line), sparkline(line.values, width, line.metric.topMin)],
    flexible: shortTexts('NAME'),
    omissible: ['MIN'],
    id: ({ series }) => series.id,
    name: ({ series }) => nameOf(series),
    json: ({ series }) => jsonOf(series),
    fields: { ID: ({ series }) => series.id },
  });
}
