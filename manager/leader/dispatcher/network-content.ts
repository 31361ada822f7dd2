/** Builds the objects published to agents for a network from objects of the store. Pure. */
import { parseIpAddress, shortId } from '#lib';
import {
  Endpoint,
  EndpointMode,
  HostAddresses,
  Network,
  NetworkHost,
  NetworkService,
} from '#proto';
import { NodeState, PublishMode, TaskState, containerIdOf } from '#proto';
import type { MessageCodec, Node, Route, Service, Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { isRunning, stateOf } from '../../base/tasks/task-state.ts';
import { formerRoutedPortsOf, routedPortsOf } from '../../ingress/routes.ts';
import { authServerOf } from '../../store/route-keys.ts';
import { isGuestOn, policyLabelsOf } from '../../base/tasks/network-names.ts';
import { isOnIngress, isRouteTarget } from '../../base/tasks/network-needs.ts';

/** The network without fields that agents do not need or get in other messages. */
export function publishedNetwork(network: Network): Network {
  return { ...network, meta: undefined, error: '', hosts: {} };
}

/** Whether the task is on a node and has not finished, so that it uses its networks. */
export function usesNetworks(task: Task): boolean {
  const state = task.status?.state ?? TaskState.NEW;
  return task.nodeId !== '' && state >= TaskState.ASSIGNED && state < TaskState.COMPLETE;
}

/** Whether the task should stop. */
export const isToStop = (task: Task): boolean => task.desiredState > TaskState.COMPLETE;

/** Whether the task has started, should keep running, and is on a node that is not DOWN. */
function isStarted(task: Task, node: Node | undefined): boolean {
  return (
    stateOf(task) >= TaskState.STARTING &&
    !isToStop(task) &&
    node !== undefined &&
    node.status?.state !== NodeState.DOWN
  );
}

/** Whether it is also RUNNING and healthy. */
const isServing = (task: Task, node: Node | undefined): boolean =>
  isStarted(task, node) && isRunning(task) && task.desiredState >= TaskState.RUNNING;

/** The task's endpoint on the network; undefined when it has none. */
export function endpointOn(
  networkId: string,
  task: Task | undefined,
  tx: ReadTransaction,
): Endpoint | undefined {
  if (task === undefined || !usesNetworks(task)) return undefined;
  const node = tx.get('node', task.nodeId);
  // Replaced, on a DOWN node: otherwise its endpoint would remain until the node is removed.
  if (isToStop(task) && node?.status?.state === NodeState.DOWN) return undefined;
  const own = task.networks.find((one) => one.networkId === networkId);
  if (own === undefined) return undefined;
  return Endpoint.create({
    networkId,
    taskId: task.id,
    nodeId: task.nodeId,
    serviceId: task.serviceId,
    slot: task.slot,
    address: own.address,
    addressV6: hasIpv6(node) ? own.addressV6 : '',
    isServing: isServing(task, node),
    isStarted: isStarted(task, node),
    isLost: node?.status?.state === NodeState.DOWN,
  });
}

/** Strips an optional port: "host:port", "[v6]:port", plain v4 or v6. */
export function withoutPort(address: string): string {
  const bracketed = /^\[(.*)\](?::\d+)?$/.exec(address);
  if (bracketed !== null) return bracketed[1] ?? '';
  return address.split(':').length === 2 ? (address.split(':')[0] ?? '') : address;
}

/** Nothing is sent over IPv6 to a node without it, nor to its tasks. */
export const hasIpv6 = (node: Node | undefined): boolean => node?.description?.isIpv6Off !== true;

/**
 * The address for packets from other nodes. They write it into scripts and rules, so it is always an IP address or
 * empty, whatever the node reported.
 */
export function dataPathAddress(node: Node | undefined): string {
  const address = node?.description?.dataPathAddress || withoutPort(node?.status?.address ?? '');
  return parseIpAddress(address) === undefined ? '' : address;
}

/** Whether both have the same WireGuard keys and ports. */
export function hasSameKeys(a: Node | undefined, b: Node | undefined): boolean {
  const keysOf = (node: Node | undefined) => node?.description?.tunnelKeys ?? [];
  const other = keysOf(b);
  return (
    keysOf(a).length === other.length &&
    keysOf(a).every(
      ({ publicKey, port }, i) =>
        port === other[i]?.port && Buffer.compare(publicKey, other[i].publicKey) === 0,
    )
  );
}

/** The cluster's UDP port for VXLAN; 0 = the default. */
export function dataPathPort(tx: ReadTransaction): number {
  for (const { spec } of tx.list('cluster')) return spec?.networks?.dataPathPort ?? 0;
  return 0;
}

/** The node's entry on the network; undefined when it was removed or has no address there. */
export function hostOn(
  network: Network | undefined,
  networkId: string,
  node: Node | undefined,
  port: number,
): NetworkHost | undefined {
  const addresses = node === undefined ? undefined : network?.hosts[node.id];
  if (node === undefined || addresses === undefined) return undefined;
  return NetworkHost.create({
    networkId,
    nodeId: node.id,
    dataPathAddress: dataPathAddress(node),
    dataPathPort: port,
    addresses: HostAddresses.create(hasIpv6(node) ? addresses : { ...addresses, addressV6: '' }),
    tunnelKeys: network?.spec?.isEncrypted === true ? (node.description?.tunnelKeys ?? []) : [],
  });
}

/** Ports that the service publishes on every node. */
const ingressPorts = (service: Service) =>
  (service.endpoint?.ports ?? []).filter(({ mode }) => mode === PublishMode.INGRESS);

/** The networks in the service's own spec, regardless of its tasks. */
export function networksOf(service: Service, ingressId: string | undefined): readonly string[] {
  const ids = (service.spec?.task?.networks ?? []).map(({ network }) => network);
  const isPublished = ingressId !== undefined && ingressPorts(service).length > 0;
  return isPublished ? [...ids, ingressId] : ids;
}

/** Ids of the services that may connect to this one; unknown names are skipped. */
function allowedIds(service: Service, tx: ReadTransaction): readonly string[] {
  const ids = (service.spec?.allowFrom ?? []).map(
    (ref) => (tx.get('service', ref) ?? tx.serviceByName(ref))?.id,
  );
  return [...new Set(ids.filter((id) => id !== undefined))];
}

/** As in Docker, a standalone container is also found by its short id and its host name. */
function hostNamesOf({ id, spec }: Service): readonly string[] {
  if (spec?.task?.standalone === undefined) return [];
  return [shortId(containerIdOf(id)), spec.task.hostname].filter(Boolean);
}

/** The service as published on the network. */
export function serviceOn(
  networkId: string,
  service: Service,
  tx: ReadTransaction,
): NetworkService {
  const attachment = service.spec?.task?.networks.find(({ network }) => network === networkId);
  const own = service.endpoint?.virtualAddresses.find((one) => one.networkId === networkId);
  const isIngress = tx.get('network', networkId)?.isIngress === true;
  const isGuest = isGuestOn(tx, service.spec, networkId);
  const { portMap = [], dnsNames = [] } = (isIngress ? undefined : service.spec?.endpoint) ?? {};
  return NetworkService.create({
    networkId,
    serviceId: service.id,
    name: service.spec?.name ?? '',
    isIsolated: attachment?.isIsolated === true,
    mode: service.spec?.endpoint?.mode ?? EndpointMode.VIP,
    address: own?.address ?? '',
    addressV6: own?.addressV6 ?? '',
    aliases: attachment === undefined ? [] : [...attachment.aliases, ...hostNamesOf(service)],
    ports: isIngress ? ingressPorts(service) : [],
    routedPorts: isIngress ? routedPortsOf(tx, service) : [],
    formerRoutedPorts: isIngress ? formerRoutedPortsOf(service) : [],
    sessionAffinitySeconds: service.spec?.endpoint?.sessionAffinitySeconds ?? 0,
    allowFromIds: allowedIds(service, tx),
    portMap,
    dnsNames: isGuest || attachment === undefined ? [] : dnsNames,
    isGuest,
    nameAddresses:
      service.endpoint?.nameAddresses.filter((one) => one.networkId === networkId) ?? [],
    networkPolicies: service.spec?.networkPolicies ?? [],
    labels: policyLabelsOf(tx, service.spec),
  });
}

/** Ids of the services that these routes ask for forward auth. */
export function authServersOf(tx: ReadTransaction, routes: readonly Route[]): readonly string[] {
  const names = new Set(routes.flatMap((route) => authServerOf(route)?.name ?? []));
  return [...names].flatMap((name) => tx.serviceByName(name)?.id ?? []);
}

/** Whether proxies may have requests open to the task. Those of a route that was just removed count too. */
export function mayHaveRequests(tx: ReadTransaction, task: Task): boolean {
  if (stateOf(task) !== TaskState.RUNNING || !isOnIngress(task)) return false;
  if (tx.get('node', task.nodeId)?.status?.state === NodeState.DOWN) return false;
  const { spec, previousSpec, authPorts = [] } = tx.get('service', task.serviceId) ?? {};
  return isRouteTarget(spec) || isRouteTarget(previousSpec) || authPorts.length > 0;
}

export function isSame<T>(codec: MessageCodec<T>, a: T | undefined, b: T | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return Buffer.compare(codec.encode(a), codec.encode(b)) === 0;
}
