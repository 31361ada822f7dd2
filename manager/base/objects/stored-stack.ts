import type { AnyObject, ReadTransaction, TableName, TableTypes } from '../../store/types.ts';
import { stackOf } from '#spec/stack-label';

/** An object and its table. */
export type Stored = { readonly [T in TableName]: { table: T; object: TableTypes[T] } }[TableName];

/** The stack that an object belongs to; '' = none; undefined for tables whose objects are never part of a stack. */
export function stackOfStored(
  tx: ReadTransaction,
  name: TableName,
  any: AnyObject,
): string | undefined {
  const { table, object } = { table: name, object: any } as Stored;
  switch (table) {
    case 'service':
    case 'network':
    case 'secret':
    case 'config':
    case 'volume':
      return stackOf(object.spec);
    case 'task':
      // Tasks keep their labels when their service moves to another stack.
      return stackOf(tx.get('service', object.serviceId)?.spec ?? object);
    case 'revision':
      return stackOf(tx.get('service', object.serviceId)?.spec);
    case 'stack':
      return object.name;
    case 'certificate':
    case 'alert':
    case 'alertSilence':
      return object.stack;
    case 'stackRevision':
      return tx.get('stack', object.stackId)?.name ?? '';
    default:
      return undefined;
  }
}
