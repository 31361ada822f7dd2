/** Changes the job of a container. It runs again only if its task changes, or if it has never run. */
import { hasCode } from '#lib';
import type { Ms } from '#lib';
import { ControlService, JobConfig, ServiceSpec, TaskSpec } from '#proto';
import type { Service } from '#proto';
import type { DockerRequest } from '../http/route.ts';
import { restartPolicyOf } from './container.ts';
import type { Container } from './container.ts';

const staleTriesMax = 5;
/** How long a request waits until the task of a new run has a node. */
export const schedulingMsMax: Ms = 15_000;

/** `change` returns undefined if nothing is to be done. Returns the job, if it has changed. */
export async function updateJob(
  { detached }: Pick<DockerRequest, 'detached'>,
  { serviceId: ref }: Container,
  change: (spec: ServiceSpec, job: Service) => ServiceSpec | undefined,
): Promise<Service | undefined> {
  for (let tries = 1; ; tries++) {
    const { service } = await detached.call(ControlService.getService, { ref });
    const spec = service && change(ServiceSpec.create(service.spec), service);
    if (spec === undefined) return undefined;
    try {
      const version = service?.meta?.version ?? 0;
      return (await detached.call(ControlService.updateService, { ref, version, spec })).service;
    } catch (error) {
      if (!hasCode(error, 'STALE_VERSION') || tries === staleTriesMax) throw error;
    }
  }
}

export const withJobConfig = (spec: ServiceSpec, set: Partial<JobConfig>): ServiceSpec => ({
  ...spec,
  job: JobConfig.create({ ...spec.job, ...set }),
});

export const withCompletions = (spec: ServiceSpec, completions: number): ServiceSpec => ({
  ...spec,
  mode: { kind: 'replicatedJob', replicatedJob: { completions, maxConcurrent: 1 } },
});

export function withNewRun(spec: ServiceSpec, purpose: 'start' | 'copy'): ServiceSpec {
  const { forceUpdate, standalone, ...rest } = TaskSpec.create(spec.task);
  const task = {
    ...rest,
    forceUpdate: forceUpdate + 1,
    standalone: standalone && { ...standalone, isForCopying: purpose === 'copy' },
  };
  return withJobConfig(withCompletions({ ...spec, task }, 1), { isRestartDisabled: undefined });
}

export const runOf = (job: Service | undefined): number => job?.jobStatus?.lastRun ?? 0;

/** Until the next `docker start`. A start that is under way is given up. */
export const disableRestarts = (request: DockerRequest, container: Container): Promise<unknown> =>
  updateJob(request, container, (spec) =>
    spec.job?.isRestartDisabled ? undefined : withJobConfig(spec, { isRestartDisabled: true }),
  );

export const hasRestartPolicy = (container: Container): boolean =>
  restartPolicyOf(container).Name !== 'no';
