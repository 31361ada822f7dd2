/**
 * The interface between the store and its replication. Implemented by Raft (embedded) and etcd,
 * which pass the same contract tests, and by `LocalReplicator` for a single process.
 */
export type ReplicateOutcome =
  /** Durable on a majority and applied here; `version` is the entry's index. */
  | { readonly kind: 'committed'; readonly version: number }
  /** Not written, and never will be. */
  | { readonly kind: 'rejected'; readonly reason: string; readonly isLeadershipLost: boolean }
  /** May or may not be written: leadership was lost while it was in flight. */
  | { readonly kind: 'unknown'; readonly reason: string };

export interface Replicator {
  /** One encoded StoreEntry, at most `entryBytesMax` bytes. Entries are applied in log order. */
  propose(entry: Uint8Array): Promise<ReplicateOutcome>;
  /** Resolves when everything committed before the call is applied here (linearizable read). */
  readBarrier(signal?: AbortSignal): Promise<void>;
}

/** Called by the replicator: in log order, one call at a time, synchronously. */
export interface ReplicatedState {
  apply(version: number, entry: Uint8Array): void;
  /** O(1): a copy-on-write snapshot; its chunks are read while `apply` continues. */
  snapshot(): AsyncIterable<Uint8Array>;
  restore(version: number, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

/** Maximum size of an encoded entry, bytes. */
export const entryBytesMax = 1_500_000;
/**
 * Maximum actions per entry. An entry costs as much as dozens of actions, but is applied in one
 * piece: 10 to 30 ms for a full one in a process that has just started.
 */
export const entryActionsMax = 1_000;
