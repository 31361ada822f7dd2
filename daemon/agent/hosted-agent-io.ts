/** Runs the agent in the daemon: connects it to the managers, its storage and the host. */
import { Agent, fileStorage, genericCounts, ManagerConnections, ManagerAddresses } from '#agent';
import { requireKnownFormats, SocketRelay, streamConnector } from '#agent';
import type {
  FloatingAddresses,
  GenericResources,
  HostFiles,
  HostMonitor,
  IngressProxy,
  MakeMirrors,
  NetworkConsumer,
  NetworkDiagnostics,
  OpenNetworkProbe,
  OpenObject,
  PeerLink,
  TaskGuard,
  Runtime,
  RuntimeInfo,
  SendToDrain,
  TaskNetworks,
  Upgrader,
} from '#agent';
import { ClusterError, backoffMs, messageOf, untilSuccess, version } from '#lib';
import { storeVersion } from '#manager/store/stored-versions';
import { NodeDescription, UpgradeMethod } from '#proto';
import type { Allowances, PortState, TunnelKey } from '#proto';
import { withCertificateRoot } from './manager-client.ts';
import type { AgentParameters, AgentPart, Basics, MakeAgent } from '../interfaces.ts';

/** Time for tasks to stop when the node leaves the cluster. */
const drainDeadlineMs = 30_000;
const infoDeadlineMs = 10_000;
/** Named volumes reported per node. */
const volumesMax = 1_000;
const problemsMax = 32;
const hostRetry = { baseMs: 250, maxMs: 5_000, jitter: 0.3 } as const;

/** The host that an agent manages: a real one with containerd, or a simulated one. */
export interface AgentHost {
  readonly runtime: Runtime;
  readonly networks: TaskNetworks;
  /** Notified of changes to the node's networks, in this order. */
  readonly networkConsumers: readonly NetworkConsumer[];
  /** Serves the cluster's routes. Default: none. */
  readonly ingressProxy?: IngressProxy;
  /** Undefined on a simulated host. */
  readonly floatingAddresses?: FloatingAddresses;
  /** Tries a TCP connection, for `tsctl why`. Omitted on a simulated host. */
  readonly probePort?: (address: string, port: number) => Promise<PortState>;
  /** Undefined on a simulated host. */
  readonly peerLink?: PeerLink;
  /** False on a host without IPv6; default true. */
  readonly hasIpv6?: boolean;
  /** Addresses of the host itself. Default: none. */
  readonly hostAddresses?: () => readonly string[];
  /** Network checks for `tsctl doctor`. */
  readonly networkDiagnostics?: NetworkDiagnostics;
  /** Undefined on a simulated host. */
  readonly taskGuard?: TaskGuard;
  /** For health checks of ports; undefined on a simulated host. */
  readonly openNetworkProbe?: OpenNetworkProbe;
  /** Generic resources that tasks can reserve. Default: none. */
  readonly genericResources?: GenericResources;
  /** Whether containers may be privileged, and which devices they may use. Default: none. */
  readonly allowances?: Allowances;
  /** What tasks cannot reserve. Default: nothing. */
  readonly systemReserve?: { readonly cpuNano: number; readonly memoryBytes: number };
  /** Default: the node is upgraded manually. */
  readonly upgrader?: Upgrader;
  /** Default: no backups to S3-compatible stores. */
  readonly openObject?: OpenObject;
  /** Default: logs are not sent to drains. */
  readonly sendToDrain?: SendToDrain;
  readonly files: HostFiles;
  /** Default: no copies of volumes with two copies. */
  readonly makeMirrors?: MakeMirrors;
  /** CIDRs that the host has routes to. Default: none. */
  readonly routes?: () => Promise<readonly string[]>;
  /** Public keys for encrypted networks. Default: none. */
  readonly tunnelKeys?: () => readonly TunnelKey[];
  /** Reverts changes to the host's firewalls; called when the node leaves the cluster and its tasks are removed. */
  leave?(): Promise<void>;
  /** Releases resources. Containers keep running. */
  close(): Promise<void>;
}

/** Rejects while the host is not ready, for example because containerd is down; the caller retries. */
export type MakeAgentHost = (
  basics: Basics &
    Pick<AgentParameters, 'nodeId' | 'directory' | 'openCipher'> & {
      readonly relay: Pick<SocketRelay, 'take'>;
    },
  signal: AbortSignal,
) => Promise<AgentHost>;

export interface AgentMakerOptions {
  /** Reports problems of this host. */
  readonly monitor?: HostMonitor | undefined;
  /** Whether this process is stopping for an immediate restart. Default: no. */
  readonly isRestart?: () => Promise<boolean>;
}

export function agentMaker(makeHost: MakeAgentHost, options: AgentMakerOptions = {}): MakeAgent {
  return (parameters) => new HostedAgent(parameters, makeHost, options);
}

/** Waits for the host's runtime, then runs the agent on it. */
class HostedAgent implements AgentPart {
  readonly #parameters: AgentParameters;
  readonly #makeHost: MakeAgentHost;
  readonly #monitor: HostMonitor | undefined;
  readonly #isRestart: (() => Promise<boolean>) | undefined;
  readonly #stopping = new AbortController();
  readonly #relay: SocketRelay;
  #booting: Promise<void> = Promise.resolve();
  #host: AgentHost | undefined;
  #agent: Agent | undefined;
  #managers:
    | { readonly addresses: ManagerAddresses; readonly connections: ManagerConnections }
    | undefined;
  #problem = '';
  #info: RuntimeInfo | undefined;

  constructor(parameters: AgentParameters, makeHost: MakeAgentHost, options: AgentMakerOptions) {
    this.#parameters = parameters;
    this.#makeHost = makeHost;
    this.#monitor = options.monitor;
    this.#isRestart = options.isRestart;
    const managers = (): readonly string[] => {
      const { connections, addresses } = this.#managers ?? {};
      const known = addresses?.known ?? parameters.managerAddresses;
      return [...new Set([connections?.address ?? '', ...known])].filter((one) => one !== '');
    };
    this.#relay = new SocketRelay({ ...parameters, managers, socketFor: parameters.taskSocketFor });
  }

  get problem(): string {
    return this.#problem || (this.#agent?.refusal ?? '');
  }

  get cutOff(): string {
    return this.#agent?.cutOff ?? '';
  }

  start(): Promise<void> {
    this.#booting = this.#boot().catch((error: unknown) => {
      if (this.#stopping.signal.aborted) return;
      this.#problem = messageOf(error);
      this.#parameters.log.error('the agent cannot start', { err: error });
    });
    return Promise.resolve();
  }

  followLeader(address: string): void {
    if (this.#managers === undefined || this.#managers.connections.address === address) return;
    this.#agent?.reconnect('the leader has changed');
    this.#managers.addresses.follow(address);
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new ClusterError('CANCELLED', 'the agent is stopping'));
    await this.#booting;
    await this.#agent?.stop(await this.#isRestart?.());
    await this.#host?.floatingAddresses?.close();
    await this.#host?.ingressProxy?.close();
    await this.#host?.close();
  }

  async drainAll(): Promise<void> {
    if (this.#agent === undefined)
      throw new ClusterError(
        'RUNTIME_UNAVAILABLE',
        'the container runtime does not respond: stop the remaining containers manually',
      );
    try {
      // While the proxy and the tasks still serve.
      await this.#host?.floatingAddresses?.leave().catch((error: unknown) =>
        this.#parameters.log.error('floating addresses were not removed', {
          err: messageOf(error),
        }),
      );
      await this.#agent.drainAll(drainDeadlineMs);
    } finally {
      await this.#host?.ingressProxy?.leave();
      await this.#host?.leave?.();
    }
  }

  async mayHaveVolumes(): Promise<boolean> {
    return (await this.#host?.files.hasClusterVolumes().catch(() => true)) ?? true;
  }

  async #boot(): Promise<void> {
    await requireKnownFormats(this.#parameters.directory);
    const host = await this.#untilHost();
    const { random, log, managerAddresses, directory, openCipher } = this.#parameters;
    const storage = fileStorage(directory, await openCipher(), log);
    const addresses = new ManagerAddresses(managerAddresses, random);
    const connections = new ManagerConnections({ ...this.#parameters, addresses });
    this.#managers = { addresses, connections };
    this.#host = host;
    this.#agent = new Agent({
      ...this.#parameters,
      ...host,
      managerClient: withCertificateRoot(connections, this.#parameters.certificateRoot),
      connectStream: streamConnector(this.#parameters.streamSocketFor, this.#parameters.clock),
      storage,
      samplesUsage: true,
      describe: () => this.#describe(host),
      onManagerTime: (nowMs) => this.#monitor?.setManagerTime(nowMs),
      onSession: (info) => {
        host.runtime.registries?.setLogins(info.registryLogins);
        host.floatingAddresses?.apply(info.floatingAddresses);
        this.#relay.leaveOthers(connections.address);
        this.#parameters.onSession(info);
      },
    });
    if (this.#monitor !== undefined) this.#monitor.onChange = () => this.#agent?.describeNow();
    if (host.ingressProxy !== undefined)
      host.ingressProxy.onProblems = () => this.#agent?.describeNow();
    if (host.floatingAddresses !== undefined) {
      host.floatingAddresses.onReports = () => this.#agent?.describeNow();
      host.floatingAddresses.isRemoved = () => Boolean(this.#agent?.refusal);
    }
    this.#agent.start();
  }

  /** While containerd is down, the last known runtime information is reported. */
  async #describe(host: AgentHost): Promise<NodeDescription> {
    const { signal } = this.#stopping;
    try {
      this.#info = await host.runtime.info(AbortSignal.timeout(infoDeadlineMs));
    } catch (error) {
      if (this.#info === undefined || signal.aborted) throw error;
      this.#parameters.log.warn('container runtime does not respond', {
        reason: messageOf(error),
      });
    }
    const description = await describe(this.#parameters, host, this.#info);
    const ofHost = (await this.#monitor?.checkedProblems()) ?? [];
    const problems = [...ofHost, ...(host.ingressProxy?.problems() ?? [])].slice(0, problemsMax);
    return { ...description, problems, pressures: this.#monitor?.pressures ?? [] };
  }

  async #untilHost(): Promise<AgentHost> {
    const { clock, random, log } = this.#parameters;
    const { signal } = this.#stopping;
    const make = async (): Promise<AgentHost> =>
      await this.#makeHost({ ...this.#parameters, relay: this.#relay }, signal);
    const host = await untilSuccess({ clock, signal }, make, (error, attempt) => {
      this.#problem = `this host is not ready for containers: ${messageOf(error)}`;
      log.warn('host not ready for containers', { reason: messageOf(error) });
      return backoffMs(hostRetry, attempt, random);
    });
    this.#problem = '';
    return host;
  }
}

async function describe(
  { hostname, dataPathAddress, log }: AgentParameters,
  host: AgentHost,
  info: RuntimeInfo,
): Promise<NodeDescription> {
  const { files, routes, tunnelKeys, genericResources = new Map(), hasIpv6 = true } = host;
  const known = await routes?.().catch((error: unknown) => {
    log.warn('cannot read the routes of this host', { reason: messageOf(error) });
    return undefined;
  });
  const volumes = await files.listVolumes().catch((error: unknown) => {
    log.warn('cannot list the volumes of this host', { reason: messageOf(error) });
    return [];
  });
  return NodeDescription.create({
    hostname: hostname(),
    dataPathAddress,
    routes: known ?? [],
    floatingAddresses: host.floatingAddresses?.reports() ?? [],
    volumes: volumes.slice(0, volumesMax),
    isIpv6Off: !hasIpv6,
    allowsPrivileged: host.allowances?.allowsPrivileged ?? false,
    allowedDevices: host.allowances?.allowedDevices ?? [],
    upgradeMethod: host.upgrader?.method ?? UpgradeMethod.UNKNOWN,
    tunnelKeys: [...(tunnelKeys?.() ?? [])],
    platform: info.platform,
    resources: { ...info.resources, generic: genericCounts(genericResources) },
    systemReserve: host.systemReserve && { ...host.systemReserve, pids: 0, generic: {} },
    tesseraVersion: version,
    storeVersion,
    runtimeName: info.name,
    runtimeVersion: info.version,
    kernelVersion: info.kernelVersion,
    operatingSystem: info.operatingSystem,
  });
}
