/**
 * Cluster volumes. One node holds a volume's data, and its tasks run there; when they cannot, the data moves
 * first. This folder owns all fields of a volume.
 *
 * | file | what it does |
 * |---|---|
 * | `assign-volumes.ts` | assigns a new volume to its first task's node |
 * | `claims.ts` | finds the service and the slot that a volume belongs to |
 * | `sole-writer.ts` | tells which mounts only one task may write to at a time |
 * | `node-data.ts` | tells what the cluster loses with a node |
 * | `write-volume.ts`, `data-requests.ts` | the transactions of users' requests |
 * | `plan-volume.ts` | decides the next step of a move, loss or removal |
 * | `find-data.ts` | finds the newest copy after a cluster restore, or on a host that has joined again |
 * | `volume-changes.ts` | how a volume's record changes when its data moves or is replaced |
 * | `volume-mover.ts` | runs these steps |
 * | `volume-backups.ts` | archives volumes on their schedule |
 * | `backup-places.ts` | tells whose an archive is, and whether it would survive the volume's node |
 * | `object-store.ts` | finds S3-compatible stores and their credentials |
 * | `transfers.ts` | copies data from node to node |
 * | `task-verdict.ts` | tells the orchestrator when tasks must stop because of a move |
 */
export { archiveKey, backupKey, objectStoreOf } from './object-store.ts';
export { relayAddress } from './relay-address.ts';
export { isRestoredInPlace, restoredVolume } from './volume-changes.ts';
export { NodeTransfers } from './transfers.ts';
export { VolumeBackups } from './volume-backups.ts';
export { VolumeMover } from './volume-mover.ts';
