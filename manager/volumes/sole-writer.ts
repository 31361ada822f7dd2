/** Two programs that write to the same files destroy most databases, so tasks take turns unless the user allows it. */
import { MountKind, isServed, writtenMountsOf } from '#proto';
import type { Mount, TaskSpec, Volume } from '#proto';
import type { ReadTransaction } from '../store/types.ts';

/** Whether the cluster volume with this name was declared shared. */
export type IsSharedVolume = (name: string) => boolean;

export const allowsWriters = (volume: Volume | undefined): boolean =>
  volume !== undefined && (volume.spec?.isShared === true || isServed(volume));

export const sharedVolumesIn =
  (tx: ReadTransaction): IsSharedVolume =>
  (name) =>
    allowsWriters(tx.byName('volume', name));

/** The mounts that only one task may write to at a time. For a volume per slot, only the mount can say that it is shared. */
export function unsharedMountsOf(
  spec: TaskSpec | undefined,
  isSharedVolume: IsSharedVolume = () => false,
): readonly Mount[] {
  return writtenMountsOf(spec).filter(
    ({ kind, source, isShared }) =>
      !isShared && !(kind === MountKind.CLUSTER && isSharedVolume(source)),
  );
}
