/**
 * The implicit taint of a DOWN node, `node.tessera.io/unreachable:NoExecute`. Tasks are replaced immediately, as in
 * Swarm, unless the service tolerates this taint by name.
 */
import type { Ms } from '#lib';
import { TaintEffect } from '#proto';
import type { Node, Task, Toleration } from '#proto';
import { reservedTaintPrefix, unreachableTaintKey } from '#spec/placement/reserved-taints';
import { tolerates } from './toleration.ts';

export { reservedTaintPrefix, unreachableTaintKey };
/** The second is Kubernetes' name, for services that were written for it. */
const unreachableKeys: readonly string[] = [unreachableTaintKey, 'node.kubernetes.io/unreachable'];

/**
 * The toleration that names the taint. A wildcard does not count: a service that tolerates all
 * taints still wants lost tasks replaced.
 */
function namedBy(tolerations: readonly Toleration[]): Toleration | undefined {
  return tolerations.find(
    (one) =>
      unreachableKeys.includes(one.key) &&
      tolerates(one, { key: one.key, value: '', effect: TaintEffect.NO_EXECUTE }),
  );
}

function deadlineMs(node: Node, toleration: Toleration, assignedAtMs: Ms): Ms {
  const { seconds } = toleration;
  if (seconds === undefined) return Infinity;
  if (seconds <= 0) return -Infinity;
  return Math.max(node.status?.changedAtMs ?? 0, assignedAtMs) + seconds * 1_000;
}

/**
 * When a task on a DOWN node is to be replaced, ms since the epoch, by its service's current
 * tolerations; undefined: the service does not tolerate lost nodes; Infinity: not until the node is
 * back or removed. Cannot extend a limit that the task's own tolerations set. Computed from stored
 * values, so that every leader gets the same result.
 */
export function unreachableDeadlineMs(
  node: Node,
  task: Task,
  service: readonly Toleration[],
): Ms | undefined {
  const named = namedBy(service);
  if (named === undefined) return undefined;
  const nowMs = deadlineMs(node, named, task.assignedAtMs);
  const own = namedBy(task.spec?.placement?.tolerations ?? []);
  if (own === undefined) return nowMs;
  const ownMs = deadlineMs(node, own, task.assignedAtMs);
  return ownMs > -Infinity ? Math.min(ownMs, nowMs) : nowMs;
}
