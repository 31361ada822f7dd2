/** Sprig's dictionary functions. `set`, `unset` and `merge` modify their first argument. */
import { isList, isMap, isNil, isTrue, valuesMax } from '../../template/values.ts';
import type { TemplateFunctions } from '../../template/values.ts';
import { dict, dictOrNil, has, list, printed, put, text } from './arguments.ts';
import type { Dict } from './arguments.ts';

function make(...args: readonly unknown[]): Dict {
  const result: Dict = {};
  for (let at = 0; at < args.length; at += 2)
    put(result, printed(args[at]), at + 1 < args.length ? args[at + 1] : '');
  return result;
}

const depthMax = 200;

interface Budget {
  left: number;
}

function spend(budget: Budget, depth: number): void {
  if (--budget.left < 0) throw new RangeError(`more than ${valuesMax} values`);
  if (depth > depthMax) throw new RangeError(`nested deeper than ${depthMax}`);
}

export function deepCopy(value: unknown, budget = { left: valuesMax }, depth = 0): unknown {
  spend(budget, depth);
  if (isList(value)) return Array.from(value, (item) => deepCopy(item, budget, depth + 1));
  if (!isMap(value) || value instanceof Map) return value;
  const copy: Dict = {};
  for (const key of Object.keys(value))
    put(copy, key, deepCopy((value as Dict)[key], budget, depth + 1));
  return copy;
}

const isDict = (value: unknown): value is Dict => isMap(value) && !(value instanceof Map);

/** `isOverwriting`: the source wins, also with null. Otherwise it only fills what is missing or empty, as in sprig. */
function merge(
  target: Dict,
  source: Dict,
  isOverwriting: boolean,
  budget: Budget,
  depth = 0,
): Dict {
  for (const [key, value] of Object.entries(source)) {
    spend(budget, depth);
    const old = has(target, key) ? target[key] : undefined;
    if (isDict(old) && isDict(value)) merge(old, value, isOverwriting, budget, depth + 1);
    else if (isOverwriting || (!isTrue(old) && !isNil(value))) put(target, key, value);
  }
  return target;
}

const mergeAll =
  (isOverwriting: boolean) =>
  (target: unknown, ...sources: readonly unknown[]): Dict => {
    const budget = { left: valuesMax };
    const merged = dictOrNil(target);
    for (const one of sources) merge(merged, dictOrNil(one), isOverwriting, budget);
    return merged;
  };

/** Arguments: the keys, a default, and the dictionary last. */
function dig(...args: readonly unknown[]): unknown {
  if (args.length < 3) throw new TypeError('dig needs a key, a default and a dict');
  let value: unknown = args.at(-1);
  for (const key of args.slice(0, -2).map(text)) {
    if (!isDict(value)) throw new TypeError(`dig: the value before ${key} is not a dict`);
    if (!has(value, key)) return args.at(-2);
    value = value[key];
  }
  return value;
}

function select(value: unknown, isKept: (key: string) => boolean): Dict {
  const result: Dict = {};
  for (const [key, item] of Object.entries(dictOrNil(value)))
    if (isKept(key)) put(result, key, item);
  return result;
}

const keysOf = (value: unknown): readonly string[] => Object.keys(dictOrNil(value)).toSorted();

export const dictFunctions: TemplateFunctions = {
  dict: make,
  get: (from, key) => (has(dictOrNil(from), text(key)) ? dict(from)[text(key)] : ''),
  set: (target, key, value) => {
    put(dict(target), text(key), value);
    return target;
  },
  unset: (target, key) => {
    delete dictOrNil(target)[text(key)];
    return target;
  },
  hasKey: (from, key) => has(dictOrNil(from), text(key)),
  pluck: (key, ...dicts) =>
    dicts.filter((one) => has(dictOrNil(one), text(key))).map((one) => dict(one)[text(key)]),
  dig,
  merge: mergeAll(false),
  mustMerge: mergeAll(false),
  mergeOverwrite: mergeAll(true),
  mustMergeOverwrite: mergeAll(true),
  keys: (...dicts) => dicts.flatMap(keysOf),
  pick: (value, ...keys) => {
    const kept = new Set(list(keys).map(text));
    return select(value, (key) => kept.has(key));
  },
  omit: (value, ...keys) => {
    const left = new Set(list(keys).map(text));
    return select(value, (key) => !left.has(key));
  },
  values: (value) => keysOf(value).map((key) => dict(value)[key]),
  deepCopy: (value) => deepCopy(value),
  mustDeepCopy: (value) => deepCopy(value),
};
