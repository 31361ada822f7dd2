/** Removes secrets that must never leave the managers; applied to every read. */
import { StackSpec, withoutUnknown } from '#proto';
import type {
  Cluster,
  Config,
  ContainerSpec,
  Secret,
  Service,
  ServiceSpec,
  Task,
  TaskSpec,
} from '#proto';

function redactContainers(containers: readonly ContainerSpec[]): readonly ContainerSpec[] {
  if (containers.every((container) => container.registryAuth === undefined)) return containers;
  return containers.map((container) => ({ ...container, registryAuth: undefined }));
}

/** Without registry credentials. */
export function redactTaskSpec(spec: TaskSpec): TaskSpec {
  const containers = redactContainers(spec.containers);
  const initContainers = redactContainers(spec.initContainers);
  return containers === spec.containers && initContainers === spec.initContainers
    ? spec
    : { ...spec, containers, initContainers };
}

/** Without registry credentials. */
export function redactServiceSpec(spec: ServiceSpec | undefined): ServiceSpec | undefined {
  return spec?.task === undefined ? spec : { ...spec, task: redactTaskSpec(spec.task) };
}

/** Without registry credentials, in the previous spec too. */
export function redactService(service: Service): Service {
  return {
    ...service,
    spec: redactServiceSpec(service.spec),
    previousSpec: redactServiceSpec(service.previousSpec),
  };
}

/** Without registry credentials. */
export function redactTask(task: Task): Task {
  return task.spec === undefined ? task : { ...task, spec: redactTaskSpec(task.spec) };
}

/** Keeps root certificates and digests; removes their keys, join tokens, the unlock key, registry credentials and log drains. */
export function redactCluster(cluster: Cluster): Cluster {
  const keyPem = new Uint8Array(0);
  const { rootCa, rootRotation } = cluster;
  return {
    ...withoutUnknown(cluster),
    rootCa: rootCa && { ...withoutUnknown(rootCa), keyPem, joinTokens: undefined },
    rootRotation: rootRotation && { ...withoutUnknown(rootRotation), keyPem },
    formerRootsPem: [],
    lock: undefined,
    registryLogins: [],
    logDrains: [],
  };
}

/** Without its data. */
export function redactFile<T extends Secret | Config>(file: T): T {
  return { ...withoutUnknown(file), data: new Uint8Array(0) };
}

/** Without credentials and secret data. */
export function redactStack(spec: StackSpec): StackSpec {
  return {
    ...spec,
    services: spec.services.map((one) => redactServiceSpec(one) ?? one),
    tests: spec.tests.map((one) => redactServiceSpec(one) ?? one),
    hooks: spec.hooks.map((one) => redactServiceSpec(one) ?? one),
    secrets: spec.secrets.map((one) => ({ ...one, data: new Uint8Array(0) })),
  };
}
