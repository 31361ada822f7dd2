/** Runs the managers' checks of a stack without a cluster, and puts their errors into the words of Compose. */
import { ClusterError, UsageError } from '#lib';
import type { ServiceSpec, StackSpec } from '#proto';
import { causeAfter, faultOf } from '../catalogue/faults.ts';
import type { Fault, Rename } from '../catalogue/faults.ts';
import { valueAt } from '../catalogue/settings.ts';
import type { Entry } from '../catalogue/settings.ts';
import { namesIn } from '../catalogue/table.ts';
import { checkedStack, requireNoInnerConflict } from '../validation/index.ts';
import type { ComposeProject, ReadProject } from './index.ts';
import { AttributeError } from './problem.ts';

const kinds = ['networks', 'volumes', 'secrets', 'configs'] as const;

/** The position in the list that `entry` is, if the file's list has an item for each of the spec's. */
function positionIn(given: unknown, spec: ServiceSpec, entry: Entry, { field }: Fault): string {
  const steps = field.split('.').slice(1, entry.path.split('.').length).join('.');
  const [, list = '', position = ''] = /^(.*)(\[\d+\])$/.exec(steps) ?? [];
  const path = list.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
  return Array.isArray(given) && given.length === valueAt(spec, `${path}.length`) ? position : '';
}

/** A further container of a task is another service of the file, or one of `pre_start`. */
function ownerOf({ container }: Fault, { task }: ServiceSpec, key: string): [string, string] {
  if (container === undefined) return [key, ''];
  const one = (container.isInit ? task?.initContainers : task?.containers)?.[container.index];
  return container.isInit && one?.isSidecar === false
    ? [key, `pre_start[${container.index}]`]
    : [one?.labels['com.docker.compose.service'] ?? key, ''];
}

function serviceError(
  project: ComposeProject,
  fault: Fault,
  spec: ServiceSpec,
  serviceKey: string,
): AttributeError {
  const [key, part] = ownerOf(fault, spec, serviceKey);
  const owner = valueAt(project.services[key], part);
  // x-tessera overrides the attributes of Compose.
  const written = ({ row }: Entry): string | undefined =>
    [...namesIn(row.flag).map((flag) => `x-tessera.${flag}`), ...namesIn(row.compose)].find(
      (name) => valueAt(owner, name) !== undefined,
    );
  const rename: Rename = (flag, entry) =>
    entry && (written(entry) ?? namesIn(entry.row.compose)[0] ?? `x-tessera.${flag}`);
  const entry = fault.entries.find(written);
  const name = (entry && written(entry)) ?? '';
  const position = entry ? positionIn(valueAt(owner, name), spec, entry, fault) : '';
  const attribute = ['services', key, part, `${name}${position}`].filter(Boolean).join('.');
  return new AttributeError(attribute, `${attribute}: ${causeAfter(entry, fault, rename)}`);
}

/** Undefined unless the error is about an object that the project declares. */
function attributeError(
  project: ComposeProject,
  { services, tests }: StackSpec,
  error: ClusterError,
): AttributeError | undefined {
  const fault = faultOf(error);
  for (const key of Object.keys(project.services)) {
    const name = `${project.name}_${key.replaceAll('.', '-')}`;
    if (fault.object !== `service ${name}` && fault.object !== `test ${name}`) continue;
    const spec = [...services, ...tests].find((one) => one.name === name);
    return spec && serviceError(project, fault, spec, key);
  }
  for (const kind of kinds)
    for (const [key, { name }] of Object.entries<{ readonly name: string }>(project[kind] ?? {}))
      if (fault.object === `${kind.slice(0, -1)} ${name}`)
        return new AttributeError(`${kind}.${key}`, `${kind}.${key}: ${fault.cause}`);
  return undefined;
}

/** Throws a usage error, which has the attribute if it is about a single object. */
export function checkStack(project: ComposeProject, spec: StackSpec): void {
  try {
    requireNoInnerConflict(checkedStack(spec));
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    throw attributeError(project, spec, error) ?? new UsageError(error.message);
  }
}

/** A manager's error about a field of `spec`, with its code, and with the place in the files. Others stay as they are. */
export function locatedInProject(read: ReadProject, spec: StackSpec, error: unknown): unknown {
  if (!(error instanceof ClusterError) || error.details['field'] === undefined) return error;
  const found = attributeError(read.project, spec, error);
  if (found === undefined) return error;
  const { code, details } = error;
  return new ClusterError(code, read.errorWithLocation(found).message, { details, cause: error });
}
