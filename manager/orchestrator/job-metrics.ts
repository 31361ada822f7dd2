import type { Counter, Metrics } from '#lib';
import { JobRunState } from '#proto';
import type { Step } from './plan.ts';
import { isActive } from './job-runs.ts';

/** Counts job runs by result, for alerts on failed or skipped runs. */
export class JobMetrics {
  readonly #ended: Counter;

  constructor(metrics: Metrics) {
    this.#ended = metrics.counter(
      'tessera_job_runs_total',
      'Job runs that have finished, and scheduled runs that were skipped.',
      ['result'],
    );
  }

  count(steps: readonly Step[]): void {
    for (const { changes } of steps)
      for (const change of changes) {
        if (change.kind !== 'service' || change.jobBefore === undefined) continue;
        const { jobBefore: before, set } = change;
        const active = new Set(before.runs.filter(isActive).map(({ number }) => number));
        for (const { number, state } of set.jobStatus?.runs ?? [])
          if (active.has(number) && state !== JobRunState.RUNNING)
            this.#ended.inc({ result: state === JobRunState.COMPLETE ? 'complete' : 'failed' });
        if ((set.jobStatus?.skippedAtMs ?? 0) !== before.skippedAtMs)
          this.#ended.inc({ result: 'skipped' });
      }
  }
}
