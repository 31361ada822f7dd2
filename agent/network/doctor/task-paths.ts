/** Chooses the packets that a diagnosis sends from the namespaces of tasks. Pure. */
import { EndpointMode, PacketPath, PacketPathKind, Protocol } from '#proto';
import type { Network } from '#proto';
import { hostKey } from '../view/view.ts';
import { isRestricted } from '../view/targets.ts';
import type { NetworkView } from '../view/view.ts';
import { isOverlay } from '../overlay/index.ts';
import type { NetworkAttachment } from '../../runtime/network-port.ts';

/** Maximum number of paths in one diagnosis. */
export const pathsMax = 64;
/** Other nodes probed per network, and for a published port. */
const nodesMax = 8;

/** A path and the namespace to send from. */
export interface TaskPath {
  /** Empty = the host's. */
  readonly namespacePath: string;
  readonly path: PacketPath;
}

export interface PathOptions {
  readonly nodeId: string;
  /** Empty = all. */
  readonly networkIds: ReadonlySet<string>;
  /** As `hostKey`. */
  readonly absent: ReadonlySet<string>;
  /** The host's IPv4 gateway; empty without one. */
  readonly gateway: string;
}

type Source = Pick<NetworkAttachment, 'namespacePath' | 'address' | 'links'>;

/**
 * For each network of the `sources`: to tasks on other nodes and to a virtual address. Also to a published port of each
 * other node and to the host's gateway. IPv4 only.
 */
export function taskPaths(
  view: NetworkView,
  sources: readonly Source[],
  options: PathOptions,
): readonly TaskPath[] {
  const { networkIds } = options;
  const networks = [...view.networks.values()].filter(
    ({ id }) => networkIds.size === 0 || networkIds.has(id),
  );
  const egress = sources.flatMap((source): readonly EgressSource[] => {
    const way = source.links.find(({ isDefault }) => isDefault);
    if (source.links.length === 0) return [{ ...source, networkId: '', from: source.address }];
    return way === undefined ? [] : [{ ...source, networkId: way.networkId, from: way.address }];
  });
  return [
    ...outside(egress, options.gateway),
    ...(networkIds.size === 0 ? publishedPorts(view, egress[0], options) : []),
    ...networks.flatMap((network) => within(view, network, sources, options)),
  ].slice(0, pathsMax);
}

/** A task with a default route, and the network and address it uses. */
interface EgressSource extends Source {
  readonly networkId: string;
  readonly from: string;
}

/** One per network with default routes, because firewall rules may depend on the bridge. */
function outside(egress: readonly EgressSource[], gateway: string): readonly TaskPath[] {
  if (gateway === '') return [];
  const byNetwork = new Map(egress.map((one) => [one.networkId, one]));
  return [...byNetwork.values()].map(({ namespacePath, networkId, from }) => ({
    namespacePath,
    path: PacketPath.create({
      kind: PacketPathKind.OUTSIDE,
      networkId,
      from,
      to: gateway,
      protocol: 'icmp',
    }),
  }));
}

function publishedPorts(
  view: NetworkView,
  source: EgressSource | undefined,
  { nodeId, absent }: PathOptions,
): readonly TaskPath[] {
  const ingress = [...view.networks.values()].find(({ isIngress }) => isIngress);
  if (source === undefined || ingress === undefined) return [];
  const serving = new Set(endpointsOn(view, ingress.id).map(({ serviceId }) => serviceId));
  const port = [...view.services.values()]
    .filter(({ networkId, serviceId }) => networkId === ingress.id && serving.has(serviceId))
    .flatMap(({ ports }) => ports)
    .find(({ protocol, hostIp }) => protocol === Protocol.TCP && hostIp === '')?.publishedPort;
  if (port === undefined) return [];
  return [...view.hosts.values()]
    .filter(
      (host) =>
        host.networkId === ingress.id &&
        host.nodeId !== nodeId &&
        !absent.has(hostKey(ingress.id, host.nodeId)) &&
        isIpv4(host.dataPathAddress),
    )
    .slice(0, nodesMax)
    .map((host) => ({
      namespacePath: source.namespacePath,
      path: PacketPath.create({
        kind: PacketPathKind.PUBLISHED_PORT,
        networkId: source.networkId,
        from: source.from,
        to: host.dataPathAddress,
        port,
        protocol: 'tcp',
        nodeId: host.nodeId,
      }),
    }));
}

/** Skips isolated networks, where packets are dropped on purpose. */
function within(
  view: NetworkView,
  network: Network,
  sources: readonly Source[],
  { nodeId, absent }: PathOptions,
): readonly TaskPath[] {
  const isIsolated =
    network.spec?.isIsolated === true ||
    view.services.values().some((one) => isRestricted(one) && one.networkId === network.id);
  if (network.isIngress || isIsolated) return [];
  const found = sources.flatMap(({ namespacePath, links }) =>
    links
      .filter(({ networkId }) => networkId === network.id)
      .map((link) => ({ namespacePath, link })),
  )[0];
  if (found === undefined) return [];
  const { namespacePath, link } = found;
  const base = { networkId: network.id, from: link.address, protocol: 'icmp' };
  const endpoints = endpointsOn(view, network.id);
  const elsewhere = endpoints.filter(
    (one) => one.nodeId !== nodeId && !absent.has(hostKey(network.id, one.nodeId)),
  );
  const oneEach = [...new Map(elsewhere.map((one) => [one.nodeId, one])).values()];
  const tasks = !isOverlay(network)
    ? []
    : oneEach
        .slice(0, nodesMax)
        .map(({ address, nodeId: other }) =>
          PacketPath.create({ ...base, kind: PacketPathKind.TASK, to: address, nodeId: other }),
        );
  const serving = new Set(endpoints.map(({ serviceId }) => serviceId));
  const service = [...view.services.values()].find(
    (one) =>
      one.networkId === network.id &&
      one.mode === EndpointMode.VIP &&
      one.address !== '' &&
      serving.has(one.serviceId),
  );
  const services =
    service === undefined
      ? []
      : [PacketPath.create({ ...base, kind: PacketPathKind.SERVICE, to: service.address })];
  return [...tasks, ...services].map((path) => ({ namespacePath, path }));
}

const endpointsOn = (view: NetworkView, id: string) =>
  [...view.endpoints.values()].filter(({ networkId, isServing }) => isServing && networkId === id);

const isIpv4 = (address: string): boolean => /^\d+\.\d+\.\d+\.\d+$/.test(address);

/** Whether the destination of the path still exists; tasks may stop during the diagnosis. */
export function isCurrent(view: NetworkView, { kind, networkId, to }: PacketPath): boolean {
  if (kind === PacketPathKind.TASK)
    return endpointsOn(view, networkId).some(({ address }) => address === to);
  if (kind !== PacketPathKind.SERVICE) return true;
  const service = [...view.services.values()].find(
    (one) => one.networkId === networkId && one.address === to,
  );
  return endpointsOn(view, networkId).some(({ serviceId }) => serviceId === service?.serviceId);
}
