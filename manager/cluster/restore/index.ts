/** Restores a cluster from a backup: decodes it and builds the state for the first manager. Pure. */
export { clusterOfBackup, decodeBackup, restoredState } from './restore.ts';
export type { RestoreSummary, SeedState } from './restore.ts';
