/** Port for the log files of a host's containers, apart from reading them by time (`Runtime.logs`). */
import type { KeptLog, LogState, LogStream } from '#proto';

export interface LogRecord {
  readonly stream: LogStream;
  readonly atMs: number;
  /** Without its newline. */
  readonly line: Uint8Array;
  /** The line continues in the next record of this stream, which has the same time. */
  readonly isContinued: boolean;
  /** The container's output ended without a newline. */
  readonly hasNoNewline: boolean;
}

/** The output of one stream of a container. Offsets stay valid when its oldest part is removed. */
export interface LogFileInfo {
  readonly name: string;
  readonly containerId: string;
  /** Bytes before this offset were removed. */
  readonly begin: number;
  readonly end: number;
  /** What it takes on the disk, with its index. */
  readonly diskBytes: number;
  /** Time of the last output; 0 = none. */
  readonly lastAtMs: number;
  /** Its container is running. */
  readonly isLive: boolean;
}

export interface LogWatcher {
  onOutput(bytes: number): void;
  onRemove(file: LogFileInfo): void;
}

export interface LogPart {
  readonly records: readonly LogRecord[];
  /** Where the next read starts. */
  readonly offset: number;
}

export interface LogStore {
  /** By container id: the logs that outlive their task, until `Runtime.removeLogs`. */
  readonly kept: ReadonlyMap<string, KeptLog>;
  files(): readonly LogFileInfo[];
  /** Adds a container's log to `kept`, or removes the log if it is empty or the disk is full. Idempotent. */
  keep(containerId: string, kept: KeptLog): Promise<void>;
  /** Removes the oldest lines, so that at most `bytes` of output remain. */
  shorten(name: string, bytes: number): Promise<void>;
  /** The offset of the first line that arrived at or after this time; 0 if all did, including removed ones. */
  offsetSince(name: string, sinceMs: number): number;
  /** At most `linesMax` complete lines and 256 KiB. None if `offset` is before the file's `begin`. */
  readFrom(name: string, offset: number, linesMax: number): Promise<LogPart>;
  /** Replaces the previous watcher. */
  watch(watcher: LogWatcher): void;
  /** Undefined if none was saved. */
  loadState(): LogState | undefined;
  saveState(state: LogState): void;
}
