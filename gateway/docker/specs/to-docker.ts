/** Tessera's specs in Docker's form. Empty fields are left out as Docker does, and so is what Docker lacks. Pure. */
import { ContainerSpec, MountKind, TaskSpec, mainContainer, restartConfigOf } from '#proto';
import type { FileReference, HealthCheck, ImageDigest, Mount, PortConfig } from '#proto';
import type { Resources, SecurityOptions, ServiceSpec, UpdateConfig } from '#proto';
import { imageWithDigest } from '#spec/service/image-digest';
import { unlessZero } from './container-from-docker.ts';
import * as names from './names.ts';
import { nameIn, nanosecondsOf } from './names.ts';
import { plainToDocker } from './plain.ts';
import type { DockerContainer, DockerFile, DockerMount, DockerPort } from './schema.ts';
import type { DockerSpec, DockerTask, DockerUpdate } from './schema.ts';
import { shownMounts } from './task-socket.ts';

const list = <T>(items: readonly T[] = []): T[] | undefined =>
  items.length === 0 ? undefined : [...items];

const map = (values: Readonly<Record<string, string>>): typeof values | undefined =>
  Object.keys(values).length === 0 ? undefined : values;

const duration = (ms = 0): number | undefined => nanosecondsOf(ms) || undefined;

/** For Docker, `cluster` means a volume of a CSI plugin. */
export const mountJson = (mount: Mount): DockerMount => ({
  Type: mount.kind === MountKind.CLUSTER ? 'volume' : nameIn(names.mountKinds, mount.kind),
  Source: mount.source || undefined,
  Target: mount.target,
  ReadOnly: mount.isReadOnly || undefined,
  VolumeOptions: unlessZero({
    NoCopy: mount.isCopyDisabled || undefined,
    // Docker has no subpaths of bind mounts.
    Subpath: (mount.kind !== MountKind.BIND && mount.subpath) || undefined,
  }),
  TmpfsOptions: unlessZero({
    SizeBytes: mount.tmpfsSizeBytes || undefined,
    Mode: mount.tmpfsMode || undefined,
  }),
});

const fileJson = ({ env, target, name, uid, gid, mode = 0o444 }: FileReference): DockerFile => ({
  Name: env === '' ? target || name : `env:${env}`,
  UID: String(uid),
  GID: String(gid),
  Mode: mode,
});

/** Docker has no HTTP, TCP and gRPC tests. */
function testJson(test: HealthCheck['test']): string[] | undefined {
  if (test?.kind === 'isDisabled') return test.isDisabled ? ['NONE'] : undefined;
  if (test?.kind !== 'command') return undefined;
  const { isShell, args } = test.command;
  return isShell ? ['CMD-SHELL', args.join(' ')] : ['CMD', ...args];
}

const healthJson = (check: HealthCheck | undefined): DockerContainer['Healthcheck'] =>
  unlessZero({
    Test: testJson(check?.test),
    Interval: duration(check?.intervalMs),
    Timeout: duration(check?.timeoutMs),
    StartPeriod: duration(check?.startPeriodMs),
    StartInterval: duration(check?.startIntervalMs),
    Retries: check?.retries || undefined,
  });

const privilegesJson = (security: SecurityOptions | undefined): DockerContainer['Privileges'] =>
  unlessZero({
    Seccomp: security?.isSeccompUnconfined === true ? { Mode: 'unconfined' as const } : undefined,
    AppArmor:
      security?.apparmorProfile === 'unconfined' ? { Mode: 'disabled' as const } : undefined,
    NoNewPrivileges: security?.noNewPrivileges,
  });

const containerJson = (task: TaskSpec, one: ContainerSpec, image: string): DockerContainer => ({
  Image: image,
  Labels: map(one.labels),
  Command: list(one.command),
  Args: list(one.args),
  Hostname: task.hostname || undefined,
  Env: list(one.env),
  ...plainToDocker('ContainerSpec', one),
  Groups: list(one.groups),
  Privileges: privilegesJson(one.security),
  StopSignal: one.stopSignal || undefined,
  Mounts: list(shownMounts(one).map(mountJson)),
  Healthcheck: healthJson(one.health),
  Hosts: list(task.hosts.map((line) => line.replace(/^([^:]*):(.*)$/, '$2 $1'))),
  DNSConfig: unlessZero({
    Nameservers: list(task.dns?.nameservers),
    Search: list(task.dns?.search),
    Options: list(task.dns?.options),
  }),
  Secrets: list(
    one.secrets.map((file) => ({
      File: fileJson(file),
      SecretID: file.source,
      SecretName: file.name,
    })),
  ),
  Configs: list(
    one.configs.map((file) => ({
      File: fileJson(file),
      ConfigID: file.source,
      ConfigName: file.name,
    })),
  ),
  Isolation: 'default',
  Sysctls: map(one.sysctls),
  CapabilityAdd: list(one.capabilityAdd),
  CapabilityDrop: list(one.capabilityDrop),
  Ulimits: list(
    one.ulimits.map(({ name, hard, soft }) => ({ Name: name, Hard: hard, Soft: soft })),
  ),
});

const amountsJson = (resources: Resources | undefined) => ({
  NanoCPUs: resources?.cpuNano || undefined,
  MemoryBytes: resources?.memoryBytes || undefined,
});

function resourcesJson({ resources }: TaskSpec): DockerTask['Resources'] {
  const { limits, reservations } = resources ?? {};
  const generic = Object.entries(reservations?.generic ?? {}).map(([Kind, Value]) => ({
    DiscreteResourceSpec: { Kind, Value },
  }));
  return unlessZero({
    Limits: unlessZero({ ...amountsJson(limits), Pids: limits?.pids || undefined }),
    Reservations: unlessZero({ ...amountsJson(reservations), GenericResources: list(generic) }),
  });
}

/** Undefined for Docker's default. */
function restartJson(task: TaskSpec): DockerTask['RestartPolicy'] {
  const { condition, delayMs, attemptsMax, windowMs } = restartConfigOf(task);
  const isUsualDelay = delayMs === names.restartDelayMs;
  if (isUsualDelay && condition === names.conditions.any && attemptsMax + windowMs === 0)
    return undefined;
  return {
    Condition: nameIn(names.conditions, condition),
    Delay: isUsualDelay ? undefined : nanosecondsOf(delayMs),
    MaxAttempts: attemptsMax,
    Window: duration(windowMs),
  };
}

const placementJson = ({ placement }: TaskSpec): DockerTask['Placement'] =>
  unlessZero({
    Constraints: list(placement?.constraints),
    Preferences: list(placement?.preferences)?.map((text) => ({
      Spread: { SpreadDescriptor: text.slice(text.indexOf('=') + 1) },
    })),
    MaxReplicas: placement?.replicasMaxPerNode || undefined,
    Platforms: list(placement?.platforms)?.map(({ architecture, os }) => ({
      Architecture: architecture || undefined,
      OS: os || undefined,
    })),
  });

/** Of the service's main container. As in Docker, its image has the digest from the registry, and a loaded one has none. */
export function taskToDocker(
  serviceName: string,
  task: TaskSpec = TaskSpec.create(),
  digests: readonly ImageDigest[] = [],
): DockerTask {
  const container = mainContainer(serviceName, task) ?? ContainerSpec.create();
  const fromRegistries = digests.filter(({ isLoaded }) => !isLoaded);
  return {
    ContainerSpec: containerJson(task, container, imageWithDigest(container.image, fromRegistries)),
    Resources: resourcesJson(task),
    RestartPolicy: restartJson(task),
    Placement: placementJson(task),
    Networks: list(task.networks)?.map(({ network, aliases }) => ({
      Target: names.networkIdOf(network),
      Aliases: list(aliases),
    })),
    ForceUpdate: task.forceUpdate,
    Runtime: 'container',
  };
}

function modeJson({ mode }: ServiceSpec): DockerSpec['Mode'] {
  if (mode?.kind === 'global') return { Global: {} };
  if (mode?.kind === 'globalJob') return { GlobalJob: {} };
  if (mode?.kind !== 'replicatedJob')
    return { Replicated: { Replicas: mode?.replicated.replicas ?? 1 } };
  const { maxConcurrent, completions } = mode.replicatedJob;
  return {
    ReplicatedJob: { MaxConcurrent: maxConcurrent || completions, TotalCompletions: completions },
  };
}

const updateJson = (config: UpdateConfig): DockerUpdate => ({
  Parallelism: config.parallelism,
  Delay: duration(config.delayMs),
  FailureAction: nameIn(names.failureActions, config.failureAction),
  Monitor: config.monitorMs === names.monitorMs ? undefined : duration(config.monitorMs),
  MaxFailureRatio: config.maxFailureRatio,
  Order: nameIn(names.orders, config.order),
});

export const portToDocker = (port: PortConfig): DockerPort => ({
  Name: port.name || undefined,
  Protocol: nameIn(names.protocols, port.protocol),
  TargetPort: port.targetPort,
  PublishedPort: port.publishedPort || undefined,
  PublishMode: nameIn(names.publishModes, port.mode),
});

/** Without the spec's notes: see `shownSpec`. */
export const specToDocker = (spec: ServiceSpec, digests: readonly ImageDigest[]): DockerSpec => ({
  Name: spec.name,
  Labels: spec.labels,
  TaskTemplate: taskToDocker(spec.name, spec.task, digests),
  Mode: modeJson(spec),
  UpdateConfig: spec.update && updateJson(spec.update),
  RollbackConfig: spec.rollback && updateJson(spec.rollback),
  EndpointSpec: {
    Mode: nameIn(names.endpointModes, spec.endpoint?.mode ?? names.endpointModes.vip),
    Ports: list(spec.endpoint?.ports)?.map(portToDocker),
  },
});

/** Swarm returns some fields whenever it has their object, and does not keep others. */
export function asSwarmReturns(spec: DockerSpec): DockerSpec {
  const { TaskTemplate: task = {} } = spec;
  const { ContainerSpec: container = {}, RestartPolicy: restart } = task;
  const { Privileges, Mounts } = container;
  const privileges = { CredentialSpec: null, SELinuxContext: null, NoNewPrivileges: false };
  const given = Object.entries(Privileges ?? {}).filter(([, value]) => value !== undefined);
  return {
    ...spec,
    TaskTemplate: {
      ...task,
      ContainerSpec: {
        ...container,
        Privileges: Privileges && ({ ...privileges, ...Object.fromEntries(given) } as object),
        Mounts: Mounts?.map((one) => ({
          ...one,
          Consistency: undefined,
          BindOptions: unlessZero(one.BindOptions),
        })),
      },
      RestartPolicy: restart && {
        ...restart,
        Condition: restart.Condition || 'any',
        MaxAttempts: restart.MaxAttempts ?? 0,
      },
    },
  };
}

/** What `insertDefaults` asks for. */
export function withDefaults(spec: DockerSpec): DockerSpec {
  const { TaskTemplate: task = {} } = spec;
  const { ContainerSpec: container = {}, RestartPolicy: restart = {} } = task;
  const update = (given: DockerUpdate = {}): DockerUpdate => ({
    Parallelism: given.Parallelism ?? 1,
    Delay: given.Delay,
    FailureAction: given.FailureAction ?? 'pause',
    Monitor: given.Monitor ?? nanosecondsOf(names.monitorMs),
    MaxFailureRatio: given.MaxFailureRatio ?? 0,
    Order: given.Order ?? 'stop-first',
  });
  return {
    ...spec,
    TaskTemplate: {
      ...task,
      ContainerSpec: {
        ...container,
        StopGracePeriod: container.StopGracePeriod ?? nanosecondsOf(names.stopGracePeriodMs),
        DNSConfig: container.DNSConfig ?? {},
      },
      Resources: task.Resources ?? {},
      RestartPolicy: {
        Condition: restart.Condition ?? 'any',
        Delay: restart.Delay ?? nanosecondsOf(names.restartDelayMs),
        MaxAttempts: restart.MaxAttempts ?? 0,
        Window: restart.Window,
      },
      Placement: task.Placement ?? {},
    },
    UpdateConfig: update(spec.UpdateConfig),
    RollbackConfig: update(spec.RollbackConfig),
  };
}
