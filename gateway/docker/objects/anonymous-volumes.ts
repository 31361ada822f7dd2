/** The anonymous volumes of containers are local volumes whose names have 64 hexadecimal digits. */
import { hasCode } from '#lib';
import { ControlService, containerIdOf } from '#proto';
import { listContainers } from '../containers/find.ts';
import { mountsOf } from '../containers/container.ts';
import { unlessRefused } from '../http/errors.ts';
import type { DockerRequest } from '../http/route.ts';
import { afterRemovals } from './after-removals.ts';

export const isAnonymousName = (name: string): boolean => /^[0-9a-f]{64}$/.test(name);

/** The name of the container that owns each. */
export async function anonymousVolumeOwners(
  request: DockerRequest,
): Promise<ReadonlyMap<string, string>> {
  const containers = await listContainers(request);
  return new Map(
    containers.flatMap(({ anonymousVolumes, name }) =>
      [...anonymousVolumes.values()].map((volume) => [volume, name] as const),
    ),
  );
}

/** Those that a container or a service mounts stay. Returns the names of the others. */
export async function removeAnonymousVolumes(
  request: DockerRequest,
  names: readonly string[],
): Promise<readonly string[]> {
  if (names.length === 0) return [];
  const mounts = (await listContainers(request)).flatMap(mountsOf);
  const used = new Set(mounts.map(({ source }) => source));
  const removed: string[] = [];
  for (const name of names.filter((one) => !used.has(one)))
    try {
      const removal = afterRemovals(
        request,
        ({ id }) => name.endsWith(containerIdOf(id).slice(0, 33)),
        () => request.connection.call(ControlService.removeLocalVolume, { name }),
      );
      if (await unlessRefused(removal)) removed.push(name);
    } catch (error) {
      if (!hasCode(error, 'FAILED_PRECONDITION') && !hasCode(error, 'NOT_FOUND')) throw error;
    }
  return removed;
}
