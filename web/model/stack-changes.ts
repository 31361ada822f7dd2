/** What differs between two revisions of a stack. */
import { fieldsOf } from '#client/service-revisions';
import { shownStack } from '#client/stack/revisions';
import { PlannedField, PlannedObject, ServiceRevision, StackChangeKind } from '#proto';
import type { StackSpec } from '#proto';
import { changedFields } from '#spec/plan/field-changes';

type Fields = Readonly<Record<string, unknown>>;

function objectsOf(stack: StackSpec, type: string): ReadonlyMap<string, Fields> {
  if (type !== 'service')
    return new Map(Object.entries((shownStack(stack)[`${type}s`] ?? {}) as Record<string, Fields>));
  const revision = ServiceRevision.create();
  return new Map(stack.services.map((spec) => [spec.name, fieldsOf({ revision, spec })]));
}

/** The content of a config is not shown, and not known once the config has been removed. */
function fieldsBetween(before: Fields, after: Fields): readonly PlannedField[] {
  return changedFields(before, after).flatMap((field) => {
    if (field.path !== 'data') return field;
    const isKnown = field.before !== '' && field.after !== '';
    return isKnown ? PlannedField.create({ path: 'data' }) : [];
  });
}

export function stackChanges(before: StackSpec, after: StackSpec): PlannedObject[] {
  const { CREATED, UPDATED, REMOVED } = StackChangeKind;
  return ['service', 'network', 'volume', 'secret', 'config'].flatMap((type) => {
    const [old, next] = [objectsOf(before, type), objectsOf(after, type)];
    return [...new Set([...next.keys(), ...old.keys()])].flatMap((name) => {
      const [a, b] = [old.get(name), next.get(name)];
      if (a === undefined || b === undefined)
        return PlannedObject.create({ kind: a === undefined ? CREATED : REMOVED, type, name });
      const fields = fieldsBetween(a, b);
      return fields.length === 0 ? [] : PlannedObject.create({ kind: UPDATED, type, name, fields });
    });
  });
}
