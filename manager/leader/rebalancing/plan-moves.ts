import type { Ms } from '#lib';
import { NodeState, TaskState } from '#proto';
import type { Service, Task } from '#proto';
import { rebalance } from '#scheduler';
import type { Move, RebalanceOptions, RebalancePlan } from '#scheduler';
import type { ClusterSnapshot } from '../../base/objects/cluster-snapshot.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { isGlobal } from '../../base/tasks/service-config.ts';
import { isUpdating } from '../../base/tasks/update-state.ts';
import { slotKeyOf } from '../../base/tasks/slot.ts';
import { TaskComparer } from '../../base/tasks/task-comparer.ts';
import { changedAtMs, isRunning, isStopped, isWanted } from '../../base/tasks/task-state.ts';

/** After a failed move, the service's tasks are not moved for this long. */
const failedCooldownMs: Ms = 10 * 60_000;

export interface PlanOptions extends Pick<RebalanceOptions, 'movesMax' | 'offset'> {
  /** Tasks running for less than this are not moved; default 0. */
  readonly runMinMs?: Ms;
}

/** Plans moves for the given state of the cluster; changes its view. O(tasks + nodes checked). */
export function planMoves(snapshot: ClusterSnapshot, options: PlanOptions = {}): RebalancePlan {
  const { view, scoring, nowMs } = snapshot;
  return rebalance(view, movableTasks(snapshot, options.runMinMs ?? 0), {
    ...options,
    nowMs,
    scoring,
  });
}

/** Tasks of settled slots: a single, up-to-date task running on a ready node. */
function* movableTasks(snapshot: ClusterSnapshot, runMinMs: Ms): Iterable<Task> {
  for (const service of snapshot.image.list('service')) {
    if (service.isRemoving || isUpdating(service)) continue;
    if (isGlobal(service) || isJob(service)) continue;
    yield* settledTasks(snapshot, service, runMinMs);
  }
}

function* settledTasks(snapshot: ClusterSnapshot, service: Service, runMinMs: Ms): Iterable<Task> {
  const comparer = new TaskComparer(service, (id) => snapshot.node(id));
  const settled = new Map<string, Task>();
  const busy = new Set<string>();
  for (const task of snapshot.image.tasksOfService(service.id)) {
    const key = slotKeyOf(task);
    if (isMoveFailed(task, snapshot.nowMs)) return;
    if (isStopped(task) && !isWanted(task)) continue;
    const ranMs = snapshot.nowMs - (task.status?.runningAtMs ?? snapshot.nowMs);
    const isReady = snapshot.node(task.nodeId)?.status?.state === NodeState.READY;
    const isSettled =
      isRunning(task) && task.desiredState === TaskState.RUNNING && isReady && ranMs >= runMinMs;
    if (!isSettled || settled.has(key) || comparer.isOutdated(task)) busy.add(key);
    else settled.set(key, task);
  }
  for (const [key, task] of settled) if (!busy.has(key)) yield task;
}

function isMoveFailed(task: Task, nowMs: Ms): boolean {
  return (
    task.movedFromNodeId !== '' &&
    isStopped(task) &&
    (task.status?.runningAtMs ?? 0) === 0 &&
    nowMs - changedAtMs(task) < failedCooldownMs
  );
}

/** The benefit of a move, for display. */
export const gainDescriptions: Readonly<Record<Move['gain'], string>> = {
  taints: 'a node without PreferNoSchedule taints it does not tolerate',
  nodeAffinity: 'a node preferred by its affinity',
  topologySpread: 'a domain with fewer tasks',
  serviceAffinity: 'closer to services it prefers',
  service: 'a node with fewer tasks of the service',
  load: 'a less loaded node',
  node: 'empties its node',
};
