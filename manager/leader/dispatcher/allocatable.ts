import { Resources, reservationsOf } from '#proto';
import type { Node, NodeDescription } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { isOnNode, isWanted } from '../../base/tasks/task-state.ts';

const isSame = (a: Resources | undefined, b: Resources | undefined): boolean =>
  (a?.cpuNano ?? 0) === (b?.cpuNano ?? 0) && (a?.memoryBytes ?? 0) === (b?.memoryBytes ?? 0);

/**
 * Adds what tasks may reserve to a description that the node has sent. A new reserve for the system only takes what the
 * node's tasks leave, and then stays that small, so that they also fit after a restart.
 */
export function withAllocatable(
  tx: ReadTransaction,
  node: Node,
  description: NodeDescription,
): NodeDescription {
  const { allocatable: _, ...sent } = description;
  const { resources, systemReserve } = sent;
  if (resources === undefined || systemReserve === undefined) return sent;
  const old = node.description;
  const isKept = isSame(old?.resources, resources) && isSame(old?.systemReserve, systemReserve);
  const amount = (field: 'cpuNano' | 'memoryBytes'): number => {
    if (isKept && old?.allocatable !== undefined) return old.allocatable[field];
    let reserved = 0;
    for (const task of tx.byIndex('task', 'node', node.id))
      if (isWanted(task) && isOnNode(task)) reserved += reservationsOf(task.spec)?.[field] ?? 0;
    return Math.min(resources[field], Math.max(reserved, resources[field] - systemReserve[field]));
  };
  const amounts = { cpuNano: amount('cpuNano'), memoryBytes: amount('memoryBytes') };
  return { ...sent, allocatable: Resources.create({ ...resources, ...amounts }) };
}
