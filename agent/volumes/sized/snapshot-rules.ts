/** Which snapshots are taken and deleted, and what a copy builds on. Pure. Lists of snapshots are oldest first. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { isUserSnapshot, parseSnapshotId } from '#proto';
import type { Snapshot, SnapshotKind, TakeSnapshots } from '#proto';
import type { VolumeState } from '../volume-state.ts';

/** Of those that only users delete. btrfs slows down with hundreds of snapshots. */
const manualMax = 100;

/** INVALID_ARGUMENT unless the text is an id. Ids become paths. */
export function requireSnapshot(id: string): Snapshot {
  const snapshot = parseSnapshotId(id);
  if (snapshot !== undefined) return snapshot;
  throw new ClusterError('INVALID_ARGUMENT', 'invalid snapshot id');
}

export const missingSnapshot = ({ name }: Snapshot): ClusterError =>
  new ClusterError('NOT_FOUND', `snapshot ${name} no longer exists`);

/**
 * UNAVAILABLE once the volume is closed for the last pass of a move, which would not bring a later change of its
 * snapshots along.
 */
export function requireNotClosed(state: VolumeState | undefined, epoch: number): void {
  if (state?.phase === 'closed' && state.epoch >= epoch)
    throw new ClusterError(
      'UNAVAILABLE',
      'the volume is being moved or restored: try again when that is done',
    );
}

/** Whether somebody has been told that the snapshot exists, and counts on it. */
export const isPromised = (id: string): boolean =>
  ['manual', 'deployment'].includes(requireSnapshot(id).kind);

/** ALREADY_EXISTS or LIMIT_EXCEEDED if a user cannot have this snapshot too. */
export function requireRoomFor(added: Snapshot, present: readonly Snapshot[]): void {
  if (added.kind !== 'manual') return;
  const others = present.filter(({ id }) => id !== added.id).filter(isUserSnapshot);
  if (others.some(({ name }) => name === added.name))
    throw new ClusterError(
      'ALREADY_EXISTS',
      `snapshot ${added.name} already exists: choose another name, or remove it first`,
    );
  if (others.filter(({ kind }) => kind === 'manual' || kind === 'restore').length >= manualMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `a volume can have at most ${manualMax} snapshots besides those of its schedule and of deployments: remove some`,
    );
}

/**
 * What the request's snapshot replaces. A holder keeps its base, and the newest other one, which it may have received
 * since the managers last heard of it.
 */
export function outdatedSnapshots(
  { snapshot, keep, base }: Pick<TakeSnapshots, 'snapshot' | 'keep' | 'base'>,
  present: readonly Snapshot[],
): readonly Snapshot[] {
  const { kind, name } = requireSnapshot(snapshot);
  const others = present.filter((one) => one.kind === kind && one.id !== snapshot);
  if (kind === 'copy')
    return others
      .filter((one) => one.name === name)
      .slice(0, -1)
      .filter(({ id }) => id !== base);
  return keep === 0 ? [] : others.slice(0, Math.max(0, others.length - keep + 1));
}

/** Snapshots of these kinds are deleted, in this order, while less than this part of the disk is free. */
const makingWay: readonly (readonly [SnapshotKind, number])[] = [
  ['scheduled', 0.15],
  ['deployment', 0.15],
  // Without it the next update of a standby copy sends everything.
  ['copy', 0.05],
  // Nothing else has this data.
  ['restore', 0.05],
];

/** A younger snapshot of the kind `copy` usually frees little, so it stays until writes are about to fail. */
const copyAgeMinMs: Ms = 300_000;
const lastFreePart = 0.02;

export const isShortOfSpace = (freePart: number): boolean =>
  makingWay.some(([, limit]) => freePart < limit);

/** The next snapshot to delete for space. `candidates`: those that differ from the data, and are not being read. */
export function nextToMakeWay(
  candidates: readonly Snapshot[],
  freePart: number,
  nowMs: Ms,
): Snapshot | undefined {
  const isOldEnough = ({ kind, atMs }: Snapshot): boolean =>
    kind !== 'copy' || nowMs - atMs > copyAgeMinMs || freePart < lastFreePart;
  return makingWay
    .filter(([, limit]) => freePart < limit)
    .flatMap(([kind]) => candidates.filter((one) => one.kind === kind))
    .find(isOldEnough);
}

/** The snapshot that both sides have, and from which `next` probably differs least. */
export const parentFor = (next: Snapshot, common: readonly Snapshot[]): Snapshot | undefined =>
  common.findLast(({ atMs }) => atMs <= next.atMs) ?? common[0];

/** What a node knows about the snapshots that it has received. */
export interface StandbyState {
  /** The volume's epoch on the node that sent them. */
  readonly epoch: number;
  /** As in `RemoveStandby`. */
  readonly lineage: number;
  /** The id of the newest complete state; empty = none. */
  readonly head: string;
  /** The head of a second disk, which is about to replace the first or has just done so. */
  readonly nextHead?: string;
}

/** The head of the disk that has these complete snapshots. */
export const headAmong = (ids: readonly string[], { head, nextHead }: StandbyState): string =>
  ids.find((id) => id === nextHead) ?? head;

/** What happens to a standby copy that a request would update or delete. */
export function standbyFate(
  state: StandbyState,
  { epoch, lineage }: Pick<StandbyState, 'epoch' | 'lineage'>,
): 'outdated request' | 'set aside' | 'replace' {
  if (epoch < state.epoch && lineage <= state.lineage) return 'outdated request';
  return state.lineage !== lineage && state.head !== '' ? 'set aside' : 'replace';
}
