/** The ids of a volume's snapshots: TIME.KIND.NAME. An id is also the name of the snapshot's subvolume. */
import type { Ms } from '#lib';

const kinds = ['manual', 'scheduled', 'deployment', 'restore', 'copy', 'backup'] as const;

/**
 * `restore`: the data that a restore has replaced. Users do not see the last two: `copy` is what a standby copy, a move or
 * a clone builds on, and is named after its holder; `backup` is read by a backup in progress.
 */
export type SnapshotKind = (typeof kinds)[number];

export interface Snapshot {
  readonly id: string;
  readonly atMs: Ms;
  readonly kind: SnapshotKind;
  readonly name: string;
}

export const snapshotNamePattern = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,63}$/;

export const deploymentSnapshotsKept = 5;

export const snapshotId = (atMs: Ms, kind: SnapshotKind, name: string): string =>
  `${Math.floor(atMs)}.${kind}.${name}`;

/** E.g. "20260131T030000Z". */
export const compactTime = (atMs: Ms): string =>
  Temporal.Instant.fromEpochMilliseconds(Math.floor(atMs))
    .toString()
    .replaceAll(/[-:]|\.\d+/g, '');

/** With a name such as "before-restore-20260131T030000Z". */
export const timedSnapshotId = (atMs: Ms, kind: SnapshotKind, prefix: string): string =>
  snapshotId(atMs, kind, `${prefix}-${compactTime(atMs)}`);

/** Undefined for any other text. */
export function parseSnapshotId(id: string): Snapshot | undefined {
  const [, time, word, name = ''] = /^(\d{1,15})\.([a-z]+)\.(.*)$/.exec(id) ?? [];
  const kind = kinds.find((one) => one === word);
  if (kind === undefined || !snapshotNamePattern.test(name)) return undefined;
  return { id, atMs: Number(time), kind, name };
}

/** Oldest first, without texts that are no ids. */
export const snapshotsOf = (ids: Iterable<string>): readonly Snapshot[] =>
  [...ids].flatMap((id) => parseSnapshotId(id) ?? []).toSorted((a, b) => a.atMs - b.atMs);

export const isUserSnapshot = ({ kind }: Snapshot): boolean => kind !== 'copy' && kind !== 'backup';
