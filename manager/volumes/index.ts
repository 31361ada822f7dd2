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
 * | `plan-operation.ts`, `run-operation.ts` | the steps that grow, convert, restore or clone a volume, or use its standby copy |
 * | `snapshot-requests.ts` | the transactions of requests for snapshots and clones |
 * | `volume-groups.ts` | finds the volumes whose snapshots are taken at one moment |
 * | `snapshot-schedule.ts` | takes snapshots on their schedule |
 * | `plan-standby.ts`, `standby-loop.ts` | decide about standby copies, and update them |
 * | `mirror/` | keeps two copies of a volume, and decides which may go on alone |
 * | `served-volumes.ts` | finds the tasks and nodes of volumes that several nodes mount |
 * | `volume-jobs.ts`, `node-requests.ts` | the loop under snapshots and standby copies, and their requests to nodes |
 * | `volume-backups.ts` | backs up volumes and checks their repositories on their schedule |
 * | `restic-repositories.ts`, `backup-command.ts` | find a restic repository and its password, and the task for a command |
 * | `backup-requests.ts` | asks nodes to run these |
 * | `backup-places.ts` | tells whose an archive is, and whether it would survive the volume's node |
 * | `object-store.ts` | finds S3-compatible stores and their credentials |
 * | `transfers.ts` | copies data from node to node |
 * | `volume-metrics.ts` | exports how full volumes are, and how old their standby copies |
 * | `task-verdict.ts` | tells the orchestrator when tasks must stop because of a move |
 */
export { archiveKey, backupKey, objectStoreOf } from './object-store.ts';
export { backupRequests } from './backup-requests.ts';
export { relayAddress } from './relay-address.ts';
export { isRestoredInPlace, restoredVolume } from './volume-changes.ts';
export { NodeTransfers } from './transfers.ts';
export { VolumeBackups } from './volume-backups.ts';
export { observeVolumes } from './volume-metrics.ts';
export { VolumeMover } from './volume-mover.ts';
export { snapshotSchedule } from './snapshot-schedule.ts';
export { StandbyLoop } from './standby-loop.ts';
export { MirrorLoop } from './mirror/mirror-loop.ts';
