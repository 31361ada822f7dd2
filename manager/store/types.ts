import type { Service, Task } from '#proto';
import type { AnyObject, IndexName, TableName, TableTypes } from './tables.ts';

export type { AnyObject, IndexName, TableName, TableTypes };

export const wholeState: unique symbol = Symbol('whole state');

/** A consistent, synchronous view of the state. Valid only within the callback that receives it. */
export interface ReadTransaction {
  /** The version (log index) of this view. */
  readonly version: number;
  /** Set if this view has only what a caller may see; see unscoped.ts. */
  readonly [wholeState]?: ReadTransaction;
  get<T extends TableName>(table: T, id: string): TableTypes[T] | undefined;
  /** In ascending order of id, starting after `afterId`. */
  list<T extends TableName>(table: T, afterId?: string): Iterable<TableTypes[T]>;
  count(table: TableName): number;
  /** Names are unique per table, case-insensitive. tables.ts lists the tables that have them. */
  byName<T extends TableName>(table: T, name: string): TableTypes[T] | undefined;
  /**
   * Objects with `key` in an index of tables.ts; ordered as in `list`. The cost is proportional to
   * the result.
   */
  byIndex<T extends TableName>(
    table: T,
    index: IndexName<T>,
    key: string,
    afterId?: string,
  ): Iterable<TableTypes[T]>;
  serviceByName(name: string): Service | undefined;
  tasksOfService(serviceId: string, afterId?: string): Iterable<Task>;
  tasksOfNode(nodeId: string, afterId?: string): Iterable<Task>;
  /** Ids that begin with `prefix`, at most `limit` of them. */
  idsWithPrefix(table: TableName, prefix: string, limit: number): readonly string[];
}

/**
 * Changes are visible within the transaction and become visible to others atomically. Objects are
 * immutable: copy before changing. `meta` is owned by the store; only `meta.version` is used, by
 * `update`.
 */
export interface WriteTransaction extends ReadTransaction {
  /** ALREADY_EXISTS if the id or the name is taken. */
  create<T extends TableName>(table: T, object: TableTypes[T]): void;
  /** NOT_FOUND; STALE_VERSION if `object.meta.version` is outdated. */
  update<T extends TableName>(table: T, object: TableTypes[T]): void;
  /** NOT_FOUND. */
  remove(table: TableName, id: string): void;
}

export type StoreEvent = {
  readonly [T in TableName]:
    | {
        readonly kind: 'create';
        readonly table: T;
        readonly object: TableTypes[T];
        readonly old: undefined;
      }
    | {
        readonly kind: 'update';
        readonly table: T;
        readonly object: TableTypes[T];
        readonly old: TableTypes[T];
      }
    | {
        readonly kind: 'remove';
        readonly table: T;
        readonly object: TableTypes[T];
        readonly old: TableTypes[T];
      };
}[TableName];

/** The events of one applied entry, in the order of its actions. Records of the audit log have none. */
export interface Commit {
  readonly version: number;
  /** Clock of the leader that proposed it; absent if unknown, as for a restored state. */
  readonly atMs?: number;
  readonly events: readonly StoreEvent[];
}

export interface UpdateResult<R> {
  readonly value: R;
  /** The version the transaction was committed at, or read at if it changed nothing. */
  readonly version: number;
  /**
   * All events of its entry, including those of other transactions; empty if nothing changed. Later
   * changes are not included.
   */
  readonly events: readonly StoreEvent[];
}

export interface Subscription {
  cancel(): void;
}

/** Limits a watch; commits without a matching event are skipped. */
export type WatchInterest =
  | { readonly kind: 'table'; readonly table: TableName }
  /** The service and its tasks. */
  | { readonly kind: 'service'; readonly serviceId: string };

export interface WatchOptions {
  /** Resumes after this version; see `Watch.missed`. */
  readonly fromVersion?: number;
  /** Like `fromVersion`, but starts with the first kept commit at or after this time. */
  readonly sinceMs?: number;
  /** Default: all events. Commits then contain only matching events. */
  readonly only?: WatchInterest;
  /** Name of the watcher, for the log. */
  readonly name?: string;
}

export interface Watch extends Subscription {
  /** The version of the state when the watch began. */
  readonly version: number;
  /**
   * With `fromVersion`: the matching commits after it, up to `version`, in order. Later ones arrive
   * through the callback: none is missed or delivered twice.
   */
  readonly missed: readonly Commit[];
  /** All commits since this time are kept; Infinity = none are kept. */
  readonly keptSinceMs: number;
}

/** The state of the cluster on one manager. */
export interface Store {
  /** Runs `read` on the applied state. It may lag behind the leader; see `readBarrier`. */
  view<R>(read: (tx: ReadTransaction) => R): R;
  /** Resolves once everything committed before the call is visible to `view`. */
  readBarrier(signal?: AbortSignal): Promise<void>;
  /**
   * Runs `write` synchronously and replicates its changes atomically. Waiting updates share an
   * entry (group commit). If `write` throws, nothing is written and the error is returned. Other
   * errors: NOT_LEADER, LIMIT_EXCEEDED (the transaction exceeds the limits of an entry: use
   * `batch`), OUTCOME_UNKNOWN.
   */
  update<R>(write: (tx: WriteTransaction) => R): Promise<UpdateResult<R>>;
  /**
   * Calls `write` once per item, in order, using as many updates as needed. Atomic per item, not as
   * a whole. Items whose `write` throws STALE_VERSION or NOT_FOUND are skipped.
   */
  batch<I>(items: readonly I[], write: (tx: WriteTransaction, item: I) => void): Promise<void>;
  /**
   * Calls `onCommit` synchronously after every applied entry, in order, without gaps, never within
   * `watch` itself. It must be fast and must not throw. A restored snapshot arrives as one commit
   * with the difference. With `fromVersion`, throws VERSION_COMPACTED if later commits are no
   * longer kept, and VERSION_UNKNOWN if the version is newer than the local state; in both cases
   * start over from the current state: `readSnapshot` and `watch` in the same turn leave no gap.
   */
  watch(onCommit: (commit: Commit) => void, options?: WatchOptions): Watch;
  /**
   * An immutable snapshot of the current state: O(1), may be read over many turns of the event
   * loop. Memory is shared with the store, except for later changes.
   */
  readSnapshot(): ReadTransaction;
  /**
   * An independent store that starts from the current state, in O(1): for dry runs, which are never
   * replicated.
   */
  fork(): Store;
}
