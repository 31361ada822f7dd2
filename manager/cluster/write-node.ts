/** Updates and removes nodes. */
import { ClusterError, shortId } from '#lib';
import type { Clock, Logger } from '#lib';
import {
  Availability,
  AvailabilityNames,
  Node,
  NodeRole,
  NodeRoleNames,
  NodeState,
  RemovedNode,
  TaintEffectNames,
  TaskState,
  TaskStatus,
  leftDataWarnings,
  onlyCopiesText,
} from '#proto';
import type { Cluster, NodeSpec, RemoveNodeRequest, UpdateNodeRequest } from '#proto';
import { reservedTaintPrefix, taintId } from '#scheduler';
import {
  invalid,
  isTaintKey,
  isTaintValue,
  limits,
  quoted,
  requireCount,
  requireEnum,
  validateLabels,
} from '#spec/validation';
import { certificateLifeDefaultMs } from '../trust/ca/signer.ts';
import { clusterOf, findNode } from '../base/objects/refs.ts';
import type { Store, WriteTransaction } from '../store/types.ts';
import { requireManagerVersion } from '../store/version-gate.ts';
import { mayFollow } from '../base/tasks/task-transitions.ts';
import { adoptionAdvice, nodeDataOf } from '../volumes/node-data.ts';
import { requireProxyPortsFree } from '../ingress/proxy-ports.ts';
import { isSame } from '../base/tasks/task-comparer.ts';

function nameOf(node: Node): string {
  return node.description?.hostname || shortId(node.id);
}

/** INVALID_SPEC for the first invalid field. */
export function validateNodeSpec(spec: NodeSpec): void {
  validateLabels('spec.labels', '--label-add', spec.labels);
  requireEnum('spec.role', '--role', spec.role, NodeRoleNames);
  requireEnum('spec.availability', '--availability', spec.availability, AvailabilityNames);
  requireCount('spec.taints', '--taint', spec.taints, limits.taintsMax);
  const ids = new Set<string>();
  for (const taint of spec.taints) {
    const { key, value, effect } = taint;
    if (!isTaintKey(key))
      throw invalid(
        'spec.taints',
        `invalid --taint key ${quoted(key)}: use letters, digits and ._-/`,
      );
    if (key.startsWith(reservedTaintPrefix))
      throw invalid(
        'spec.taints',
        `--taint ${key}: keys that start with ${reservedTaintPrefix} are reserved: choose another`,
      );
    if (value !== '' && !isTaintValue(value))
      throw invalid(
        'spec.taints',
        `invalid --taint value ${key}=${quoted(value)}: use letters, digits and ._-, at most 63 characters`,
      );
    requireEnum('spec.taints', '--taint effect', effect, TaintEffectNames);
    if (ids.has(taintId(taint)))
      throw invalid('spec.taints', `duplicate --taint ${taintId(taint)}`);
    ids.add(taintId(taint));
  }
}

/** When each taint was added; changing its value does not reset the time. */
function taintTimes(node: Node, spec: NodeSpec, nowMs: number): Readonly<Record<string, number>> {
  const current = new Set((node.spec?.taints ?? []).map(taintId));
  return Object.fromEntries(
    spec.taints.map(taintId).map((id) => {
      const sinceMs = current.has(id) ? node.taintedAtMs[id] : undefined;
      return [id, sinceMs ?? nowMs];
    }),
  );
}

function requireVersion(node: Node, version: number): void {
  const current = node.meta?.version ?? 0;
  if (version === 0 || version === current) return;
  throw new ClusterError(
    'STALE_VERSION',
    `node ${nameOf(node)} has changed since version ${version} (now ${current}):` +
      ' read it again and retry the change',
    { details: { version: String(current) } },
  );
}

/** Marks a task of a removed node as ORPHANED. */
function orphan(tx: WriteTransaction, taskId: string, nowMs: number): void {
  const task = tx.get('task', taskId);
  const state = task?.status?.state ?? TaskState.NEW;
  if (task === undefined || !mayFollow(state, TaskState.ORPHANED)) return;
  const status = {
    ...(task.status ?? TaskStatus.create()),
    state: TaskState.ORPHANED,
    changedAtMs: nowMs,
    message: 'node removed',
  };
  tx.update('task', { ...task, status });
}

/** How long a removed node's id is kept after its last certificate has expired. */
const removedGraceMs = 7 * 24 * 3_600_000;

/** The cluster with these nodes blocked until all their certificates have expired. */
export function withRemovedNodes(
  cluster: Cluster,
  nodeIds: readonly string[],
  nowMs: number,
): Cluster {
  const currentLifeMs = cluster.spec?.certificateLifeMs || certificateLifeDefaultMs;
  const lifeMs = Math.max(currentLifeMs, cluster.certificateLifeMaxMs);
  const untilMs = nowMs + lifeMs + removedGraceMs;
  const kept = cluster.removedNodes.filter((removed) => removed.untilMs > nowMs);
  const added = nodeIds.map((nodeId) => RemovedNode.create({ nodeId, untilMs }));
  return { ...cluster, removedNodes: [...kept, ...added] };
}

function remove(
  tx: WriteTransaction,
  request: RemoveNodeRequest,
  nowMs: number,
): { readonly nodeId: string; readonly warnings: readonly string[] } {
  const node = findNode(tx, request.ref);
  const name = nameOf(node);
  if (node.spec?.role === NodeRole.MANAGER || node.managerStatus !== undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `node ${name} is a manager: demote it first with 'tsctl node demote ${name}'`,
    );
  const data = nodeDataOf(tx, node.id);
  const onlyCopies = onlyCopiesText(data);
  const isDown = node.status?.state === NodeState.DOWN;
  if (!isDown && !request.force)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `node ${name} is not down and can't be removed: run 'tsctl leave' on it first, or use --force` +
        (onlyCopies === '' ? '' : `, which loses ${onlyCopies}`),
    );
  const adoption = adoptionAdvice(tx, node.id);
  let saving = `start it and run 'tsctl node drain --wait ${name}'`;
  if (data.volumes.length === 0 && data.lastStandbys.length > 0)
    saving = `start it and run 'tsctl volume adopt ${data.lastStandbys[0]}'`;
  if (data.lastCopies.length > 0)
    saving = `start it and see 'tsctl why --volume ${data.lastCopies[0]}'`;
  if (onlyCopies !== '' && !request.force)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `node ${name} has ${onlyCopies}: ${saving}, or use --force to lose that data${adoption && `; ${adoption}`}`,
    );
  tx.update('cluster', withRemovedNodes(clusterOf(tx), [node.id], nowMs));
  tx.remove('node', node.id);
  return {
    nodeId: node.id,
    warnings: [...leftDataWarnings(data, name), ...(adoption ? [adoption] : [])],
  };
}

export async function removeNode(
  options: NodeOptions,
  request: RemoveNodeRequest,
): Promise<readonly string[]> {
  const { store, clock, log } = options;
  const { value } = await store.update((tx) => remove(tx, request, clock.now()));
  const { nodeId, warnings } = value;
  log.info('node removed', { nodeId, isForced: request.force });
  // If this fails halfway, the orchestrator replaces the remaining tasks anyway.
  const taskIds = store.view((tx) => [...tx.tasksOfNode(nodeId)].map((task) => task.id));
  await store.batch(taskIds, (tx, taskId) => orphan(tx, taskId, clock.now()));
  return warnings;
}

interface NodeOptions {
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Logger;
  readonly canRemoveManager: (nodeId: string) => string | undefined;
}

export function updateNode(
  tx: WriteTransaction,
  options: NodeOptions,
  request: UpdateNodeRequest,
): string {
  const node = findNode(tx, request.ref);
  requireVersion(node, request.version);
  const { spec } = request;
  if (spec === undefined) throw invalid('spec', 'the request has no node spec');
  if (spec.role === NodeRole.WORKER && node.spec?.role === NodeRole.MANAGER) {
    const reason = options.canRemoveManager(node.id);
    if (reason !== undefined) throw new ClusterError('QUORUM_AT_RISK', reason);
  }
  if (spec.role === NodeRole.MANAGER && node.spec?.role !== NodeRole.MANAGER)
    requireManagerVersion(tx, node.description?.storeVersion ?? 0, `tesserad on ${nameOf(node)}`);
  const taintedAtMs = taintTimes(node, spec, options.clock.now());
  // The next drain respects the disruption budgets again.
  const drainIgnoresBudgets = spec.drainIgnoresBudgets && spec.availability === Availability.DRAIN;
  tx.update('node', { ...node, spec: { ...spec, drainIgnoresBudgets }, taintedAtMs });
  if (!isSame(spec.labels, node.spec?.labels)) requireProxyPortsFree(tx);
  return node.id;
}
