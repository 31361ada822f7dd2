/**
 * Encryption at rest: a node's keys (`keyring-io.ts`), and the cluster's lock (autolock), which requires an
 * operator to unlock managers after a restart. Owns cluster.lock, together with `control`.
 */
export { lockFor } from './cluster-lock.ts';
export { syncKeys } from './key-sync.ts';
export { formatUnlockKey, newUnlockKey, parseUnlockKey } from './unlock-key.ts';
