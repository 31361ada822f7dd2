/** `_ping`, `docker version` and `docker info`. They answer in every state of the node. */
import type { Connection } from '#client/connection';
import { listNodes, listServices } from '#client/lists';
import { ClusterError, version } from '#lib';
import type { Ms } from '#lib';
import { ControlService, LocalService, LocalState, LocalStateNames, NodeRole } from '#proto';
import type { Cluster, InfoResponse, Node } from '#proto';
import { endingWith } from '../connections.ts';
import { unlessRefused } from '../http/errors.ts';
import { json } from '../http/reply.ts';
import type { DockerRequest, Handler, Routes } from '../http/route.ts';
import { timeText } from '../http/times.ts';
import { versionMax, versionMin } from '../http/versions.ts';
import { clusterJson } from '../swarm/cluster-spec.ts';
import { hostFacts, platformFacts } from './host-io.ts';

/** `docker info` is what people run when the cluster has no leader. */
const clusterDeadlineMs: Ms = 5_000;
const imagesDeadlineMs: Ms = 1_000;

/** Undefined for a caller that reaches the managers, but not this host: it is shown a manager. */
const localInfo = (connection: Connection): Promise<InfoResponse | undefined> =>
  unlessRefused(connection.call(LocalService.info));

const stateOf = (info: InfoResponse | undefined): string =>
  (LocalStateNames[info?.state ?? LocalState.ACTIVE] ?? '').toLowerCase();

const isManager = (info: InfoResponse | undefined): boolean =>
  info === undefined || (info.state === LocalState.ACTIVE && info.role === NodeRole.MANAGER);

const ping: Handler = async ({ connection }) => {
  const info = await localInfo(connection);
  const state = stateOf(info);
  const headers = {
    'content-type': 'text/plain; charset=utf-8',
    'cache-control': 'no-cache, no-store, must-revalidate',
    // Without BuildKit, `docker build` gets the refusal of POST /build.
    'builder-version': '1',
    swarm: state === 'active' ? `active/${isManager(info) ? 'manager' : 'worker'}` : state,
  };
  return { kind: 'whole', status: 200, headers, body: 'OK' };
};

interface ClusterFacts {
  readonly cluster?: Cluster | undefined;
  readonly nodes?: readonly Node[] | undefined;
  readonly running?: number | undefined;
  readonly images?: number | undefined;
  readonly error?: string;
}

async function clusterFacts(request: DockerRequest, nodeId: string): Promise<ClusterFacts> {
  const late = new AbortController();
  const timer = request.clock.after(clusterDeadlineMs, () =>
    late.abort(new ClusterError('NO_LEADER', "no leader answers: see 'tsctl cluster status'")),
  );
  const connection = endingWith(request.connection, late.signal);
  const countImages = async (): Promise<number | undefined> => {
    const limits = { deadlineMs: imagesDeadlineMs };
    const listed = connection.call(ControlService.listImages, { nodeRefs: [nodeId] }, limits);
    return (await listed.catch(() => undefined))?.nodes[0]?.images.length;
  };
  try {
    const [got, nodes, services, images] = await Promise.all([
      unlessRefused(connection.call(ControlService.getCluster)),
      unlessRefused(listNodes(connection)),
      unlessRefused(listServices(connection)),
      nodeId === '' ? undefined : countImages(),
    ]);
    const running = services?.counts.values().reduce((sum, counts) => sum + counts.running, 0);
    return { cluster: got?.cluster, nodes, running, images };
  } catch (error) {
    if (error instanceof ClusterError) return { error: error.message };
    throw error;
  } finally {
    timer.cancel();
  }
}

function swarmJson(info: InfoResponse | undefined, { cluster, nodes, error = '' }: ClusterFacts) {
  const managers = nodes?.flatMap(({ id, managerStatus }) =>
    managerStatus === undefined ? [] : { NodeID: id, Addr: managerStatus.address },
  );
  const known = info?.managerAddresses.map((Addr) => ({ NodeID: '', Addr })) ?? [];
  return {
    NodeID: info?.nodeId ?? '',
    NodeAddr: (info?.address ?? '').replace(/^\[?(.*?)\]?:\d+$/, '$1'),
    LocalNodeState: stateOf(info),
    ControlAvailable: isManager(info),
    Error: info?.error || error,
    RemoteManagers: managers ?? (known.length > 0 ? known : null),
    Nodes: nodes?.length,
    Managers: managers?.length,
    Cluster: cluster && clusterJson(cluster),
  };
}

/** Clients warn of each one that is missing. What a host really lacks is among its problems, in `Warnings`. */
const kernelFeatures = [
  ...['MemoryLimit', 'SwapLimit', 'KernelMemoryTCP', 'CpuCfsPeriod', 'CpuCfsQuota', 'CPUShares'],
  ...['CPUSet', 'PidsLimit', 'OomKillDisable', 'IPv4Forwarding'],
  ...['BridgeNfIptables', 'BridgeNfIp6tables'],
];

const info: Handler = async (request) => {
  const local = await localInfo(request.connection);
  const facts = isManager(local) ? await clusterFacts(request, local?.nodeId ?? '') : {};
  const { running = 0, images = 0, nodes } = facts;
  const own = nodes?.find(({ id }) => id === local?.nodeId)?.description;
  const host = hostFacts();
  const runtime = own?.runtimeName || 'containerd';
  return json({
    ID: local?.nodeId ?? '',
    Containers: running,
    ContainersRunning: running,
    ContainersPaused: 0,
    ContainersStopped: 0,
    Images: images,
    Driver: 'overlayfs',
    DriverStatus: [],
    Plugins: {
      Volume: ['local'],
      Network: ['bridge', 'host', 'null', 'overlay'],
      Authorization: null,
      Log: ['local'],
    },
    ...Object.fromEntries(kernelFeatures.map((name) => [name, true])),
    Debug: false,
    SystemTime: timeText(request.clock.now()),
    LoggingDriver: 'local',
    CgroupDriver: 'cgroupfs',
    ...host,
    Name: own?.hostname ?? host.Name,
    IndexServerAddress: 'https://index.docker.io/v1/',
    RegistryConfig: { InsecureRegistryCIDRs: [], IndexConfigs: {}, Mirrors: [] },
    DockerRootDir: local?.host?.dataDirectory ?? '',
    Labels: Object.entries(own?.engineLabels ?? {}).map(([key, value]) => `${key}=${value}`),
    ExperimentalBuild: false,
    ServerVersion: version,
    Runtimes: { [runtime]: {} },
    DefaultRuntime: runtime,
    Swarm: swarmJson(local, facts),
    LiveRestoreEnabled: true,
    ContainerdCommit: { ID: own?.runtimeVersion ?? '' },
    SecurityOptions: [],
    Warnings: (local?.problems ?? []).map(({ what, remedy }) => `WARNING: ${what}; ${remedy}`),
  });
};

export const systemRoutes: Routes = {
  'HEAD /_ping': ping,
  'GET /_ping': ping,
  'GET /info': info,
  'GET /version'() {
    const details = {
      ApiVersion: `1.${versionMax}`,
      MinAPIVersion: `1.${versionMin}`,
      ...platformFacts(),
      GitCommit: /\.g(\w+)/.exec(version)?.[1] ?? '',
      GoVersion: '',
      BuildTime: '',
    };
    return json({
      Platform: { Name: 'Tessera' },
      Components: [
        { Name: 'Engine', Version: version, Details: { ...details, Experimental: 'false' } },
      ],
      Version: version,
      ...details,
    });
  },
};
