/** Keeps private values out of plans and of the differences between specs. */
import type { ChangePlan, PlannedField } from '#proto';
import {
  credentialsIn,
  hiddenText,
  isCredentialName,
  privateTest,
  textsIn,
  withoutCredentials,
} from './private-values.ts';
import type { IsPrivate } from './private-values.ts';
import { isEnvPath, variablesIn } from './variables.ts';

type Fields = Readonly<Record<string, unknown>>;
type Pair<T> = readonly [before: T, after: T];

const changedText = '(hidden, changed)';

function parsed(json: string): unknown {
  try {
    return json === '' ? undefined : JSON.parse(json);
  } catch {
    return json;
  }
}

const printed = (value: unknown): string => (value === undefined ? '' : JSON.stringify(value));

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

/** The old value of a private variable is hidden too. `hidesRemoved`: so is a removed one, which its file no longer has. */
function withoutVariables(
  sides: Pair<string>,
  isPrivate: IsPrivate,
  hidesRemoved: boolean,
): Pair<string> {
  const [before, after] = [variablesIn(sides[0]), variablesIn(sides[1])];
  const shown = (variables: ReadonlyMap<string, string>): string => {
    const list = [...variables].map(([name, value]) => {
      const [old, next] = [before.get(name), after.get(name)];
      const isHidden =
        (next === undefined && hidesRemoved) ||
        (value !== '' && isCredentialName(name)) ||
        [old, next].some((one) => isPrivate(one ?? ''));
      if (!isHidden) return `${name}=${value}`;
      const isChanged = variables === after && old !== undefined && old !== next;
      return `${name}=${isChanged ? changedText : hiddenText}`;
    });
    return printed(list.length === 0 ? undefined : list);
  };
  return [shown(before), shown(after)];
}

/** Their keys are the user's, and may name a credential. */
const namedMaps: ReadonlySet<string> = new Set(['labels', 'requestHeaders', 'values', 'options']);

/** The credentials that the names of variables, labels, headers and values of charts reveal. */
function namedCredentials(value: unknown, key = '', isNamed = false): readonly string[] {
  if (key === 'env' && Array.isArray(value)) return credentialsIn(variablesIn(printed(value)));
  if (typeof value === 'string') return isNamed ? credentialsIn([[key, value]]) : [];
  return Object.entries(isObject(value) ? value : {}).flatMap(([name, one]) =>
    namedCredentials(one, name, isNamed || namedMaps.has(key)),
  );
}

const credentialsOf = (fields: readonly PlannedField[]): readonly string[] =>
  fields.flatMap(({ path, before, after }) => {
    const keys = path.split('.');
    const isNamed = keys.slice(0, -1).some((key) => namedMaps.has(key));
    return [before, after].flatMap((json) => namedCredentials(parsed(json), keys.at(-1), isNamed));
  });

interface Options {
  /** The caller hides the values of all variables itself. */
  readonly keepsVariables?: boolean;
}

function hider(
  all: readonly PlannedField[],
  values: readonly string[],
  { keepsVariables = false }: Options,
): (field: PlannedField) => PlannedField {
  const isPrivate = privateTest([...values, ...credentialsOf(all)]);
  return (field) => {
    const { path, before, after } = field;
    if (isEnvPath(path)) {
      if (keepsVariables) return field;
      const [old, next] = withoutVariables([before, after], isPrivate, values.length > 0);
      return { ...field, before: old, after: next };
    }
    // Lists of services show their images anyway, and a plan without them would say little.
    if (/(?:^|\.)image$/.test(path)) return field;
    if (![before, after].flatMap((json) => textsIn(parsed(json))).some(isPrivate)) return field;
    return { ...field, before: before && printed(hiddenText), after: after && printed(hiddenText) };
  };
}

/** `values`: those that came from env files. Credentials are also recognised by their names. */
export const withHiddenFields = (
  fields: readonly PlannedField[],
  values: Iterable<string>,
  options: Options = {},
): readonly PlannedField[] => fields.map(hider(fields, [...values], options));

/** As `withHiddenFields`. */
export function withHiddenValues(
  plan: ChangePlan,
  values: Iterable<string>,
  options: Options = {},
): ChangePlan {
  const all = plan.objects.flatMap(({ fields }) => fields);
  const hide = hider(all, [...values], options);
  const objects = plan.objects.map((object) => ({ ...object, fields: object.fields.map(hide) }));
  const credentials = credentialsOf(all);
  const warnings = plan.warnings.map((text) => withoutCredentials(text, credentials));
  return { ...plan, objects, warnings };
}

/** The values of a chart are JSON in a string, of which only single ones are to be hidden. */
function withChartValues(spec: unknown): unknown {
  const { chart } = (isObject(spec) ? spec : {}) as {
    readonly chart?: { readonly values?: string };
  };
  if (!chart?.values) return spec;
  return { ...(spec as Fields), chart: { ...chart, values: parsed(chart.values) } };
}

function hidePair([a, b]: Pair<unknown>, key: string, isPrivate: IsPrivate): Pair<unknown> {
  const present = [a, b].filter((one) => one !== undefined);
  const isTexts = (one: unknown): boolean =>
    Array.isArray(one) && one.every((item) => typeof item === 'string');
  if (key === 'env' && present.every(isTexts)) {
    const [old, next] = withoutVariables([printed(a), printed(b)], isPrivate, false);
    return [parsed(old), parsed(next)];
  }
  if (present.every((one) => isObject(one) && !isTexts(one))) {
    const keys = new Set(present.flatMap((one) => Object.keys(one as Fields)));
    const of = (side: unknown, name: string): unknown => (side as Fields | undefined)?.[name];
    const pairs = new Map(
      [...keys].map((name) => [name, hidePair([of(a, name), of(b, name)], name, isPrivate)]),
    );
    const rebuilt = (side: unknown, at: 0 | 1): unknown => {
      if (!isObject(side)) return side;
      const entries = Object.keys(side).map((name) => [name, pairs.get(name)?.[at]] as const);
      return Array.isArray(side) ? entries.map(([, one]) => one) : Object.fromEntries(entries);
    };
    return [rebuilt(a, 0), rebuilt(b, 1)];
  }
  if (key === 'image' || key === 'name' || !textsIn(present).some(isPrivate)) return [a, b];
  const isChanged = a !== undefined && printed(a) !== printed(b);
  return [
    a === undefined ? a : hiddenText,
    b === undefined ? b : isChanged ? changedText : hiddenText,
  ];
}

/** Two specs in JSON, for a diff. What is private on one side is hidden on both, and still differs if it did. */
export function withHiddenSides(sides: Pair<unknown>, values: Iterable<string>): Pair<unknown> {
  const specs = [withChartValues(sides[0]), withChartValues(sides[1])] as const;
  return hidePair(specs, '', privateTest([...values, ...namedCredentials(specs)]));
}
