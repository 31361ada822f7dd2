/** Chooses the node for clones of volumes. Pure. */
import { Availability, NodeState } from '#proto';
import type { Node, Task, Volume } from '#proto';
import { acceptsTask } from '#scheduler';
import type { ReadTransaction } from '../store/types.ts';
import { pendingBytesIn } from '../base/tasks/volume-location.ts';
import { hostOf, nameOf, refused } from './data-requests.ts';
import { diskObstacle } from './plan-operation.ts';
import { unscoped } from '../store/unscoped.ts';

/**
 * A node for the clones of all `sources` and the `tasks` that mount them: the one that the user has chosen, or else the
 * originals' if it is suitable, or else the one with the most room. FAILED_PRECONDITION.
 */
export function nodeForClones(
  tx: ReadTransaction,
  sources: readonly Volume[],
  tasks: readonly Task[],
  chosen?: Node,
): Node {
  const pendingBytes = pendingBytesIn([...unscoped(tx).list('volume')]);
  const disks = sources.flatMap(({ disk }) => disk ?? []);
  const bytes = disks.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const obstacleOn = (node: Node): string | undefined => {
    if (node.status?.state !== NodeState.READY || node.spec?.availability !== Availability.ACTIVE)
      return `node ${hostOf(node)} is not ready and active`;
    const task = tasks.find((one) => !acceptsTask(node, one));
    if (task !== undefined) return `node ${hostOf(node)} cannot run ${task.serviceName}`;
    return disks
      .map((disk) => diskObstacle(node, disk, bytes + pendingBytes(node)))
      .find((why) => why !== undefined);
  };
  const isHome = ({ id }: Node): number => Number(id === sources[0]?.nodeId);
  const roomOn = (node: Node): number =>
    (node.description?.volumeReport?.freeBytes ?? 0) - pendingBytes(node);
  const nodes = (chosen === undefined ? [...tx.list('node')] : [chosen]).toSorted(
    (a, b) => isHome(b) - isHome(a) || roomOn(b) - roomOn(a),
  );
  const found = nodes.find((node) => obstacleOn(node) === undefined);
  if (found !== undefined) return found;
  const what = `volume ${sources.map(nameOf).join(', ')}`;
  const reasons = nodes.slice(0, 3).map(obstacleOn).join('; ');
  throw refused(
    `${chosen === undefined ? `no node can take the clone of ${what}` : `${what} cannot be cloned`}: ${reasons}`,
  );
}
