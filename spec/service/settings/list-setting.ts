import { ClusterError, assert } from '#lib';
import type { ServiceSpec } from '#proto';
import { byFlag } from '../../catalogue/settings.ts';
import { edited, valueIn } from './field.ts';
import type { NameOf } from './setting.ts';

/** The environment of the caller. */
export type Env = Readonly<Record<string, string | undefined>>;

/** A field with many values. An update changes it through NAME-add and NAME-rm. */
export interface ListSetting {
  readonly name: string;
  readonly add: (
    spec: ServiceSpec,
    texts: readonly string[],
    flag: string,
    env: Env,
    nameOf: NameOf,
  ) => ServiceSpec;
  /** The existing entries, in the form that -rm accepts. */
  readonly keys: (spec: ServiceSpec) => readonly string[];
  /** Removes the entries that `texts` name; others are ignored. */
  readonly remove: (
    spec: ServiceSpec,
    texts: readonly string[],
    flag: string,
    nameOf: NameOf,
  ) => ServiceSpec;
}

/** Items of `added` replace those with the same key in place. The others are appended. */
export function merged<T>(
  present: readonly T[],
  added: readonly T[],
  keyOf: (item: T) => string,
): T[] {
  const items = new Map(present.map((item) => [keyOf(item), item]));
  for (const item of added) items.set(keyOf(item), item);
  return [...items.values()];
}

interface Items<T, Field> {
  readonly parse: (flag: string, text: string, env: Env) => T;
  /** Items with the same id replace each other. */
  readonly id: (item: T) => string;
  /** The item in the form that -rm accepts. Default: its id. */
  readonly key?: (item: T) => string;
  /** Which items a text of -rm removes. Default: those with that key. */
  readonly named?: (flag: string, text: string) => (item: T) => boolean;
  /** For a field that is not simply the list of its items. */
  readonly read?: (field: Field | undefined) => readonly T[];
  readonly write?: (items: readonly T[]) => Field | undefined;
}

/** The list in the field that has this flag in the catalogue. */
export function itemList<T, Field = readonly T[]>(
  name: string,
  items: Items<T, Field>,
): ListSetting {
  const { parse, id, key = id, named = (_, text) => (item) => key(item) === text } = items;
  const { read = (field) => (field ?? []) as readonly T[], write = (list) => list as Field } =
    items;
  const entry = byFlag.get(name);
  assert(entry !== undefined, `the catalogue has no field with the flag ${name}`);
  const change = (spec: ServiceSpec, next: (list: readonly T[]) => readonly T[]): ServiceSpec =>
    edited(spec, entry, (field) => write(next(read(field as Field))));
  return {
    name,
    add(spec, texts, flag, env) {
      const added = texts.map((text) => parse(flag, text, env));
      return change(spec, (list) => merged(list, added, id));
    },
    keys: (spec) => read(valueIn(spec, entry) as Field).map((item) => key(item)),
    remove(spec, texts, flag) {
      const tests = texts.map((text) => named(flag, text));
      return change(spec, (list) => list.filter((item) => !tests.some((isGone) => isGone(item))));
    },
  };
}

/** A list of strings that are their own keys. */
export const textList = (name: string, parse = (_: string, text: string) => text): ListSetting =>
  itemList(name, { parse, id: (text) => text });

/** A map, whose entries are written as KEY=VALUE. */
export const pairList = <V>(
  name: string,
  parse: (flag: string, text: string) => readonly [string, V],
): ListSetting =>
  itemList<readonly [string, V], Readonly<Record<string, V>>>(name, {
    parse,
    id: ([key]) => key,
    read: (pairs) => Object.entries(pairs ?? {}),
    write: Object.fromEntries,
  });

/** Maximum number of existing entries to list in an error. */
const shownMax = 20;

/** The error for a name that is not among `keys`; it lists those that are. */
export function notAmong(
  flag: string,
  text: string,
  owner: string,
  keys: readonly string[],
): ClusterError {
  const more = keys.length > shownMax ? ` and ${keys.length - shownMax} more` : '';
  const existing =
    keys.length === 0 ? 'it has none' : `it has ${keys.slice(0, shownMax).join(', ')}${more}`;
  return new ClusterError('NOT_FOUND', `${flag} '${text}' not found in ${owner}: ${existing}`);
}

/** Removes the entry that `text` names. NOT_FOUND if it does not exist. */
export function removeKnown(
  list: ListSetting,
  spec: ServiceSpec,
  text: string,
  nameOf: NameOf,
): ServiceSpec {
  const flag = nameOf(`${list.name}-rm`);
  const changed = list.remove(spec, [text], flag, nameOf);
  const keys = list.keys(spec);
  if (list.keys(changed).length < keys.length) return changed;
  throw notAmong(flag, text, `service ${spec.name}`, keys);
}
