/** Jobs in `service ls` and `service inspect --pretty`. */
import { ConcurrencyPolicyNames, JobRunStateNames } from '#proto';
import type { JobRun, Service, ServiceCounts, ServiceSpec } from '#proto';
import { section, word } from '../output/pretty-sections.ts';
import type { Line } from '../output/pretty-sections.ts';
import { job } from '#spec/catalogue/jobs';
import { labelledValues } from '#spec/catalogue/settings';

/** The value of --mode. */
export function modeName(spec: ServiceSpec | undefined): string {
  const kind = spec?.mode?.kind ?? '';
  return kind.replace('Job', '-job');
}

/** " (3/5 completed)" for a job. */
export function completedWord({ spec }: Service, counts: ServiceCounts | undefined): string {
  const mode = spec?.mode;
  if (mode?.kind !== 'replicatedJob' && mode?.kind !== 'globalJob') return '';
  const completed = counts?.completed ?? 0;
  const total =
    mode.kind === 'replicatedJob'
      ? mode.replicatedJob.completions
      : completed + (counts?.desired ?? 0);
  return ` (${completed}/${total} completed)`;
}

const timeText = (atMs: number): string => (atMs === 0 ? '' : new Date(atMs).toISOString());

function runLine(run: JobRun): Line {
  const state = word(JobRunStateNames, run.state);
  const end = run.finishedAtMs === 0 ? '' : `, ended ${timeText(run.finishedAtMs)}`;
  const why = run.message === '' ? '' : `: ${run.message}`;
  return [`Run ${run.number}`, `${state}, started ${timeText(run.startedAtMs)}${end}${why}`];
}

export function jobSections({ spec, jobStatus }: Service): readonly string[] {
  if (jobStatus === undefined) return [];
  const schedule = spec?.job?.schedule;
  const mode = spec?.mode;
  const atOnce = mode?.kind === 'replicatedJob' ? mode.replicatedJob.maxConcurrent : 0;
  const skipped = jobStatus.skippedAtMs;
  return [
    ...section('Job', [
      ['Max concurrent', atOnce === 0 ? '' : String(atOnce)],
      ...labelledValues(job, spec?.job),
      ...jobStatus.runs.toReversed().map(runLine),
    ]),
    ...(schedule === undefined
      ? []
      : section('Schedule', [
          ['Cron', schedule.cron],
          ['Time zone', schedule.timezone || 'UTC'],
          ['Concurrency', word(ConcurrencyPolicyNames, schedule.concurrency)],
          ['Suspended', schedule.isSuspended ? 'yes' : ''],
          ['Next run', timeText(jobStatus.nextStartAtMs)],
          ['Last skipped', skipped === 0 ? '' : `${timeText(skipped)}: ${jobStatus.skippedReason}`],
        ])),
  ];
}
