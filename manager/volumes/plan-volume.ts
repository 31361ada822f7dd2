/**
 * Decides the next step for one volume from the current cluster state. Pure. A move goes through these states, each of
 * which is stored, so that a new leader can continue it:
 *
 *   AHEAD   the data is copied to the target node while tasks run
 *   FINAL   its tasks are stopped; once none runs, its node refuses new ones, and what has changed is copied
 *   done    the target node has the volume, with the next epoch; the earlier copy is deleted later
 *   failed  the source has the volume, with the next epoch, and its tasks run there again
 */
import type { Ms } from '#lib';
import {
  Availability,
  MirrorPhase,
  NodeState,
  PressureKind,
  VolumeMove,
  VolumeMovePhase,
  VolumeOperationKind,
  isMissing,
  isPresent,
  isServed,
  mirrorCopy,
  wantsTwoCopies,
} from '#proto';
import type { FailedMove, Node, Volume, VolumeCopy, VolumeOperation } from '#proto';
import { findSuccessor, searchData } from './find-data.ts';
import type { FoundCopy } from './find-data.ts';
import { findMirror } from './mirror/find-mirror.ts';
import {
  beginDiskChange,
  diskDueMs,
  endOperation,
  failOperation,
  isWithdrawn,
  withReportedDisk,
} from './plan-operation.ts';
import { servingObstacle } from './served-volumes.ts';
import { endangersKept, isLeaving, isMountedAnywhere } from '../base/tasks/volume-location.ts';
import {
  abandonMove,
  adoptCopy,
  adoptStandby,
  failMove,
  giveUpData,
  releaseData,
  resumeMirror,
  startEmpty,
  withoutCopy,
} from './volume-changes.ts';

/** A lost volume is replaced by an empty one, if its service allows that, after its node has been down for this long. */
export const lossDelayMs: Ms = 60_000;
/** The same after a cluster restore, when nodes need time to find the new manager or to join again. */
const searchDelayMs: Ms = 300_000;
/** A move is given up when its attempts have failed for this long: soon if the tasks are stopped. */
const failingMaxMs = { [VolumeMovePhase.AHEAD]: 120_000, [VolumeMovePhase.FINAL]: 20_000 } as const;
/** After a failed move the tasks get this long to start again, so that the next one copies while they run. */
const restartMs: Ms = 15_000;
/** Pause before the same target is tried again. */
const targetPauseMs: Ms = 60_000;
/** Running tasks are stopped in vain at most this often for one target. */
export const stopsMax = 3;
/** How long a failure is shown once the volume can stay. */
const failureShownMs: Ms = 600_000;

export interface VolumeFacts {
  readonly nowMs: Ms;
  node(id: string): Node | undefined;
  readonly nodes: readonly Node[];
  /** According to the reports of the nodes. */
  readonly lastUsed: FoundCopy | undefined;
  /** Tasks on its node that use the volume and have not stopped. */
  readonly userCount: number;
  /** Some tasks are waiting for the volume and cannot run on its node. */
  readonly isNeededElsewhere: boolean;
  /** Since when a task has waited that accepts an empty volume if the data is lost; Infinity = none does. */
  readonly emptyAcceptedAtMs: Ms;
  /** The node whose standby copy a waiting task accepts, and that has one of all its lost volumes. */
  readonly acceptedStandby: Node | undefined;
  /** Tasks of the stack that its operation waits for have not stopped yet. */
  readonly isStackRunning: boolean;
  /** Its own failed moves, and those of the other volumes of its tasks, which move together. */
  readonly failedMoves: readonly FailedMove[];
  /** The node of those other volumes, if it has to follow them. */
  readonly meetingNodeId: string | undefined;
  /** Whether a task shows that the volume exists on its node. */
  wasOpened(): boolean;
  /** The nodes for its tasks, apart from the current one, best first. */
  targets(): readonly string[];
}

export type VolumeStep =
  | { readonly kind: 'none' }
  | { readonly kind: 'write'; readonly volume: Volume }
  | { readonly kind: 'delete' }
  | { readonly kind: 'copy'; readonly phase: VolumeMovePhase }
  | { readonly kind: 'operate'; readonly operation: VolumeOperation }
  | { readonly kind: 'remove'; readonly copy: VolumeCopy };

const none: VolumeStep = { kind: 'none' };

const write = (volume: Volume): VolumeStep => ({ kind: 'write', volume });

const isReady = (node: Node | undefined): boolean => node?.status?.state === NodeState.READY;

const isGone = (node: Node | undefined): boolean =>
  node === undefined || node.status?.state === NodeState.DOWN;

export function planVolume(volume: Volume, facts: VolumeFacts): VolumeStep {
  if (volume.isRemoving) return planRemoval(volume, facts);
  if (volume.search !== undefined) return planSearch(volume, volume.search.startedAtMs, facts);
  // The state has lost changes, as with --force-new-cluster on a manager that was behind.
  if (facts.lastUsed !== undefined && facts.lastUsed.epoch > volume.epoch)
    return write(
      mirrorCopy(volume, facts.lastUsed.node) === undefined
        ? adoptCopy(volume, facts.lastUsed.node.id, facts.nodes, facts.nowMs)
        : { ...volume, search: { startedAtMs: facts.nowMs, formerManagers: [] } },
    );
  const gone = volume.oldCopies.find(({ nodeId }) => facts.node(nodeId) === undefined);
  if (gone !== undefined) return write(withoutCopy(volume, gone));
  if (isMountedAnywhere(volume) || volume.nodeId === '') return none;
  const source = facts.node(volume.nodeId);
  if (source === undefined || isGone(source)) return planLost(volume, source, facts);
  if (!isReady(source)) return none;
  if (volume.operation !== undefined) return planOperation(volume, volume.operation, facts);
  if (volume.isFresh && (isPresent(volume, source) || facts.wasOpened()))
    return write({ ...volume, isFresh: false });
  // No other copy is deleted either: it may be the last one.
  if (isMissing(volume, source) && volume.move === undefined)
    return planMissing(volume, source, facts);
  const moving = planMove(volume, source, facts);
  if (moving.kind !== 'none' || isMissing(volume, source)) return moving;
  const reported = withReportedDisk(volume, source);
  if (volume.move === undefined && reported !== volume) return write(reported);
  if (volume.move === undefined && facts.nowMs >= diskDueMs(volume))
    return write(beginDiskChange(volume, source, facts.nowMs, facts.userCount > 0));
  const unused = volume.oldCopies.find((copy) => isDue(copy, facts));
  return unused === undefined ? none : removeLeftover(volume, unused, facts);
}

function planOperation(volume: Volume, operation: VolumeOperation, facts: VolumeFacts): VolumeStep {
  if (operation.kind === VolumeOperationKind.MIRROR) return none;
  if (isWithdrawn(volume)) return write(endOperation(volume));
  const isWaiting = operation.isStopping && (facts.userCount > 0 || facts.isStackRunning);
  return isWaiting ? none : { kind: 'operate', operation };
}

function isDue({ nodeId, isKept, expiresAtMs }: VolumeCopy, facts: VolumeFacts): boolean {
  const node = facts.node(nodeId);
  const isShort = node?.description?.pressures.some(({ kind }) => kind === PressureKind.DISK);
  return !isKept && isReady(node) && (facts.nowMs >= expiresAtMs || isShort === true);
}

function removeLeftover(volume: Volume, copy: VolumeCopy, facts: VolumeFacts): VolumeStep {
  const mustStay = endangersKept(volume, facts.node(copy.nodeId));
  return mustStay ? write(withoutCopy(volume, copy)) : { kind: 'remove', copy };
}

function planRemoval(volume: Volume, facts: VolumeFacts): VolumeStep {
  const { nodeId, move, search, oldCopies } = volume;
  if (nodeId !== '' || move !== undefined || search !== undefined)
    return write(releaseData(volume, facts.nodes));
  const left = oldCopies.filter((copy) => facts.node(copy.nodeId) !== undefined);
  if (left.length === 0) return { kind: 'delete' };
  const next = left.find((copy) => isReady(facts.node(copy.nodeId)));
  return next === undefined ? none : { kind: 'remove', copy: next };
}

/** After a cluster restore. A service that accepts an empty volume does not wait for ever. */
function planSearch(volume: Volume, startedAtMs: Ms, facts: VolumeFacts): VolumeStep {
  const { nodes } = facts;
  const { newest, isCertain, silent } = searchData(volume, nodes);
  const found = findMirror(volume, nodes);
  if (found.kind !== 'none')
    return found.kind === 'found' && silent.length === 0
      ? write(resumeMirror(volume, found, nodes))
      : none;
  const isOver = facts.emptyAcceptedAtMs < Infinity && facts.nowMs >= startedAtMs + searchDelayMs;
  if (newest !== undefined)
    return isCertain || isOver
      ? write(adoptCopy(volume, newest.node.id, nodes, facts.nowMs))
      : none;
  const wasUnused = volume.nodeId === '' || volume.isFresh;
  return (isCertain && wasUnused) || isOver ? write(giveUpData(volume, nodes, facts.nowMs)) : none;
}

/** The volume waits for its node, unless a service prefers the standby copy, or to start empty. */
function planLost(volume: Volume, source: Node | undefined, facts: VolumeFacts): VolumeStep {
  const { nodes } = facts;
  // Otherwise the other copy may have writes that this one lacks.
  const isOnlyCopy = (volume.mirror?.phase ?? MirrorPhase.ALONE) === MirrorPhase.ALONE;
  const successor = isOnlyCopy ? findSuccessor(volume, source, nodes) : undefined;
  if (successor !== undefined) return write(adoptCopy(volume, successor.id, nodes, facts.nowMs));
  // A clone would hold a snapshot of its original for ever.
  if (source === undefined && volume.operation !== undefined)
    return write(failOperation(volume, 'its node was removed', facts.nowMs));
  const emptyAtMs = source === undefined ? 0 : (source.status?.changedAtMs ?? 0) + lossDelayMs;
  if (facts.nowMs < emptyAtMs) return none;
  if (facts.acceptedStandby !== undefined)
    return write(adoptStandby(volume, facts.acceptedStandby, nodes, facts.nowMs));
  if (facts.emptyAcceptedAtMs === Infinity) return none;
  return write(giveUpData(volume, nodes, facts.nowMs));
}

/** The node lacks the data. Its report may lag behind a change of the volume, and a disk may be mounted late. */
function planMissing(volume: Volume, source: Node, facts: VolumeFacts): VolumeStep {
  const changedAtMs = Math.max(volume.meta?.updatedAtMs ?? 0, source.status?.changedAtMs ?? 0);
  if (facts.acceptedStandby !== undefined && facts.nowMs >= changedAtMs + lossDelayMs)
    return write(adoptStandby(volume, facts.acceptedStandby, facts.nodes, facts.nowMs));
  const emptyAtMs = Math.max(facts.emptyAcceptedAtMs, changedAtMs) + lossDelayMs;
  return facts.nowMs < emptyAtMs ? none : write(giveUpData(volume, facts.nodes, facts.nowMs));
}

function planMove(volume: Volume, source: Node, facts: VolumeFacts): VolumeStep {
  const { move, failedMoves } = volume;
  const isDrained = source.spec?.availability === Availability.DRAIN;
  const mustLeave = move?.isRequested === true || facts.isNeededElsewhere || isDrained;
  if (!mustLeave) {
    if (move !== undefined) return write(abandonMove(volume));
    const shown = failedMoves.filter(
      ({ nodeId, atMs }) => nodeId !== '' && facts.nowMs < atMs + failureShownMs,
    );
    return shown.length === failedMoves.length ? none : write({ ...volume, failedMoves: shown });
  }
  // There is nothing to copy. An older agent reports nothing, and sends an empty folder.
  if (volume.isFresh && source.description?.volumeReport !== undefined)
    return facts.userCount > 0 ? none : write(startEmpty(volume, move?.nodeId ?? ''));
  if (move === undefined) return begin(volume, facts);
  if (move.nodeId === '') {
    const nodeId = chooseTarget(volume, facts);
    return nodeId === undefined ? none : write({ ...volume, move: { ...move, nodeId } });
  }
  const obstacle = obstacleOf(move, facts);
  if (obstacle !== undefined) return write(failMove(volume, obstacle, facts.nowMs, false));
  if (!isReady(facts.node(move.nodeId))) return none;
  // The target becomes the secondary, and then the primary.
  if (volume.mirror !== undefined) return none;
  // Otherwise the node would set it aside, and keep it.
  const leftover = volume.oldCopies.find(({ nodeId, isKept }) => nodeId === move.nodeId && !isKept);
  if (leftover !== undefined) return removeLeftover(volume, leftover, facts);
  if (isLeaving(volume) && facts.userCount > 0) return none;
  return { kind: 'copy', phase: move.phase };
}

/** A drained node takes a volume only back to the others of its tasks, which could not leave. */
function isTaking(node: Node, { meetingNodeId, failedMoves }: VolumeFacts): boolean {
  const isReturn = node.id === meetingNodeId && failedMoves.length > 0;
  return node.spec?.availability === Availability.ACTIVE || isReturn;
}

/** Why the move cannot go on. */
function obstacleOf(move: VolumeMove, facts: VolumeFacts): string | undefined {
  const target = facts.node(move.nodeId);
  if (target === undefined || isGone(target)) return 'the node is down or was removed';
  if (!isTaking(target, facts)) return 'the node is drained or paused';
  const other = facts.failedMoves.find(
    ({ nodeId, atMs }) => nodeId === move.nodeId && atMs > move.startedAtMs,
  );
  return other && `another volume of its tasks could not be moved: ${other.error}`;
}

function chooseTarget(volume: Volume, facts: VolumeFacts): string | undefined {
  const { nowMs, failedMoves, userCount } = facts;
  const isPaused = (id: string): boolean =>
    failedMoves.some(({ nodeId, atMs, stopCount }) => {
      if (nodeId !== id) return false;
      if (userCount === 0) return nowMs < atMs + targetPauseMs;
      return stopCount >= stopsMax || nowMs < atMs + targetPauseMs * (1 + stopCount ** 2);
    });
  // A move to the second copy has nothing to send, and one to the standby copy next to nothing.
  const nearness = (id: string): number =>
    id === volume.mirror?.secondaryId ? 2 : Number(id === volume.standby?.nodeId);
  return facts
    .targets()
    .toSorted((a, b) => nearness(b) - nearness(a))
    .find((id) => {
      const node = facts.node(id);
      if (node === undefined || !isReady(node) || !isTaking(node, facts)) return false;
      if (wantsTwoCopies(volume) && node.description?.volumeReport?.canMirror !== true)
        return false;
      if (servingObstacle(volume, node) !== undefined) return false;
      return !isPaused(id) && !endangersKept(volume, node);
    });
}

function begin(volume: Volume, facts: VolumeFacts): VolumeStep {
  const { nowMs, failedMoves, userCount } = facts;
  if (volume.failedMoves.some(({ nodeId }) => nodeId === '')) return none;
  const isReturn = (facts.meetingNodeId ?? volume.nodeId) !== volume.nodeId;
  const isHeld = ({ nodeId, atMs }: FailedMove): boolean =>
    nodeId === '' || nowMs < atMs + restartMs;
  if (!isReturn && failedMoves.some(isHeld)) return none;
  const nodeId = chooseTarget(volume, facts) ?? '';
  // Without a target the tasks of a drained node stop and wait, unless they were sent back to it.
  const hasTasks = userCount > 0 || facts.isNeededElsewhere;
  if (nodeId === '' && (!hasTasks || failedMoves.length > 0 || isServed(volume))) return none;
  const phase = nodeId !== '' && userCount > 0 ? VolumeMovePhase.AHEAD : VolumeMovePhase.FINAL;
  const move = VolumeMove.create({ nodeId, phase, startedAtMs: nowMs });
  return write({ ...volume, move, isFresh: false });
}

interface FailedAttempt {
  readonly error: string;
  /** Another attempt would fail too, e.g. on a full disk. */
  readonly isLasting: boolean;
  readonly nowMs: Ms;
  readonly userCount: number;
}

/** The volume after an attempt of its move has failed: it is tried again, or the move is given up. */
export function afterFailure(volume: Volume, move: VolumeMove, attempt: FailedAttempt): Volume {
  const { error, isLasting, nowMs, userCount } = attempt;
  const failingSinceMs = Math.min(move.failingSinceMs || nowMs, nowMs);
  if (isLasting || nowMs >= failingSinceMs + failingMaxMs[move.phase])
    return failMove(volume, error, nowMs, userCount === 0);
  if (error === move.error && failingSinceMs === move.failingSinceMs) return volume;
  return { ...volume, move: { ...move, error, failingSinceMs } };
}
