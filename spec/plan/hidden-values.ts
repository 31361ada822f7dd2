/** Keeps the values of env files out of a plan, which often ends up in the log of a CI job. */
import type { ChangePlan, PlannedField } from '#proto';
import { isEnvPath, variablesIn } from './variables.ts';

/** A value this short, such as `1`, counts only as a word of its own. */
const wordLengthMax = 3;

const parsed = (json: string): unknown => (json === '' ? undefined : JSON.parse(json));
const printed = (value: unknown): string => (value === undefined ? '' : JSON.stringify(value));

const textsIn = (value: unknown): readonly string[] =>
  typeof value === 'object' && value !== null
    ? Object.values(value).flatMap(textsIn)
    : typeof value === 'string'
      ? [value]
      : [];

type IsPrivate = (text: string) => boolean;

/** The old value of such a variable is hidden too, and so is a removed one: its file no longer has it. */
function withoutVariables(field: PlannedField, isPrivate: IsPrivate): PlannedField {
  const [before, after] = [variablesIn(field.before), variablesIn(field.after)];
  const shown = (variables: ReadonlyMap<string, string>): string => {
    const list = [...variables].map(([name, value]) => {
      const [old, next] = [before.get(name), after.get(name)];
      if (next !== undefined && !isPrivate(next) && !isPrivate(old ?? ''))
        return `${name}=${value}`;
      const isChanged = variables === after && old !== undefined && old !== next;
      return `${name}=${isChanged ? '(hidden, changed)' : '(hidden)'}`;
    });
    return printed(list.length === 0 ? undefined : list);
  };
  const [old, next] = [shown(before), shown(after)];
  return { ...field, before: old, after: next };
}

function withoutValues(field: PlannedField, isPrivate: IsPrivate): PlannedField {
  const { path, before, after } = field;
  if (isEnvPath(path)) return withoutVariables(field, isPrivate);
  // Lists of services show their images anyway, and a plan without them would say little.
  if (/(?:^|\.)image$/.test(path)) return field;
  if (![before, after].flatMap((json) => textsIn(parsed(json))).some(isPrivate)) return field;
  return { ...field, before: before && '"(hidden)"', after: after && '"(hidden)"' };
}

/** `keepsVariables`: the caller hides the values of all variables itself. */
export function withHiddenValues(
  plan: ChangePlan,
  values: ReadonlySet<string>,
  { keepsVariables = false } = {},
): ChangePlan {
  if (values.size === 0) return plan;
  // Braces are escaped in variables, and a command is split into words.
  const parts = [...values].flatMap((value) => [value, value.replaceAll('{{', '{{"{{"}}')]);
  const isPrivate: IsPrivate = (text) =>
    text !== '' &&
    parts.some((value) =>
      value.length > wordLengthMax
        ? text.includes(value) || value.split(/\s+/).includes(text)
        : text === value || (value !== '' && text.split(/[^\w]+/).includes(value)),
    );
  const objects = plan.objects.map((object) => ({
    ...object,
    fields: object.fields.map((field) =>
      keepsVariables && isEnvPath(field.path) ? field : withoutValues(field, isPrivate),
    ),
  }));
  return { ...plan, objects };
}
