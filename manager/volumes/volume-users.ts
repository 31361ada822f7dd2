/** The tasks that use a volume, or wait for it. */
import { NodeState, TaskState, isMissing, isServed, mountsLocalVolume, standbyCopy } from '#proto';
import { clusterVolumesOf } from '#spec/template/task-templates';
import type { Node, Task, Volume } from '#proto';
import { acceptsTask } from '#scheduler';
import type { ReadTransaction } from '../store/types.ts';
import { clientsOf } from './served-volumes.ts';
import type { ImageToPull } from './transfers.ts';
import { isOnNode, isWaitingForNode, stateOf } from '../base/tasks/task-state.ts';
import { isLost } from '../base/tasks/volume-location.ts';

/**
 * The tasks on the volume's node that have not stopped, also those from before it was converted from a local volume.
 * Without those that mount it by NFS.
 */
export function usersOf(tx: ReadTransaction, { id, nodeId, spec }: Volume): readonly Task[] {
  if (nodeId === '') return [];
  return [...tx.tasksOfNode(nodeId)].filter(
    (task) =>
      isOnNode(task) &&
      (task.volumes.some((one) => one.volumeId === id && !one.isServed) ||
        (spec !== undefined && mountsLocalVolume(task.spec, spec.name))),
  );
}

/** All tasks that have to stop before the volume's files are replaced. */
export const usersAndClientsOf = (tx: ReadTransaction, volume: Volume): readonly Task[] => [
  ...usersOf(tx, volume),
  ...clientsOf(tx, volume),
];

/** With the placement of its successor: that of a service can change under a running task. */
export function withPresentPlacement(tx: ReadTransaction, task: Task): Task {
  const next = tx.get('service', task.serviceId)?.spec?.task;
  if (next === undefined || task.spec === undefined) return task;
  return { ...task, spec: { ...task.spec, placement: next.placement } };
}

/** Whether the task's node has not opened its volumes yet, as far as the managers know. */
export const isUnprepared = (task: Task): boolean => stateOf(task) < TaskState.READY;

/** Whether a task, running or not, shows that the volume exists on its node. */
export function wasOpened(tx: ReadTransaction, { id, nodeId, sinceEpoch }: Volume): boolean {
  const wasPrepared = (task: Task): boolean =>
    (!isUnprepared(task) && stateOf(task) <= TaskState.COMPLETE) ||
    (task.status?.runningAtMs ?? 0) > 0;
  return [...tx.tasksOfNode(nodeId)].some(
    (task) =>
      wasPrepared(task) &&
      task.volumes.some(({ volumeId, epoch }) => volumeId === id && epoch >= sinceEpoch),
  );
}

/** The task's other volumes that are already on a node, and have to be on the same one. */
export function companions(tx: ReadTransaction, task: Task, volume: Volume): readonly Volume[] {
  if (isServed(volume)) return [];
  return clusterVolumesOf(task)
    .map((name) => tx.byName('volume', name))
    .filter((other) => other !== undefined)
    .filter((other) => other.id !== volume.id && other.nodeId !== '' && !isServed(other));
}

/** The ready node with a standby copy of the volume, if the task could have all its volumes there from one moment. */
export function standbyFor(tx: ReadTransaction, task: Task, volume: Volume): Node | undefined {
  const node = tx.get('node', volume.standby?.nodeId ?? '');
  if (node?.status?.state !== NodeState.READY) return undefined;
  const { snapshot, atMs } = volume.standby ?? {};
  const hasCopy = (one: Volume): boolean =>
    one.standby?.nodeId === node.id &&
    one.standby.snapshot === snapshot &&
    (standbyCopy(one, node)?.epoch ?? 0) > 0;
  // Any other volume that is not lost has later writes, as when it was the first of a move to arrive.
  const usesCopy = (one: Volume): boolean =>
    one.nodeId === node.id && one.failover?.standbyAtMs === atMs;
  const isLostToo = (one: Volume): boolean =>
    isLost(one, (id) => tx.get('node', id)) || isMissing(one, tx.get('node', one.nodeId));
  const fits = (one: Volume): boolean => usesCopy(one) || (isLostToo(one) && hasCopy(one));
  return hasCopy(volume) && companions(tx, task, volume).every(fits) ? node : undefined;
}

/** Whether stopped services of the stack still have tasks on nodes that are not down. */
export function hasStoppingTasks(tx: ReadTransaction, stack: string): boolean {
  const isLive = (task: Task): boolean =>
    isOnNode(task) &&
    (tx.get('node', task.nodeId)?.status?.state ?? NodeState.DOWN) !== NodeState.DOWN;
  return [...tx.byIndex('service', 'stack', stack)].some(
    ({ id, isStopped, isRemoving }) =>
      (isStopped || isRemoving) && [...tx.tasksOfService(id)].some(isLive),
  );
}

const failedAtMs = ({ failedMoves }: Volume): number => failedMoves.at(-1)?.atMs ?? 0;

/**
 * The node that all volumes of the task must share, unless that is up to `volume`: the node of the one that last could
 * not be moved, or else of the one with the lowest id.
 */
export function meetingNode(tx: ReadTransaction, task: Task, volume: Volume): string | undefined {
  const [first = volume] = [volume, ...companions(tx, task, volume)].toSorted(
    (a, b) => failedAtMs(b) - failedAtMs(a) || (a.id < b.id ? -1 : 1),
  );
  return first === volume ? undefined : first.move?.nodeId || first.nodeId;
}

/** Whether a waiting task cannot run where the volume is, whatever else happens there. */
export function needsOtherNode(
  tx: ReadTransaction,
  task: Task,
  volume: Volume,
  node: Node | undefined,
): boolean {
  if (node?.status?.state !== NodeState.READY || isServed(volume)) return false;
  const meeting = meetingNode(tx, task, volume);
  return (meeting !== undefined && meeting !== volume.nodeId) || !acceptsTask(node, task);
}

/** The images that the task needs on its next node. */
export function imagesOf({ spec, imageDigests }: Task): readonly ImageToPull[] {
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].map(
    ({ image, registryAuth: auth }) => {
      const digest = imageDigests.find((one) => one.image === image)?.digest ?? '';
      return { image: digest === '' ? image : `${image}@${digest}`, auth };
    },
  );
}

/** The tasks that wait for a node and mount the volume. */
export function waitingFor(tx: ReadTransaction, { spec }: Volume): readonly Task[] {
  const name = spec?.name.toLowerCase();
  const isMounting = (task: Task): boolean =>
    isWaitingForNode(task) && clusterVolumesOf(task).some((one) => one.toLowerCase() === name);
  return [...tx.list('task')].filter(isMounting);
}
