/** Usage history in the form that graphs and meters need. */
import type { GetUsageHistoryResponse } from '#proto';
import type { NodeRow } from './cluster.ts';

/** The API marks a step without a sample with -1; a graph needs null to leave a gap. */
export const withGaps = (column: readonly number[], factor = 1): (number | null)[] =>
  column.map((value) => (value < 0 ? null : value * factor));

/** The indexes of the samples without a neighbour, through which no line can be drawn. */
export function loneSamples(values: readonly (number | null)[]): number[] {
  const has = (at: number): boolean => typeof values[at] === 'number';
  return [...values.keys()].filter((at) => has(at) && !has(at - 1) && !has(at + 1));
}

/** The time of each step, in seconds. */
export const timesOf = ({ startMs, stepMs, steps }: GetUsageHistoryResponse): number[] =>
  Array.from({ length: steps }, (_, at) => (startMs + (at + 1) * stepMs) / 1000);

/** A graph has at least this many steps, so that its first samples do not fill it. */
const stepsMin = 18;

/** The step at which graphs begin. Something that is a few minutes old would be a sliver of an hour. */
export function firstStep({ steps, series }: GetUsageHistoryResponse): number {
  const first = series[0]?.memoryBytes.findIndex((value) => value >= 0) ?? 0;
  return Math.max(0, Math.min(first - 1, steps - stepsMin));
}

/** One resource of one or more nodes, in nano-CPUs or bytes. */
export interface Load {
  readonly capacity: number;
  readonly reserved: number;
  /** Undefined if no node has a sample. */
  readonly used: number | undefined;
}

export interface Loads {
  readonly cpu: Load;
  readonly memory: Load;
}

/** The latest use by node id. */
export type Use = ReadonlyMap<string, { readonly cpuNano: number; readonly memoryBytes: number }>;

export function latestUse({ series }: GetUsageHistoryResponse): Use {
  const latest = (column: readonly number[]): number | undefined =>
    column.findLast((value) => value >= 0);
  return new Map(
    series.flatMap((one) => {
      const [cpus, memoryBytes] = [latest(one.cpus), latest(one.memoryBytes)];
      if (cpus === undefined || memoryBytes === undefined) return [];
      return [[one.id, { cpuNano: cpus * 1e9, memoryBytes }] as const];
    }),
  );
}

export function loadsOf(rows: readonly NodeRow[], use: Use | undefined): Loads {
  const sum = (valueOf: (row: NodeRow) => number | undefined): number =>
    rows.reduce((total, row) => total + (valueOf(row) ?? 0), 0);
  const isSampled = rows.some(({ node }) => use?.has(node.id));
  const load = (
    field: 'cpuNano' | 'memoryBytes',
    reserved: 'reservedCpuNano' | 'reservedMemoryBytes',
  ): Load => ({
    capacity: sum(({ node }) => node.description?.resources?.[field]),
    reserved: sum(({ summary }) => summary?.[reserved]),
    used: isSampled ? sum(({ node }) => use?.get(node.id)?.[field]) : undefined,
  });
  return {
    cpu: load('cpuNano', 'reservedCpuNano'),
    memory: load('memoryBytes', 'reservedMemoryBytes'),
  };
}
