/** Whether a service is long-running or a job, its replica count, and how it is restarted and updated. */
import { GlobalJobMode, GlobalMode, JobConfig, ReplicatedJobMode } from '#proto';
import { ReplicatedMode, RestartCondition, RestartPolicy, UpdateConfig, TaskSpec } from '#proto';
import type { ServiceSpec } from '#proto';
import { restart as restartTable } from '../../catalogue/task.ts';
import { updates } from '../../catalogue/updates.ts';
import { limits, normaliseSpec } from '../../validation/index.ts';
import { parseInteger } from '../../scalars/integer.ts';
import { updateDefaults } from '../../service/edit.ts';
import type { ComposeService } from '../model.ts';
import { refused } from './context.ts';
import type { Context, ServiceContext } from './context.ts';
import { plainOf } from './plain.ts';

/** The `depends_on` conditions that other services have on this one. */
const awaited = ({ project }: Context, key: string): ReadonlySet<string> =>
  new Set(
    Object.values(project.services).flatMap(({ depends_on: needs = {} }) => {
      const condition = Object.hasOwn(needs, key) ? needs[key]?.condition : undefined;
      return condition === undefined ? [] : [condition];
    }),
  );

/** A service that others connect to is not a job, even if it is never restarted. */
const isServer = ({ ports = [], healthcheck }: ComposeService): boolean =>
  ports.length > 0 || (healthcheck !== undefined && healthcheck.disable !== true);

export function isOneShot(context: ServiceContext): boolean {
  const { key, service } = context;
  const { mode, restart_policy: policy } = service.deploy ?? {};
  if (mode === 'replicated-job' || mode === 'global-job') return true;
  const conditions = awaited(context, key);
  if (conditions.has('service_completed_successfully')) return true;
  return (
    service.restart === 'no' &&
    policy === undefined &&
    !isServer(service) &&
    !conditions.has('service_healthy')
  );
}

export function modeOf(context: ServiceContext): ServiceSpec['mode'] {
  const { deploy, scale } = context.service;
  const replicas = deploy?.replicas ?? scale ?? 1;
  const mode = deploy?.mode ?? 'replicated';
  if (!['replicated', 'global', 'replicated-job', 'global-job'].includes(mode))
    throw refused(
      context,
      `deploy.mode: '${mode}': use replicated, global, replicated-job or global-job`,
    );
  const isJob = isOneShot(context);
  if (mode.startsWith('global'))
    return isJob
      ? { kind: 'globalJob', globalJob: GlobalJobMode.create() }
      : { kind: 'global', global: GlobalMode.create() };
  return isJob
    ? { kind: 'replicatedJob', replicatedJob: ReplicatedJobMode.create({ completions: replicas }) }
    : { kind: 'replicated', replicated: ReplicatedMode.create({ replicas }) };
}

/** As in Compose, the first failure is final unless the file asks for restarts. */
export function jobOf(context: ServiceContext): JobConfig | undefined {
  if (!isOneShot(context)) return undefined;
  const { deploy, restart = 'no' } = context.service;
  const policy = deploy?.restart_policy;
  if (policy !== undefined) {
    const limit = policy.condition === 'none' ? 0 : policy.max_attempts || undefined;
    return limit === undefined ? undefined : JobConfig.create({ backoffLimit: limit });
  }
  if (deploy?.mode?.endsWith('-job') === true) return undefined;
  const count = restart === 'no' ? 0 : attemptsOf(context);
  return count === undefined ? undefined : JobConfig.create({ backoffLimit: count });
}

/** Returns 3 for "on-failure:3". */
function attemptsOf({ key, service }: ServiceContext): number | undefined {
  const count = service.restart?.split(':')[1];
  return count === undefined
    ? undefined
    : parseInteger(`services.${key}.restart`, count, 0, limits.attemptsMax);
}

const conditions: Readonly<Record<string, RestartCondition>> = {
  always: RestartCondition.ANY,
  'unless-stopped': RestartCondition.ANY,
  'on-failure': RestartCondition.ON_FAILURE,
  no: RestartCondition.NONE,
};

export function restartOf(context: ServiceContext): RestartPolicy | undefined {
  const { deploy, restart } = context.service;
  if (deploy?.restart_policy !== undefined)
    return RestartPolicy.create(plainOf(context, restartTable));
  const text = restart?.split(':')[0] ?? '';
  const condition = text === '' ? RestartCondition.ANY : conditions[text];
  if (condition === undefined)
    throw refused(context, `restart: '${text}': use no, always, on-failure[:N] or unless-stopped`);
  if (condition === RestartCondition.ANY || isOneShot(context)) return undefined;
  return RestartPolicy.create({ condition, attemptsMax: attemptsOf(context) ?? 0 });
}

/**
 * Under docker compose, a service with neither `restart` nor `deploy` is done when it exits with 0. After a failure, a
 * reboot or the loss of its node it is still restarted.
 */
export function withImpliedRestart(context: ServiceContext, spec: ServiceSpec): ServiceSpec {
  const { restart, deploy, build } = context.service;
  const { task, mode, name } = spec;
  const isImplied = restart === undefined && deploy === undefined && mode?.kind === 'replicated';
  if (!isImplied || task === undefined || task.restart !== undefined) return spec;
  // Earlier releases always restarted it. A new policy replaces its tasks, so that waits until they change anyway.
  const before = context.deployed?.restarted.find((one) => one.name === name);
  const bytesOf = (one: ServiceSpec): Uint8Array => {
    const given = normaliseSpec(one).task ?? task;
    // A dry run does not know the digests of the images that it would build.
    const bare = (list: TaskSpec['containers']): TaskSpec['containers'] =>
      build === undefined ? list : list.map((container) => ({ ...container, image: '' }));
    const { containers, initContainers } = given;
    return TaskSpec.encode({
      ...given,
      containers: bare(containers),
      initContainers: bare(initContainers),
    });
  };
  if (before !== undefined && bytesOf(before).toHex() === bytesOf(spec).toHex()) return spec;
  const policy = RestartPolicy.create({ condition: RestartCondition.ON_FAILURE });
  return { ...spec, task: { ...task, restart: policy } };
}

export function updateOf(
  context: ServiceContext,
  which: 'update' | 'rollback',
): UpdateConfig | undefined {
  if (context.service.deploy?.[`${which}_config`] === undefined || isOneShot(context))
    return undefined;
  return UpdateConfig.create({ ...updateDefaults, ...plainOf(context, updates[which]) });
}
