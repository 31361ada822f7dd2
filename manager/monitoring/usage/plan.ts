/** Which steps a request for history covers, and which nodes have them. Pure. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { NodeState, coarseUsage, fineUsage } from '#proto';
import type { GetUsageHistoryRequest, Node, Service, Task } from '#proto';
import { ingressSpecOf, isIngressNode, routedServices } from '../../ingress/routes.ts';
import { findNode, findScope } from '../../base/objects/refs.ts';
import type { ReadTransaction } from '../../store/types.ts';

export interface Window {
  readonly startMs: Ms;
  readonly stepMs: Ms;
  readonly steps: number;
}

/** What one node is asked for. */
export interface NodePart {
  readonly node: Node;
  readonly serviceIds: Set<string>;
  readonly taskIds: string[];
  includesNode: boolean;
}

export interface PlannedService {
  readonly service: Service;
  readonly hasRoutes: boolean;
  /** The nodes on which the store has tasks of it, running or ended. */
  readonly nodeIds: ReadonlySet<string>;
}

export interface HistoryPlan {
  readonly window: Window;
  /** In the order of the request. */
  readonly subjects: readonly (
    | PlannedService
    | { readonly task: Task }
    | { readonly node: Node }
  )[];
  readonly parts: readonly NodePart[];
  readonly isPartial: boolean;
}

const subjectsMax = 1_000;
/** Steps in all series together. With the tasks of `includesTasks`, a response stays below 3 MB. */
const valuesMax = 40_000;
/**
 * The store forgets ended tasks, so any node may have samples of a service. Up to this size all nodes are asked; beyond it,
 * those that the store names.
 */
const allNodesAskedMax = 256;
/** A step is sampled when it ends, which may take a moment. */
const sampledAfterMs: Ms = fineUsage.stepMs + 2_000;

function windowOf(durationMs: Ms, nowMs: Ms): Window {
  if (durationMs > coarseUsage.durationMs)
    throw new ClusterError(
      'INVALID_ARGUMENT',
      'nodes keep their usage for 24 hours: ask for less, or collect their metrics with Prometheus',
    );
  const { stepMs } = durationMs > fineUsage.durationMs ? coarseUsage : fineUsage;
  const end = Math.max(1, Math.floor((nowMs - sampledAfterMs) / stepMs) + 1);
  const steps = Math.min(end, Math.max(1, Math.ceil(durationMs / stepMs)));
  return { startMs: (end - steps) * stepMs, stepMs, steps };
}

const wasDown = ({ status }: Node, { startMs }: Window): boolean =>
  status?.state === NodeState.DOWN && status.changedAtMs < startMs;

function requireCount(count: number, { steps }: Window): void {
  const countMax = Math.min(subjectsMax, Math.floor(valuesMax / steps));
  if (count > countMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `${count} services, tasks and nodes are too many for one request: specify at most ${countMax}`,
    );
}

/** NOT_FOUND, AMBIGUOUS_NAME; INVALID_ARGUMENT or LIMIT_EXCEEDED if it asks for too much. */
export function planHistory(
  tx: ReadTransaction,
  { refs, nodeRefs, isAllNodes, durationMs }: GetUsageHistoryRequest,
  nowMs: Ms,
): HistoryPlan {
  const window = windowOf(durationMs, nowMs);
  requireCount(refs.length + (isAllNodes ? tx.count('node') : nodeRefs.length), window);
  const parts = new Map<string, NodePart>();
  const partOf = (node: Node): NodePart => {
    const part = parts.get(node.id) ?? {
      node,
      serviceIds: new Set(),
      taskIds: [],
      includesNode: false,
    };
    parts.set(node.id, part);
    return part;
  };
  const subjects = new Map<string, HistoryPlan['subjects'][number]>();
  const scopes = refs.map((ref) => findScope(tx, ref));
  const hasServices = scopes.some(({ service }) => service !== undefined);
  const isPartial = hasServices && tx.count('node') > allNodesAskedMax;
  const all = hasServices ? [...tx.list('node')].filter((node) => !wasDown(node, window)) : [];
  const ingressSpec = ingressSpecOf(tx);
  const ingress = all.filter((node) => isIngressNode(node, ingressSpec)).slice(0, allNodesAskedMax);
  const routed = new Set(hasServices ? [...routedServices(tx)].map(({ id }) => id) : []);
  for (const { service, task } of scopes) {
    if (task !== undefined && !subjects.has(task.id)) {
      subjects.set(task.id, { task });
      const node = tx.get('node', task.nodeId);
      if (node !== undefined) partOf(node).taskIds.push(task.id);
    }
    if (service === undefined) continue;
    const nodeIds = new Set([...tx.tasksOfService(service.id)].map(({ nodeId }) => nodeId));
    const hasRoutes = routed.has(service.id);
    subjects.set(service.id, { service, hasRoutes, nodeIds });
    const known = [...nodeIds].flatMap((id) => tx.get('node', id) ?? []);
    for (const node of [...known, ...(isPartial ? (hasRoutes ? ingress : []) : all)])
      partOf(node).serviceIds.add(service.id);
  }
  for (const node of isAllNodes ? tx.list('node') : nodeRefs.map((ref) => findNode(tx, ref))) {
    subjects.set(node.id, { node });
    partOf(node).includesNode = true;
  }
  return { window, subjects: [...subjects.values()], parts: [...parts.values()], isPartial };
}
