/** Converts the settings of a container that the catalogue describes completely. Pure. */
import type { ContainerSpec } from '#proto';
import { container } from '#spec/catalogue/container';
import { plainFields, valueAt } from '#spec/catalogue/settings';
import type { PlainField } from '#spec/catalogue/settings';
import { msOf, nanosecondsOf } from './names.ts';

const below = (struct: string, fields: readonly PlainField[]): readonly PlainField[] =>
  fields
    .filter(({ name }) => name.startsWith(`${struct}.`))
    .map((one) => ({ ...one, name: one.name.slice(struct.length + 1) }));

/** By Docker's struct that has them. */
const structs = {
  ContainerSpec: below('ContainerSpec', plainFields(container, 'docker')),
  HostConfig: below('HostConfig', plainFields(container, 'dockerRun')),
};

/** Go sends zero values for what nobody has set. Only a duration of 0 is a choice. */
export const plainFromDocker = (
  struct: keyof typeof structs,
  given: object,
): Partial<ContainerSpec> =>
  Object.fromEntries(
    structs[struct].flatMap(({ field, name, value: { kind } }) => {
      const value = valueAt(given, name);
      if (kind === 'duration' && typeof value === 'number') return [[field, msOf(value)]];
      return value ? [[field, value]] : [];
    }),
  );

/** Without zero values. */
export const plainToDocker = (struct: keyof typeof structs, spec: ContainerSpec): object =>
  Object.fromEntries(
    structs[struct].flatMap(({ field, name, value: { kind } }) => {
      const value = valueAt(spec, field);
      if (kind === 'duration' && typeof value === 'number') return [[name, nanosecondsOf(value)]];
      return value ? [[name, value]] : [];
    }),
  );
