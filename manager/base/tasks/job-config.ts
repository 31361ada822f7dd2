/** Settings of jobs with defaults applied. */
import type { Ms } from '#lib';
import type { JobSchedule, Service, ServiceSpec } from '#proto';

const backoffLimitDefault = 6;
const completedRunsKeptDefault = 3;
const failedRunsKeptDefault = 1;

export function isJobSpec(spec: ServiceSpec | undefined): boolean {
  const kind = spec?.mode?.kind;
  return kind === 'replicatedJob' || kind === 'globalJob';
}

export const isJob = ({ spec }: Service): boolean => isJobSpec(spec);

export const scheduleOf = (spec: ServiceSpec | undefined): JobSchedule | undefined =>
  spec?.job?.schedule;

/** Whether it is a job that runs after each change instead of at set times. */
export const isUnscheduledJob = (spec: ServiceSpec | undefined): boolean =>
  isJobSpec(spec) && scheduleOf(spec) === undefined;

/** Failed tasks that a run of `tasks` slots tolerates. */
export function backoffLimitOf({ spec }: Service, tasks: number): number {
  const usual = spec?.task?.standalone ? Infinity : Math.max(backoffLimitDefault, tasks);
  return spec?.job?.backoffLimit ?? usual;
}

/** Infinity = no limit. */
export const deadlineMsOf = ({ spec }: Service): Ms => spec?.job?.deadlineMs || Infinity;

/** Infinity = kept. */
export const ttlMsOf = ({ spec }: Service): Ms => spec?.job?.ttlMs ?? Infinity;

export interface RunsKept {
  readonly completed: number;
  readonly failed: number;
}

export function runsKeptOf(schedule: JobSchedule): RunsKept {
  return {
    completed: schedule.completedRunsKept ?? completedRunsKeptDefault,
    failed: schedule.failedRunsKept ?? failedRunsKeptDefault,
  };
}

/** The service without its next start time and run time limits, for simulations, where hours pass instantly. */
export function withoutTimes(service: Service): Service {
  const { jobStatus, spec } = service;
  if (jobStatus === undefined || spec === undefined) return service;
  const job = spec.job && { ...spec.job, deadlineMs: 0, ttlMs: undefined };
  return { ...service, spec: { ...spec, job }, jobStatus: { ...jobStatus, nextStartAtMs: 0 } };
}
