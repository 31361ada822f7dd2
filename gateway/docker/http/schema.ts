/** Valibot schemas that read JSON as Go does. */
import * as v from 'valibot';
import { badRequest } from './errors.ts';

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Whether it is what Go sends for a field that nobody has set. */
export function isZero(value: unknown, depth = 0): boolean {
  if (typeof value !== 'object' || value === null) return !value;
  if (Array.isArray(value)) return value.length === 0;
  return depth < 8 && Object.values(value).every((one) => isZero(one, depth + 1));
}

/**
 * A Go struct: names match in any case, and every field is optional, with `null` for a missing one. Fields that Docker does
 * not have are ignored, as it does. `unsupported`: all of Docker's other fields, separated by spaces. They are refused by name
 * unless they have their zero value.
 */
export function struct<const Entries extends v.ObjectEntries>(entries: Entries, unsupported = '') {
  const names = new Map(Object.keys(entries).map((name) => [name.toLowerCase(), name]));
  const refused = new Set(unsupported.toLowerCase().match(/\w+/g));
  const normalize = (input: Record<string, unknown>): Record<string, unknown> =>
    Object.fromEntries(
      Object.entries(input).flatMap(([key, value]) => {
        const name = names.get(key.toLowerCase());
        const isIgnored = name === undefined && (isZero(value) || !refused.has(key.toLowerCase()));
        return value === null || isIgnored ? [] : [[name ?? key, value]];
      }),
    );
  return v.pipe(
    v.custom<Record<string, unknown>>(isObject, 'expected an object'),
    v.transform(normalize),
    v.partial(v.strictObject(entries)),
  );
}

export const integer = (min = 0, max = Number.MAX_SAFE_INTEGER) =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max));

export const stringMap = v.record(v.string(), v.string());

/** Errors name the field, but never its value, which may be a secret. */
export function parseWith<Schema extends v.GenericSchema>(
  schema: Schema,
  input: unknown,
): v.InferOutput<Schema> {
  const result = v.safeParse(schema, input, { abortEarly: true, message: describe });
  if (result.success) return result.output;
  const [issue] = result.issues;
  const field = v.getDotPath(issue) ?? 'the body';
  throw badRequest(
    issue.expected === 'never'
      ? `Tessera does not support the field ${field}: leave it out`
      : `invalid value for ${field}: ${issue.message}`,
  );
}

const describe = ({ expected, type }: v.BaseIssue<unknown>): string =>
  `expected ${expected ?? type}`;
