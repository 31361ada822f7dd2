/** Tables that fit into a terminal, so that their lines do not wrap. */
import { cellWidth, columnGap, truncated } from './table.ts';

/** Shortens a string to a number of cells. */
type Shorten = (text: string, width: number) => string;

/** Columns that may be shortened, by header, in the order in which they are shortened. */
export type FlexibleColumns = Readonly<Record<string, Shorten>>;

/** Narrower columns would be unreadable. */
const widthMin = 16;

/** Keeps the end, which has the tag of an image. */
export function withoutStart(text: string, width: number): string {
  if (cellWidth(text) <= width) return text;
  let end = text;
  while (cellWidth(end) >= width) end = end.slice(1);
  return `…${end}`;
}

export interface Table {
  readonly headers: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** Drops empty trailing columns, then shortens cells, as far as needed to fit `width`. */
export function fitTable(
  { headers, rows }: Table,
  flexible: FlexibleColumns,
  width: number,
): Table {
  const contents = headers.map((_, column) =>
    Math.max(0, ...rows.map((row) => cellWidth(row[column] ?? ''))),
  );
  const widths = headers.map((header, column) =>
    Math.max(cellWidth(header), contents[column] ?? 0),
  );
  const excess = (): number =>
    widths.reduce((sum, one) => sum + one + columnGap, -columnGap) - width;
  while (excess() > 0 && contents[widths.length - 1] === 0) widths.pop();
  const shortened = Object.entries(flexible).flatMap(([header, shorten]) => {
    const column = headers.indexOf(header);
    const present = widths[column] ?? 0;
    const wanted = Math.max(widthMin, present - excess());
    if (excess() <= 0 || wanted >= present) return [];
    widths[column] = wanted;
    return [{ column, shorten, wanted }];
  });
  return {
    headers: headers.slice(0, widths.length),
    rows: rows.map((row) => {
      const cells = row.slice(0, widths.length);
      for (const { column, shorten, wanted } of shortened)
        cells[column] = shorten(cells[column] ?? '', wanted);
      return cells;
    }),
  };
}

/** Omits columns, in the order given, until the rest fit with shortened cells. */
export function omitColumns(
  table: Table,
  flexible: FlexibleColumns,
  width: number,
  [first, ...others]: readonly string[],
): Table {
  const at = first === undefined ? -1 : table.headers.indexOf(first);
  if (at < 0 || tableWidth(fitTable(table, flexible, width)) <= width) return table;
  const headers = table.headers.toSpliced(at, 1);
  const rows = table.rows.map((row) => row.toSpliced(at, 1));
  return omitColumns({ headers, rows }, flexible, width, others);
}

const tableWidth = ({ headers, rows }: Table): number =>
  headers.reduce(
    (sum, header, column) =>
      sum +
      columnGap +
      Math.max(...[header, ...rows.map((row) => row[column] ?? '')].map(cellWidth)),
    -columnGap,
  );

export const shortTexts = (...headers: readonly string[]): FlexibleColumns =>
  Object.fromEntries(headers.map((header) => [header, truncated]));
