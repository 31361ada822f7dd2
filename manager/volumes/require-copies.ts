/** Refuses two copies where the cluster cannot keep them. */
import { ClusterError } from '#lib';
import type { Volume, VolumeStorage } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { mirrorObstacle } from './mirror/choose-secondary.ts';

/** Why no volume can have two copies, or none on the node `homeId`; undefined if one can. A node that is down counts. */
export function copiesObstacle(tx: ReadTransaction, homeId = ''): string | undefined {
  const nodes = [...(tx.unscoped ?? tx).list('node')];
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
