/** Validates job settings, and rejects settings that do not apply to jobs. */
import type { JobSchedule, ServiceSpec } from '#proto';
import { scheduleProblem } from '../cron-schedule-io.ts';
import { invalid, quoted } from '../invalid.ts';
import { limits } from '../../limits.ts';

function validateSchedule(schedule: JobSchedule): void {
  const at = 'spec.job.schedule';
  const { cron, timezone } = schedule;
  if (cron === '')
    throw invalid(
      `${at}.cron`,
      '--timezone, --concurrency and other scheduled job settings require --schedule',
    );
  const problem =
    cron.length > limits.scheduleLengthMax || timezone.length > limits.scheduleLengthMax
      ? 'it is too long'
      : scheduleProblem(schedule);
  if (problem !== undefined)
    throw invalid(
      `${at}.cron`,
      `--schedule ${quoted(cron)}: ${problem}; use minute, hour, day, month and weekday, e.g. '0 3 * * *',` +
        ' and a --timezone such as Europe/Paris',
    );
}

/** Two containers at once would write to the same files. */
function validateStandalone({ task, mode, job }: ServiceSpec): void {
  const isSingle =
    mode?.kind === 'replicatedJob' &&
    mode.replicatedJob.completions <= 1 &&
    mode.replicatedJob.maxConcurrent === 1 &&
    job?.schedule === undefined &&
    task?.containers.length === 1 &&
    task.initContainers.length === 0;
  if (task?.standalone !== undefined && !isSingle)
    throw invalid(
      'spec.task.standalone',
      "a container of 'docker run' cannot have replicas, further containers or a schedule: create a service",
    );
  if (task?.standalone === undefined && job?.isRestartDisabled === true)
    throw invalid(
      'spec.job.is_restart_disabled',
      "only a container of 'docker run' can have its restarts disabled: use --restart-condition none",
    );
}

/** INVALID_SPEC for the first invalid field. */
export function validateJob(spec: ServiceSpec): void {
  const { job } = spec;
  validateStandalone(spec);
  if (spec.mode?.kind !== 'replicatedJob' && spec.mode?.kind !== 'globalJob') {
    if (job === undefined) return;
    throw invalid(
      'spec.job',
      'job settings, such as --schedule, --backoff-limit, --deadline and --ttl, require --mode' +
        ' replicated-job or global-job',
    );
  }
  for (const kind of ['update', 'rollback'] as const)
    if (spec[kind] !== undefined)
      throw invalid(
        `spec.${kind}`,
        `--${kind}-* flags cannot be used with a job: an update starts it again instead of replacing tasks`,
      );
  if (job?.schedule !== undefined) validateSchedule(job.schedule);
}
