/** Whether a node has room for the tasks that a failover would bring to it. */
import { allocatableOf, reservationsOf } from '#proto';
import type { Node, Task, Volume } from '#proto';
import { fitBeside } from '#scheduler';
import type { ReadTransaction } from '../store/types.ts';
import { isOnNode } from '../base/tasks/task-state.ts';
import { usersOf } from './volume-users.ts';

/**
 * `tasks`: those of `volume`, or the next one. They must fit together with the tasks of all other `volumes` that the
 * loss of the same node would bring.
 */
export function hasFailoverRoom(
  tx: ReadTransaction,
  node: Node,
  volume: Volume,
  tasks: readonly Task[],
  volumes: readonly Volume[],
): boolean {
  if (tasks.every(({ spec }) => reservationsOf(spec) === undefined)) return true;
  const others = volumes
    .filter(({ nodeId, mirror }) => nodeId === volume.nodeId && mirror?.secondaryId === node.id)
    .flatMap((one) => usersOf(tx, one));
  const coming = new Map([...others, ...tasks].map((task) => [task.id, task]));
  const present = [...tx.tasksOfNode(node.id)].filter(isOnNode);
  return fitBeside([...coming.values()], present, allocatableOf(node));
}
