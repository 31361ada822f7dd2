import type { Ms } from '#lib';
import { RevisionInfo } from '#proto';
import type { Service } from '#proto';
import type { AnyObject, TableName, TableTypes, WriteTransaction } from '../../store/types.ts';

/** Called for each object that a transaction creates, changes or removes. `before`: for a change. */
export type OnWrite = (table: TableName, object: AnyObject, before?: AnyObject) => void;

/** `tx`, except that the revisions of services and stacks that it writes get `author`. */
export function authoredWrites(
  tx: WriteTransaction,
  { author, nowMs }: { readonly author: string; readonly nowMs: Ms },
  onWrite: OnWrite,
): WriteTransaction {
  /** A deployment writes a new service twice. */
  const created = new Set<string>();
  const authored = <T extends TableName>(table: T, object: TableTypes[T]): TableTypes[T] => {
    if (table !== 'service' && table !== 'stackRevision') return object;
    const before = tx.get(table, object.id);
    if (table === 'stackRevision') return before === undefined ? { ...object, author } : object;
    const { revision = RevisionInfo.create({ number: 1, createdAtMs: nowMs }) } = object as Service;
    if (before === undefined) created.add(object.id);
    const isNew =
      created.has(object.id) || revision.number > ((before as Service).revision?.number ?? 1);
    return isNew ? { ...object, revision: { ...revision, author } } : object;
  };
  return {
    version: tx.version,
    get: (table, id) => tx.get(table, id),
    list: (table, afterId) => tx.list(table, afterId),
    count: (table) => tx.count(table),
    byName: (table, name) => tx.byName(table, name),
    byIndex: (table, index, key, afterId) => tx.byIndex(table, index, key, afterId),
    serviceByName: (name) => tx.serviceByName(name),
    tasksOfService: (serviceId, afterId) => tx.tasksOfService(serviceId, afterId),
    tasksOfNode: (nodeId, afterId) => tx.tasksOfNode(nodeId, afterId),
    idsWithPrefix: (table, prefix, limit) => tx.idsWithPrefix(table, prefix, limit),
    create(table, object) {
      tx.create(table, authored(table, object));
      onWrite(table, object);
    },
    update(table, object) {
      const before = tx.get(table, object.id);
      tx.update(table, authored(table, object));
      onWrite(table, object, before);
    },
    remove(table, id) {
      const object = tx.get(table, id);
      tx.remove(table, id);
      if (object !== undefined) onWrite(table, object);
    },
  };
}
