/** The cluster volumes that a task mounts. Their names may be templates, e.g. `data-{{.Task.Slot}}`. */
import {
  CopyPhase,
  MirrorPhase,
  MountKind,
  NodeState,
  VolumeOperationKind,
} from './gen/tessera.ts';
import type { HeldCopy, Mount, Node, TaskSpec, Volume } from './gen/tessera.ts';
import type { VolumeDisk, VolumeMirror, VolumeStorage } from './gen/tessera.ts';

const none: readonly Mount[] = [];
const besideData: ReadonlySet<CopyPhase> = new Set([
  CopyPhase.SET_ASIDE,
  CopyPhase.STANDBY,
  CopyPhase.MIRROR,
]);

/** The mounts with type=cluster of all containers. */
export function clusterMountsOf(spec: TaskSpec | undefined): readonly Mount[] {
  if (spec === undefined) return none;
  let found: Mount[] | undefined;
  for (const containers of [spec.containers, spec.initContainers])
    for (const { mounts } of containers)
      for (const mount of mounts) if (mount.kind === MountKind.CLUSTER) (found ??= []).push(mount);
  return found ?? none;
}

/** Whether the node has the volume's data. After a cluster restore, until that is located, any complete copy may be it. */
export function mayHaveData({ id, nodeId, search }: Volume, node: Node): boolean {
  if (search === undefined) return nodeId === node.id;
  const isCandidate = node.description?.volumeReport?.copies.some(
    ({ volumeId, phase, epoch }) =>
      volumeId === id && (phase === CopyPhase.STANDBY ? epoch > 0 : phase !== CopyPhase.RECEIVING),
  );
  return isCandidate ?? true;
}

/** What the node has in the volume's `_data`, according to its report. */
export function heldCopy({ id }: Volume, node: Node | undefined): HeldCopy | undefined {
  return node?.description?.volumeReport?.copies.find(
    ({ volumeId, phase }) => volumeId === id && !besideData.has(phase),
  );
}

/** The node's copy of a mirror of the volume, according to its report. */
export function mirrorCopy({ id }: Volume, node: Node | undefined): HeldCopy | undefined {
  return node?.description?.volumeReport?.copies.find(
    ({ volumeId, phase }) => volumeId === id && phase === CopyPhase.MIRROR,
  );
}

/** Whether new tasks mount the volume by NFS, on any node. A folder has to get its disk first. */
export const isServed = ({ spec, nodeId, disk }: Volume): boolean =>
  spec?.storage?.access === 'many' && (nodeId === '' || disk !== undefined);

export const wantsTwoCopies = ({ spec }: Volume): boolean => spec?.storage?.copies === 2;

/** Whether the secondary has every acknowledged write, as far as the managers know. */
export function hasTwoCopies({ mirror }: Volume): boolean {
  if (mirror?.phase !== MirrorPhase.PAIRED) return false;
  return mirror.primaryAttachment !== '' && mirror.secondaryAttachment !== '';
}

/** Whether the primary's copy has lost its proof of being current. */
export const maySecondaryBeNewer = ({ phase, primaryAttachment }: VolumeMirror): boolean =>
  phase !== MirrorPhase.ALONE && phase !== MirrorPhase.ARMING && primaryAttachment === '';

/** The snapshots of the volume that the node has received, according to its report. */
export function standbyCopy({ id }: Volume, node: Node | undefined): HeldCopy | undefined {
  return node?.description?.volumeReport?.copies.find(
    ({ volumeId, phase }) => volumeId === id && phase === CopyPhase.STANDBY,
  );
}

/** The disk that these settings ask for; undefined = a folder. */
export function diskOf(storage: VolumeStorage): VolumeDisk;
export function diskOf(storage: VolumeStorage | undefined): VolumeDisk | undefined;
export function diskOf(storage: VolumeStorage | undefined): VolumeDisk | undefined {
  return storage && { sizeBytes: storage.sizeBytes, filesystem: storage.filesystem || 'btrfs' };
}

/** A disk that a node is to make, and whether the node needs DRBD or NFS for it. */
export type NeededDisk = VolumeDisk & { readonly isMirrored?: true; readonly isServed?: true };

export const neededDisk = (disk: VolumeDisk, storage: VolumeStorage | undefined): NeededDisk => ({
  ...disk,
  ...(storage?.copies === 2 && { isMirrored: true }),
  ...(storage?.access === 'many' && { isServed: true }),
});

export const hasSnapshots = ({ disk }: { readonly disk?: VolumeDisk | undefined }): boolean =>
  disk?.filesystem === 'btrfs';

/** Whether the volume's node reports that it has the data. */
export function isPresent(volume: Volume, node: Node | undefined): boolean {
  const held = heldCopy(volume, node);
  if (held === undefined || held.phase === CopyPhase.RECEIVING) return false;
  return held.epoch === 0 || held.epoch >= volume.sinceEpoch;
}

/** Whether the volume's node is ready and reports that it lacks the data. The report may be a moment old. */
export function isMissing(volume: Volume, node: Node | undefined): boolean {
  const { kind } = volume.operation ?? {};
  if (kind === VolumeOperationKind.CLONE || kind === VolumeOperationKind.USE_STANDBY) return false;
  if (volume.isFresh || node?.status?.state !== NodeState.READY) return false;
  // A secondary that has just become the primary.
  if (volume.mirror !== undefined && mirrorCopy(volume, node) !== undefined) return false;
  return node.description?.volumeReport !== undefined && !isPresent(volume, node);
}

/** Whether the tasks of the service mount different volumes. */
export function hasVolumePerSlot(spec: TaskSpec | undefined): boolean {
  return clusterMountsOf(spec).some(({ source }) => source.includes('{{'));
}
