/** Names in printed and stored data. */

/** Placeholder for strings and map keys set by users. */
export const anyText = 'x';

const typeOf = (value: unknown): string => (Array.isArray(value) ? 'list' : typeof value);

/** Properties available only in templates are not enumerable. */
const allEntries = (value: object): (readonly [string, unknown])[] =>
  Object.entries(Object.getOwnPropertyDescriptors(value)).map(([name, one]) => [name, one.value]);

/** All names in the value, with their path and type: "[].spec.name string". */
export function namesIn(value: unknown, before = ''): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => namesIn(item, `${before}[]`));
  if (typeof value !== 'object' || value === null) return [];
  const entries = value instanceof Map ? [...value] : allEntries(value);
  return entries.flatMap(([name, item]) => {
    const path = `${before}.${name === anyText ? '*' : name}`;
    // Skipped, as another variant contains its type.
    return item === null ? [] : [`${path} ${typeOf(item)}`, ...namesIn(item, path)];
  });
}
