import { assert, newerFormat } from '#lib';
import { Meta, StoreAction, StoreActionKind, StoreEntry } from '#proto';
import { patchOf } from './patch.ts';
import type { Patch } from './patch.ts';
import { definitionOf, tableNames } from './tables.ts';
import type { AnyObject, TableName } from './types.ts';

/** One change of one object. For `remove` only the object's id matters. */
export interface Action {
  readonly kind: 'create' | 'update' | 'remove';
  readonly table: TableName;
  readonly object: AnyObject;
  /**
   * For an update: the object it is based on, so that only changed fields are replicated; without
   * it, all are.
   */
  readonly before?: AnyObject | undefined;
}

/** One change as stored in an entry. */
export type LoggedAction = Action | ({ readonly kind: 'patch'; readonly table: TableName } & Patch);

const wireKinds = {
  create: StoreActionKind.CREATE,
  update: StoreActionKind.UPDATE,
  remove: StoreActionKind.REMOVE,
  patch: StoreActionKind.PATCH,
} as const;

/** The replicated form, without `meta`, which each member sets when it applies the entry. */
function logged(action: Action): LoggedAction {
  const { kind, table, object, before } = action;
  if (kind === 'remove')
    return { kind, table, object: definitionOf(table).codec.create({ id: object.id }) };
  if (kind === 'update' && before !== undefined)
    return { kind: 'patch', table, ...patchOf(table, before, object) };
  return { kind, table, object: { ...object, meta: undefined } };
}

type WireTarget = NonNullable<StoreAction['target']>;

/**
 * Encodes the action as part of a StoreEntry. An entry is the concatenation of its encoded actions
 * and a tail, so nothing is encoded twice to determine its size.
 */
export function encodeAction(action: Action): Uint8Array {
  const what = logged(action);
  const { kind, table, object } = what;
  const target = { kind: table, [table]: object } as unknown as WireTarget;
  const changed = what.kind === 'patch' ? what.changed : [];
  return StoreEntry.encode({
    actions: [{ kind: wireKinds[kind], target, changed }],
    proposedAtMs: 0,
    baseVersion: 0,
  });
}

export interface EntryTail {
  readonly proposedAtMs: number;
  readonly baseVersion: number;
}

/** Maximum size of the tail, bytes. */
export const entryTailBytesMax = 32;

export function joinEntry(parts: readonly Uint8Array[], tail: EntryTail): Uint8Array {
  const end = StoreEntry.encode(StoreEntry.create({ actions: [], ...tail }));
  assert(end.length <= entryTailBytesMax, 'the tail of an entry exceeds its maximum size');
  let size = end.length;
  for (const part of parts) size += part.length;
  const entry = new Uint8Array(size);
  let at = 0;
  for (const part of parts) {
    entry.set(part, at);
    at += part.length;
  }
  entry.set(end, at);
  return entry;
}

export interface DecodedEntry extends EntryTail {
  readonly actions: readonly LoggedAction[];
}

function fromWire(wire: StoreAction): LoggedAction {
  const target = wire.target;
  // Only after a downgrade: new tables are written when all managers support them.
  if (target === undefined)
    throw newerFormat(
      'the log of the cluster',
      'objects of an unknown kind',
      tableNames.join(', '),
    );
  const object = (target as unknown as Record<string, AnyObject>)[target.kind];
  assert(object !== undefined, 'an entry contains an action without an object');
  return { kind: kindOf(wire.kind), table: target.kind, object, changed: wire.changed };
}

function kindOf(kind: StoreActionKind): LoggedAction['kind'] {
  if (kind === StoreActionKind.CREATE) return 'create';
  if (kind === StoreActionKind.UPDATE) return 'update';
  if (kind === StoreActionKind.PATCH) return 'patch';
  if (kind === StoreActionKind.REMOVE) return 'remove';
  const known = Object.values(wireKinds).join(', ');
  throw newerFormat('the log of the cluster', `the action ${String(kind)}`, known);
}

export function decodeEntry(bytes: Uint8Array): DecodedEntry {
  const entry = StoreEntry.decode(bytes);
  return {
    actions: entry.actions.map(fromWire),
    proposedAtMs: entry.proposedAtMs,
    baseVersion: entry.baseVersion,
  };
}

/** The version of an object; 0 if it was never stored. */
export function versionOf(object: AnyObject): number {
  return object.meta?.version ?? 0;
}

/** A copy of the object with this `meta`. */
export function stamped(object: AnyObject, meta: Meta): AnyObject {
  return { ...object, meta };
}
