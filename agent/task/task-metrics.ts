import type { Clock, Labels, Metrics, Ms } from '#lib';
import { TaskState } from '#proto';
import type { TaskStats } from '#proto';
import type { Runtime } from '../runtime/port.ts';
import type { TaskView } from './task-record.ts';
import { isFinal } from './task-spec.ts';
import { taskStats } from './task-stats.ts';

const labelNames = ['service', 'slot', 'task'] as const;

const labelsOf = ({ task }: TaskView): Labels => ({
  service: task.serviceName,
  slot: String(task.slot),
  task: task.id,
});

export interface ObservedTasks {
  readonly metrics: Metrics;
  readonly runtime: Pick<Runtime, 'stats'>;
  readonly clock: Clock;
}

/** Stats are cached this long, so that all metrics of one scrape share one read. */
const sameScrapeMs: Ms = 500;

/** Registers the metrics of the tasks on this node. */
export function observeTasks(
  { metrics, runtime, clock }: ObservedTasks,
  views: () => readonly TaskView[],
): void {
  metrics.observedGauge('tessera_agent_tasks', 'Tasks known to this agent.', () => views().length);
  metrics.observedGauges(
    'tessera_agent_task_running',
    'Whether a task on this node is running: 1 or 0.',
    labelNames,
    () =>
      views()
        .filter(({ status }) => !isFinal(status.state))
        .map((view) => [labelsOf(view), Number(view.status.state === TaskState.RUNNING)]),
  );
  let readAtMs = Number.NEGATIVE_INFINITY;
  let all: readonly (readonly [Labels, TaskStats])[] = [];
  const read = (): typeof all => {
    if (clock.monotonic() - readAtMs < sameScrapeMs) return all;
    readAtMs = clock.monotonic();
    all = views().flatMap((view) => {
      const stats = taskStats(view, runtime);
      return stats === undefined ? [] : [[labelsOf(view), stats] as const];
    });
    return all;
  };
  const used = (of: (stats: TaskStats) => number) => (): readonly (readonly [Labels, number])[] =>
    read().map(([labels, stats]) => [labels, of(stats)]);
  metrics.observedCounters(
    'tessera_agent_task_cpu_seconds_total',
    'CPU time used by the containers of a task on this node, in seconds.',
    labelNames,
    used(({ cpuUs }) => cpuUs / 1e6),
  );
  metrics.observedGauges(
    'tessera_agent_task_memory_bytes',
    'Memory used by the containers of a task on this node, in bytes.',
    labelNames,
    used(({ memoryBytes }) => memoryBytes),
  );
}
