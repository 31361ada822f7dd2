/** Reasons why a node cannot run a task, in Kubernetes' wording where it has one. */

/** In evaluation order; only the first failing filter reports its reasons. */
export const filterNames = [
  'availability',
  'taints',
  'node-affinity',
  'constraints',
  'platform',
  'privileges',
  'ports',
  'resources',
  'volumes',
  'replicas-per-node',
  'topology-spread',
  'service-affinity',
] as const;
export type FilterName = (typeof filterNames)[number];

/** Requested versus available amount, in the unit of the resource: nanocpus, bytes, count. */
export interface Shortage {
  readonly name: string;
  readonly need: number;
  /** Available now. */
  readonly have: number;
  /** Total capacity of the node. */
  readonly capacity: number;
}

export interface Refusal {
  readonly filter: FilterName;
  /** At least one, e.g. "Insufficient cpu". */
  readonly reasons: readonly string[];
  /** Whether stopping other tasks on the node could help. */
  readonly isResolvable: boolean;
  readonly shortages: readonly Shortage[];
  /** For `service-affinity`: the task's own rules that refuse the node; unset = those of another task. */
  readonly rules?: 'affinity' | 'antiAffinity';
}

export function refusal(filter: FilterName, reason: string, isResolvable = false): Refusal {
  return { filter, reasons: [reason], isResolvable, shortages: [] };
}

/**
 * One line in Kubernetes' format: "0/5 nodes are available: 2 Insufficient cpu, 3 node(s) ...",
 * sorted by text.
 */
export function summarise(nodeCount: number, refusals: Iterable<Refusal>): string {
  if (nodeCount === 0) return 'no nodes available to schedule pods';
  const counts = new Map<string, number>();
  for (const { reasons } of refusals)
    for (const reason of reasons) counts.set(reason, (counts.get(reason) ?? 0) + 1);
  const parts = [...counts].map(([reason, count]) => `${count} ${reason}`);
  // Compared by code unit, like all printers of this line: "10 x" before "2 y".
  parts.sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  const head = `0/${nodeCount} nodes are available`;
  return parts.length === 0 ? `${head}.` : `${head}: ${parts.join(', ')}.`;
}
