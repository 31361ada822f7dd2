/**
 * Port for backups with restic. Real: `restic-io.ts`.
 *
 * restic runs on the node with the data, and sees only the volume's files, as /data, and its cache. It reaches every
 * repository through the agent (`rest-server-io.ts`), so it needs neither a store's credentials nor access to other nodes.
 */
import type { Ms } from '#lib';
import { BackupArchive } from '#proto';
import type { WorkRestic } from '#proto';
import type { Repository } from './repository.ts';

export interface VolumeUsers {
  /** The processes of the containers that use the volume now. */
  readonly pids: readonly number[];
  /** UNAVAILABLE if another container has started since. */
  readonly requireSame: () => void;
}

export interface Restic {
  /** The repository in this folder of the host, which need not exist yet. */
  openFolder(directory: string): Repository;
  /**
   * Returns the backups that were listed or written. UNIMPLEMENTED if restic is not installed, FAILED_PRECONDITION for a
   * wrong password.
   */
  run(
    request: WorkRestic,
    repository: Repository,
    usersOf: (volumeId: string) => VolumeUsers,
    signal: AbortSignal,
  ): Promise<readonly BackupArchive[]>;
}

/** As `restic snapshots --json` prints it. */
interface Snapshot {
  readonly id: string;
  readonly time: string;
  readonly paths?: readonly string[] | null;
  readonly tags?: readonly string[] | null;
}

/** restic 0.14 records no size. */
export const tagsOf = ({ sizeBytes, owner }: Pick<BackupArchive, 'sizeBytes' | 'owner'>): string =>
  `size=${sizeBytes}${owner === '' ? '' : `,owner=${owner}`}`;

/** The snapshots of volumes, oldest first, with their ids as locations. */
export function parseSnapshots(json: string): readonly BackupArchive[] {
  return ((JSON.parse(json) ?? []) as readonly Snapshot[])
    .filter(({ paths }) => paths?.join() === '/data')
    .map(({ id, time, tags }) => {
      const tag = (key: string): string =>
        tags?.find((one) => one.startsWith(`${key}=`))?.slice(key.length + 1) ?? '';
      return BackupArchive.create({
        location: id,
        atMs: Math.max(0, Temporal.Instant.from(time).epochMilliseconds),
        sizeBytes: /^\d{1,15}$/.test(tag('size')) ? Number(tag('size')) : 0,
        owner: tag('owner'),
      });
    })
    .toSorted((a, b) => a.atMs - b.atMs);
}

/** The ids that retention deletes after `written`, by the rules for archives. `all`: oldest first. */
export function outdatedSnapshots(
  all: readonly BackupArchive[],
  written: BackupArchive,
  keep: number,
  replacedAtMs: Ms,
): readonly string[] {
  if (keep === 0 || written.owner === '') return [];
  const older = all.filter(
    ({ location, owner, atMs }) =>
      owner === written.owner && atMs > replacedAtMs && location !== written.location,
  );
  return older.slice(0, Math.max(0, older.length - (keep - 1))).map(({ location }) => location);
}
