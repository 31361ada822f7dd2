/** Describes what has changed since a plan was made. Only changes that result in a different plan count. */
import { StackChangeKind } from '#proto';
import type { ChangePlan, PlannedField, PlannedObject, PlannedTask } from '#proto';
import { isEnvPath, variablesIn } from '#spec/plan/variables';

const nameOf = ({ type, name }: PlannedObject): string => `${type} ${name}`;

const valueOf = (json: string): string => (json === '' ? 'unset' : json);

/** Any other text, such as a command, may contain a password, which the client hides when it shows the plan. */
const mayShow = (path: string, ...values: readonly string[]): boolean =>
  /(?:^|\.)image$/.test(path) || values.every((json) => !json.includes('"'));

/** As in " (DB_PASSWORD, LEVEL)": the variables that differ. Empty for other fields. */
function namesOf(path: string, a: string, b: string): string {
  if (!isEnvPath(path)) return '';
  const [old, next] = [variablesIn(a), variablesIn(b)];
  const names = [...new Set([...old.keys(), ...next.keys()])].filter(
    (name) => old.get(name) !== next.get(name),
  );
  return names.length === 0 ? '' : ` (${names.join(', ')})`;
}

/** `old`: the field in the earlier plan, if that had it. */
function fieldDifference(
  name: string,
  old: PlannedField | undefined,
  { path, before, after }: PlannedField,
): readonly string[] {
  const field = `${path} of ${name}`;
  if (old === undefined)
    return mayShow(path, before)
      ? [`${field} is ${valueOf(before)} now`]
      : [`${field} has changed${namesOf(path, after, before)}`];
  if (old.before !== before)
    return mayShow(path, old.before, before)
      ? [`${field} has changed from ${valueOf(old.before)} to ${valueOf(before)}`]
      : [`${field} has changed${namesOf(path, old.before, before)}`];
  if (old.after === after) return [];
  return mayShow(path, old.after, after)
    ? [`${field} would become ${valueOf(after)}, not ${valueOf(old.after)}`]
    : [`${field} would get another value${namesOf(path, old.after, after)}`];
}

function fieldDifferences(
  name: string,
  old: readonly PlannedField[],
  now: readonly PlannedField[],
): readonly string[] {
  const known = new Map(old.map((field) => [field.path, field]));
  const differences = now.flatMap((field) => {
    const before = known.get(field.path);
    known.delete(field.path);
    return fieldDifference(name, before, field);
  });
  // Fields that the plan would have changed, but that already have the planned value.
  const done = [...known.values()].map(
    ({ path, after }) =>
      `${path} of ${name} is already ${mayShow(path, after) ? valueOf(after) : 'as planned'}`,
  );
  return [...differences, ...done];
}

function objectDifferences(old: ChangePlan, now: ChangePlan): readonly string[] {
  const known = new Map(old.objects.map((object) => [nameOf(object), object]));
  const differences = now.objects.flatMap((object) => {
    const name = nameOf(object);
    const before = known.get(name);
    known.delete(name);
    if (before === undefined) return [`${name} has changed`];
    if (before.kind !== object.kind)
      return [`${name} ${before.kind === StackChangeKind.CREATED ? 'exists now' : 'has changed'}`];
    return fieldDifferences(name, before.fields, object.fields);
  });
  return [...differences, ...[...known.keys()].map((name) => `${name} already matches the plan`)];
}

/** What would happen to a task, in words. */
function outcomeOf({ fromHostname, toHostname, isOpen }: PlannedTask): string {
  if (isOpen) return 'be replaced';
  if (toHostname !== '') return `run on ${toHostname}`;
  return fromHostname === '' ? 'find no node' : 'stop';
}

function taskDifferences(old: ChangePlan, now: ChangePlan): readonly string[] {
  const known = new Map(old.tasks.map((task) => [task.name, task]));
  const differences = now.tasks.flatMap((task) => {
    const before = known.get(task.name);
    known.delete(task.name);
    const outcome = outcomeOf(task);
    if (before === undefined) return [`${task.name} would ${outcome}`];
    if (before.kind === task.kind && outcomeOf(before) === outcome) return [];
    return [`${task.name} would ${outcome} now, not ${outcomeOf(before)}`];
  });
  return [...differences, ...[...known.keys()].map((name) => `${name} would no longer change`)];
}

/**
 * One line per difference; empty if the plans are equivalent. It is not known why a task's node differs. `isUndo`: the
 * change restores whatever came before the last one, so the plans may differ in their goal, and say nothing of the present.
 */
export function planDifferences(
  old: ChangePlan,
  now: ChangePlan,
  isUndo = false,
): readonly string[] {
  const objects = objectDifferences(old, now);
  if (isUndo && objects.length > 0) return ['the rollback would now make different changes'];
  return objects.length > 0 ? objects : taskDifferences(old, now);
}
