/** Reads and changes the field of a spec that an entry of the catalogue stands for. */
import type { ServiceSpec } from '#proto';
import type { Entry } from '../../catalogue/settings.ts';
import type { Message } from '../../catalogue/table.ts';
import { containerOf, editCheck, editContainer, editDns, editUpdate } from '../edit.ts';

/** Of the containers, the main one. */
export function valueIn(spec: ServiceSpec, { name, path, parent }: Entry): unknown {
  if (path === 'spec.task.containers') return containerOf(spec);
  return ((parent === undefined ? spec : valueIn(spec, parent)) as Message | undefined)?.[name];
}

type Change = <T>(message: T) => T;

/** The messages that are not simply created when they are missing, by their path. */
const editors: Readonly<Record<string, (spec: ServiceSpec, change: Change) => ServiceSpec>> = {
  'spec.task.containers': editContainer,
  'spec.task.containers.health': (spec, change) => editCheck(spec, 'health', change),
  'spec.task.containers.readiness': (spec, change) => editCheck(spec, 'readiness', change),
  'spec.task.containers.startup': (spec, change) => editCheck(spec, 'startup', change),
  'spec.task.dns': editDns,
  'spec.update': (spec, change) => editUpdate(spec, 'update', change),
  'spec.rollback': (spec, change) => editUpdate(spec, 'rollback', change),
};

/** Replaces the value of a field. Undefined unsets it. */
export function edited(
  spec: ServiceSpec,
  entry: Entry,
  next: (old: unknown) => unknown,
): ServiceSpec {
  const { name, parent } = entry;
  const change = ((message: Message) => {
    const { [name]: old, ...rest } = message;
    const value = next(old);
    return value === undefined ? rest : { ...message, [name]: value };
  }) as Change;
  if (parent === undefined) return change(spec);
  return (
    editors[parent.path]?.(spec, change) ??
    edited(spec, parent, (old) => change(old ?? parent.row.codec?.create()))
  );
}
