import type { Entry, MemberId, Membership, SnapshotMeta } from './types.ts';
import type { RaftMessage } from './message.ts';

/** Clock and randomness are interfaces, so that a whole cluster can be simulated from one seed. */
export interface Clock {
  /** Monotonic milliseconds. */
  monotonic(): number;
  /** Calls `fn` once, `delayMs` from now, never synchronously. */
  after(delayMs: number, fn: () => void): { cancel(): void };
  /**
   * Calls `fn` after the current I/O events, like `setImmediate`, so that proposals from all of them share a write.
   * Optional: without it, only proposals from the same callback do.
   */
  soon?(fn: () => void): void;
}

export interface Random {
  /** Uniform integer in [0, bound). */
  below(bound: number): number;
}

/**
 * Sends messages to other members. They may be lost, delayed, duplicated and reordered. `send` never blocks and never throws;
 * if a queue is full, the message is dropped.
 */
export interface Transport {
  send(message: RaftMessage): void;
  /**
   * Streams a snapshot to `header.to`: first `meta`, then the chunks. The receiver passes both to
   * `RaftNode.receiveSnapshot`. Resolves when the peer has stored the snapshot, else rejects.
   */
  sendSnapshot(
    header: RaftMessage,
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void>;
  /**
   * Whether the process of a silent member still exists, for example because its kernel accepts a connection. Such a member gets
   * `slowPeerMs` before it counts as lost. Never rejects.
   */
  isAlive?(id: MemberId): Promise<boolean>;
}

/**
 * The replicated state. Methods are called in log order, one at a time: `apply` never overlaps with a call of `snapshot` or
 * with `restore`.
 */
export interface StateMachine {
  /** Must be deterministic. Called for `data` entries only. */
  apply(entry: Entry): void;
  /** Called after each applied membership change, and at the start with the recovered membership. */
  membershipChanged?(membership: Membership, index: number): void;
  /**
   * The state as of the last applied entry. The call itself should be O(1), for example by a copy-on-write view, since the
   * chunks (about 256 KiB each) are read while `apply` continues. An async generator can create the view before its first
   * `yield`, which the driver runs immediately.
   */
  snapshot(): AsyncIterable<Uint8Array>;
  /** Replaces the whole state. */
  restore(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

/**
 * The file system below the log. Few methods, so that tests can simulate lost unsynced data, torn writes and errors. Paths are
 * relative to the member's directory, separated by '/'.
 */
export interface Disk {
  list(directory: string): Promise<readonly string[]>;
  read(path: string): Promise<Uint8Array>;
  /** Streams the content of a file, for snapshots. */
  readChunks(path: string, chunkBytes: number): AsyncIterable<Uint8Array>;
  /** Creates the file if it does not exist. */
  open(path: string, options?: OpenOptions): Promise<DiskFile>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Makes creations, renames and removals in `directory` durable. */
  syncDirectory(directory: string): Promise<void>;
}

export interface OpenOptions {
  /** Every write is durable when it resolves, as if `sync` had followed: O_DSYNC. Default false. */
  readonly isSynced?: boolean;
}

export interface DiskFile {
  /**
   * Writes at `offset`; not durable before `sync`, unless the file was opened with `isSynced`. The caller may reuse `bytes` when
   * it resolves.
   */
  write(bytes: Uint8Array, offset: number): Promise<void>;
  truncate(lengthBytes: number): Promise<void>;
  /** fdatasync. */
  sync(): Promise<void>;
  size(): Promise<number>;
  close(): Promise<void>;
}

/** Optional callbacks for metrics, logs and tests. All are synchronous. */
export interface Observer {
  roleChanged?(event: {
    readonly role: 'follower' | 'pre-candidate' | 'candidate' | 'leader';
    readonly term: number;
    readonly leaderId: number;
  }): void;
  /** A write has become durable. */
  synced?(event: {
    readonly entries: number;
    readonly bytes: number;
    readonly tookMs: number;
  }): void;
  committed?(event: { readonly index: number; readonly term: number }): void;
  snapshotTaken?(event: {
    readonly index: number;
    readonly bytes: number;
    readonly tookMs: number;
  }): void;
  /** There is no space for a snapshot; the member continues and retries after `retryMs`. */
  snapshotFailed?(event: { readonly error: unknown; readonly retryMs: number }): void;
  /** A snapshot did not reach a peer that needs it; retried while the peer responds. `DATA_LOSS`: it is damaged on this disk. */
  snapshotNotSent?(event: { readonly to: number; readonly error: unknown }): void;
  /**
   * This leader tried to transfer leadership because its disk or event loop has stalled. `to`: the chosen successor, 0 if none
   * was faster; `isDone`: whether this member is no longer the leader.
   */
  handedOver?(event: {
    readonly reason: 'slow-disk' | 'late-loop';
    readonly to: number;
    readonly isDone: boolean;
  }): void;
  /**
   * The member stopped itself. `DISK_FAILED`: a read, write or sync failed. `DATA_LOSS`: durable data is damaged. `BROKEN`: an
   * invariant was violated, or the state machine threw.
   */
  failed?(event: {
    readonly code: 'DISK_FAILED' | 'DATA_LOSS' | 'BROKEN';
    readonly error: unknown;
  }): void;
}
