/** Chooses the nodes for the volumes of a stack's clone. Pure. */
import { Availability, NodeState, Task } from '#proto';
import type { Node, ServiceSpec, Volume } from '#proto';
import { acceptsTask } from '#scheduler';
import type { ReadTransaction } from '../../store/types.ts';
import { pendingBytesIn } from '../../tasks/volume-location.ts';
import { slotMounting } from '../../volumes/claims.ts';
import { hostOf, nameOf, refused } from '../../volumes/data-requests.ts';
import { diskObstacle } from '../../volumes/plan-operation.ts';
import { clusterVolumesOf } from '#spec/template/task-templates';

export interface VolumeCopy {
  readonly source: Volume;
  /** Of the clone. */
  readonly name: string;
}

/** Volumes that must be on one node, and the tasks that mount them. */
export interface CopyGroup<T extends VolumeCopy> {
  readonly copies: readonly T[];
  readonly tasks: readonly Task[];
}

/** `services`: the clone's. Two volumes are in one group if a task mounts both, also through others. */
export function groupCopies<T extends VolumeCopy>(
  copies: readonly T[],
  services: readonly ServiceSpec[],
): readonly CopyGroup<T>[] {
  let groups: readonly CopyGroup<T>[] = copies.map((one) => ({ copies: [one], tasks: [] }));
  for (const spec of services) {
    const slots = copies.flatMap(({ name }) => slotMounting({ id: '' }, spec, name) ?? []);
    for (const slot of new Set(slots)) {
      const task = Task.create({
        serviceName: spec.name,
        labels: spec.labels,
        slot,
        spec: spec.task,
      });
      const names = new Set(clusterVolumesOf(task).map((name) => name.toLowerCase()));
      const joined = groups.filter((group) =>
        group.copies.some(({ name }) => names.has(name.toLowerCase())),
      );
      const merged = {
        copies: joined.flatMap((group) => group.copies),
        tasks: [task, ...joined.flatMap((group) => group.tasks)],
      };
      groups = [...groups.filter((group) => !joined.includes(group)), merged];
    }
  }
  return groups;
}

/** The originals' node if it is suitable, or else the one with the most room. FAILED_PRECONDITION. */
export function nodeForGroup(tx: ReadTransaction, { copies, tasks }: CopyGroup<VolumeCopy>): Node {
  const pendingBytes = pendingBytesIn([...(tx.unscoped ?? tx).list('volume')]);
  const disks = copies.flatMap(({ source }) => source.disk ?? []);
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
  const isHome = ({ id }: Node): number => Number(id === copies[0]?.source.nodeId);
  const roomOn = (node: Node): number =>
    (node.description?.volumeReport?.freeBytes ?? 0) - pendingBytes(node);
  const nodes = [...tx.list('node')].toSorted(
    (a, b) => isHome(b) - isHome(a) || roomOn(b) - roomOn(a),
  );
  const found = nodes.find((node) => obstacleOn(node) === undefined);
  if (found !== undefined) return found;
  const names = copies.map(({ source }) => nameOf(source)).join(', ');
  const reasons = nodes.slice(0, 3).map(obstacleOn).join('; ');
  throw refused(`no node can take the clone of volume ${names}: ${reasons}`);
}
