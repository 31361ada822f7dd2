/** Rates between two readings of the tasks' counters. */
import type { TaskStats } from '#proto';

export interface TaskUsage {
  readonly stats: TaskStats;
  /** 100 = one CPU. Undefined until there are two readings. */
  readonly cpuPercent: number | undefined;
}

function cpuPercentOf(stats: TaskStats, before: TaskStats | undefined): number | undefined {
  const elapsedUs = (stats.readAtMs - (before?.readAtMs ?? 0)) * 1_000;
  const usedUs = stats.cpuUs - (before?.cpuUs ?? 0);
  // A container or its node was restarted.
  return before === undefined || elapsedUs <= 0 || usedUs < 0
    ? undefined
    : (100 * usedUs) / elapsedUs;
}

export function usagesOf(
  tasks: readonly TaskStats[],
  before: readonly TaskStats[],
): readonly TaskUsage[] {
  const known = new Map(before.map((one) => [one.taskId, one]));
  return tasks.map((stats) => ({
    stats,
    cpuPercent: cpuPercentOf(stats, known.get(stats.taskId)),
  }));
}
