/** The figures and the sparkline of one column of a usage series, in which negative values are gaps. */

export interface Summary {
  readonly min: number;
  readonly mean: number;
  readonly max: number;
}

export const sumOf = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + Math.max(0, value), 0);

/** Undefined without a value. `weights`: how much each step counts for the mean; default equally. */
export function summaryOf(
  values: readonly number[],
  weights?: readonly number[],
): Summary | undefined {
  const known = values.filter((value) => value >= 0);
  if (known.length === 0) return undefined;
  const shares = values.map((value, at) => (value < 0 ? 0 : Math.max(0, weights?.[at] ?? 1)));
  const mean = sumOf(values.map((value, at) => value * (shares[at] ?? 0))) / (sumOf(shares) || 1);
  return { min: Math.min(...known), mean, max: Math.max(...known) };
}

const bars = '▁▂▃▄▅▆▇█';

/**
 * At most `width` cells, scaled from zero to the highest value, or to `topMin` so that noise stays flat. A cell shows the
 * highest of its steps, so that no spike is lost, and is blank if none has a value.
 */
export function sparkline(values: readonly number[], width: number, topMin = 0): string {
  const cells = Math.min(width, values.length);
  const top = Math.max(topMin, ...values) || 1;
  const startOf = (cell: number): number => Math.floor((cell * values.length) / cells);
  return Array.from({ length: cells }, (_, cell) => {
    const highest = Math.max(...values.slice(startOf(cell), startOf(cell + 1)));
    return highest < 0 ? ' ' : bars.charAt(Math.round((highest / top) * (bars.length - 1)));
  }).join('');
}
