/** Port for the data of cluster volumes on this host. Real: `cluster-volumes-io.ts`. */
import type {
  TaskVolume,
  VolumeReport,
  WorkReceiveVolume,
  WorkRemoveVolume,
  WorkSendVolume,
  WorkStoreBackup,
} from '#proto';
import type { ListedFile } from '../object-store/object-store.ts';
import type { Restic } from '../restic/restic.ts';
import type { SizedVolumes } from './sized/sized-volumes.ts';

/** Calls for one volume do not overlap: UNAVAILABLE while another is in progress. RUNTIME_ERROR for host errors. */
export interface ClusterVolumes {
  readonly sized: SizedVolumes;
  /** Omitted on a simulated host. */
  readonly restic?: Restic;
  /** The copies on this host. */
  report(): Promise<VolumeReport>;
  /** `listener` is called when the report may have changed. Replaces the previous one. */
  onChange(listener: () => void): void;
  /**
   * The path for containers; created for a new volume. FAILED_PRECONDITION if the data is elsewhere, DATA_LOSS if it is
   * missing.
   */
  open(volume: TaskVolume, signal: AbortSignal): Promise<string>;
  /** From now on tasks up to this epoch cannot use the data here. DATA_LOSS if it is missing or older than `sinceEpoch`. */
  close(volumeId: string, epoch: number, sinceEpoch?: number, isStaying?: boolean): Promise<void>;
  /** Unmounts storage specified by docker's options, unless `isUsed` is true at that point. */
  release(volumeId: string, isUsed: () => boolean): Promise<void>;
  /**
   * The data, as `receive` expects it; with mode ARCHIVE a tar archive. `pids`: processes of the containers that use the
   * volume. They are paused for an archive's final pass. `replies`: what the receiver sends back, if the nodes share a
   * stream; without it, a copy has all files.
   */
  send(
    request: WorkSendVolume,
    pids: readonly number[],
    signal: AbortSignal,
    replies?: AsyncIterable<Uint8Array>,
  ): AsyncIterable<Uint8Array>;
  /** Whether the container of this process is paused for an archive. */
  isPaused(pid: number): boolean;
  /** Returns the `base` of the request to the sender. Call it before `receive`. */
  prepare(request: WorkReceiveVolume): Promise<string>;
  /** Resolves when the data is durable. DISK_FULL if it does not fit. `reply`: needed if the request names a stream. */
  receive(
    request: WorkReceiveVolume,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    reply?: (message: Uint8Array) => Promise<void>,
  ): Promise<void>;
  remove(request: WorkRemoveVolume): Promise<void>;
  /** Writes an archive into a host folder, and deletes older ones. */
  storeBackup(
    request: WorkStoreBackup,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void>;
  /** The files of a host folder whose names begin with `prefix`; none if it does not exist. */
  listBackups(directory: string, prefix: string): Promise<readonly ListedFile[]>;
  /** An archive on this host, uncompressed. NOT_FOUND, or INVALID_ARGUMENT if the file is no archive. */
  readBackup(path: string): AsyncIterable<Uint8Array>;
}
