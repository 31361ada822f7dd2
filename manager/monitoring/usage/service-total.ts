/** Adds up what the nodes have sampled of one service. Pure. */
import { noSample } from '#proto';
import type { UsageSeries } from '#proto';

/** Unknown on one node means unknown in total. */
const sum = (a: number, b: number): number => (a < 0 || b < 0 ? noSample : a + b);

const folds = {
  cpus: sum,
  memoryBytes: sum,
  tasks: sum,
  peakCpus: Math.max,
  peakMemoryBytes: Math.max,
  oomKills: sum,
  oomLimitBytes: Math.max,
  requestsPerSecond: sum,
  errorsPerSecond: sum,
} as const;

type Column = keyof typeof folds;
const names = Object.keys(folds) as readonly Column[];

export class ServiceTotal {
  readonly #columns: Readonly<Record<Column, Float64Array>>;
  /** The mean latency is weighted by the requests of each node that knows its own. */
  readonly #timedRequests: Float64Array;
  readonly #durationMs: Float64Array;

  constructor(steps: number) {
    const entries = names.map((name) => [name, new Float64Array(steps)]);
    this.#columns = Object.fromEntries(entries) as Record<Column, Float64Array>;
    this.#timedRequests = new Float64Array(steps);
    this.#durationMs = new Float64Array(steps);
  }

  /** Ignores columns of another length. */
  add(series: UsageSeries): void {
    const steps = this.#durationMs.length;
    for (const name of names) {
      const [total, values, fold] = [this.#columns[name], series[name], folds[name]];
      if (values.length !== steps) continue;
      for (let at = 0; at < steps; at++) total[at] = fold(total[at] ?? 0, values[at] ?? 0);
    }
    for (const [at, latencyMs] of series.latencyMs.slice(0, steps).entries()) {
      const requests = latencyMs < 0 ? 0 : (series.requestsPerSecond[at] ?? 0);
      this.#timedRequests[at] = (this.#timedRequests[at] ?? 0) + requests;
      this.#durationMs[at] = (this.#durationMs[at] ?? 0) + requests * latencyMs;
    }
  }

  /**
   * `isSampled`: whether a step has samples at all. `isComplete`: all nodes with tasks of the service have answered, so
   * that a step without tasks really had none.
   */
  columns(
    isSampled: (at: number) => boolean,
    isComplete: boolean,
    hasRoutes: boolean,
  ): Partial<UsageSeries> {
    const all = this.#columns;
    const column = (name: Column, isKnown: (at: number) => boolean): number[] =>
      Array.from(all[name], (value, at) => (isKnown(at) ? value : noSample));
    const hasUsage = (at: number): boolean => {
      const tasks = all.tasks[at] ?? 0;
      return isSampled(at) && (tasks > 0 || (tasks === 0 && isComplete));
    };
    const usage = {
      cpus: column('cpus', hasUsage),
      memoryBytes: column('memoryBytes', hasUsage),
      tasks: column('tasks', hasUsage),
      peakCpus: column('peakCpus', hasUsage),
      peakMemoryBytes: column('peakMemoryBytes', hasUsage),
      oomKills: column('oomKills', isSampled),
      oomLimitBytes: column('oomLimitBytes', isSampled),
    };
    if (!hasRoutes && all.requestsPerSecond.every((rate) => rate === 0)) return usage;
    return {
      ...usage,
      requestsPerSecond: column('requestsPerSecond', isSampled),
      errorsPerSecond: column('errorsPerSecond', isSampled),
      latencyMs: Array.from(this.#timedRequests, (requests, at) =>
        requests > 0 && isSampled(at) ? (this.#durationMs[at] ?? 0) / requests : noSample,
      ),
    };
  }
}
