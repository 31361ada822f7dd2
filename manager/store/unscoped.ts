/**
 * The only way out of a caller's view of the store (manager/access/roles). Whoever takes it must keep the hidden objects out
 * of the result. test/manager/access/unscoped.ts lists the files that may, with their reasons.
 */
import { wholeState } from './types.ts';
import type { ReadTransaction } from './types.ts';

/** All objects, not redacted. */
export const unscoped = (tx: ReadTransaction): ReadTransaction => tx[wholeState] ?? tx;

/** Whether the caller is not an admin. */
export const isScoped = (tx: ReadTransaction): boolean => tx[wholeState] !== undefined;
