/**
 * Decides the next step for one volume from the current cluster state. Pure. A move goes through these states, each of
 * which is stored, so that a new leader can continue it:
 *
 *   AHEAD   the data is copied to the target node while tasks run
 *   FINAL   its tasks are stopped; once none runs, its node refuses new ones, and what has changed is copied
 *   done    the target node has the volume, with the next epoch; the earlier copy is deleted
 *
 * A copy that is to be deleted is recorded with its epoch. Any later copy on the same node has a higher epoch, so a late
 * or repeated deletion does no harm.
 */
import type { Ms } from '#lib';
import { Availability, NodeState, VolumeMove, VolumeMovePhase } from '#proto';
import type { Node, Volume, VolumeCopy } from '#proto';
import { isLeaving, isMountedAnywhere } from './location.ts';

/** A lost volume is replaced by an empty one, if its service allows that, after its node has been down for this long. */
export const lossDelayMs: Ms = 60_000;

export interface VolumeFacts {
  readonly nowMs: Ms;
  node(id: string): Node | undefined;
  /** Tasks on its node that use the volume and have not stopped. */
  readonly userCount: number;
  /** Some tasks are waiting for the volume and cannot run on its node. */
  readonly isNeededElsewhere: boolean;
  /** A waiting task accepts an empty volume if the data is lost. */
  readonly isEmptyAccepted: boolean;
  /** The best node for its tasks, apart from the current one; undefined = none. */
  target(): string | undefined;
}

export type VolumeStep =
  | { readonly kind: 'none' }
  | { readonly kind: 'write'; readonly volume: Volume }
  | { readonly kind: 'delete' }
  | { readonly kind: 'copy'; readonly phase: VolumeMovePhase }
  | { readonly kind: 'remove'; readonly copy: VolumeCopy };

const none: VolumeStep = { kind: 'none' };

const isReady = (node: Node | undefined): boolean => node?.status?.state === NodeState.READY;

const isOpen = (node: Node | undefined): boolean =>
  isReady(node) && node?.spec?.availability === Availability.ACTIVE;

const copyOf = (nodeId: string, epoch: number, isKept = false): VolumeCopy => ({
  nodeId,
  epoch,
  isKept,
});

/** Old copies, plus `added` (e.g. an abandoned move's target), without any on `except`, which gets the data again. */
function copiesWith(
  { oldCopies }: Volume,
  added: readonly VolumeCopy[],
  except = '',
): readonly VolumeCopy[] {
  const nodes = new Set([...added.map(({ nodeId }) => nodeId), except, '']);
  const kept = oldCopies.filter(({ nodeId }) => !nodes.has(nodeId));
  return [...kept, ...added.filter(({ nodeId }) => nodeId !== '' && nodeId !== except)];
}

export function planVolume(volume: Volume, facts: VolumeFacts): VolumeStep {
  if (volume.isRemoving) return planRemoval(volume, facts);
  const gone = volume.oldCopies.filter(({ nodeId }) => facts.node(nodeId) === undefined);
  if (gone.length > 0)
    return write(volume, { oldCopies: volume.oldCopies.filter((copy) => !gone.includes(copy)) });
  const moving = isMountedAnywhere(volume) || volume.nodeId === '' ? none : planMove(volume, facts);
  if (moving.kind !== 'none') return moving;
  const unused = volume.oldCopies.find(
    ({ nodeId, isKept }) => !isKept && isReady(facts.node(nodeId)),
  );
  return unused === undefined ? none : { kind: 'remove', copy: unused };
}

function write(volume: Volume, changes: Partial<Volume>): VolumeStep {
  return { kind: 'write', volume: { ...volume, ...changes } };
}

function planRemoval(volume: Volume, facts: VolumeFacts): VolumeStep {
  const { nodeId, epoch, move, oldCopies } = volume;
  if (nodeId !== '' || move !== undefined) {
    const added = [copyOf(nodeId, epoch), copyOf(move?.nodeId ?? '', epoch + 1)];
    return write(volume, { nodeId: '', move: undefined, oldCopies: copiesWith(volume, added) });
  }
  const left = oldCopies.filter((copy) => facts.node(copy.nodeId) !== undefined);
  if (left.length === 0) return { kind: 'delete' };
  const next = left.find((copy) => isReady(facts.node(copy.nodeId)));
  return next === undefined ? none : { kind: 'remove', copy: next };
}

function planMove(volume: Volume, facts: VolumeFacts): VolumeStep {
  const { nodeId, epoch, move } = volume;
  const source = facts.node(nodeId);
  if (source === undefined || source.status?.state === NodeState.DOWN)
    return planLost(volume, source, facts);
  if (!isReady(source)) return none;
  const isDrained = source.spec?.availability === Availability.DRAIN;
  const mustLeave =
    move?.isRequested === true || facts.isNeededElsewhere || (isDrained && facts.userCount > 0);
  // A volume without tasks leaves a drained node too, as soon as another node can take it.
  if (move === undefined)
    return mustLeave || (isDrained && facts.target() !== undefined) ? begin(volume, facts) : none;
  // Its tasks were stopped for the move, and no new one has been created yet.
  if (!mustLeave && !(isDrained && isLeaving(volume))) {
    const oldCopies = copiesWith(volume, [copyOf(move.nodeId, epoch + 1)]);
    return write(volume, { move: undefined, epoch: epoch + 1, oldCopies });
  }
  if (!isOpen(facts.node(move.nodeId))) {
    const target = facts.target() ?? '';
    if (target === '' || target === move.nodeId) return none;
    const oldCopies = copiesWith(volume, [copyOf(move.nodeId, epoch + 1)], target);
    const next = { ...move, nodeId: target, error: '' };
    return write(volume, { move: next, epoch: epoch + 1, oldCopies });
  }
  if (isLeaving(volume) && facts.userCount > 0) return none;
  return { kind: 'copy', phase: move.phase };
}

function begin(volume: Volume, facts: VolumeFacts): VolumeStep {
  const nodeId = facts.target() ?? '';
  // Without a target there is nothing to copy ahead: the tasks of a drained node stop and wait.
  const isAhead = nodeId !== '' && facts.userCount > 0;
  const move = VolumeMove.create({
    nodeId,
    phase: isAhead ? VolumeMovePhase.AHEAD : VolumeMovePhase.FINAL,
    startedAtMs: facts.nowMs,
  });
  return write(volume, { move, oldCopies: copiesWith(volume, [], nodeId) });
}

/** The volume waits for its node, unless a service prefers to start empty. */
function planLost(volume: Volume, source: Node | undefined, facts: VolumeFacts): VolumeStep {
  const { nodeId, epoch, move } = volume;
  const emptyAtMs = source === undefined ? 0 : (source.status?.changedAtMs ?? 0) + lossDelayMs;
  if (!facts.isEmptyAccepted || facts.nowMs < emptyAtMs) return none;
  const added = [copyOf(nodeId, epoch, true), copyOf(move?.nodeId ?? '', epoch + 1)];
  const oldCopies = copiesWith(volume, added);
  return write(volume, { nodeId: '', epoch: epoch + 1, move: undefined, oldCopies });
}

/** The volume after its data was copied; undefined if the move has changed in the meantime. */
export function afterCopy(volume: Volume, copied: VolumeMove, bytes: number): Volume | undefined {
  const { move, nodeId, epoch } = volume;
  const isSame =
    move !== undefined &&
    move.nodeId === copied.nodeId &&
    move.phase === copied.phase &&
    move.startedAtMs === copied.startedAtMs;
  if (!isSame || volume.isRemoving) return undefined;
  const copiedBytes = move.copiedBytes + bytes;
  if (move.phase === VolumeMovePhase.AHEAD)
    return { ...volume, move: { ...move, phase: VolumeMovePhase.FINAL, error: '', copiedBytes } };
  return {
    ...volume,
    nodeId: move.nodeId,
    epoch: epoch + 1,
    move: undefined,
    oldCopies: copiesWith(volume, [copyOf(nodeId, epoch)], move.nodeId),
  };
}

/** The volume after its data was replaced on this node. Its epoch is higher than that of any existing copy. */
export function restoredVolume(volume: Volume, toNodeId: string): Volume {
  const { nodeId, epoch, move } = volume;
  const added = [copyOf(nodeId, epoch, true), copyOf(move?.nodeId ?? '', epoch + 1)];
  const oldCopies = copiesWith(volume, added, toNodeId);
  return { ...volume, nodeId: toNodeId, epoch: epoch + 2, move: undefined, oldCopies };
}
