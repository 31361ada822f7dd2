/** Pins a task's volumes to its node, in the transaction that assigns the task. */
import { newId } from '#lib';
import type { Ms, Random } from '#lib';
import { StackState, TaskVolume, Volume, VolumeSpec } from '#proto';
import { clusterMountsOf, hasSnapshots, isServed, timedSnapshotId } from '#proto';
import { clusterVolumesOf, mountDisksOf, mountStorageOf } from '#spec/template/task-templates';
import type { Node, Task, VolumeStorage } from '#proto';
import { stackLabel, stackOf } from '#spec/stack-label';
import type { WriteTransaction } from '../store/types.ts';
import { areSameDigests, isSame } from '../base/tasks/task-comparer.ts';
import {
  isLeaving,
  isMountedAnywhere,
  stopsClients,
  volumeIndexOf,
} from '../base/tasks/volume-location.ts';
import { withDefaultCopies } from './require-copies.ts';
import { startEmpty, withPresentDisk } from './volume-changes.ts';

const none: readonly TaskVolume[] = [];

/**
 * The volumes as the task mounts them on this node; undefined if one of them is elsewhere. Missing ones are created, and
 * unused ones are assigned to this node.
 */
export function assignVolumes(
  tx: WriteTransaction,
  task: Task,
  nodeId: string,
  { random, nowMs }: { readonly random: Random; readonly nowMs: Ms },
): readonly TaskVolume[] | undefined {
  const names = clusterVolumesOf(task);
  if (names.length === 0) return none;
  const found = names.map((name) => tx.byName('volume', name));
  const isElsewhere = (volume: Volume | undefined): boolean =>
    volume !== undefined &&
    (volume.search !== undefined ||
      stopsClients(volume) ||
      (!isServed(volume) && (isLeaving(volume) || ![nodeId, ''].includes(volume.nodeId))));
  if (found.some(isElsewhere)) return undefined;
  const settings = mountStorageOf(task);
  const isPlacing = (volume: Volume | undefined, at: number): boolean =>
    !volume?.nodeId && (volume?.spec?.storage ?? settings.get(names[at] ?? '')) !== undefined;
  const node = tx.get('node', nodeId);
  // Other tasks of this pass may have taken the space.
  if (found.some(isPlacing) && node !== undefined)
    if (volumeIndexOf(tx.list('volume')).lackOfSpace(node, names, mountDisksOf(task)) !== undefined)
      return undefined;
  return names.map((name, index) => {
    const present = found[index];
    const asked = settings.get(name);
    const storage = asked && present === undefined ? withDefaultCopies(tx, asked) : asked;
    const volume = withMountStorage(present ?? newVolume(name, task, random), storage);
    const next =
      volume.nodeId !== '' || isMountedAnywhere(volume) ? volume : startOn(volume, nodeId, node);
    if (present === undefined) tx.create('volume', next);
    else if (next !== present) tx.update('volume', next);
    const { id: volumeId, epoch, sinceEpoch, isFresh: isNew, spec, filesEpoch } = next;
    if (isServed(next)) return TaskVolume.create({ name, volumeId, isServed: true, filesEpoch });
    return TaskVolume.create({
      name,
      volumeId,
      epoch,
      sinceEpoch,
      isNew,
      options: spec?.options ?? {},
      disk: isNew ? next.disk : undefined,
      isMirrored: next.mirror !== undefined,
      snapshot: needsSnapshot(tx, task, next)
        ? timedSnapshotId(nowMs, 'deployment', 'before-update')
        : '',
    });
  });
}

/** The scheduler does not know the cluster's default of two copies. On a node without DRBD, the volume begins with one. */
function startOn(volume: Volume, nodeId: string, node: Node | undefined): Volume {
  const started = startEmpty(volume, nodeId);
  return node?.description?.volumeReport?.canMirror ? started : { ...started, mirror: undefined };
}

/** A volume that a task has created follows the task's settings, as far as a disk can change. */
function withMountStorage(volume: Volume, storage: VolumeStorage | undefined): Volume {
  if (storage === undefined || !volume.isAutomatic || volume.spec === undefined) return volume;
  // A second copy is deleted only on request.
  const copies = storage.copies || (volume.spec.storage?.copies ?? 0);
  const spec = withPresentDisk(volume, { ...volume.spec, storage: { ...storage, copies } });
  return isSame(spec, volume.spec) ? volume : { ...volume, spec };
}

/** Whether the task is the first of a changed service to mount the volume. A stack's deployment has taken its own snapshots. */
function needsSnapshot(tx: WriteTransaction, task: Task, volume: Volume): boolean {
  const { id, isFresh, spec } = volume;
  if (!hasSnapshots(volume) || isFresh || spec?.storage?.skipsDeploymentSnapshots) return false;
  const state = tx.byName('stack', stackOf(spec))?.status?.state;
  if (state === StackState.DEPLOYING || state === StackState.ROLLING_BACK) return false;
  const [last] = [...tx.tasksOfService(task.serviceId)]
    .filter(({ volumes }) => volumes.some(({ volumeId }) => volumeId === id))
    .toSorted((a, b) => b.specVersion - a.specVersion);
  if (last === undefined || last.specVersion >= task.specVersion) return false;
  return !isSame(last.spec, task.spec) || !areSameDigests(last.imageDigests, task.imageDigests);
}

/** A per-replica volume belongs to the stack and is removed with its volumes. One with a fixed name may be shared. */
function newVolume(name: string, { labels, spec: task }: Task, random: Random): Volume {
  const stack = stackOf({ labels });
  const isShared = clusterMountsOf(task).some(({ source }) => source === name);
  const spec = VolumeSpec.create({
    name,
    driver: 'local',
    labels: stack === '' || isShared ? {} : { [stackLabel]: stack },
  });
  return Volume.create({ id: newId(random), spec, isAutomatic: true });
}
