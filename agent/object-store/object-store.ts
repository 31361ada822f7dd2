/** Port for an object in an S3-compatible store. Real: `s3-store-io.ts`. */
import { parseBackupName } from '#proto';
import type { ObjectStore } from '#proto';
import type { Repository } from '../restic/repository.ts';

export interface ListedFile {
  /** Without its folder. */
  readonly name: string;
  readonly sizeBytes: number;
}

export interface StoredObject {
  /** Yields the number of bytes written so far. The object appears atomically on completion. */
  write(chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncIterable<number>;
  /** NOT_FOUND if it does not exist. */
  read(signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** With the key as a folder: its objects whose names begin with `prefix`. */
  list(prefix: string, signal: AbortSignal): Promise<readonly ListedFile[]>;
  /** With the key as a folder: the restic repository in it. */
  openRepository(signal: AbortSignal): Disposable & { readonly repository: Repository };
  /** Deletes older backups of the same volume: see `outdated`. */
  prune(keep: number, signal: AbortSignal, replacedAtMs?: number): Promise<void>;
}

export type OpenObject = (store: ObjectStore) => StoredObject;

/** The prefix shared by the backups of all volumes with the same name; empty if `key` has no timestamp. */
export const prefixOf = (key: string): string => parseBackupName(key)?.prefix ?? '';

/** The `keys` that are backups of the same volume, except the newest `keep` and those up to `replacedAtMs`, whose data was lost. */
export function outdated(
  keys: readonly string[],
  key: string,
  keep: number,
  replacedAtMs: number,
): readonly string[] {
  const own = parseBackupName(key);
  if (own === undefined || keep === 0) return [];
  const same = keys.filter((one) => {
    const { prefix, owner, atMs = 0 } = parseBackupName(one) ?? {};
    return prefix === own.prefix && owner === own.owner && atMs > replacedAtMs;
  });
  // If the clock was set back, the backup that was just written is not the last by name.
  const older = same.filter((one) => one !== key).toSorted();
  return older.slice(0, Math.max(0, older.length - (keep - 1)));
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
