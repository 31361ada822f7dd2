/** What users ask for a volume's data: the checks and transactions of moves, adoptions, backups and restores. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import {
  Availability,
  NodeState,
  VolumeMove,
  VolumeMovePhase,
  diskOf,
  heldCopy,
  hasSnapshots,
  hasTwoCopies,
  isMissing,
  isServed,
  mirrorCopy,
  wantsTwoCopies,
  MirrorPhase,
  nodeNotReady,
  standbyCopy,
} from '#proto';
import type { Node, Task, Volume } from '#proto';
import { acceptsTask } from '#scheduler';
import { operationStates } from '#spec/volume-text';
import { findNode, findVolume } from '../base/objects/refs.ts';
import type { ReadTransaction, WriteTransaction } from '../store/types.ts';
import { isWanted } from '../base/tasks/task-state.ts';
import {
  endangersKept,
  isLost,
  isMountedAnywhere,
  volumeIndexOf,
} from '../base/tasks/volume-location.ts';
import { mirrorObstacle } from '#spec/mirror-text';
import { diskObstacle } from './plan-operation.ts';
import { servingObstacle } from './served-volumes.ts';
import {
  adoptCopy,
  adoptMirrorCopy,
  adoptStandby,
  cancelMove,
  isComplete,
  isRestoredInPlace,
} from './volume-changes.ts';
import {
  companions,
  isUnprepared,
  usersAndClientsOf,
  usersOf,
  waitingFor,
  withPresentPlacement,
} from './volume-users.ts';

export const nameOf = ({ spec, id }: Volume): string => spec?.name ?? id;
export const hostOf = (node: Node): string => node.description?.hostname || node.id;

export function refused(message: string): ClusterError {
  return new ClusterError('FAILED_PRECONDITION', message);
}

function requireData(volume: Volume): void {
  if (isMountedAnywhere(volume))
    throw refused(
      `volume ${nameOf(volume)} is storage that the nodes mount (--opt): copy its files directly on that storage`,
    );
}

function requireLocated(volume: Volume): void {
  if (volume.search !== undefined)
    throw refused(
      `the data of volume ${nameOf(volume)} has not been located since the cluster was restored: see 'tsctl volume inspect --pretty ${nameOf(volume)}'`,
    );
}

/** FAILED_PRECONDITION during a move or an operation. */
export function requireIdle(volume: Volume): void {
  const { move, operation } = volume;
  const state =
    operation === undefined ? move && 'is being moved' : operationStates[operation.kind];
  if (state !== undefined)
    throw refused(`volume ${nameOf(volume)} ${state}: try again when that is done`);
}

/** The ready node with the data. */
export function sourceOf(tx: ReadTransaction, volume: Volume): Node {
  requireData(volume);
  requireLocated(volume);
  if (volume.nodeId === '') throw refused(`volume ${nameOf(volume)} has no data yet`);
  const node = tx.get('node', volume.nodeId);
  if (node?.status?.state === NodeState.READY) return node;
  throw new ClusterError(
    'UNAVAILABLE',
    `the data of volume ${nameOf(volume)} is on node ${node === undefined ? volume.nodeId : hostOf(node)}, which is not ready`,
    { details: node === undefined || node.status?.state === NodeState.DOWN ? {} : nodeNotReady },
  );
}

function requireUsableNode(node: Node): void {
  if (node.status?.state !== NodeState.READY)
    throw refused(`node ${hostOf(node)} is not ready: choose another one`);
  if ((node.description?.storeVersion ?? 0) < 1)
    throw refused(`node ${hostOf(node)} does not support cluster volumes: update its tesserad`);
}

export function requireObjectStores(node: Node): void {
  if ((node.description?.storeVersion ?? 0) < 2)
    throw refused(`node ${hostOf(node)} does not support object stores: update its tesserad`);
}

/** The request's secret, or else the one in the volume's backup schedule. */
export const secretFor = ({ spec }: Volume, { secret }: { readonly secret: string }): string =>
  secret || (spec?.backup?.secret ?? '');

export function startMove(
  tx: WriteTransaction,
  ref: string,
  nodeRef: string,
  nowMs: number,
): string {
  const volume = findVolume(tx, ref);
  const node = findNode(tx, nodeRef);
  requireData(volume);
  requireUsableNode(node);
  requireLocated(volume);
  if (volume.nodeId === node.id)
    throw refused(`volume ${nameOf(volume)} is already on ${hostOf(node)}`);
  if (volume.nodeId === '')
    throw refused(`volume ${nameOf(volume)} has no data yet: its first task determines its node`);
  if (node.spec?.availability !== Availability.ACTIVE)
    throw refused(
      `node ${hostOf(node)} is drained or paused: choose another one, or run 'tsctl node uncordon ${hostOf(node)}'`,
    );
  requireCanServe(volume, node);
  const tasks = tasksOf(tx, volume);
  const unfit = tasks.find(
    (task) => isWanted(task) && !acceptsTask(node, withPresentPlacement(tx, task)),
  );
  if (unfit !== undefined)
    throw refused(
      `service ${unfit.serviceName} cannot run on ${hostOf(node)}, so volume ${nameOf(volume)} would move back:` +
        " check the service's constraints and the node's taints",
    );
  const moved = movedTogether(tx, volume, tasks);
  const index = volumeIndexOf(tx.list('volume'));
  for (const one of moved) index.set(nameOf(one), undefined);
  const lack = index.lackOfSpace(node, moved.map(nameOf), new Map());
  if (lack !== undefined)
    throw refused(
      `${lack.replace('node(s)', `node ${hostOf(node)}`)}: see 'tsctl node inspect ${hostOf(node)}'`,
    );
  for (const one of moved) {
    if (one.move !== undefined)
      throw refused(
        `volume ${nameOf(one)} is being moved: wait, or run 'tsctl volume move --cancel ${nameOf(one)}'`,
      );
    requireIdle(one);
    sourceOf(tx, one);
    requireKeptSafe(one, node);
    const obstacle = wantsTwoCopies(one) ? mirrorObstacle(node) : undefined;
    if (obstacle !== undefined)
      throw refused(`volume ${nameOf(one)} has two copies, and ${obstacle}`);
    const isUsed = usersAndClientsOf(tx, one).length > 0;
    const move = VolumeMove.create({
      nodeId: node.id,
      phase: isUsed ? VolumeMovePhase.AHEAD : VolumeMovePhase.FINAL,
      startedAtMs: nowMs,
      isRequested: true,
    });
    tx.update('volume', { ...one, move, failedMoves: [] });
  }
  return volume.id;
}

const tasksOf = (tx: ReadTransaction, volume: Volume): readonly Task[] => [
  ...usersOf(tx, volume),
  ...(isServed(volume) ? [] : waitingFor(tx, volume)),
];

function requireCanServe(volume: Volume, node: Node): void {
  const obstacle = servingObstacle(volume, node);
  if (obstacle !== undefined)
    throw refused(`several nodes mount volume ${nameOf(volume)}, and ${obstacle}`);
}

/** The volume, and the others of its tasks on the same node: a task needs all of them in one place. */
function movedTogether(tx: ReadTransaction, volume: Volume, tasks: readonly Task[]): Volume[] {
  const others = tasks.flatMap((task) => companions(tx, task, volume));
  const here = [volume, ...others].filter(({ nodeId }) => nodeId === volume.nodeId);
  return [...new Map(here.map((one) => [one.id, one])).values()];
}

export function endMove(tx: WriteTransaction, ref: string, nowMs: number): string {
  const volume = findVolume(tx, ref);
  if (volume.move === undefined) throw refused(`volume ${nameOf(volume)} is not being moved`);
  for (const one of movedTogether(tx, volume, tasksOf(tx, volume)))
    if (one.move !== undefined) tx.update('volume', cancelMove(one, nowMs));
  return volume.id;
}

export function requireKeptSafe(volume: Volume, node: Node): void {
  if (endangersKept(volume, node))
    throw refused(
      `node ${hostOf(node)} would overwrite its kept copy of volume ${nameOf(volume)}: update its tesserad, or choose another node`,
    );
}

/** FAILED_PRECONDITION while the data that is in use cannot be replaced. Tasks that wait for missing data do not count. */
function requireReplaceable(tx: ReadTransaction, volume: Volume): void {
  requireData(volume);
  const name = nameOf(volume);
  if (volume.move !== undefined && !isLost(volume, (id) => tx.get('node', id)))
    throw refused(`volume ${name} is being moved: try again when that is done`);
  const node = tx.get('node', volume.nodeId);
  if (node?.status?.state !== NodeState.READY) return;
  if (volume.operation !== undefined) requireIdle(volume);
  const user = usersAndClientsOf(tx, volume).find(
    (task) => !isUnprepared(task) || !isMissing(volume, node),
  );
  if (user !== undefined)
    throw refused(
      `volume ${name} is in use: stop its tasks first, e.g. 'tsctl service scale ${user.serviceName}=0'`,
    );
}

/** A move gets to the same node without losing writes. */
function requireLost(tx: ReadTransaction, volume: Volume, standby: Node): void {
  const node = tx.get('node', volume.nodeId);
  const isReady = node?.status?.state === NodeState.READY;
  if (
    isReady &&
    volume.search === undefined &&
    !isMissing(volume, node) &&
    usersAndClientsOf(tx, volume).length > 0
  )
    throw refused(
      `volume ${nameOf(volume)} is in use on ${hostOf(node)}, and its standby copy lacks the last writes: run 'tsctl volume move ${nameOf(volume)} ${hostOf(standby)}' instead`,
    );
}

/** For the copy of a mirror: only while the cluster cannot go on by itself. */
function requireAdoptable(tx: ReadTransaction, volume: Volume, node: Node): void {
  const { mirror, search } = volume;
  const name = nameOf(volume);
  requireUsableNode(node);
  if (
    mirrorCopy(volume, node)?.mirror?.isComplete !== true ||
    (mirror?.secondaryId === node.id && mirror.syncedPercent > 0)
  )
    throw refused(
      `the copy of volume ${name} on ${hostOf(node)} is incomplete: it was still catching up`,
    );
  if (search !== undefined) return;
  if (hasTwoCopies(volume) && !isLost(volume, (id) => tx.get('node', id)))
    throw refused(
      `both copies of volume ${name} are current: to use the other one, run 'tsctl volume move ${name} NODE'`,
    );
  const isWaiting =
    mirror !== undefined && (mirror.phase !== MirrorPhase.ALONE || mirror.error !== '');
  const isInUse = usersOf(tx, volume).some((task) => !isUnprepared(task));
  if (!isWaiting || isInUse) requireReplaceable(tx, volume);
}

export function adopt(tx: WriteTransaction, ref: string, nodeRef: string, nowMs: Ms): string {
  const volume = findVolume(tx, ref);
  const name = nameOf(volume);
  const nodes = [...tx.list('node')];
  const standbyId = volume.standby?.nodeId ?? '';
  const named = nodeRef === '' ? undefined : findNode(tx, nodeRef);
  if (named !== undefined && mirrorCopy(volume, named) !== undefined) {
    requireAdoptable(tx, volume, named);
    tx.update('volume', adoptMirrorCopy(volume, named, nodes, nowMs));
    return volume.id;
  }
  if (nodeRef === '' && standbyId === '')
    throw refused(
      `volume ${name} has no standby copy: name the node whose copy to use, see 'tsctl volume inspect --pretty ${name}'`,
    );
  const node = findNode(tx, nodeRef || standbyId);
  requireUsableNode(node);
  // It is newer than what a move has left there, unless tasks have used that since.
  const standbyEpoch = standbyCopy(volume, node)?.epoch ?? 0;
  if (standbyEpoch > 0 && standbyEpoch >= (heldCopy(volume, node)?.epoch ?? 0)) {
    requireLost(tx, volume, node);
    requireReplaceable(tx, volume);
    tx.update('volume', adoptStandby(volume, node, nodes, nowMs));
    return volume.id;
  }
  if (nodeRef === '')
    throw refused(`node ${hostOf(node)} no longer has the standby copy of volume ${name}`);
  // An older agent reports no copies, so the record is all there is.
  const isConfirmed = node.id === volume.nodeId && volume.search !== undefined;
  const held = heldCopy(volume, node);
  const isUnreported = isConfirmed && node.description?.volumeReport === undefined;
  if (!isUnreported && (held === undefined || !isComplete(held)))
    throw refused(
      `node ${hostOf(node)} has no complete copy of volume ${name} in its folder _data: see 'tsctl volume inspect --pretty ${name}'`,
    );
  if (isRestoredInPlace(volume, node))
    throw refused(`volume ${name} already uses the copy on ${hostOf(node)}`);
  if (!isConfirmed) requireReplaceable(tx, volume);
  tx.update('volume', adoptCopy(volume, node.id, nodes, nowMs));
  return volume.id;
}

/** The node to restore to: the requested one, else the volume's current node, or any ready node if that is lost. */
export function restoreTarget(tx: ReadTransaction, volume: Volume, nodeRef: string): Node {
  requireReplaceable(tx, volume);
  const isAtHand = !isLost(volume, (id) => tx.get('node', id)) && volume.search === undefined;
  if (volume.mirror !== undefined && !hasSnapshots(volume) && isAtHand)
    throw refused(
      `a backup replaces the whole ext4 of volume ${nameOf(volume)}: run 'tsctl volume update --copies 1 ${nameOf(volume)}' first, and '--copies 2' afterwards`,
    );
  const chosen = nodeRef === '' ? tx.get('node', volume.nodeId) : findNode(tx, nodeRef);
  if (chosen !== undefined && (nodeRef !== '' || chosen.status?.state === NodeState.READY)) {
    requireUsableNode(chosen);
    requireCanServe(volume, chosen);
    return chosen;
  }
  const open = [...tx.list('node')].filter(
    (one) =>
      one.status?.state === NodeState.READY &&
      one.spec?.availability === Availability.ACTIVE &&
      servingObstacle(volume, one) === undefined,
  );
  const waiting = waitingFor(tx, volume);
  const disk = diskOf(volume.spec?.storage);
  const roomy = open.filter(
    (one) => disk === undefined || !diskObstacle(one, disk, disk.sizeBytes),
  );
  const node =
    roomy.find((one) => waiting.every((task) => acceptsTask(one, task))) ?? roomy[0] ?? open[0];
  if (node !== undefined) return node;
  throw new ClusterError('UNAVAILABLE', "no node is ready: see 'tsctl node ls'", {
    details: nodeNotReady,
  });
}
