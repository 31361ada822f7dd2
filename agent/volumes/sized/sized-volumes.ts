/**
 * Port for what only volumes with a size can do. Real: `sized-volumes-io.ts`.
 *
 * Such a volume's `_data` is not a folder but a file with a file system, a *disk*. The files that tasks see are in its
 * folder `data`. On btrfs that is a subvolume, with read-only snapshots beside it.
 *
 * | file | what it does |
 * |---|---|
 * | `disk-io.ts`, `disk.sh` | creates, mounts and grows disks |
 * | `subvolumes-io.ts` | takes, lists and deletes the snapshots of a mounted disk |
 * | `snapshot-rules.ts` | decides which snapshots are deleted, and what a copy builds on |
 * | `snapshot-stream-io.ts` | sends and receives snapshots, for standby copies, moves and clones |
 * | `standby-io.ts` | the disk that receives them, and how it becomes the volume's data |
 * | `disk-watcher-io.ts` | reports how full disks are, and frees space before they fill |
 */
import type {
  ChangeDisk,
  RemoveSnapshots,
  RemoveStandby,
  ReturnToSnapshot,
  TakeSnapshots,
  UseStandby,
  VolumeData,
} from '#proto';

/** Every call can be repeated. DATA_LOSS if the node lacks the data, FAILED_PRECONDITION if that has no snapshots. */
export interface SizedVolumes {
  hasSnapshots(volumeId: string): Promise<boolean>;
  /**
   * False if none was needed. `pids`: processes of the containers that use the volumes; they are paused for the moment
   * if there are several volumes. ALREADY_EXISTS or LIMIT_EXCEEDED for one that a user asks for.
   */
  takeSnapshots(request: TakeSnapshots, pids: readonly number[]): Promise<boolean>;
  /** Their ids, oldest first. */
  listSnapshots(volume: VolumeData): Promise<readonly string[]>;
  /** UNAVAILABLE while one is being copied. */
  removeSnapshots(request: RemoveSnapshots): Promise<void>;
  /** Only for a closed volume that no task uses. NOT_FOUND. */
  restoreSnapshot(request: ReturnToSnapshot): Promise<void>;
  /** DISK_FULL if the host has no room. */
  grow(request: ChangeDisk): Promise<void>;
  /** Copies a folder to a new disk. The final call is only for a closed volume that no task uses. DISK_FULL. */
  convert(request: ChangeDisk, signal: AbortSignal): Promise<void>;
  useStandby(request: UseStandby): Promise<void>;
  removeStandby(request: RemoveStandby): Promise<void>;
}
