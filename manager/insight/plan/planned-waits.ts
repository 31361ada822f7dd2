/** Which tasks are unschedulable, why, and what would help. */
import { PlannedWait } from '#proto';
import type { Task } from '#proto';
import { explain, hints } from '#scheduler';
import { hintMessage } from '../explain/index.ts';
import type { SimulatedCluster } from '../simulate/index.ts';

/** Maximum services in one answer; fewer get hints, which are expensive. */
const waitsMax = 100;
const hintedMax = 10;

/** `isKnown`: whether the task would also be pending without the change. */
export function plannedWaits(
  cluster: SimulatedCluster,
  isKnown: (task: Task) => boolean,
): readonly PlannedWait[] {
  const groups = new Map<string, [Task, ...Task[]]>();
  for (const task of cluster.waiting) {
    if (isKnown(task)) continue;
    const key = `${task.serviceId}/${task.specVersion}/${task.nodeId}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [task]);
    else group.push(task);
  }
  return [...groups.values()].slice(0, waitsMax).map((tasks, at) => {
    const [task] = tasks;
    const { view, scoring, nowMs } = cluster;
    const found = at < hintedMax ? hints(view, tasks, { nowMs, scoring }) : [];
    return PlannedWait.create({
      serviceName: task.serviceName,
      count: tasks.length,
      reason: cluster.reasonOf(task.id) ?? explain(view, task).summary,
      hints: found.map(hintMessage),
    });
  });
}
