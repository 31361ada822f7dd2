/** Containers as Docker lists and inspects them. Pure. */
import type { Ms } from '#lib';
import { HealthState } from '#proto';
import type { PortConfig } from '#proto';
import { timeText } from '../http/times.ts';
import { addressesWithPrefix, endpointIdOf } from '../objects/network-json.ts';
import type { NetworksById } from '../objects/network-json.ts';
import { networkIdOf } from '../specs/names.ts';
import { shownMounts } from '../specs/task-socket.ts';
import { bindingsJson, commandFields, configJson, exposedPorts } from './config-json.ts';
import { hostConfigJson, hostPorts, imageOf, labelsOf } from './config-json.ts';
import { networkModeOf, portKey } from './config-json.ts';
import { exitCodeOf, mountsOf, restartCountOf, stateOf, statusOf } from './container.ts';
import type { Container } from './container.ts';
import { mountPoints } from './mounts-json.ts';
import { writtenOf } from './written.ts';
import type { Written } from './written.ts';

/** Empty if the cluster has not resolved the name, and no node had the image when the container was created. */
export const imageIdOf = ({ task, job, main }: Container): string =>
  (task ?? job)?.imageDigests.find(({ image }) => image === main.image)?.digest ||
  (main.image.split('@')[1] ?? writtenOf({ job }).image.Id ?? '');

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
  // After a restart, Compose reads the log from this time on. A task is RUNNING only after its first output.
  const { jobFailures = 0, assignedAtMs = 0, runNotBeforeMs = 0 } = container.task ?? {};
  const restartedAtMs =
    container.job && jobFailures > 0 ? Math.max(assignedAtMs, runNotBeforeMs) : 0;
  return {
    startedAtMs: state === 'created' ? 0 : restartedAtMs || runningAtMs || changedAtMs,
    endedAtMs: state === 'exited' || state === 'restarting' ? changedAtMs : 0,
  };
}

function statusText(container: Container, nowMs: Ms): string {
  const [state, health] = [stateOf(container), healthOf(container)];
  const { startedAtMs, endedAtMs } = timesOf(container);
  if (state === 'created') return 'Created';
  if (state !== 'running')
    return `${state === 'exited' ? 'Exited' : 'Restarting'} (${exitCodeOf(container)}) ${ageText(nowMs - endedAtMs)} ago`;
  const note = { none: '', starting: ' (health: starting)' }[health] ?? ` (${health})`;
  return `Up ${ageText(nowMs - startedAtMs)}${note}`;
}

const openPorts = (container: Container): readonly PortConfig[] =>
  stateOf(container) === 'running' ? hostPorts(container.task?.status?.ports) : [];

/** The ports of a running container that are exposed, but not published. */
function closedPorts(container: Container, written: Written): readonly string[] {
  const open = new Set(openPorts(container).map(portKey));
  const exposed = stateOf(container) === 'running' ? exposedPorts(container, written) : [];
  return exposed.filter((key) => !open.has(key));
}

export interface ListedPort {
  readonly IP?: string;
  readonly PrivatePort: number;
  readonly PublicPort?: number;
  readonly Type: string;
}

export function listedPorts(
  container: Container,
  written = writtenOf(container),
): readonly ListedPort[] {
  const portOf = (key: string): ListedPort => {
    const [port, Type = ''] = key.split('/');
    return { PrivatePort: Number(port) || 0, Type };
  };
  return [
    ...openPorts(container).map((port) => ({
      IP: port.hostIp || '0.0.0.0',
      ...portOf(portKey(port)),
      PublicPort: port.publishedPort,
    })),
    ...closedPorts(container, written).map(portOf),
  ];
}

function addressFields(addresses: readonly string[]) {
  const split = (isV6: boolean): readonly string[] =>
    addresses.find((one) => one.includes(':') === isV6)?.split('/') ?? [];
  const [[address = '', length = 0], [addressV6 = '', lengthV6 = 0]] = [split(false), split(true)];
  return {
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
  const ids = new Set([
    ...(spec.networks.length > 0 ? spec.networks.map(({ network }) => network) : ['bridge']),
    ...(task?.networks.map(({ networkId }) => networkId) ?? []),
  ]);
  const entries = [...ids].map((id) => {
    const network = networks.get(id);
    const given = task?.networks.find(({ networkId }) => networkId === id);
    const onBridge = id === 'bridge' ? [task?.status?.address ?? ''] : [];
    const addresses = given === undefined ? onBridge : addressesWithPrefix(network, given);
    const { aliases = [], addresses: [IPv4Address] = [] } =
      spec.networks.find((one) => one.network === id) ?? {};
    const names = [container.name, ...aliases, container.id.slice(0, 12), spec.hostname];
    const endpoint = {
      NetworkID: networkIdOf(id),
      EndpointID: isUp ? endpointIdOf(container.id, networkIdOf(id)) : '',
      IPAMConfig: IPv4Address === undefined ? null : { IPv4Address },
      Aliases: aliases.length === 0 ? null : aliases,
      DNSNames: network === undefined ? null : [...new Set(names.filter(Boolean))],
      ...{ Links: null, DriverOpts: null, GwPriority: 0 },
      ...addressFields(isUp ? addresses : []),
    };
    return [network?.spec?.name ?? id, endpoint] as const;
  });
  return Object.fromEntries(entries);
}

function commandOf(container: Container, written: Written): readonly string[] {
  const { Entrypoint, Cmd } = commandFields(container, written);
  return [...(Entrypoint ?? []), ...(Cmd ?? [])];
}

export function summaryJson(container: Container, networks: NetworksById, nowMs: Ms) {
  const written = writtenOf(container);
  const Networks = endpointsOf(container, networks);
  return {
    Id: container.id,
    Names: [`/${container.name}`],
    Image: imageOf(container, written),
    ImageID: imageIdOf(container),
    Command: commandOf(container, written)
      .map((word, at) => (at > 0 && word.includes(' ') ? `'${word}'` : word))
      .join(' '),
    Created: Math.floor(container.createdAtMs / 1000),
    Ports: listedPorts(container, written),
    Labels: labelsOf(container, written),
    State: stateOf(container),
    Status: statusText(container, nowMs),
    HostConfig: { NetworkMode: networkModeOf(Networks, written) },
    NetworkSettings: { Networks },
    Mounts: mountPoints(
      shownMounts({ ...container.main, mounts: mountsOf(container) }),
      written.given,
    ),
  };
}

function stateJson(container: Container) {
  const [state, status] = [stateOf(container), statusOf(container)];
  const { startedAtMs, endedAtMs } = timesOf(container);
  return {
    Status: state,
    Running: state === 'running' || state === 'restarting',
    Paused: false,
    Restarting: state === 'restarting',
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

export function inspectJson(container: Container, networks: NetworksById, written: Written) {
  const Networks = endpointsOf(container, networks);
  const [Path = '', ...Args] = commandOf(container, written);
  const closed = closedPorts(container, written).map((key) => [key, null] as const);
  const { IPAddress = '', IPPrefixLen = 0, EndpointID = '' } = Networks['bridge'] ?? {};
  return {
    Id: container.id,
    Name: `/${container.name}`,
    Created: timeText(container.createdAtMs),
    Path,
    Args,
    State: stateJson(container),
    Image: imageIdOf(container),
    RestartCount: restartCountOf(container),
    Driver: 'overlayfs',
    GraphDriver: { Name: 'overlayfs', Data: null },
    Platform: 'linux',
    // The container's files are not on the client's node in general.
    ...{ ResolvConfPath: '', HostnamePath: '', HostsPath: '', LogPath: '' },
    ...{ MountLabel: '', ProcessLabel: '', ExecIDs: null },
    AppArmorProfile: container.main.security?.apparmorProfile ?? '',
    HostConfig: {
      ...hostConfigJson(container, written),
      NetworkMode: networkModeOf(Networks, written),
    },
    Mounts: mountPoints(
      shownMounts({ ...container.main, mounts: mountsOf(container) }),
      written.given,
    ),
    Config: configJson(container, written),
    NetworkSettings: {
      ...{ Bridge: '', SandboxID: '', SandboxKey: '', HairpinMode: false },
      ...{ LinkLocalIPv6Address: '', LinkLocalIPv6PrefixLen: 0 },
      ...{ SecondaryIPAddresses: null, SecondaryIPv6Addresses: null },
      ...{ ...addressFields([]), IPAddress, IPPrefixLen, EndpointID },
      Ports: { ...bindingsJson(openPorts(container), '0.0.0.0'), ...Object.fromEntries(closed) },
      Networks,
    },
  };
}
