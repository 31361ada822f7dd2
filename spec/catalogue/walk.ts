/** What follows from the catalogue for a whole spec: its ranges, what it gives access to, and what viewers see. Pure. */
import { unknownNumbers, withoutUnknown } from '#proto';
import type { FieldInfo } from '#proto';
import { asRow, namesIn, onNode } from './table.ts';
import type { AnyRow, Message, Need, Reference, Table } from './table.ts';

function valueOf(message: Message, { name, oneof }: FieldInfo): unknown {
  return oneof === undefined ? message[name] : (message[oneof] as Message | undefined)?.[name];
}

export const snakeCase = (name: string): string =>
  name.replace(/[A-Z]/g, (one) => `_${one.toLowerCase()}`);

/** A field that is set, and the message that has it. `flag`: its own, or that of a field which contains it. */
type Visit = (row: AnyRow, value: unknown, field: string, message: Message, flag?: string) => void;

/** In the order of the fields. A field without a row, which only a skipped type check lets through, gets an empty one. */
function walk(owner: AnyRow, message: Message, at: string, visit: Visit, outer?: string): void {
  for (const info of owner.codec?.fields ?? []) {
    const value = valueOf(message, info);
    if (value === undefined) continue;
    const row = owner.rows?.[info.name] ?? {};
    const [field, flag] = [`${at}.${snakeCase(info.name)}`, namesIn(row.flag)[0] ?? outer];
    visit(row, value, field, message, flag);
    if (row.rows === undefined) continue;
    if (info.shape === 'one') walk(row, value as Message, field, visit, flag);
    else
      for (const [key, one] of Object.entries(value as Readonly<Record<string, Message>>))
        walk(row, one, `${field}[${key}]`, visit, flag);
  }
}

/** INVALID_SPEC for the first value that is outside of its range. */
export function validateRanges<T>(table: Table<T>, spec: T): void {
  walk(asRow(table), spec as Message, 'spec', (row, value, field, _, flag) =>
    row.value?.check?.(field, flag === undefined ? field : `--${flag}`, value),
  );
}

export interface Use {
  /** E.g. `spec.task.containers[0].is_privileged`. */
  readonly field: string;
  readonly access: Need | Reference;
}

/** Everything in a spec that is not harmless, in the order of its fields. */
export function usesOf<T>(table: Table<T>, spec: T | undefined): Use[] {
  const uses: Use[] = [];
  // A node with a newer version might understand them.
  const addUnknown = (field: string, message: unknown): void => {
    if (unknownNumbers(message as Message).length > 0)
      uses.push({ field, access: onNode('a setting that this manager does not know') });
  };
  if (spec === undefined) return uses;
  addUnknown('spec', spec);
  walk(asRow(table), spec as Message, 'spec', ({ set, rows }, value, field, message) => {
    const found = typeof set === 'function' ? set(value, message) : false;
    for (const access of [found].flat()) if (access !== false) uses.push({ field, access });
    if (rows === undefined) {
      if (set === undefined) uses.push({ field, access: onNode('this setting') });
    } else if (Array.isArray(value)) value.forEach((one, at) => addUnknown(`${field}[${at}]`, one));
    else addUnknown(field, value);
  });
  return uses;
}

function visible({ codec, rows }: AnyRow, message: Message): Message {
  const shown: Record<string, unknown> = { ...withoutUnknown(message) };
  for (const info of codec?.fields ?? []) {
    const { name, oneof } = info;
    const [row = {}, value] = [rows?.[name], valueOf(message, info)];
    if (value === undefined || row.see === 'viewer') continue;
    const inner = (one: unknown): unknown => row.rows && visible(row, one as Message);
    const next = row.see ? row.see(value) : Array.isArray(value) ? value.map(inner) : inner(value);
    shown[oneof ?? name] = oneof === undefined ? next : { kind: name, [name]: next };
  }
  return shown;
}

/** The spec as viewers and operators see it, without fields that this version does not know. */
export const visibleOf = <T>(table: Table<T>, spec: T): T =>
  visible(asRow(table), spec as Message) as T;
