/** Conflicts of a service with others: networks, addresses, ports and routes that are in use. */
import { ClusterError, parseCidr } from '#lib';
import { NodeState, PublishMode, isStandalone, isUnstartedContainer } from '#proto';
import type { Network, PortConfig, ServiceSpec } from '#proto';
import { arePortsInConflict, invalid, isNodeNetwork, isUsable } from '#spec/validation';
import {
  addressKey,
  namedNetworksOfService,
  networksOfTask,
  portKey,
  publishedPortsOf,
  selectingNetworksOfService,
  virtualAddressesOf,
} from '../../store/network-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { findNetwork, findService } from '../../base/objects/refs.ts';
import { requireNotGatewayPort } from '../networks/gateway-port.ts';
import { subnetsOf } from '../networks/write-network.ts';
import { requireRoutes } from './service-routes.ts';
import { unscoped } from '../../store/unscoped.ts';

const idPattern = /^[0-9a-z]{25}$/;

/**
 * The spec with the names of networks and services replaced by ids. NOT_FOUND, AMBIGUOUS_NAME or
 * INVALID_SPEC.
 */
export function resolveNetworks(tx: ReadTransaction, spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  const networks = (task?.networks ?? []).map((one) =>
    isNodeNetwork(one.network) ? one : { ...one, network: attachable(tx, one.network).id },
  );
  const ids = networks.map(({ network }) => network);
  const twice = networks.find(({ network }, at) => ids.indexOf(network) !== at);
  if (twice !== undefined)
    throw invalid(
      'spec.task.networks',
      `duplicate --network ${tx.get('network', twice.network)?.spec?.name ?? twice.network}`,
    );
  if (networks.some((one) => one.isIsolated && !tx.get('network', one.network)?.spec?.namespace))
    throw invalid(
      'spec.task.networks',
      '--network isolated needs a network with a namespace: omit it, or create the network with --isolated',
    );
  const isInNamespace = networks.some((one) => tx.get('network', one.network)?.spec?.namespace);
  if (spec.networkPolicies.length > 0 && !isInNamespace)
    throw invalid(
      'spec.task.networks',
      'a service with network policies needs a network with a namespace: keep that network, or remove the policies from its manifests',
    );
  const allowFrom = spec.allowFrom.flatMap((ref) => {
    // A service's own tasks are always allowed.
    if (ref === spec.name) return [];
    // The spec a client read may contain the id of a removed service, or of one that is hidden from the client.
    if (idPattern.test(ref)) return unscoped(tx).get('service', ref)?.id ?? [];
    return findService(tx, ref).id;
  });
  return {
    ...spec,
    allowFrom: [...new Set(allowFrom)],
    task: task === undefined ? undefined : { ...task, networks },
  };
}

function attachable(tx: ReadTransaction, ref: string): Network {
  const network = findNetwork(tx, ref);
  if (network.isIngress)
    throw invalid(
      'spec.task.networks',
      '--network cannot attach a service to the ingress network: publish a port instead',
    );
  return network;
}

/** FAILED_PRECONDITION or INVALID_SPEC naming the user of the address or port. `id`: the service's own id. */
export function requireNoServiceConflict(tx: ReadTransaction, id: string, spec: ServiceSpec): void {
  for (const { network, addresses } of spec.task?.networks ?? []) {
    const found = tx.get('network', network);
    if (found === undefined) continue;
    for (const address of addresses) requireAddressFree(tx, id, found, address, spec);
  }
  for (const port of spec.endpoint?.ports ?? [])
    if (port.publishedPort !== 0) requirePortFree(tx, id, port);
  requireRoutes(tx, id, spec);
  for (const feature of features) requireNewNodes(unscoped(tx), id, spec, feature);
}

/** What needs agents of a version on all networks of a service. */
const features = [
  { version: 5, networksOf: namedNetworksOfService, what: '--port-map and --dns-name' },
  {
    version: 6,
    networksOf: selectingNetworksOfService,
    what: 'network policies, and DNS names with a slot or their own virtual IP,',
  },
] as const;

/** The node of a client resolves and translates. The scheduler keeps later tasks off older nodes. */
function requireNewNodes(
  tx: ReadTransaction,
  id: string,
  spec: ServiceSpec,
  { version, networksOf, what }: (typeof features)[number],
): void {
  const before = tx.get('service', id);
  const known = before === undefined ? [] : networksOf(before);
  const added = networksOf({ spec }).filter((one) => !known.includes(one));
  for (const node of added.length === 0 ? [] : tx.list('node')) {
    const { storeVersion = 0, hostname = node.id } = node.description ?? {};
    if (storeVersion >= version || node.status?.state === NodeState.DOWN) continue;
    const shared = [...tx.tasksOfNode(node.id)]
      .flatMap(networksOfTask)
      .find((one) => added.includes(one));
    if (shared === undefined) continue;
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `${what} would not work for the tasks of network ${tx.get('network', shared)?.spec?.name ?? shared} on node ${hostname}: update its tesserad, or drain it`,
      { details: { field: 'spec.endpoint' } },
    );
  }
}

function requireAddressFree(
  tx: ReadTransaction,
  serviceId: string,
  network: Network,
  address: string,
  spec: ServiceSpec,
): void {
  const field = 'spec.task.networks';
  const name = network.spec?.name ?? network.id;
  const subnets = subnetsOf(network);
  const isInside = subnets.some((text) => {
    const cidr = parseCidr(text);
    return cidr !== undefined && isUsable(cidr, address);
  });
  if (!isInside && subnets.length > 0)
    throw invalid(
      field,
      `--network ip ${address} is not a usable address in ${subnets.join(', ')} of network ${name}`,
    );
  if (isUnstartedContainer(spec)) return;
  const owner = ownerOf(tx, serviceId, network, address);
  if (owner === undefined) return;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `--network ip ${address} on network ${name} is in use by ${owner}: choose another`,
    { details: { field } },
  );
}

/** What else uses or reserves the address. */
function ownerOf(
  tx: ReadTransaction,
  serviceId: string,
  network: Network,
  address: string,
): string | undefined {
  if (network.allocation?.subnets.some(({ gateway }) => gateway === address) === true)
    return 'the gateway';
  const key = addressKey(network.id, address);
  for (const service of tx.byIndex('service', 'address', key)) {
    const isVirtual = virtualAddressesOf(service.endpoint).some(
      (one) => one.address === address || one.addressV6 === address,
    );
    const kind = isStandalone(service.spec?.task) ? 'container' : 'service';
    if (service.id !== serviceId || isVirtual) return `${kind} ${service.spec?.name ?? service.id}`;
  }
  for (const task of tx.byIndex('task', 'address', key))
    if (task.serviceId !== serviceId)
      return `task ${task.serviceName}${task.slot > 0 ? `.${task.slot}` : ''}`;
  for (const [nodeId, host] of Object.entries(network.hosts))
    if (host.address === address || host.addressV6 === address)
      return `node ${tx.get('node', nodeId)?.description?.hostname ?? nodeId}`;
  return undefined;
}

function requirePortFree(tx: ReadTransaction, serviceId: string, port: PortConfig): void {
  const { protocol, publishedPort } = port;
  requireNotGatewayPort(tx, port);
  for (const other of tx.byIndex('service', 'publishedPort', portKey(protocol, publishedPort))) {
    if (other.id === serviceId) continue;
    const rival = publishedPortsOf(other).find((one) => arePortsInConflict(one, port));
    if (rival === undefined) continue;
    const how = rival.mode === PublishMode.INGRESS ? 'an ingress port' : 'a host-published port';
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `port '${publishedPort}' is already in use by service '${other.spec?.name ?? ''}'` +
        ` (${other.id}) as ${how}`,
      { details: { field: 'spec.endpoint.ports', service: other.id } },
    );
  }
}
