/** Filtering and sorting the rows of a table. */
import { compareNames } from './format.ts';

/** Whether `text` has every word of the filter, in any case and order. */
export function matches(filter: string, text: string): boolean {
  const lower = text.toLowerCase();
  return filter
    .toLowerCase()
    .split(/\s+/)
    .every((word) => lower.includes(word));
}

/** Rows with equal values keep their order. */
export function sortedBy<Row>(
  rows: readonly Row[],
  valueOf: (row: Row) => string | number,
  isDescending = false,
): Row[] {
  const sign = isDescending ? -1 : 1;
  return rows
    .map((row) => ({ row, value: valueOf(row) }))
    .sort(({ value: a }, { value: b }) =>
      typeof a === 'number' && typeof b === 'number'
        ? sign * (a - b)
        : sign * compareNames(String(a), String(b)),
    )
    .map(({ row }) => row);
}
