/** Converts the attributes that the catalogue describes completely. */
import { plainFields, valueAt } from '../../catalogue/settings.ts';
import type { Table } from '../../catalogue/table.ts';
import type { ServiceContext } from './context.ts';

/** Those that the service has. In the normal form, only durations and choices are still to be parsed. */
export const plainOf = <T>({ key, service }: ServiceContext, table: Table<T>): Partial<T> =>
  Object.fromEntries(
    plainFields(table, 'compose').flatMap(({ field, name, value }) => {
      const given = valueAt(service, name);
      if (typeof given !== 'string') return given === undefined ? [] : [[field, given]];
      // A duration of 0 stays set, also where its flag unsets the field.
      return [[field, value.parse(`services.${key}.${name}`, given) ?? 0]];
    }),
  ) as Partial<T>;
