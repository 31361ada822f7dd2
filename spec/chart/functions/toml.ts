/** Writes TOML in the layout of Helm's `toToml`. */
import { formatNumber, entriesOf, isMap, isNil } from '../../template/values.ts';

const keyOf = (key: string): string => (/^[\w-]+$/.test(key) ? key : JSON.stringify(key));

const tablesIn = (value: unknown): readonly object[] =>
  isMap(value) ? [value] : Array.isArray(value) && value.every(isMap) ? value : [];

/** TOML has no null. Tables come last, since each takes all the keys that follow it. */
const entriesIn = (table: object): readonly (readonly [string, unknown])[] =>
  entriesOf(table)
    .filter(([, value]) => !isNil(value))
    .map(([key, value]) => [keyOf(String(key)), value] as const)
    .sort(([, a], [, b]) => Math.sign(tablesIn(a).length) - Math.sign(tablesIn(b).length));

function inline(value: unknown): string {
  if (isNil(value)) throw new TypeError('TOML cannot have null in a list');
  if (Array.isArray(value)) return `[${value.map(inline).join(', ')}]`;
  if (typeof value === 'number' || typeof value === 'bigint') return formatNumber(value);
  if (!isMap(value)) return JSON.stringify(value);
  const pairs = entriesIn(value).map(([key, item]) => `${key} = ${inline(item)}`);
  return `{${pairs.join(', ')}}`;
}

function tableText(table: object, path: readonly string[]): string {
  const pad = '  '.repeat(path.length);
  const parts = entriesIn(table).map(([key, value]) => {
    const tables = tablesIn(value);
    if (tables.length === 0) return `${pad}${key} = ${inline(value)}\n`;
    const name = [...path, key].join('.');
    const head = isMap(value)
      ? `${path.length === 0 ? '\n' : ''}${pad}[${name}]\n`
      : `\n${pad}[[${name}]]\n`;
    return tables.map((one) => head + tableText(one, [...path, key])).join('');
  });
  return parts.join('');
}

/** `value` consists of plain objects, arrays and scalars. */
export const writeToml = (value: unknown): string =>
  isMap(value) ? tableText(value, []).replace(/^\n/, '') : isNil(value) ? '' : inline(value);
