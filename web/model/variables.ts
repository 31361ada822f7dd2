/** Keeps the values of environment variables, which are often passwords, off the screen. */
import type { PlannedField } from '#proto';
import { isEnvPath, variablesIn } from '#spec/plan/variables';

function masked(json: string, earlier: string): string {
  if (json === '') return '';
  const known = variablesIn(earlier);
  const list = Array.from(variablesIn(json), ([name, value]) => {
    const isChanged = known.has(name) && known.get(name) !== value;
    return `${name}=${value === '' ? '(empty)' : isChanged ? '(hidden, changed)' : '(hidden)'}`;
  });
  return JSON.stringify(list);
}

/** Revisions have further containers as lists, with their variables inside. */
function maskedContainers(json: string, earlier: string): string {
  if (json === '') return '';
  type Containers = readonly { readonly name?: string; readonly env?: readonly string[] }[];
  const known = JSON.parse(earlier || '[]') as Containers;
  const list = (JSON.parse(json) as Containers).map((one) => {
    if (one.env === undefined) return one;
    const old = known.find(({ name }) => name === one.name)?.env ?? [];
    const env: unknown = JSON.parse(masked(JSON.stringify(one.env), JSON.stringify(old)));
    return { ...one, env };
  });
  return JSON.stringify(list);
}

/** Returns `field` itself if it has no variables. */
export function withoutVariableValues(field: PlannedField): PlannedField {
  const { path, before, after } = field;
  const hasInner = /^(?:c|initC)ontainers$/.test(path) && `${before}${after}`.includes('"env":[');
  if (!hasInner && !isEnvPath(path)) return field;
  const mask = hasInner ? maskedContainers : masked;
  return { ...field, before: mask(before, ''), after: mask(after, before) };
}

/** The variables that have a value, and would become empty. */
export function emptiedVariables({ path, before, after }: PlannedField): string[] {
  if (!isEnvPath(path)) return [];
  const next = variablesIn(after);
  return [...variablesIn(before)].flatMap(([name, value]) =>
    value !== '' && next.get(name) === '' ? name : [],
  );
}
