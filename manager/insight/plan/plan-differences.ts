/** Describes what has changed since a plan was made. Only changes that result in a different plan count. */
import { StackChangeKind } from '#proto';
import type { ChangePlan, PlannedField, PlannedObject, PlannedTask } from '#proto';

const nameOf = ({ type, name }: PlannedObject): string => `${type} ${name}`;

const valueOf = (json: string): string => (json === '' ? 'unset' : json);

function fieldDifferences(
  name: string,
  old: readonly PlannedField[],
  now: readonly PlannedField[],
): readonly string[] {
  const known = new Map(old.map((field) => [field.path, field]));
  const differences = now.flatMap((field) => {
    const before = known.get(field.path);
    known.delete(field.path);
    if (before === undefined) return [`${field.path} of ${name} is ${valueOf(field.before)} now`];
    if (before.before !== field.before)
      return [
        `${field.path} of ${name} has changed from ${valueOf(before.before)} to ${valueOf(field.before)}`,
      ];
    if (before.after !== field.after)
      return [
        `${field.path} of ${name} would become ${valueOf(field.after)}, not ${valueOf(before.after)}`,
      ];
    return [];
  });
  // Fields that the plan would have changed, but that already have the planned value.
  const done = [...known.values()].map(
    ({ path, after }) => `${path} of ${name} is already ${valueOf(after)}`,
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

/** One line per difference; empty if the plans are equivalent. It is not known why a task's node differs. */
export function planDifferences(old: ChangePlan, now: ChangePlan): readonly string[] {
  const objects = objectDifferences(old, now);
  return objects.length > 0 ? objects : taskDifferences(old, now);
}
