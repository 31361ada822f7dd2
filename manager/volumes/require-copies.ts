/** How many copies a new volume gets, and the refusal of two where the cluster cannot keep them. */
import { ClusterError } from '#lib';
import { clusterMountsOf } from '#proto';
import type { ServiceSpec, Volume, VolumeStorage } from '#proto';
import { requireRange } from '#spec/validation';
import type { ReadTransaction } from '../store/types.ts';
import { mirrorObstacle } from '#spec/mirror-text';
import { unscoped } from '../store/unscoped.ts';
import { requireServable } from './served-volumes.ts';

/** Why no volume can have two copies, or none on the node `homeId`; undefined if one can. A node that is down counts. */
function copiesObstacle(tx: ReadTransaction, homeId = ''): string | undefined {
  const nodes = [...unscoped(tx).list('node')];
  const home = nodes.find(({ id }) => id === homeId);
  const obstacles = nodes.flatMap((node) => mirrorObstacle(node) ?? []);
  if (nodes.length - obstacles.length >= 2) return home && mirrorObstacle(home);
  return obstacles[0] ?? 'the cluster has only one node';
}

/** FAILED_PRECONDITION if `storage` asks for a second copy that the volume cannot get. `present`: the volume so far. */
export function requireCopies(
  tx: ReadTransaction,
  name: string,
  storage: VolumeStorage | undefined,
  present?: Volume,
): void {
  if (storage?.copies !== 2 || present?.spec?.storage?.copies === 2) return;
  const obstacle = copiesObstacle(tx, present?.nodeId);
  if (obstacle === undefined) return;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `volume ${name} cannot have two copies, which need two nodes with DRBD: ${obstacle}; a standby copy (standby-every 10s) needs no DRBD, and loses the last seconds of writes in a failover`,
  );
}

/** The same for the mounts of a service, and for their access. `before`: its present spec. */
export function requireMountCopies(
  tx: ReadTransaction,
  spec: ServiceSpec,
  before?: ServiceSpec,
): void {
  const earlier = clusterMountsOf(before?.task);
  for (const { source, storage } of clusterMountsOf(spec.task)) {
    const had = earlier.filter((one) => one.source === source).map((one) => one.storage);
    if (!had.some((one) => one?.copies === 2)) requireCopies(tx, source, storage);
    if (!had.some((one) => one?.access === 'many')) requireServable(tx, source, storage);
  }
}

/** The settings of a new volume, with the cluster's default if they do not say how many copies it has. */
export function withDefaultCopies(tx: ReadTransaction, storage: VolumeStorage): VolumeStorage {
  const [cluster] = unscoped(tx).list('cluster');
  return storage.copies === 0 && cluster?.spec?.volumeCopies === 2
    ? { ...storage, copies: 2 }
    : storage;
}

/** That default after an update of the cluster. FAILED_PRECONDITION if every new volume would be refused. */
export function nextDefaultCopies(
  tx: ReadTransaction,
  present: number | undefined,
  given: number | undefined,
): number | undefined {
  if (given === undefined || given === present) return present;
  requireRange('spec.volume_copies', '--volume-copies', given, 1, 2);
  const obstacle = given === 2 ? copiesObstacle(tx) : undefined;
  if (obstacle === undefined) return given === 2 ? 2 : undefined;
  throw new ClusterError('FAILED_PRECONDITION', `two copies need two nodes with DRBD: ${obstacle}`);
}
