/** Reports the fields that the conversion has not read, as the support tables say. */
import type { UsageError } from '#lib';
import { nearest } from '../../suggest.ts';
import type { Support, SupportTable, SupportTables } from '../support.ts';
import type { Field } from './field.ts';

/** Nothing but empty maps, lists and strings. */
const isBlank = (field: Field): boolean =>
  field.isEmpty ||
  (field.node?.kind === 'map' && field.entries().every(([, value]) => isBlank(value)));

const childrenOf = (field: Field): readonly Field[] =>
  field.node?.kind === 'list' ? field.items() : field.entries().map(([, value]) => value);

function unknown(field: Field, table: SupportTable, path: string): UsageError {
  const above = path.slice(0, path.lastIndexOf('.') + 1);
  const siblings = Object.keys(table).flatMap((row) =>
    row.startsWith(above) ? (/^[^.[]+/.exec(row.slice(above.length)) ?? []) : [],
  );
  const name = path.slice(above.length);
  const meant = siblings.includes(name) ? undefined : nearest(name.slice(0, 100), siblings);
  return field.problem(
    meant === undefined
      ? 'this field is unknown or not supported: remove it'
      : `unknown field: did you mean ${meant}?`,
  );
}

function applyRow(field: Field, { level, note, except = [] }: Support): readonly UsageError[] {
  if (level === 'no effect') return [];
  if (field.node?.kind === 'scalar' && except.includes(field.node.text)) return [];
  if (level === 'refused') return [field.problem(`not supported: ${note}`)];
  field.note(`ignored: ${note}`);
  return [];
}

/** Makes the notes, and returns the refusals. */
export function checkUnread(field: Field, tables: SupportTables): readonly UsageError[] {
  if (field.isRead || field.isEmpty) return [];
  const [name, path] = field.row;
  const table = tables[name] ?? {};
  const row = Object.hasOwn(table, path) ? table[path] : undefined;
  if (row !== undefined && row.level !== 'yes' && row.level !== 'translated')
    return isBlank(field) ? [] : applyRow(field, row);
  const hasRows = (): boolean =>
    Object.keys(table).some((one) => one.startsWith(`${path}.`) || one.startsWith(`${path}[`));
  if (field.node?.kind !== 'scalar' && (field.isOpened || path === '' || hasRows()))
    return childrenOf(field).flatMap((child) => checkUnread(child, tables));
  return isBlank(field) ? [] : [unknown(field, table, path)];
}
