/** Compares two objects field by field. */
import { PlannedField } from '#proto';

/** The result of `toJson`. */
export type Json = unknown;

const isMap = (value: Json): value is Readonly<Record<string, Json>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const textOf = (value: Json): string => (value === undefined ? '' : JSON.stringify(value));

/**
 * The fields that differ, in the order of `after`, each named by its path, e.g. `update.parallelism`. Lists are compared as
 * a whole, since their elements have no names.
 */
export function changedFields(before: Json, after: Json, path = ''): readonly PlannedField[] {
  if (textOf(before) === textOf(after)) return [];
  const isInside = isMap(after) ? before === undefined || isMap(before) : isMap(before);
  if (!isInside || (after !== undefined && !isMap(after)))
    return [PlannedField.create({ path, before: textOf(before), after: textOf(after) })];
  const [old, next] = [isMap(before) ? before : {}, isMap(after) ? after : {}];
  const names = [...new Set([...Object.keys(next), ...Object.keys(old)])];
  const inside = names.flatMap((name) =>
    changedFields(old[name], next[name], path === '' ? name : `${path}.${name}`),
  );
  // An empty map that appears or disappears.
  return inside.length > 0 || path === ''
    ? inside
    : [PlannedField.create({ path, before: textOf(before), after: textOf(after) })];
}
