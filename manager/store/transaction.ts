import { ClusterError, shortId, withRemedy } from '#lib';
import type { Service, Task } from '#proto';
import type { Action } from './action.ts';
import { stamped, versionOf } from './action.ts';
import type { State } from './state.ts';
import { uniqueNameOf } from './tables.ts';
import type { AnyObject, IndexName, TableName, TableTypes, WriteTransaction } from './types.ts';
import type { VersionGate } from './version-gate.ts';

/** Throws to reject a change; for rules between an object's old and new state. */
export type ChangeCheck = (
  table: TableName,
  old: AnyObject | undefined,
  next: AnyObject | undefined,
) => void;

/**
 * Beyond this number, changes are looked up in a map; most transactions have one change, and a map
 * costs more than that.
 */
const changesWithoutMap = 8;

interface Change {
  readonly table: TableName;
  readonly id: string;
  /** The object before this transaction. */
  readonly before: AnyObject | undefined;
  /** The object now. */
  after: AnyObject | undefined;
}

/**
 * A transaction on a pending state, changed in place; `undo` reverts it. Changed objects get
 * `pendingVersion`, a negative number that callers cannot know.
 */
export class Transaction implements WriteTransaction {
  readonly #state: State;
  readonly #pendingVersion: number;
  readonly #check: ChangeCheck | undefined;
  readonly #gate: VersionGate | undefined;
  /** One per object, in order of the first change. */
  readonly #changes: Change[] = [];
  /**
   * The same by table and id, once there are many. Two levels instead of a joined key: V8 interns
   * every string used for a map lookup in a process-wide table, which is resized in one step: 60 ms
   * with 100,000 tasks.
   */
  #byTable: Map<TableName, Map<string, Change>> | undefined;
  /** Iterators use this copy, so that a loop may change what it iterates over. */
  #frozen: State | undefined;
  #isOpen = true;

  constructor(state: State, pendingVersion: number, check?: ChangeCheck, gate?: VersionGate) {
    this.#state = state;
    this.#pendingVersion = pendingVersion;
    this.#check = check;
    this.#gate = gate;
  }

  get version(): number {
    return this.#state.version;
  }

  get<T extends TableName>(table: T, id: string): TableTypes[T] | undefined {
    return this.#state.get(table, id);
  }

  list<T extends TableName>(table: T, afterId?: string): Iterable<TableTypes[T]> {
    return this.#walkable().list(table, afterId);
  }

  count(table: TableName): number {
    return this.#state.count(table);
  }

  serviceByName(name: string): Service | undefined {
    return this.#state.serviceByName(name);
  }

  byName<T extends TableName>(table: T, name: string): TableTypes[T] | undefined {
    return this.#state.byName(table, name);
  }

  byIndex<T extends TableName>(
    table: T,
    index: IndexName<T>,
    key: string,
    afterId?: string,
  ): Iterable<TableTypes[T]> {
    return this.#walkable().byIndex(table, index, key, afterId);
  }

  tasksOfService(serviceId: string, afterId?: string): Iterable<Task> {
    return this.#walkable().tasksOfService(serviceId, afterId);
  }

  tasksOfNode(nodeId: string, afterId?: string): Iterable<Task> {
    return this.#walkable().tasksOfNode(nodeId, afterId);
  }

  idsWithPrefix(table: TableName, prefix: string, limit: number): readonly string[] {
    return this.#state.idsWithPrefix(table, prefix, limit);
  }

  create<T extends TableName>(table: T, object: TableTypes[T]): void {
    this.#assertOpen();
    if (object.id === '') throw new ClusterError('INVALID_ARGUMENT', `${table} without an id`);
    if (this.#state.get(table, object.id) !== undefined) {
      throw new ClusterError('ALREADY_EXISTS', `${table} ${object.id} already exists`, {
        details: { table, id: object.id },
      });
    }
    this.#refuseTakenName(table, object);
    this.#write(table, object.id, undefined, object);
  }

  update<T extends TableName>(table: T, object: TableTypes[T]): void {
    this.#assertOpen();
    const present = this.#existing(table, object.id);
    const version = versionOf(object);
    const change = this.#changeOf(table, object.id);
    const isOwn = change !== undefined && version === versionOfBefore(change);
    if (version !== versionOf(present) && !isOwn) {
      throw withRemedy(
        'STALE_VERSION',
        `${table} ${shortId(object.id)} has changed since it was read`,
        'read it again and retry',
        { table, id: object.id, basedOn: String(version) },
      );
    }
    this.#refuseTakenName(table, object);
    this.#write(table, object.id, present, object);
  }

  remove(table: TableName, id: string): void {
    this.#assertOpen();
    this.#write(table, id, this.#existing(table, id), undefined);
  }

  /** Ends the transaction and returns its changes, one action per object. */
  finish(): readonly Action[] {
    this.#isOpen = false;
    const actions: Action[] = [];
    for (const { table, before, after } of this.#changes) {
      if (after !== undefined) {
        const kind = before === undefined ? 'create' : 'update';
        actions.push({ kind, table, object: after, before });
      } else if (before !== undefined) {
        actions.push({ kind: 'remove', table, object: before });
      }
    }
    return actions;
  }

  /** Reverts the transaction. */
  undo(): void {
    this.#isOpen = false;
    for (const { table, id, before, after } of this.#changes.toReversed()) {
      this.#state.replace(table, id, after, before);
    }
    this.#changes.length = 0;
    this.#byTable = undefined;
  }

  #walkable(): State {
    this.#frozen ??= this.#state.clone();
    return this.#frozen;
  }

  #existing(table: TableName, id: string): AnyObject {
    const present = this.#state.get(table, id);
    if (present !== undefined) return present;
    throw new ClusterError('NOT_FOUND', `${table} ${id} does not exist`, {
      details: { table, id },
    });
  }

  #refuseTakenName(table: TableName, object: AnyObject): void {
    const name = uniqueNameOf(table, object);
    if (name === undefined) return;
    const owner = this.#state.ownerOfName(table, name);
    if (owner === undefined || owner === object.id) return;
    throw new ClusterError('ALREADY_EXISTS', `${table} ${name} already exists`, {
      details: { table, name, id: owner },
    });
  }

  #write(
    table: TableName,
    id: string,
    present: AnyObject | undefined,
    wanted: AnyObject | undefined,
  ): void {
    const next = wanted && (this.#gate?.admit(table, present, wanted) ?? wanted);
    this.#check?.(table, present, next);
    const after = next === undefined ? undefined : this.#stampPending(present, next);
    const change = this.#changeOf(table, id);
    if (change === undefined) this.#note({ table, id, before: present, after });
    else change.after = after;
    this.#frozen = undefined;
    this.#state.replace(table, id, present, after);
  }

  #changeOf(table: TableName, id: string): Change | undefined {
    if (this.#byTable !== undefined) return this.#byTable.get(table)?.get(id);
    return this.#changes.find((change) => change.id === id && change.table === table);
  }

  #note(change: Change): void {
    this.#changes.push(change);
    if (this.#changes.length <= changesWithoutMap) return;
    if (this.#byTable !== undefined) return putInto(this.#byTable, change);
    this.#byTable = new Map();
    for (const one of this.#changes) putInto(this.#byTable, one);
  }

  #stampPending(present: AnyObject | undefined, next: AnyObject): AnyObject {
    const createdAtMs = present?.meta?.createdAtMs ?? 0;
    const updatedAtMs = present?.meta?.updatedAtMs ?? 0;
    return stamped(next, { version: this.#pendingVersion, createdAtMs, updatedAtMs });
  }

  #assertOpen(): void {
    if (this.#isOpen) return;
    throw new ClusterError('INTERNAL', 'transaction used after it ended');
  }
}

function putInto(byTable: Map<TableName, Map<string, Change>>, change: Change): void {
  const known = byTable.get(change.table);
  if (known !== undefined) known.set(change.id, change);
  else byTable.set(change.table, new Map([[change.id, change]]));
}

function versionOfBefore(change: Change): number {
  return change.before === undefined ? 0 : versionOf(change.before);
}
