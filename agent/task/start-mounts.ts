/** The parts of a container's mounts that are prepared right before it starts, when earlier containers have written their files. */
import { ClusterError } from '#lib';
import { MountKind, filesOf, isContent } from '#proto';
import type { ContainerSpec, Mount } from '#proto';
import type { TaskHost } from './task-host.ts';
import type { TaskRecord } from './task-record.ts';
import { containersOf } from './task-spec.ts';

interface MountPoint {
  /** The read-only scratch mount in which it lies. */
  readonly outer: Mount;
  /** Relative to that mount. */
  readonly path: string;
  /** Undefined for a secret or config. */
  readonly inner: Mount | undefined;
}

const cleanPath = (path: string): string => path.replaceAll(/\/\.?(?=\/|$)/g, '');

/** Mount points that the OCI runtime cannot create. Pure. */
function readOnlyMountPoints(spec: ContainerSpec): readonly MountPoint[] {
  const deepestFirst = spec.mounts.toSorted(
    (a, b) => cleanPath(b.target).length - cleanPath(a.target).length,
  );
  const files = filesOf(spec).filter((file) => !isContent(spec, file));
  return [
    ...spec.mounts.map((inner) => ({ target: cleanPath(inner.target), inner })),
    ...files.map(({ path }) => ({ target: cleanPath(path), inner: undefined })),
  ].flatMap(({ target, inner }) => {
    const outer = deepestFirst.find((one) => target.startsWith(`${cleanPath(one.target)}/`));
    if (outer?.kind !== MountKind.SCRATCH || !outer.isReadOnly) return [];
    return [{ outer, inner, path: target.slice(cleanPath(outer.target).length + 1) }];
  });
}

/** Idempotent. INVALID_SPEC for a symbolic link in a subpath. */
export async function prepareStartMounts(
  { files }: TaskHost,
  record: TaskRecord,
  containerName: string,
): Promise<void> {
  const { resolvedTask: task } = record;
  const spec = containersOf(task).find(({ name }) => name === containerName)?.spec;
  if (spec === undefined || spec.mounts.length === 0) return;
  const keyOf = ({ target }: Mount): string => `${containerName}/${target}`;
  const prepared = (paths: ReadonlyMap<string, string>, mount: Mount): string => {
    const path = paths.get(keyOf(mount));
    if (path !== undefined) return path;
    throw new ClusterError('INTERNAL', `volume for ${mount.target} was not prepared`);
  };
  for (const mount of spec.mounts)
    if (mount.subpath !== '') {
      const root = prepared(record.subpathRoots, mount);
      await files.mounts.pin(task.id, keyOf(mount), { root, path: mount.subpath });
    }
  for (const { outer, inner, path } of readOnlyMountPoints(spec)) {
    const isFile = inner === undefined || (await files.isFile(prepared(record.volumes, inner)));
    await files.mounts.createMountPoint({ root: prepared(record.volumes, outer), path }, isFile);
  }
}
