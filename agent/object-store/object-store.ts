/** Port for an object in an S3-compatible store. Real: `s3-store-io.ts`. */
import type { ObjectStore } from '#proto';

export interface StoredObject {
  /** Yields the number of bytes written so far. The object appears atomically on completion. */
  write(chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncIterable<number>;
  /** NOT_FOUND if it does not exist. */
  read(signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Deletes older backups of the same volume: see `outdated`. */
  prune(keep: number, signal: AbortSignal, replacedAtMs?: number): Promise<void>;
}

export type OpenObject = (store: ObjectStore) => StoredObject;

/** The suffix of volume backup names, e.g. `db-20260131T030000Z.tar`. */
const timePattern = /\d{8}T\d{6}Z\.tar(?:\.gz)?$/;

/** The prefix shared by all backups of the same volume; empty if `key` has no timestamp. */
export function prefixOf(key: string): string {
  return timePattern.test(key) ? key.replace(timePattern, '') : '';
}

/** A time as it is written in the names of backups. */
export const stampOf = (atMs: number): string =>
  Temporal.Instant.fromEpochMilliseconds(atMs)
    .toString()
    .replaceAll(/[-:]|\.\d+/g, '');

/** The `keys` that are backups of the same volume, except the newest `keep` and those up to `replacedAtMs`, whose data was lost. */
export function outdated(
  keys: readonly string[],
  key: string,
  keep: number,
  replacedAtMs: number,
): readonly string[] {
  const prefix = prefixOf(key);
  if (prefix === '' || keep === 0) return [];
  const lastOfLost = `${prefix}${stampOf(replacedAtMs)}.tar`;
  const same = keys.filter((one) => prefixOf(one) === prefix && one > lastOfLost).toSorted();
  return same.slice(0, Math.max(0, same.length - keep));
}

/** Part size in MiB by part number. Stores accept at most 10,000 parts; some require equal sizes, so sizes grow late. */
const partSteps = [
  { upTo: 5_000, mib: 16 },
  { upTo: 7_500, mib: 64 },
  { upTo: 10_000, mib: 256 },
] as const;

/** Size in MiB of the part with this 1-based number; undefined beyond the last allowed part. */
export function partSizeOf(number: number): number | undefined {
  return partSteps.find(({ upTo }) => number <= upTo)?.mib;
}
