import { NodeTaskStats } from '#proto';
import type { TaskStats, WorkReadStats } from '#proto';
import { taskStats } from '../task/task-stats.ts';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';

/** Yields to the event loop after this many tasks. */
const tasksPerBatch = 50;

/** Tasks that do not run here are omitted. */
export async function readStats(
  { taskIds }: WorkReadStats,
  context: RequestContext,
): Promise<void> {
  const { clock, runtime } = context;
  const wanted = new Set(taskIds);
  const tasks: TaskStats[] = [];
  const views = context.tasks.filter(({ task }) => wanted.has(task.id));
  for (const [at, view] of views.entries()) {
    if (at % tasksPerBatch === tasksPerBatch - 1)
      await new Promise<void>((resolve) => void clock.after(0, resolve));
    const stats = taskStats(view, runtime);
    if (stats !== undefined) tasks.push({ ...stats, readAtMs: Math.round(clock.monotonic()) });
  }
  await sendUp(context, { kind: 'nodeTaskStats', nodeTaskStats: NodeTaskStats.create({ tasks }) });
}
