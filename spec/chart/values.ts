/** Chart values: nested maps, which later sources override key by key. */
import { put } from './chart-functions-io.ts';

export type Values = Readonly<Record<string, unknown>>;

export const isValues = (value: unknown): value is Values =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const depthMax = 100;

/** Later values take precedence; lists are replaced, and null removes a key, including one from `base`. */
export function mergeValues(base: Values, over: Values, depth = 0): Values {
  if (depth > depthMax) throw new RangeError(`values nested deeper than ${depthMax}`);
  const merged: Record<string, unknown> = {};
  for (const key of Object.keys(base)) put(merged, key, base[key]);
  for (const key of Object.keys(over)) {
    const value = over[key];
    const old = Object.hasOwn(merged, key) ? merged[key] : undefined;
    if (value === null) delete merged[key];
    else if (isValues(value))
      put(merged, key, mergeValues(isValues(old) ? old : {}, value, depth + 1));
    else put(merged, key, value);
  }
  return merged;
}

/** Like `mergeValues`, but keeps nulls, so that they remove keys when the result is merged later. */
export function overlay(base: Values, over: Values): Values {
  const merged: Record<string, unknown> = {};
  for (const key of Object.keys(base)) put(merged, key, base[key]);
  for (const key of Object.keys(over)) {
    const value = over[key];
    const old = Object.hasOwn(merged, key) ? merged[key] : undefined;
    put(merged, key, isValues(value) && isValues(old) ? overlay(old, value) : value);
  }
  return merged;
}

/** The value at a path such as `redis.enabled`. */
export function valueAt(values: Values, path: string): unknown {
  let value: unknown = values;
  for (const key of path.split('.')) {
    if (!isValues(value) || !Object.hasOwn(value, key)) return undefined;
    value = value[key];
  }
  return value;
}

/** Builds a map that contains only `value`, at `path`. */
export function valuesWith(path: string, value: unknown): Values {
  return path.split('.').reduceRight<unknown>((inner, key) => {
    const outer: Record<string, unknown> = {};
    put(outer, key, inner);
    return outer;
  }, value) as Values;
}
