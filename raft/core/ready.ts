import type { Entry, HardState, SnapshotMeta } from '../types.ts';
import type { RaftMessage } from '../message.ts';
import type { ReadState } from './read-queue.ts';

/**
 * What must become durable in one write. One write at a time; acknowledged with `RaftCore.advance`.
 */
export interface Write {
  readonly hardState: HardState;
  /** An already durable snapshot that replaces the log before `entries`. */
  readonly snapshot: SnapshotMeta | null;
  /** In order; they may replace an old suffix. */
  readonly entries: readonly Entry[];
  /** Must be sent only after the write is durable (thesis §3.8). */
  readonly messages: readonly RaftMessage[];
}

/** The pending work of the driver. The parts can be processed in parallel. */
export interface Ready {
  readonly write: Write | null;
  /** Send immediately. For `snapshot` messages, stream the snapshot. */
  readonly messages: readonly RaftMessage[];
  /** Restore the state machine from this snapshot, then call `applied`. */
  readonly restore: SnapshotMeta | null;
  /**
   * Committed entries: apply them in order, then call `applied`. They may not be durable on this member yet, since a majority of
   * others is enough (thesis §10.2.1).
   */
  readonly committed: readonly Entry[];
  /** Confirmed reads. */
  readonly reads: readonly ReadState[];
}
