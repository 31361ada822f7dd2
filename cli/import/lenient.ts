/** Reads Docker's answers as its API reads requests, but leaves out and names what that would refuse or ignore. */
import * as v from 'valibot';
import { ClusterError } from '#lib';
import { RefusedField, isZero, specFromDocker } from '#gateway/docker/specs/index';
import type { DockerSpec } from '#gateway/docker/specs/index';
import type { ServiceSpec } from '#proto';
import type { Note } from './values.ts';

type Json = Readonly<Record<string, unknown>>;

/** A path without the index of a list means all its items. */
function withoutPath(value: unknown, path: readonly string[]): unknown {
  const [step = '', ...rest] = path;
  if (typeof value !== 'object' || value === null) return value;
  const inner = (one: unknown): unknown => (rest.length > 0 ? withoutPath(one, rest) : undefined);
  if (!Array.isArray(value)) return { ...value, [step]: inner((value as Json)[step]) };
  if (/^\d+$/.test(step)) return value.with(+step, inner(value[+step]));
  return value.map((one) => withoutPath(one, path)).filter((one) => !isZero(one));
}

/** FAILED_PRECONDITION if leaving it out changes nothing. */
function without<T>(json: T, path: string): T {
  const rest = JSON.stringify(withoutPath(json, path.split('.')));
  if (rest === JSON.stringify(json)) throw invalid(path);
  return JSON.parse(rest) as T;
}

const invalid = (path: string): ClusterError =>
  new ClusterError(
    'FAILED_PRECONDITION',
    `the answer has an invalid field ${path}: check that the host is a Docker daemon`,
  );

/** Without the fields and values that Tessera does not know. A wrong type is FAILED_PRECONDITION. */
export function parseKnown<T>(schema: v.GenericSchema<Json, T>, json: unknown): T {
  const result = v.safeParse(schema, json, { abortEarly: true });
  if (result.success) return result.output;
  const [issue] = result.issues;
  const path = v.getDotPath(issue) ?? '';
  if (issue.kind === 'schema' && !['picklist', 'strict_object'].includes(issue.type))
    throw invalid(path);
  return parseKnown(schema, without(json, path));
}

/** The paths of the fields that are set in `json`, and missing in `kept`. */
export function leftOut(json: unknown, kept: unknown, path = ''): readonly string[] {
  if (kept === undefined || kept === null) return isZero(json) ? [] : [path];
  if (typeof json !== 'object' || json === null) return [];
  return Object.entries(json).flatMap(([name, value]) => {
    const step = Array.isArray(json) ? `[${name}]` : path === '' ? name : `.${name}`;
    return leftOut(value, (kept as Json)[name], `${path}${step}`);
  });
}

export function supportedSpec(given: DockerSpec, note: Note): ServiceSpec {
  try {
    return specFromDocker(given);
  } catch (error) {
    if (!(error instanceof RefusedField)) throw error;
    note(`Spec.${error.path} is left out`);
    return supportedSpec(without(given, error.path), note);
  }
}
