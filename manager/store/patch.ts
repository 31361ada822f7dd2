import { changedUnknown, unknownFields, unknownNumbers } from '#proto';
import { definitionOf } from './tables.ts';
import type { AnyObject, TableName } from './tables.ts';

/**
 * Changed fields of an object, with their field numbers. A task is written several times before it runs, and most of
 * its bytes are the spec, which never changes.
 */
export interface Patch {
  /** Contains the id and the changed fields; others have default values. */
  readonly object: AnyObject;
  readonly changed: readonly number[];
}

type Fields = Readonly<Record<string | symbol, unknown>>;

/** A property of the table's objects; the fields of a oneof share one. */
interface Property {
  readonly name: string;
  readonly number: number;
}

const neverPatched = new Set(['id', 'meta']);
const known = new Map<TableName, readonly Property[]>();

/** Properties that can change: not the id, nor `meta`, which each member sets itself. */
function propertiesOf(table: TableName): readonly Property[] {
  const current = known.get(table);
  if (current !== undefined) return current;
  const byName = new Map<string, Property>();
  for (const field of definitionOf(table).codec.fields) {
    const name = field.oneof ?? field.name;
    if (!neverPatched.has(name) && !byName.has(name))
      byName.set(name, { name, number: field.number });
  }
  const properties = [...byName.values()];
  known.set(table, properties);
  return properties;
}

/**
 * The difference between two versions of an object. Transactions reuse unchanged parts, so
 * comparing references is enough; parts that are equal but not identical count as changed.
 */
export function patchOf(table: TableName, before: AnyObject, object: AnyObject): Patch {
  const was = before as unknown as Fields;
  const is = object as unknown as Fields;
  const fields: Record<string | symbol, unknown> = { id: object.id };
  const changed: number[] = [];
  for (const { name, number } of propertiesOf(table)) {
    if (Object.is(was[name], is[name])) continue;
    fields[name] = is[name];
    changed.push(number);
  }
  if (was[unknownFields] !== is[unknownFields]) {
    fields[unknownFields] = is[unknownFields];
    changed.push(...new Set([...unknownNumbers(before), ...unknownNumbers(object)]));
  }
  return { object: definitionOf(table).codec.create(fields), changed };
}

/** Returns `before` with the patch applied. */
export function patched(table: TableName, before: AnyObject, patch: Patch): AnyObject {
  const from = patch.object as unknown as Fields;
  const next: Record<string | symbol, unknown> = { ...before };
  for (const { name, number } of propertiesOf(table))
    if (patch.changed.includes(number)) next[name] = from[name];
  if (unknownFields in before || unknownFields in patch.object)
    next[unknownFields] = changedUnknown(before, patch.object, patch.changed);
  return next as unknown as AnyObject;
}
