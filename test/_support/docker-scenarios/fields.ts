/** Selects what a scenario notes of an answer. */
import type { Observations } from './scenario.ts';

/** The value at a path such as `State.Health.Log.0`. */
export const at = (value: unknown, path: string): unknown =>
  path.split('.').reduce((inner, name) => (inner as Observations | undefined)?.[name], value);

/** The values at these paths, which are separated by spaces. A missing one stays missing. */
export const pick = (value: unknown, paths: string): Observations =>
  Object.fromEntries(paths.split(' ').map((path) => [path, at(value, path)]));

/** All but these fields. */
export const omit = (value: unknown, names: string): Observations =>
  Object.fromEntries(
    Object.entries(value ?? {}).filter(([name]) => !names.split(' ').includes(name)),
  );

/** With `null` for each empty list and object: dockerd returns either, depending on what the client has sent. */
export function lean(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Object.keys(value).length === 0) return null;
  if (Array.isArray(value)) return value.map(lean);
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, lean(one)]));
}

export const filters = (values: Readonly<Record<string, readonly string[]>>): string =>
  `filters=${encodeURIComponent(JSON.stringify(values))}`;
