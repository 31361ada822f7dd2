/**
 * The store as handlers get it for a caller who is not an admin. Objects outside the call's scope do not exist in it,
 * and the others are redacted, so a handler cannot return what the caller may not see.
 */
import { ClusterError, hasCode } from '#lib';
import type { Service, Task } from '#proto';
import { sharingLabel } from '../confinement/index.ts';
import { wholeState } from '../../store/types.ts';
import type {
  AnyObject,
  Commit,
  IndexName,
  ReadTransaction,
  Store,
  StoreEvent,
  TableName,
  TableTypes,
  WriteTransaction,
} from '../../store/types.ts';
import { methods } from '../methods.ts';
import { missingStackLabel, refusalOf } from './permissions.ts';
import type { Scope } from './scope.ts';
import { conflictIndexes, standIns } from './stand-ins.ts';
import { stackOfStored } from '../../base/objects/stored-stack.ts';

class ScopedReads implements ReadTransaction {
  readonly [wholeState]: ReadTransaction;
  protected readonly scope: Scope;
  readonly #checksConflicts: boolean;

  constructor(tx: ReadTransaction, scope: Scope) {
    this[wholeState] = tx;
    this.scope = scope;
    this.#checksConflicts = !scope.method.isRead || scope.method === methods.planChanges;
  }

  get version(): number {
    return this[wholeState].version;
  }

  get<T extends TableName>(table: T, id: string): TableTypes[T] | undefined {
    return this.#found(table, this[wholeState].get(table, id));
  }

  byName<T extends TableName>(table: T, name: string): TableTypes[T] | undefined {
    return this.#found(table, this[wholeState].byName(table, name));
  }

  serviceByName(name: string): Service | undefined {
    return this.byName('service', name);
  }

  idsWithPrefix(table: TableName, prefix: string, limit: number): readonly string[] {
    const ids = this[wholeState].idsWithPrefix(table, prefix, Infinity).values();
    return [...ids.filter((id) => this.get(table, id) !== undefined).take(limit)];
  }

  /** Includes hidden objects: counts are compared with the cluster's limits. */
  count(table: TableName): number {
    return this[wholeState].count(table);
  }

  list<T extends TableName>(table: T, afterId?: string): Iterable<TableTypes[T]> {
    return this.#each(table, this[wholeState].list(table, afterId), true);
  }

  byIndex<T extends TableName>(
    table: T,
    index: IndexName<T>,
    key: string,
    afterId?: string,
  ): Iterable<TableTypes[T]> {
    const all = this[wholeState].byIndex(table, index, key, afterId);
    return this.#each(table, all, conflictIndexes.has(index));
  }

  tasksOfService(serviceId: string, afterId?: string): Iterable<Task> {
    return this.byIndex('task', 'service', serviceId, afterId);
  }

  tasksOfNode(nodeId: string, afterId?: string): Iterable<Task> {
    return this.#each('task', this[wholeState].tasksOfNode(nodeId, afterId), true);
  }

  protected shown<T extends TableName>(table: T, object: TableTypes[T]): TableTypes[T] | undefined {
    return this.scope.shown(this[wholeState], table, object);
  }

  #found<T extends TableName>(table: T, object: TableTypes[T] | undefined) {
    if (object === undefined) return undefined;
    const shown = this.shown(table, object);
    if (shown === undefined) this.scope.noteMiss(this[wholeState], table, object);
    return shown;
  }

  *#each<T extends TableName>(table: T, objects: Iterable<TableTypes[T]>, hasStandIns: boolean) {
    const standIn = hasStandIns && this.#checksConflicts ? standIns[table] : undefined;
    for (const object of objects) {
      const shown = this.shown(table, object) ?? standIn?.(object);
      if (shown !== undefined) yield shown;
    }
  }
}

function nameTaken(table: TableName, name: string, stack: string): ClusterError {
  const share = `, or have an admin give it the label ${sharingLabel}=${stack} and declare it as external`;
  return new ClusterError(
    'ALREADY_EXISTS',
    `${table} ${name} already exists outside the stacks that you may change: choose another name${table === 'service' ? '' : share}`,
  );
}

/** What may be written is not redacted here, so that nothing redacted is ever stored. */
class ScopedWrites extends ScopedReads implements WriteTransaction {
  readonly #tx: WriteTransaction;

  constructor(tx: WriteTransaction, scope: Scope) {
    super(tx, scope);
    this.#tx = tx;
  }

  create<T extends TableName>(table: T, object: TableTypes[T]): void {
    const { scope } = this;
    const name = (object as Partial<Service>).spec?.name;
    const stack = stackOfStored(this.#tx, table, object);
    const isAsked = table === scope.method.resource && name !== undefined;
    if (isAsked && stack === '' && !scope.includes(''))
      throw missingStackLabel(scope.subject, table, name);
    this.#requireOwn(table, object);
    try {
      this.#tx.create(table, object);
    } catch (error) {
      if (
        hasCode(error, 'ALREADY_EXISTS') &&
        name !== undefined &&
        this.byName(table, name) === undefined
      )
        throw nameTaken(table, name, stack ?? '');
      // The details have the id of the object with that name.
      throw error instanceof ClusterError ? new ClusterError(error.code, error.message) : error;
    }
  }

  update<T extends TableName>(table: T, object: TableTypes[T]): void {
    this.#requireOwn(table, this.#tx.get(table, object.id));
    this.#requireOwn(table, object);
    this.#tx.update(table, object);
  }

  remove(table: TableName, id: string): void {
    this.#requireOwn(table, this.#tx.get(table, id));
    this.#tx.remove(table, id);
  }

  protected override shown<T extends TableName>(table: T, object: TableTypes[T]) {
    const isReal = table === 'node' || this.scope.includes(stackOfStored(this.#tx, table, object));
    return isReal ? object : super.shown(table, object);
  }

  /** Revisions are written together with their service or stack, which may not exist at that moment. */
  #requireOwn(table: TableName, object: AnyObject | undefined): void {
    if (object === undefined || table === 'revision' || table === 'stackRevision') return;
    const { scope } = this;
    const stack = stackOfStored(this.#tx, table, object);
    if (scope.includes(stack)) return;
    const needed =
      stack === undefined ? ({ ...scope.method, role: 'admin' } as const) : scope.method;
    throw refusalOf(scope.subject, needed, stack);
  }
}

/** An object that enters or leaves the scope appears to be created or removed. */
function shownEvent(tx: ReadTransaction, scope: Scope, event: StoreEvent): readonly StoreEvent[] {
  const { table, kind } = event;
  const object = scope.shown(tx, table, event.object);
  const old = kind === 'update' ? scope.shown(tx, table, event.old) : event.old && object;
  if (object === undefined)
    return old === undefined ? [] : [{ kind: 'remove', table, object: old, old } as StoreEvent];
  return [{ kind: old === undefined ? 'create' : kind, table, object, old } as StoreEvent];
}

export function scopedStore(store: Store, scope: Scope): Store {
  const shownEvents = (events: readonly StoreEvent[]): readonly StoreEvent[] =>
    store.view((tx) => events.flatMap((event) => shownEvent(tx, scope, event)));
  const shownCommits = (commit: Commit): readonly Commit[] => {
    const events = shownEvents(commit.events);
    return events.length === 0 ? [] : [{ ...commit, events }];
  };
  return {
    view: (read) => store.view((tx) => read(new ScopedReads(tx, scope))),
    readSnapshot: () => new ScopedReads(store.readSnapshot(), scope),
    readBarrier: (signal) => store.readBarrier(signal),
    async update(write) {
      const result = await store.update((tx) => write(new ScopedWrites(tx, scope)));
      return { ...result, events: shownEvents(result.events) };
    },
    batch: (items, write) =>
      store.batch(items, (tx, item) => write(new ScopedWrites(tx, scope), item)),
    watch(onCommit, options) {
      const watch = store.watch((commit) => shownCommits(commit).forEach(onCommit), options);
      const { version, keptSinceMs } = watch;
      const missed = watch.missed.flatMap(shownCommits);
      return { version, keptSinceMs, missed, cancel: () => watch.cancel() };
    },
    fork: () => scopedStore(store.fork(), scope),
  };
}
