/** Functions that return a service spec with one part changed. Missing parts are created with defaults. */
import { ContainerSpec, DnsConfig, EndpointSpec, HealthCheck, JobConfig } from '#proto';
import { JobSchedule, ReplicatedMode, TaskSpec, UpdateConfig, mainContainer } from '#proto';
import type { ServiceSpec } from '#proto';
import { ClusterError, UsageError } from '#lib';
import { autoscaledNote } from './syntax/autoscale.ts';

type Edit<T> = (part: T) => T;

export function editTask(spec: ServiceSpec, edit: Edit<TaskSpec>): ServiceSpec {
  return { ...spec, task: edit(spec.task ?? TaskSpec.create()) };
}

/** Edits the container that the service is named after: usually the first one. */
export function editContainer(spec: ServiceSpec, edit: Edit<ContainerSpec>): ServiceSpec {
  return editTask(spec, (task) => {
    const main = mainContainer(spec.name, task);
    if (main?.isSidecar === true) {
      const edited = (one: ContainerSpec): ContainerSpec => (one === main ? edit(one) : one);
      return { ...task, initContainers: task.initContainers.map(edited) };
    }
    const [first = ContainerSpec.create(), ...rest] = task.containers;
    return { ...task, containers: [edit(first), ...rest] };
  });
}

export function containerOf(spec: ServiceSpec): ContainerSpec {
  return mainContainer(spec.name, spec.task) ?? ContainerSpec.create();
}

/** Removes the whole check if none of its fields is set. */
export function editCheck(
  spec: ServiceSpec,
  field: 'health' | 'readiness' | 'startup',
  edit: Edit<HealthCheck>,
): ServiceSpec {
  return editContainer(spec, (container): ContainerSpec => {
    const { [field]: present = HealthCheck.create(), ...rest } = container;
    // Any other setting re-enables the image's check.
    const test = present.test?.kind === 'isDisabled' ? undefined : present.test;
    const check = edit({ ...present, test });
    const { usesTaskAddress: _, ...settings } = check;
    const isEmpty = Object.values(settings).every((value) => value === undefined);
    return { ...rest, ...(isEmpty ? {} : { [field]: check }) } as ContainerSpec;
  });
}

/** Removes the configuration if it is empty. */
export function editDns(spec: ServiceSpec, edit: Edit<DnsConfig>): ServiceSpec {
  return editTask(spec, (task) => {
    const dns = edit(task.dns ?? DnsConfig.create());
    const isEmpty = dns.nameservers.length + dns.search.length + dns.options.length === 0;
    return { ...task, dns: isEmpty ? undefined : dns };
  });
}

/** The defaults if a service has no update settings. */
export const updateDefaults = { parallelism: 1, monitorMs: 5_000 };

export function editUpdate(
  spec: ServiceSpec,
  which: 'update' | 'rollback',
  edit: Edit<UpdateConfig>,
): ServiceSpec {
  return { ...spec, [which]: edit(spec[which] ?? UpdateConfig.create(updateDefaults)) };
}

export function editEndpoint(spec: ServiceSpec, edit: Edit<EndpointSpec>): ServiceSpec {
  const endpoint = edit(spec.endpoint ?? EndpointSpec.create());
  const { ports, portMap, dnsNames } = endpoint;
  const isEmpty = ports.length + portMap.length + dnsNames.length === 0;
  return isEmpty && spec.endpoint === undefined ? spec : { ...spec, endpoint };
}

/** Throws a usage error if the service has no replicas, or completions in the case of a job. FAILED_PRECONDITION if it is autoscaled. */
export function setReplicas(spec: ServiceSpec, flag: string, replicas: number): ServiceSpec {
  const kind = spec.mode?.kind;
  if (kind === 'global' || kind === 'globalJob')
    throw new UsageError(
      `${flag}: a global ${kind === 'global' ? 'service' : 'job'} has no replicas: it runs one task on every node`,
    );
  if (spec.autoscale !== undefined)
    throw new ClusterError('FAILED_PRECONDITION', autoscaledNote(spec.name, spec.autoscale));
  if (spec.mode?.kind === 'replicatedJob') {
    const replicatedJob = { ...spec.mode.replicatedJob, completions: replicas };
    return { ...spec, mode: { kind: 'replicatedJob', replicatedJob } };
  }
  return {
    ...spec,
    mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas }) },
  };
}

export function editJob(spec: ServiceSpec, edit: Edit<JobConfig>): ServiceSpec {
  return { ...spec, job: edit(spec.job ?? JobConfig.create()) };
}

export function editSchedule(spec: ServiceSpec, edit: Edit<JobSchedule>): ServiceSpec {
  return editJob(spec, (job) => ({
    ...job,
    schedule: edit(job.schedule ?? JobSchedule.create()),
  }));
}
