/** Containers as Docker lists and inspects them. Pure. */
import type { Ms } from '#lib';
import { HealthState, MountKind, PublishMode } from '#proto';
import type { Mount, PortConfig } from '#proto';
import { timeText } from '../http/times.ts';
import { addressesWithPrefix } from '../objects/network-json.ts';
import type { NetworksById } from '../objects/network-json.ts';
import { familiarImage, mountKinds, nameIn, networkIdOf, protocols } from '../specs/names.ts';
import { shownSpec } from '../specs/notes.ts';
import { taskToDocker } from '../specs/to-docker.ts';
import { exitCodeOf, hasRunFlag, stateOf, statusOf } from './container.ts';
import type { Container } from './container.ts';

export function labelsOf({ main, task, job, name }: Container): Readonly<Record<string, string>> {
  const own = Object.entries(main.labels).filter(([key]) => !key.includes('.tessera.io/'));
  if (job !== undefined || task === undefined) return Object.fromEntries(own);
  return {
    ...Object.fromEntries(own),
    'com.docker.swarm.node.id': task.nodeId,
    'com.docker.swarm.service.id': task.serviceId,
    'com.docker.swarm.service.name': task.serviceName,
    'com.docker.swarm.task': '',
    'com.docker.swarm.task.id': task.id,
    'com.docker.swarm.task.name': name,
  };
}

/** Empty if the cluster has not resolved the name. */
export const imageIdOf = ({ task, job, main }: Container): string =>
  (task ?? job)?.imageDigests.find(({ image }) => image === main.image)?.digest ||
  (main.image.split('@')[1] ?? '');

const healthNames = {
  [HealthState.STARTING]: 'starting',
  [HealthState.HEALTHY]: 'healthy',
  [HealthState.UNHEALTHY]: 'unhealthy',
};

export function healthOf(container: Container): string {
  const { health } = statusOf(container) ?? {};
  return health === undefined ? 'none' : healthNames[health.state];
}

/** In the words of `docker ps`. */
function ageText(ms: Ms): string {
  const seconds = Math.floor(ms / 1000);
  const hours = Math.round(seconds / 3600);
  if (seconds < 1) return 'Less than a second';
  if (seconds < 60) return seconds === 1 ? '1 second' : `${seconds} seconds`;
  if (seconds < 120) return 'About a minute';
  if (seconds < 3600) return `${Math.floor(seconds / 60)} minutes`;
  if (hours < 48) return hours === 1 ? 'About an hour' : `${hours} hours`;
  const days = Math.floor(hours / 24);
  if (days < 14) return `${days} days`;
  if (days < 60) return `${Math.floor(days / 7)} weeks`;
  return days < 730 ? `${Math.floor(days / 30)} months` : `${Math.floor(days / 365)} years`;
}

function timesOf(container: Container): { readonly startedAtMs: Ms; readonly endedAtMs: Ms } {
  const { runningAtMs = 0, changedAtMs = 0 } = container.task?.status ?? {};
  const state = stateOf(container);
  return {
    startedAtMs: state === 'created' ? 0 : runningAtMs || changedAtMs,
    endedAtMs: state === 'exited' ? changedAtMs : 0,
  };
}

function statusText(container: Container, nowMs: Ms): string {
  const [state, health] = [stateOf(container), healthOf(container)];
  const { startedAtMs, endedAtMs } = timesOf(container);
  if (state === 'created') return 'Created';
  if (state === 'exited')
    return `Exited (${exitCodeOf(container)}) ${ageText(nowMs - endedAtMs)} ago`;
  const note = { none: '', starting: ' (health: starting)' }[health] ?? ` (${health})`;
  return `Up ${ageText(nowMs - startedAtMs)}${note}`;
}

/** As in Docker, the ports of the routing mesh belong to the service. */
const hostPorts = (ports: readonly PortConfig[] = []): readonly PortConfig[] =>
  ports.filter(({ mode }) => mode === PublishMode.HOST);

export const openPorts = (container: Container): readonly PortConfig[] =>
  stateOf(container) === 'running' ? hostPorts(container.task?.status?.ports) : [];

export const protocolOf = ({ protocol }: PortConfig): string =>
  nameIn(protocols, protocol) ?? 'tcp';

function bindingsJson(ports: readonly PortConfig[], anyAddress: string) {
  const groups = Map.groupBy(ports, (port) => `${port.targetPort}/${protocolOf(port)}`);
  const binding = ({ hostIp, publishedPort }: PortConfig) => ({
    HostIp: hostIp || anyAddress,
    HostPort: String(publishedPort || ''),
  });
  return Object.fromEntries([...groups].map(([key, own]) => [key, own.map(binding)]));
}

function mountJson({ kind, source, target, isReadOnly }: Mount) {
  const isVolume = kind === MountKind.VOLUME || kind === MountKind.CLUSTER;
  return {
    Type: isVolume ? 'volume' : nameIn(mountKinds, kind),
    ...(isVolume ? { Name: source, Source: '', Driver: 'local' } : { Source: source }),
    Destination: target,
    Mode: '',
    RW: !isReadOnly,
    Propagation: kind === MountKind.BIND ? 'rprivate' : '',
  };
}

function endpointJson(id: string, addresses: readonly string[], aliases: readonly string[] = []) {
  const split = (isV6: boolean): readonly string[] =>
    addresses.find((one) => one.includes(':') === isV6)?.split('/') ?? [];
  const [[address = '', length = 0], [addressV6 = '', lengthV6 = 0]] = [split(false), split(true)];
  return {
    NetworkID: id,
    EndpointID: '',
    Aliases: aliases,
    Gateway: '',
    IPAddress: address,
    IPPrefixLen: Number(length),
    IPv6Gateway: '',
    GlobalIPv6Address: addressV6,
    GlobalIPv6PrefixLen: Number(lengthV6),
    MacAddress: '',
  };
}

/** By name. */
export function endpointsOf(container: Container, networks: NetworksById) {
  const { spec, task } = container;
  const isUp = stateOf(container) === 'running';
  const wanted = spec.networks.length > 0 ? spec.networks : [{ network: 'bridge', aliases: [] }];
  const ids = new Set([
    ...wanted.map(({ network }) => network),
    ...(task?.networks.map(({ networkId }) => networkId) ?? []),
  ]);
  const entries = [...ids].map((id) => {
    const network = networks.get(id);
    const given = task?.networks.find(({ networkId }) => networkId === id);
    const onBridge = id === 'bridge' ? [task?.status?.address ?? ''] : [];
    const addresses = given === undefined ? onBridge : addressesWithPrefix(network, given);
    const { aliases } = wanted.find((one) => one.network === id) ?? {};
    const endpoint = endpointJson(networkIdOf(id), isUp ? addresses : [], aliases);
    return [network?.spec?.name ?? id, endpoint] as const;
  });
  return Object.fromEntries(entries);
}

const commandOf = ({ main }: Container): readonly string[] => [...main.command, ...main.args];

const imageOf = ({ main, job }: Container): string =>
  job === undefined ? familiarImage(main.image) : main.image;

export function summaryJson(container: Container, networks: NetworksById, nowMs: Ms) {
  const Networks = endpointsOf(container, networks);
  return {
    Id: container.id,
    Names: [`/${container.name}`],
    Image: imageOf(container),
    ImageID: imageIdOf(container),
    Command: commandOf(container).join(' '),
    Created: Math.floor(container.createdAtMs / 1000),
    Ports: openPorts(container).map((port) => ({
      IP: port.hostIp || '0.0.0.0',
      PrivatePort: port.targetPort,
      PublicPort: port.publishedPort,
      Type: protocolOf(port),
    })),
    Labels: labelsOf(container),
    State: stateOf(container),
    Status: statusText(container, nowMs),
    HostConfig: { NetworkMode: Object.keys(Networks)[0] },
    NetworkSettings: { Networks },
    Mounts: container.main.mounts.map(mountJson),
  };
}

function stateJson(container: Container) {
  const [state, status] = [stateOf(container), statusOf(container)];
  const { startedAtMs, endedAtMs } = timesOf(container);
  return {
    Status: state,
    Running: state === 'running',
    Paused: false,
    Restarting: false,
    OOMKilled: status?.isOutOfMemory ?? false,
    Dead: false,
    Pid: state === 'running' ? (status?.pid ?? 0) : 0,
    ExitCode: exitCodeOf(container),
    Error: status?.exitCode === undefined ? (container.task?.status?.error ?? '') : '',
    StartedAt: timeText(startedAtMs),
    FinishedAt: timeText(endedAtMs),
    Health: status?.health && {
      Status: healthOf(container),
      FailingStreak: status.health.failingStreak,
      Log: status.health.failures.map(({ atMs, exitCode = -1, output }) => ({
        Start: timeText(atMs),
        End: timeText(atMs),
        ExitCode: exitCode,
        Output: output,
      })),
    },
  };
}

export function inspectJson(container: Container, networks: NetworksById) {
  const { spec, main, task, job } = container;
  const shown = taskToDocker(task?.serviceName ?? container.name, spec, []).ContainerSpec ?? {};
  const Networks = endpointsOf(container, networks);
  const ports = hostPorts(job?.spec?.endpoint?.ports ?? task?.ports);
  const PortBindings = bindingsJson(ports, '');
  const [Path = '', ...Args] = commandOf(container);
  const hasInput = hasRunFlag(container, 'stdin');
  const logs = job?.spec && shownSpec(job.spec, []).TaskTemplate?.LogDriver;
  const { limits, reservations, memorySwapBytes = 0 } = spec.resources ?? {};
  return {
    Id: container.id,
    Name: `/${container.name}`,
    Created: timeText(container.createdAtMs),
    Path,
    Args,
    State: stateJson(container),
    Image: imageIdOf(container),
    RestartCount: task?.status?.localRestarts?.count ?? 0,
    Driver: 'overlayfs',
    Platform: 'linux',
    HostConfig: {
      NetworkMode: Object.keys(Networks)[0],
      PortBindings,
      RestartPolicy: { Name: 'no', MaximumRetryCount: 0 },
      AutoRemove: hasRunFlag(container, 'rm'),
      LogConfig: { Type: logs?.Name || 'json-file', Config: logs?.Options ?? {} },
      Mounts: shown.Mounts,
      CapAdd: main.capabilityAdd,
      CapDrop: main.capabilityDrop,
      Dns: spec.dns?.nameservers ?? [],
      DnsOptions: spec.dns?.options ?? [],
      DnsSearch: spec.dns?.search ?? [],
      ExtraHosts: spec.hosts,
      GroupAdd: main.groups,
      Privileged: main.isPrivileged,
      ReadonlyRootfs: main.isReadOnly,
      Init: shown.Init,
      Sysctls: shown.Sysctls,
      Ulimits: shown.Ulimits,
      OomScoreAdj: main.oomScoreAdj,
      Memory: limits?.memoryBytes ?? 0,
      MemoryReservation: reservations?.memoryBytes ?? 0,
      MemorySwap: memorySwapBytes,
      NanoCpus: limits?.cpuNano ?? 0,
      PidsLimit: limits?.pids || null,
    },
    Mounts: main.mounts.map(mountJson),
    Config: {
      Hostname: spec.hostname || (task?.id.slice(0, 12) ?? ''),
      User: main.user,
      AttachStdin: hasInput && main.isAttached,
      AttachStdout: main.isAttached,
      AttachStderr: main.isAttached,
      ExposedPorts: Object.fromEntries(Object.keys(PortBindings).map((key) => [key, {}])),
      Tty: main.tty,
      OpenStdin: hasInput,
      StdinOnce: hasInput,
      Env: main.env,
      Cmd: shown.Args ?? null,
      Entrypoint: shown.Command ?? null,
      Healthcheck: shown.Healthcheck,
      Image: imageOf(container),
      WorkingDir: main.workingDirectory,
      Labels: labelsOf(container),
      StopSignal: shown.StopSignal,
      StopTimeout: main.stopGracePeriodMs && Math.ceil(main.stopGracePeriodMs / 1000),
    },
    NetworkSettings: {
      Ports: bindingsJson(openPorts(container), '0.0.0.0'),
      IPAddress: Networks['bridge']?.IPAddress ?? '',
      Networks,
    },
  };
}
