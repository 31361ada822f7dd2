/** Revisions of a service's spec, for `service history`, `service diff` and the dashboard. */
import { ClusterError } from '#lib';
import { ControlService, ServiceSpec, toJson } from '#proto';
import type { ContainerSpec, FileReference, ServiceRevision } from '#proto';
import { namesById } from './lists.ts';
import type { Connection } from './connection.ts';
import { withNames } from '#spec/service/settings/network-lists';
import { imageWithDigest } from '#spec/service/image-digest';

/** A revision for display: without the fields that rollbacks do not restore, and with names instead of IDs. */
export interface ShownRevision {
  readonly revision: ServiceRevision;
  readonly spec: ServiceSpec;
  /** Values that diffs of the service must not print. */
  readonly hiddenValues?: readonly string[];
}

export const numberOf = ({ revision }: ShownRevision): number => revision.info?.number ?? 1;

/** Newest first; the first one is the current spec. */
export async function listRevisions(
  connection: Connection,
  ref: string,
): Promise<readonly ShownRevision[]> {
  const { revisions, hiddenValues } = await connection.call(ControlService.listRevisions, { ref });
  const hasIds = revisions.some(
    ({ spec }) => (spec?.task?.networks.length ?? 0) + (spec?.allowFrom.length ?? 0) > 0,
  );
  const names = hasIds ? await namesById(connection) : new Map<string, string>();
  return revisions.map((revision) => ({
    revision,
    spec: shownSpec(revision, names),
    hiddenValues,
  }));
}

export function findRevision(
  revisions: readonly ShownRevision[],
  ref: string,
  number: number,
): ShownRevision {
  const found = revisions.find((one) => numberOf(one) === number);
  if (found !== undefined) return found;
  throw new ClusterError(
    'NOT_FOUND',
    `service ${ref} has no revision ${number}: it has ${revisions.map(numberOf).join(', ')}`,
  );
}

function shownSpec(
  { spec, imageDigests }: ServiceRevision,
  names: ReadonlyMap<string, string>,
): ServiceSpec {
  const { task, mode, ...rest } = withNames(spec ?? ServiceSpec.create(), names);
  const byName = (files: readonly FileReference[]): readonly FileReference[] =>
    files.map((one) => (one.name === '' ? one : { ...one, source: '' }));
  const shown = (container: ContainerSpec): ContainerSpec => ({
    ...container,
    image: imageWithDigest(container.image, imageDigests),
    secrets: byName(container.secrets),
    configs: byName(container.configs),
  });
  return {
    ...rest,
    autoscale: undefined,
    mode: mode?.kind === 'global' ? mode : undefined,
    task: task && {
      ...task,
      forceUpdate: 0,
      containers: task.containers.map(shown),
      initContainers: task.initContainers.map(shown),
    },
  };
}

type Fields = Readonly<Record<string, unknown>>;

/** The fields of the service, of its tasks, and of their first container. */
export function fieldsOf({ spec }: ShownRevision): Fields {
  const { task, ...service } = toJson(ServiceSpec, spec) as { readonly task?: Fields };
  const { containers, ...ofTask } = (task ?? {}) as { readonly containers?: readonly Fields[] };
  const [first = {}, ...others] = containers ?? [];
  return { ...service, ...ofTask, ...first, ...(others.length > 0 ? { containers: others } : {}) };
}

/** Names of the fields that differ, e.g. "image, env". */
export function changedFields(before: ShownRevision, after: ShownRevision): readonly string[] {
  const [old, next] = [fieldsOf(before), fieldsOf(after)];
  return [...new Set([...Object.keys(next), ...Object.keys(old)])].filter(
    (name) => JSON.stringify(old[name]) !== JSON.stringify(next[name]),
  );
}

/** One side of a diff. */
export const describeRevision = (one: ShownRevision): { title: string; value: unknown } => ({
  title: `revision ${numberOf(one)}`,
  value: toJson(ServiceSpec, one.spec),
});
