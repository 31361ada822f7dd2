/** Output of every `ls` and `ps`: a table, JSON, names, IDs or a template. */
import type { Cli } from '../cli.ts';
import { formatOf } from './format.ts';
import type { OutputTemplate } from './format.ts';
import { fitTable, omitColumns } from './fit-table.ts';
import type { FlexibleColumns } from './fit-table.ts';
import { renderTable } from './table.ts';
import { printData } from './safe-terminal.ts';

export const listFormats = ['table', 'json', 'name'] as const;

export interface ListOptions {
  readonly format?: string;
  readonly quiet?: boolean;
  /** False: never truncate cells, even in a terminal. */
  readonly trunc?: boolean;
}

export interface Listing<T> {
  /** Templates have a field for each column: "MANAGER STATUS" is `.ManagerStatus`, "NETWORK ID" is `.ID`. */
  readonly headers: readonly string[];
  /** Template field names, if they cannot be derived from the headers. */
  readonly fieldNames?: readonly string[];
  readonly items: readonly T[];
  readonly row: (item: T) => readonly string[];
  /** Columns that are shortened if the table is wider than the terminal. */
  readonly flexible?: FlexibleColumns;
  /** Columns that are omitted, in this order, if that is not enough. */
  readonly omissible?: readonly string[];
  /** Printed by `--quiet`. */
  readonly id: (item: T) => string;
  readonly name: (item: T) => string;
  /** An element of the array that `--format json` prints. */
  readonly json: (item: T) => unknown;
  /** Additional or overridden fields for templates. */
  readonly fields?: Readonly<Record<string, (item: T) => unknown>>;
}

/** "ManagerStatus" from "MANAGER STATUS". */
function fieldName(head: string): string {
  if (/(?:^| )ID$/.test(head)) return 'ID';
  const words = head.split(' ');
  return words
    .map((word) => (/^(?:VNI|CPU|IP)$/.test(word) ? word : word[0] + word.slice(1).toLowerCase()))
    .join('');
}

/** "CREATED AT" from "CreatedAt". */
const headerOf = (field: string): string =>
  field.replace(/(?<=[a-z])(?=[A-Z])/g, ' ').toUpperCase();

function printByTemplate<T>(cli: Cli, template: OutputTemplate, listing: Listing<T>): void {
  const { items, row, fields = {} } = listing;
  const names = listing.fieldNames ?? listing.headers.map(fieldName);
  const headers = Object.fromEntries([
    ...Object.keys(fields).map((name) => [name, headerOf(name)] as const),
    ...names.map((name, at) => [name, listing.headers[at] ?? ''] as const),
  ]);
  const values = items.map((item) => {
    const cells = row(item);
    const columns = names.map((name, at) => [name, cells[at] ?? ''] as const);
    const others = Object.entries(fields).map(([name, read]) => [name, read(item)] as const);
    return Object.fromEntries(
      [...new Map<string, unknown>([...columns, ...others])].sort(([a], [b]) => (a < b ? -1 : 1)),
    );
  });
  printData(cli.terminal, template.render(values, headers));
}

function printTable<T>(cli: Cli, { trunc = true }: ListOptions, listing: Listing<T>): void {
  const { headers, items, row, flexible, omissible = [] } = listing;
  const whole = { headers, rows: items.map(row) };
  const { isTty, columns } = cli.terminal;
  const isFitted = isTty && trunc && flexible !== undefined;
  const table = isFitted
    ? fitTable(omitColumns(whole, flexible, columns, omissible), flexible, columns)
    : whole;
  cli.terminal.out(renderTable(table.headers, table.rows));
}

export function printList<T>(cli: Cli, options: ListOptions, listing: Listing<T>): void {
  const format = formatOf(options.format, listFormats);
  const lines = (text: (item: T) => string): string =>
    listing.items.map((item) => `${text(item)}\n`).join('');
  if (options.quiet === true) cli.terminal.out(lines(listing.id));
  else if (format === 'json')
    cli.terminal.out(`${JSON.stringify(listing.items.map(listing.json), undefined, 2)}
`);
  else if (format === 'name') cli.terminal.out(lines(listing.name));
  else if (format === 'table') printTable(cli, options, listing);
  else printByTemplate(cli, format, listing);
}
