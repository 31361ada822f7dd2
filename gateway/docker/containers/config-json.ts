/** The `Config` and `HostConfig` of a container: its spec with the settings of its image and Docker's defaults. Pure. */
import { PublishMode } from '#proto';
import type { PortConfig } from '#proto';
import { signalName } from '../specs/container-from-docker.ts';
import { familiarImage, nameIn, protocols } from '../specs/names.ts';
import { isSame } from '../specs/is-same.ts';
import { shownSpec } from '../specs/notes.ts';
import { plainToDocker } from '../specs/plain.ts';
import { shownMounts } from '../specs/task-socket.ts';
import { taskToDocker } from '../specs/to-docker.ts';
import { restartPolicyOf, hasRunFlag } from './container.ts';
import type { Container } from './container.ts';
import { portsOf, securityOf } from './job-spec.ts';
import { mountFields } from './mounts-json.ts';
import { writtenOf } from './written.ts';
import type { Written } from './written.ts';

export function labelsOf(
  container: Container,
  { image }: Written = writtenOf(container),
): Readonly<Record<string, string>> {
  const { main, task, job, name } = container;
  const own = Object.entries(main.labels).filter(([key]) => !key.includes('.tessera.io/'));
  const labels = { ...image.Labels, ...Object.fromEntries(own) };
  if (job !== undefined || task === undefined) return labels;
  return {
    ...labels,
    'com.docker.swarm.node.id': task.nodeId,
    'com.docker.swarm.service.id': task.serviceId,
    'com.docker.swarm.service.name': task.serviceName,
    'com.docker.swarm.task': '',
    'com.docker.swarm.task.id': task.id,
    'com.docker.swarm.task.name': name,
  };
}

const orNull = <T>(items: readonly T[] = []): readonly T[] | null =>
  items.length === 0 ? null : items;

export function commandFields({ main }: Container, { given, image }: Written) {
  if (given.Entrypoint?.[0] === '')
    return { Entrypoint: null, Cmd: orNull([...main.command, ...main.args]) };
  if (main.command.length > 0) return { Entrypoint: main.command, Cmd: orNull(main.args) };
  return { Entrypoint: orNull(image.Entrypoint), Cmd: orNull(main.args) ?? orNull(image.Cmd) };
}

export function imageOf({ main, job }: Container, { given }: Written): string {
  if (job === undefined) return familiarImage(main.image);
  const { Image = '' } = given;
  const isItsId = Image !== '' && main.image.includes(`@sha256:${Image.replace('sha256:', '')}`);
  return isItsId || main.image.startsWith(`${Image}@`) ? Image : main.image;
}

/** As in Docker, the ports of the routing mesh belong to the service. */
export const hostPorts = (ports: readonly PortConfig[] = []): readonly PortConfig[] =>
  ports.filter(({ mode }) => mode === PublishMode.HOST);

const wantedPorts = ({ job, task }: Container): readonly PortConfig[] =>
  hostPorts(job?.spec?.endpoint?.ports ?? task?.ports);

export const portKey = ({ targetPort, protocol }: PortConfig): string =>
  `${targetPort}/${nameIn(protocols, protocol) ?? 'tcp'}`;

/** Each as in `80/tcp`. */
export function exposedPorts(container: Container, { given, image }: Written): readonly string[] {
  const keys = Object.keys({ ...image.ExposedPorts, ...given.ExposedPorts });
  const whole = keys.map((key) => (key.includes('/') ? key : `${key}/tcp`));
  return [...new Set([...whole, ...wantedPorts(container).map(portKey)])];
}

export function bindingsJson(ports: readonly PortConfig[], anyAddress: string) {
  const binding = ({ hostIp, publishedPort }: PortConfig) => ({
    HostIp: hostIp || anyAddress,
    HostPort: String(publishedPort || ''),
  });
  return Object.fromEntries(
    [...Map.groupBy(ports, portKey)].map(([key, own]) => [key, own.map(binding)]),
  );
}

const setOf = (keys: readonly string[]): object | undefined =>
  keys.length === 0 ? undefined : Object.fromEntries(keys.map((key) => [key, {}]));

function envOf(own: readonly string[], ofImage: readonly string[] = []): readonly string[] {
  const names = new Set(own.map((line) => line.split('=', 1)[0]));
  return [...own, ...ofImage.filter((line) => !names.has(line.split('=', 1)[0]))];
}

const asInService = ({ task, name, spec }: Container) =>
  taskToDocker(task?.serviceName ?? name, spec, []).ContainerSpec ?? {};

export function configJson(container: Container, written: Written) {
  const { spec, main, task, id } = container;
  const { given, image } = written;
  const shown = asInService(container);
  const hasInput = hasRunFlag(container, 'stdin');
  const check = Object.entries(shown.Healthcheck ?? {}).filter(([, value]) => value !== undefined);
  const signal =
    signalName(given.StopSignal) === main.stopSignal ? given.StopSignal : main.stopSignal;
  return {
    Hostname: spec.hostname || (spec.standalone ? id : (task?.id ?? id)).slice(0, 12),
    Domainname: '',
    User: main.user || (image.User ?? ''),
    AttachStdin: given.AttachStdin ?? false,
    AttachStdout: given.AttachStdout ?? false,
    AttachStderr: given.AttachStderr ?? false,
    ExposedPorts: setOf(exposedPorts(container, written)),
    Tty: main.tty,
    OpenStdin: hasInput,
    StdinOnce: given.StdinOnce ?? false,
    Env: envOf(main.env, image.Env),
    ...commandFields(container, written),
    Healthcheck: (shown.Healthcheck ?? image.Healthcheck) && {
      ...image.Healthcheck,
      ...Object.fromEntries(check),
    },
    Image: imageOf(container, written),
    Volumes: setOf(Object.keys({ ...image.Volumes, ...given.Volumes })) ?? null,
    WorkingDir: main.workingDirectory || (image.WorkingDir ?? ''),
    OnBuild: null,
    Labels: labelsOf(container, written),
    StopSignal: signal || image.StopSignal,
    StopTimeout: main.stopGracePeriodMs && Math.ceil(main.stopGracePeriodMs / 1000),
  };
}

/** Whether a part of what the client has written still translates to this part of the spec. */
function means(translate: () => unknown, stored: unknown): boolean {
  try {
    return isSame(translate(), stored);
  } catch {
    return false;
  }
}

function securityOptions({ main: { security } }: Container, { given }: Written) {
  const { HostConfig: host = {} } = given;
  if (means(() => securityOf(host), security)) return orNull(host.SecurityOpt);
  const { noNewPrivileges, apparmorProfile, isSeccompUnconfined } = security ?? {};
  return orNull([
    ...(noNewPrivileges ? ['no-new-privileges'] : []),
    ...(apparmorProfile ? [`apparmor=${apparmorProfile}`] : []),
    ...(isSeccompUnconfined ? ['seccomp=unconfined'] : []),
  ]);
}

const asSpelled = (capabilities: readonly string[], given: readonly string[] = []) =>
  orNull(capabilities.map((name) => given.find((one) => one.toUpperCase() === name) ?? name));

const each = <Value>(value: Value, names: string): Readonly<Record<string, Value>> =>
  Object.fromEntries(names.split(' ').map((name) => [name, value]));

/** What a task cannot have, or has not set. Clients compare these too, or read them without a check. */
const unsetFields = {
  ...each('', 'ContainerIDFile VolumeDriver Cgroup CgroupParent PidMode UTSMode UsernsMode'),
  ...each('', 'Isolation CpusetCpus CpusetMems'),
  ...each(0, 'CpuShares CpuPeriod CpuQuota CpuRealtimePeriod CpuRealtimeRuntime CpuCount'),
  ...each(0, 'CpuPercent BlkioWeight IOMaximumIOps IOMaximumBandwidth OomScoreAdj'),
  ...each(null, 'VolumesFrom Links DeviceCgroupRules DeviceRequests MemorySwappiness'),
  ...each(null, 'BlkioWeightDevice BlkioDeviceReadBps BlkioDeviceWriteBps'),
  ...each(null, 'BlkioDeviceReadIOps BlkioDeviceWriteIOps'),
  ...each(false, 'PublishAllPorts OomKillDisable Privileged ReadonlyRootfs'),
  ConsoleSize: [0, 0],
  IpcMode: 'private',
};

/** `networks`: the IDs of the container's networks, by name. */
export function networkModeOf(
  networks: Readonly<Record<string, { readonly NetworkID: string }>>,
  { given }: Written,
): string | undefined {
  const { NetworkMode = '' } = given.HostConfig ?? {};
  const isId = Object.values(networks).some(({ NetworkID }) => NetworkID === NetworkMode);
  return isId ? NetworkMode : Object.keys(networks)[0];
}

export function hostConfigJson(container: Container, written: Written) {
  const { spec, main, job } = container;
  const { HostConfig: host = {} } = written.given;
  const shown = asInService(container);
  const ports = wantedPorts(container);
  const logs = job?.spec && shownSpec(job.spec, []).TaskTemplate?.LogDriver;
  const { limits, reservations, memorySwapBytes } = spec.resources ?? {};
  const { memoryBytes = 0 } = limits ?? {};
  return {
    ...unsetFields,
    Init: host.Init === false ? false : undefined,
    ...plainToDocker('HostConfig', main),
    ...mountFields(shownMounts(main), written.given),
    PortBindings:
      (means(() => portsOf(host), ports) ? host.PortBindings : undefined) ??
      bindingsJson(ports, ''),
    RestartPolicy: restartPolicyOf(container),
    AutoRemove: hasRunFlag(container, 'rm'),
    LogConfig: { Type: logs?.Name || 'json-file', Config: logs?.Options ?? {} },
    CapAdd: asSpelled(main.capabilityAdd, host.CapAdd),
    CapDrop: asSpelled(main.capabilityDrop, host.CapDrop),
    Dns: spec.dns?.nameservers ?? [],
    DnsOptions: spec.dns?.options ?? [],
    DnsSearch: spec.dns?.search ?? [],
    ExtraHosts: orNull(spec.hosts),
    GroupAdd: orNull(main.groups),
    SecurityOpt: securityOptions(container, written),
    Sysctls: shown.Sysctls,
    Ulimits: orNull(shown.Ulimits),
    Devices: main.devices.map(({ source, target, access }) => ({
      PathOnHost: source,
      PathInContainer: target || source,
      CgroupPermissions: access || 'rwm',
    })),
    Memory: memoryBytes,
    MemoryReservation: reservations?.memoryBytes ?? 0,
    MemorySwap: memorySwapBytes ?? 2 * memoryBytes,
    NanoCpus: limits?.cpuNano ?? 0,
    PidsLimit: limits?.pids || null,
  };
}
