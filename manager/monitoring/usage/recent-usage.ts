import type { Ms } from '#lib';
import { fineUsage } from '#proto';
import type { Task } from '#proto';
import { askNodes } from './ask-nodes.ts';
import type { NodeAccess, NodeQuestion } from './ask-nodes.ts';

/** What a task used during its latest window of 10 or 20 seconds. */
export interface TaskUsage {
  /** The mean over the window; 1,000,000,000 = one CPU. */
  readonly cpuNano: number;
  /** At the end of the window. */
  readonly memoryBytes: number;
  /** The end of the window by this manager's wall clock, whatever the node's clock says. */
  readonly sampledAtMs: Ms;
  readonly windowMs: Ms;
}

/** An older sample means that the node has stopped sampling. */
const ageMaxMs: Ms = 3 * fineUsage.stepMs;

/**
 * The recent usage of these tasks, by id, with one request to each of their nodes. A task is absent if it has not run from
 * one sample to the next, or if its node does not answer in time or is too old to take samples. NOT_LEADER.
 */
export async function recentUsage(
  access: NodeAccess,
  tasks: readonly Pick<Task, 'id' | 'nodeId'>[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, TaskUsage>> {
  const usage = new Map<string, TaskUsage>();
  const byNode = Map.groupBy(tasks, ({ nodeId }) => nodeId);
  const questions = [...byNode].map(([nodeId, own]): NodeQuestion => {
    const ids = new Set(own.map(({ id }) => id));
    return {
      nodeId,
      request: () => ({ kind: 'readRecentUsage', readRecentUsage: { taskIds: [...ids] } }),
      take(answer) {
        if (answer.kind !== 'recentUsage') return false;
        const nowMs = access.clock.now();
        for (const { taskId, cpuNano, memoryBytes, windowMs, ageMs } of answer.recentUsage.tasks)
          if (ids.has(taskId) && ageMs <= ageMaxMs)
            usage.set(taskId, { cpuNano, memoryBytes, windowMs, sampledAtMs: nowMs - ageMs });
        return true;
      },
    };
  });
  await askNodes(access, questions, signal);
  return usage;
}
