/**
 * The record of a volume after each event that changes where its data is. Pure.
 *
 * An old copy is either kept until the volume is removed, or a leftover of a move. A leftover is recorded with its
 * epoch, which no later copy on that node has, so a late or repeated deletion does no harm.
 */
import type { Ms } from '#lib';
import { CopyPhase, FailedMove, NodeState, VolumeCopy, VolumeMovePhase } from '#proto';
import {
  VolumeMirror,
  VolumeOperation,
  VolumeOperationKind,
  mirrorCopy,
  wantsTwoCopies,
} from '#proto';
import { diskOf, hasSnapshots, heldCopy, isMissing, isServed, standbyCopy } from '#proto';
import type { HeldCopy, Node, Volume, VolumeDisk, VolumeMove, VolumeSpec } from '#proto';
import { isLeaving } from '../base/tasks/volume-location.ts';

/** How long the source's copy stays after a move, unless its disk is short. */
const sourceKeptMs: Ms = 24 * 3_600_000;
/** Added after a cluster restore, so that epochs from after the backup, on nodes that are still away, are not reused. */
const restoreEpochGap = 1_000;
const failedMovesMax = 16;

/** Whether a copy has all files of its time. */
export const isComplete = ({ phase }: HeldCopy): boolean => phase !== CopyPhase.RECEIVING;

const isSameCopy = (a: VolumeCopy, b: Partial<VolumeCopy>): boolean =>
  a.nodeId === b.nodeId && a.epoch === b.epoch;

/** `copies` and those of `added` that have a node. */
function withCopies(
  copies: readonly VolumeCopy[],
  ...added: readonly Partial<VolumeCopy>[]
): readonly VolumeCopy[] {
  const real = added.filter(({ nodeId = '' }) => nodeId !== '');
  const others = copies.filter((copy) => !real.some((one) => isSameCopy(copy, one)));
  return [...others, ...real.map((copy) => VolumeCopy.create(copy))];
}

export function withoutCopy(volume: Volume, copy: VolumeCopy): Volume {
  return { ...volume, oldCopies: volume.oldCopies.filter((other) => !isSameCopy(other, copy)) };
}

/** The volume with other data, which is on `nodeId` with this epoch. */
function withData(volume: Volume, nodeId: string, epoch: number): Volume {
  // What a leftover's node had is set aside there, or is the data now.
  const oldCopies = volume.oldCopies.filter((copy) => copy.isKept || copy.nodeId !== nodeId);
  const settled = {
    move: undefined,
    search: undefined,
    failedMoves: [],
    isFresh: false,
    mirror: undefined,
    filesEpoch: isServed(volume) ? epoch : 0,
  };
  const { operation } = volume;
  const error = "the volume's data was replaced in the meantime";
  const failedOperation = operation && { ...operation, error, failedAtMs: operation.startedAtMs };
  const ended = { operation: undefined, failedOperation };
  // The snapshots that it builds on have moved along, unless they were on that node.
  const standby = volume.standby?.nodeId === nodeId ? undefined : volume.standby;
  return { ...volume, ...settled, ...ended, standby, nodeId, epoch, sinceEpoch: epoch, oldCopies };
}

/** The spec with a disk that the volume can have: a disk never shrinks, and keeps its file system. */
export function withPresentDisk({ disk, spec: present }: Volume, spec: VolumeSpec): VolumeSpec {
  const storage = spec.storage ?? present?.storage;
  if (disk === undefined || storage === undefined) return spec;
  if (diskOf(storage).filesystem !== disk.filesystem) return { ...spec, storage: present?.storage };
  return {
    ...spec,
    storage: { ...storage, sizeBytes: Math.max(storage.sizeBytes, disk.sizeBytes) },
  };
}

/** The volume's data is given up, so every copy that may be complete is kept: one of them may be the last. So are its backups. */
function keepCopies(volume: Volume, nowMs: Ms): Volume {
  const { nodeId, epoch, move, oldCopies } = volume;
  const sources = oldCopies.map((copy) =>
    copy.expiresAtMs === 0 ? copy : { ...copy, isKept: true, expiresAtMs: 0 },
  );
  const target = { nodeId: move?.nodeId ?? '', epoch: epoch + 1, isKept: isLeaving(volume) };
  const kept = withCopies(sources, { nodeId, epoch, isKept: true }, target);
  return { ...volume, oldCopies: kept, replacedAtMs: nowMs, standby: undefined };
}

/** An epoch above that of every copy. */
function unusedEpoch(volume: Volume, nodes: readonly Node[]): number {
  const held = nodes.map((node) =>
    Math.max(
      heldCopy(volume, node)?.epoch ?? 0,
      standbyCopy(volume, node)?.epoch ?? 0,
      mirrorCopy(volume, node)?.mirror?.sinceEpoch ?? 0,
    ),
  );
  const highest = Math.max(volume.epoch, ...held);
  if (volume.search === undefined) return highest + 2;
  // The same backup may have been restored before. Its age keeps this epoch above those that were used then.
  const { startedAtMs } = volume.search;
  const ageSeconds = Math.floor((startedAtMs - (volume.meta?.createdAtMs || startedAtMs)) / 1000);
  return Math.max(highest, ageSeconds) + restoreEpochGap;
}

/** The node creates an empty folder for the volume's next task. Without a node, that task chooses one. */
export function startEmpty(volume: Volume, nodeId: string): Volume {
  const disk = nodeId === '' ? undefined : diskOf(volume.spec?.storage);
  const epoch = volume.epoch + 1;
  const mirror =
    disk && wantsTwoCopies(volume)
      ? newMirror(epoch, disk, { isBlank: true, isHeld: true })
      : undefined;
  return { ...withData(volume, nodeId, epoch), isFresh: nodeId !== '', disk, mirror };
}

/** `sinceEpoch`: an epoch of the volume that no other mirror has had. */
export const newMirror = (
  sinceEpoch: number,
  { sizeBytes }: VolumeDisk,
  fields: Partial<VolumeMirror> = {},
): VolumeMirror => VolumeMirror.create({ sinceEpoch, epoch: 1, sizeBytes, ...fields });

/** The node's copy of a mirror becomes the volume's data, although it may lack writes. The other one is kept. */
export function adoptMirrorCopy(
  volume: Volume,
  node: Node,
  nodes: readonly Node[],
  nowMs: Ms,
): Volume {
  const { mirror: held, disk: file } = mirrorCopy(volume, node) ?? {};
  const epoch = unusedEpoch(volume, nodes);
  const filesystem = (volume.disk ?? diskOf(volume.spec?.storage))?.filesystem ?? 'btrfs';
  const disk = volume.disk ?? { sizeBytes: file?.sizeBytes ?? 0, filesystem };
  const before = keepCopies(volume, nowMs);
  const oldCopies = before.oldCopies.filter(({ nodeId }) => nodeId !== node.id);
  const mirror = newMirror(epoch, file ?? disk, { adoptedEpoch: held?.sinceEpoch ?? 0 });
  return { ...withData({ ...before, oldCopies }, node.id, epoch), disk, mirror };
}

/** After a search: the volume goes on with the mirror that the nodes have. No write is lost, so no copy is kept. */
export function resumeMirror(
  volume: Volume,
  { nodeId, mirror }: { readonly nodeId: string; readonly mirror: VolumeMirror },
  nodes: readonly Node[],
): Volume {
  const held = heldCopy(
    volume,
    nodes.find(({ id }) => id === nodeId),
  );
  const next = withData(volume, nodeId, unusedEpoch(volume, nodes));
  const isSame = nodeId === volume.nodeId && (held?.epoch ?? 0) <= volume.epoch;
  const sinceEpoch = isSame ? volume.sinceEpoch : (held?.epoch ?? next.epoch);
  return {
    ...next,
    sinceEpoch,
    disk: held?.disk ?? volume.disk,
    mirror,
    filesEpoch: volume.filesEpoch,
  };
}

/** The data is lost, and the next task gets an empty volume. */
export function giveUpData(volume: Volume, nodes: readonly Node[], nowMs: Ms): Volume {
  return {
    ...withData(keepCopies(volume, nowMs), '', unusedEpoch(volume, nodes)),
    disk: undefined,
  };
}

/** Whether an archive that is restored on the node replaces the data in use, which is what the user asks for. */
export function isRestoredInPlace(volume: Volume, node: Node): boolean {
  return node.id === volume.nodeId && volume.search === undefined && !isMissing(volume, node);
}

/** The volume after an archive was restored on this node. */
export function restoredVolume(
  volume: Volume,
  node: Node,
  nodes: readonly Node[],
  nowMs: Ms,
): Volume {
  const isInPlace = isRestoredInPlace(volume, node);
  const before = isInPlace ? volume : keepCopies(volume, nowMs);
  // On btrfs the files are replaced within the disk. Otherwise a new one is made.
  const isSameDisk = isInPlace && !volume.isFresh && hasSnapshots(volume);
  const disk = isSameDisk ? volume.disk : (diskOf(volume.spec?.storage) ?? volume.disk);
  const mirror = isSameDisk ? volume.mirror : undefined;
  return { ...withData(before, node.id, unusedEpoch(volume, nodes)), disk, mirror };
}

/** The node's standby copy becomes the volume's data, which lacks the last writes. All other copies are kept. */
export function adoptStandby(
  volume: Volume,
  node: Node,
  nodes: readonly Node[],
  nowMs: Ms,
): Volume {
  const { standby, nodeId: fromNodeId } = volume;
  const recorded = standby?.nodeId === node.id ? standby : undefined;
  const { status } = nodes.find(({ id }) => id === fromNodeId) ?? {};
  const lostAtMs = status?.state === NodeState.DOWN ? Math.min(status.changedAtMs, nowMs) : nowMs;
  const standbyAtMs = recorded?.atMs ?? 0;
  const lostMs = standbyAtMs === 0 ? 0 : Math.max(0, lostAtMs - standbyAtMs);
  const operation = VolumeOperation.create({
    id: `${nowMs}`,
    kind: VolumeOperationKind.USE_STANDBY,
    startedAtMs: nowMs,
    isStopping: true,
    snapshot: recorded?.snapshot ?? '',
  });
  return {
    ...withData(keepCopies(volume, nowMs), node.id, unusedEpoch(volume, nodes)),
    disk: standbyCopy(volume, node)?.disk,
    operation,
    failover: { atMs: nowMs, fromNodeId, standbyAtMs, lostMs },
  };
}

/** The copy that the node reports becomes the volume's data. All others that may be complete are kept. */
export function adoptCopy(
  volume: Volume,
  nodeId: string,
  nodes: readonly Node[],
  nowMs: Ms,
): Volume {
  const copies = nodes.flatMap((node) => {
    const held = heldCopy(volume, node);
    return held === undefined
      ? []
      : [{ nodeId: node.id, epoch: held.epoch, isKept: isComplete(held) }];
  });
  const epoch = copies.find((copy) => copy.nodeId === nodeId)?.epoch ?? volume.sinceEpoch;
  const isSameData =
    nodeId === volume.nodeId && epoch >= volume.sinceEpoch && epoch <= volume.epoch;
  const before = isSameData ? abandonMove(volume) : keepCopies(volume, nowMs);
  const known = before.oldCopies.filter((copy) => isSameData || copy.nodeId !== nodeId);
  const unknown = copies.filter(
    (copy) => copy.nodeId !== nodeId && !known.some((one) => one.nodeId === copy.nodeId),
  );
  const oldCopies = withCopies(known, ...unknown);
  const next = withData({ ...before, oldCopies }, nodeId, unusedEpoch(volume, nodes));
  const held = heldCopy(
    volume,
    nodes.find(({ id }) => id === nodeId),
  );
  const disk = held === undefined ? volume.disk : held.disk;
  return { ...next, disk, sinceEpoch: isSameData ? volume.sinceEpoch : epoch };
}

/** The volume after its data was copied; undefined if the move has changed in the meantime. */
export function afterCopy(
  volume: Volume,
  copied: VolumeMove,
  bytes: number,
  nowMs: Ms,
): Volume | undefined {
  const { move, nodeId, epoch } = volume;
  if (move === undefined || !isSameStep(move, copied) || volume.isRemoving) return undefined;
  if (move.phase === VolumeMovePhase.AHEAD) {
    const copiedBytes = move.copiedBytes + bytes;
    const phase = VolumeMovePhase.FINAL;
    return { ...volume, move: { ...move, phase, error: '', failingSinceMs: 0, copiedBytes } };
  }
  const source = { nodeId, epoch, expiresAtMs: nowMs + sourceKeptMs };
  const oldCopies = withCopies(volume.oldCopies, source);
  return withData({ ...volume, oldCopies }, move.nodeId, epoch + 1);
}

export const isSameStep = (a: VolumeMove, b: VolumeMove): boolean =>
  a.nodeId === b.nodeId && a.phase === b.phase && a.startedAtMs === b.startedAtMs;

/** The data stays where it is. The next epoch opens it again if the last pass has closed it. */
export function abandonMove(volume: Volume): Volume {
  const { epoch, move } = volume;
  const oldCopies = withCopies(volume.oldCopies, { nodeId: move?.nodeId ?? '', epoch: epoch + 1 });
  return { ...volume, move: undefined, epoch: epoch + 1, oldCopies };
}

function withFailure(volume: Volume, failure: FailedMove): Volume {
  const others = volume.failedMoves.filter(({ nodeId }) => nodeId !== failure.nodeId);
  return { ...abandonMove(volume), failedMoves: [...others, failure].slice(-failedMovesMax) };
}

/** `wereStopped`: no task uses the volume now. */
export function failMove(volume: Volume, error: string, atMs: Ms, wereStopped: boolean): Volume {
  const nodeId = volume.move?.nodeId ?? '';
  const before = volume.failedMoves.find((failed) => failed.nodeId === nodeId)?.stopCount ?? 0;
  const stopCount = before + (wereStopped || isLeaving(volume) ? 1 : 0);
  return withFailure(volume, { nodeId, error, atMs, stopCount });
}

export function cancelMove(volume: Volume, atMs: Ms): Volume {
  return withFailure(volume, FailedMove.create({ error: 'it was cancelled', atMs }));
}

/** The node's disk is short: its copy from before a move is deleted now. */
export function expireCopies(volume: Volume, nodeId: string, nowMs: Ms): Volume {
  const isHeld = (copy: VolumeCopy): boolean => copy.nodeId === nodeId && copy.expiresAtMs > nowMs;
  if (!volume.oldCopies.some(isHeld)) return volume;
  const oldCopies = volume.oldCopies.map((copy) =>
    isHeld(copy) ? { ...copy, expiresAtMs: nowMs } : copy,
  );
  return { ...volume, oldCopies };
}

/** Every copy that is known or reported is recorded for deletion. */
export function releaseData(volume: Volume, nodes: readonly Node[]): Volume {
  const { nodeId, move } = volume;
  const reported = nodes
    .filter((node) =>
      node.description?.volumeReport?.copies.some(({ volumeId }) => volumeId === volume.id),
    )
    .map(({ id }) => id);
  const ids = [
    nodeId,
    move?.nodeId ?? '',
    volume.standby?.targetId ?? '',
    volume.mirror?.secondaryId ?? '',
    ...volume.oldCopies.map((copy) => copy.nodeId),
    ...reported,
  ];
  const epoch = unusedEpoch(volume, nodes);
  const oldCopies = withCopies([], ...[...new Set(ids)].map((id) => ({ nodeId: id, epoch })));
  const ended = {
    move: undefined,
    search: undefined,
    operation: undefined,
    standby: undefined,
    mirror: undefined,
  };
  return { ...volume, ...ended, nodeId: '', oldCopies };
}
