/** The fields of jobs. */
import { ConcurrencyPolicyNames, JobConfig, JobSchedule } from '#proto';
import type { ConcurrencyPolicy } from '#proto';
import { limits } from '../limits.ts';
import { open, setting, table } from './table.ts';
import { choice, countUpTo, duration, text } from './values.ts';

const runs = countUpTo(limits.runsKeptMax);
const concurrency = choice<ConcurrencyPolicy>('policy', ConcurrencyPolicyNames);

const schedule = table(JobSchedule, {
  cron: { ...open, flag: 'schedule', kubernetes: 'spec.schedule' },
  timezone: setting('timezone', text('name'), open, {
    help: 'time zone for the schedule, e.g. Europe/Paris (default UTC)',
    kubernetes: 'spec.timeZone',
  }),
  concurrency: setting('concurrency', concurrency, open, {
    help: 'what to do if the previous run is still in progress: allow, forbid or replace; forbid skips the new run (default allow)',
    kubernetes: 'spec.concurrencyPolicy',
  }),
  startingDeadlineMs: setting('starting-deadline', duration(), open, {
    help: 'how late a scheduled run may start; 0 = no limit (default 0)',
    kubernetes: 'spec.startingDeadlineSeconds',
  }),
  completedRunsKept: setting('completed-runs-kept', runs, open, {
    help: 'number of completed scheduled runs to keep (default 3)',
    kubernetes: 'spec.successfulJobsHistoryLimit',
  }),
  failedRunsKept: setting('failed-runs-kept', runs, open, {
    help: 'number of failed scheduled runs to keep (default 1)',
    kubernetes: 'spec.failedJobsHistoryLimit',
  }),
  isSuspended: open,
});

export const job = table(JobConfig, {
  backoffLimit: setting('backoff-limit', countUpTo(limits.attemptsMax), open, {
    help: 'number of task failures to tolerate before the job fails (default 6, or --replicas if higher)',
    label: 'Back-off limit',
    kubernetes: 'job.backoffLimit',
    dockerRun: 'HostConfig.RestartPolicy.MaximumRetryCount',
  }),
  deadlineMs: setting('deadline', duration(), open, {
    help: 'maximum time for the job to complete before it fails; 0 = no limit (default 0)',
    label: 'Deadline',
    kubernetes: ['job.activeDeadlineSeconds', 'pod.activeDeadlineSeconds'],
  }),
  ttlMs: setting('ttl', duration(), open, {
    help: 'remove the job this long after it finishes (default: never)',
    label: 'TTL',
    kubernetes: 'job.ttlSecondsAfterFinished',
  }),
  schedule,
  isRestartDisabled: open,
});
