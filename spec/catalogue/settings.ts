/** The rows of the catalogue as front ends look them up: by flag, by the path in an error, or all of one message. */
import type { Heading } from '../service/settings/setting.ts';
import { service } from './service.ts';
import { asRow, namesIn } from './table.ts';
import type { AnyRow, Message, Names, Table } from './table.ts';
import type { Value } from './values.ts';
import { snakeCase } from './walk.ts';

/** A field of a service's spec. */
export interface Entry {
  readonly name: string;
  /** As in errors, but without positions in lists: `spec.task.containers.oom_score_adj`. */
  readonly path: string;
  readonly row: AnyRow;
  readonly heading: Heading | undefined;
  readonly parent: Entry | undefined;
}

function entriesOf({ rows = {} }: AnyRow, parent?: Entry): readonly Entry[] {
  return Object.entries(rows).flatMap(([name, row]) => {
    const path = `${parent?.path ?? 'spec'}.${snakeCase(name)}`;
    const entry = { name, path, row, heading: row.heading ?? parent?.heading, parent };
    return [entry, ...entriesOf(row, entry)];
  });
}

const entries = entriesOf(asRow(service));
const byPath = new Map(entries.map((entry) => [entry.path, entry]));

/** In the order of the catalogue. Where fields share a flag, as all containers do, it sets the first. */
export const byFlag = new Map<string, Entry>();
for (const entry of entries)
  for (const flag of namesIn(entry.row.flag)) if (!byFlag.has(flag)) byFlag.set(flag, entry);

/** The field that an error names in `details.field`, then the fields that contain it. */
export function entriesAt(field: string): readonly Entry[] {
  const steps = field.replaceAll(/\[[^\]]*\]/g, '').split('.');
  return steps.flatMap((_, at) => byPath.get(steps.slice(0, steps.length - at).join('.')) ?? []);
}

/** A field that a front end converts without code of its own, and its usual name there. */
export interface PlainField {
  readonly field: string;
  readonly name: string;
  readonly value: Value<unknown>;
}

export const plainFields = <T>(table: Table<T>, frontEnd: keyof Names): readonly PlainField[] =>
  Object.entries(asRow(table).rows ?? {}).flatMap(([field, { value, [frontEnd]: names }]) => {
    const [name] = namesIn(names);
    return name === undefined || value === undefined || value.kind === 'other'
      ? []
      : [{ field, name, value }];
  });

/** The value at a path such as `deploy.replicas` or `containers[1].name`. */
export const valueAt = (source: unknown, path: string): unknown =>
  (path.match(/[^.[\]]+/g) ?? []).reduce(
    (owner, key) => (owner as Message | undefined)?.[key],
    source,
  );

/** The label and text of each setting that has a label and differs from its default. A choice is always shown. */
export function labelledValues<T>(table: Table<T>, message: T | undefined): [string, string][] {
  const defaults = table.codec.create() as Message;
  return Object.entries(asRow(table).rows ?? {}).flatMap(([field, { label, value }]) => {
    const given = (message as Message | undefined)?.[field];
    const isShown = given !== undefined && (given !== defaults[field] || value?.kind === 'choice');
    return label !== undefined && isShown ? [[label, (value?.print ?? String)(given)]] : [];
  });
}
