/** Jobs, CronJobs and Pods. */
import {
  ConcurrencyPolicy,
  JobConfig,
  JobSchedule,
  ReplicatedJobMode,
  ReplicatedMode,
} from '#proto';
import { RestartCondition, RestartPolicy } from '#proto';
import type { ServiceSpec, TaskSpec } from '#proto';
import { limits } from '../../limits.ts';
import { hookLabel } from '../../namespace.ts';
import { scheduleProblem } from '../../validation/index.ts';
import type { Context, KubernetesObject } from '../context.ts';
import { millisecondsOf } from '../pod/scope.ts';
import type { Field } from '../read/field.ts';
import { isSuspendedIn } from './live-values.ts';

/** Kubernetes' back-off. With a shorter one, a job that waits for its database would use up its attempts too soon. */
const backoff = RestartPolicy.create({
  condition: RestartCondition.ON_FAILURE,
  delayMs: 10_000,
  delayMaxMs: 360_000,
});

const jobMode = (completions: number, maxConcurrent: number): ServiceSpec['mode'] => ({
  kind: 'replicatedJob',
  replicatedJob: ReplicatedJobMode.create({ completions, maxConcurrent }),
});

function scheduleOf(context: Context, cronJob: KubernetesObject): JobSchedule {
  const spec = cronJob.root.get('spec');
  const field = spec.get('schedule');
  const [, zone, cron = ''] =
    /^(?:(?:CRON_)?TZ=(\S+)\s+)?(.*)$/s.exec(field.required().trim()) ?? [];
  const policy = spec.get('concurrencyPolicy').choice(['Allow', 'Forbid', 'Replace']) ?? 'Allow';
  const { ALLOW, FORBID, REPLACE } = ConcurrencyPolicy;
  const kept = (key: string, otherwise: number): number =>
    Math.min(spec.get(key).integer() ?? otherwise, limits.runsKeptMax);
  const lateMs = millisecondsOf(spec.get('startingDeadlineSeconds'));
  const schedule = JobSchedule.create({
    cron: cron === '@midnight' ? '@daily' : cron.replaceAll('?', '*'),
    timezone: spec.get('timeZone').text() || (zone ?? ''),
    concurrency: { Allow: ALLOW, Forbid: FORBID, Replace: REPLACE }[policy],
    startingDeadlineMs: lateMs === undefined ? 0 : Math.max(1_000, lateMs),
    isSuspended: isSuspendedIn(context, cronJob),
    completedRunsKept: kept('successfulJobsHistoryLimit', 3),
    failedRunsKept: kept('failedJobsHistoryLimit', 1),
  });
  const problem =
    cron.length > limits.scheduleLengthMax ? 'is too long' : scheduleProblem(schedule);
  if (problem === undefined) return schedule;
  throw field.problem(`${problem}: use minute, hour, day, month and weekday, as in '0 3 * * *'`);
}

/** `spec`: that of the Job, or of a CronJob's template. */
export function jobOf(
  context: Context,
  object: KubernetesObject,
  spec: Field,
  pod: Field,
  task: TaskSpec,
): Partial<ServiceSpec> {
  pod.get('restartPolicy').choice(['Never', 'OnFailure']);
  const [suspend, parallel] = [spec.get('suspend'), spec.get('parallelism')];
  const parallelism = parallel.integer(0, limits.replicasMax) ?? 1;
  const completions = spec.get('completions').integer(0, limits.replicasMax) ?? parallelism;
  const held = suspend.boolean() === true ? suspend : parallelism === 0 ? parallel : undefined;
  held?.note('the job runs no task until it is deployed without this');
  const ttlMs = millisecondsOf(spec.get('ttlSecondsAfterFinished'));
  const job = JobConfig.create({
    backoffLimit: Math.min(spec.get('backoffLimit').integer() ?? 6, limits.attemptsMax),
    deadlineMs: millisecondsOf(spec.get('activeDeadlineSeconds'), 1) ?? 0,
    // Whoever runs a hook has to see its result.
    ttlMs: hookLabel in object.annotations ? undefined : ttlMs,
    schedule: object.kind === 'CronJob' ? scheduleOf(context, object) : undefined,
  });
  const mode = jobMode(held === undefined ? completions : 0, parallelism);
  return { mode, job, task: { ...task, restart: backoff } };
}

/** Nothing waits for the end of a Pod, unless it is a hook or a test. Those become jobs. */
export function singlePodOf(
  object: KubernetesObject,
  pod: Field,
  task: TaskSpec,
): Partial<ServiceSpec> {
  const policy = pod.get('restartPolicy').choice(['Always', 'OnFailure', 'Never']) ?? 'Always';
  if (hookLabel in object.annotations) {
    const job = JobConfig.create({
      backoffLimit: policy === 'Never' ? 0 : 6,
      deadlineMs: millisecondsOf(pod.get('activeDeadlineSeconds'), 1) ?? 0,
    });
    return { mode: jobMode(1, 1), job, task: { ...task, restart: backoff } };
  }
  const condition = policy === 'Never' ? RestartCondition.NONE : RestartCondition.ON_FAILURE;
  return {
    mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: 1 }) },
    task: {
      ...task,
      restart: policy === 'Always' ? undefined : RestartPolicy.create({ condition }),
    },
  };
}
