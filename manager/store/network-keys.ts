/** Index keys of services and tasks by their networks, addresses and ports. */
import { TaskState, isUnstartedContainer } from '#proto';
import { DnsNameKind } from '#proto';
import type { NetworkAddress, ServiceEndpoint, PortConfig, Protocol, Service, Task } from '#proto';

const none: readonly string[] = [];

/** Index key of an address on a network. */
export function addressKey(networkId: string, address: string): string {
  return `${networkId}/${address}`;
}

/** Index key of a published port. */
export function portKey(protocol: Protocol, port: number): string {
  return `${protocol}/${port}`;
}

function isFinished(task: Task): boolean {
  return (task.status?.state ?? TaskState.NEW) >= TaskState.COMPLETE;
}

/** Networks on which the task has an address; none once it has finished. */
export function networksOfTask(task: Task): readonly string[] {
  if (task.networks.length === 0 || isFinished(task)) return none;
  return task.networks.map(({ networkId }) => networkId);
}

/** `addressKey` of all addresses of the task; none once it has finished. */
export function addressesOfTask(task: Task): readonly string[] {
  if (task.networks.length === 0 || isFinished(task)) return none;
  return task.networks.flatMap(({ networkId, address, addressV6 }) =>
    bothKeys(networkId, address, addressV6),
  );
}

/** Networks that the service's tasks attach to, or on which it has a virtual address. */
export function networksOfService(service: Service): readonly string[] {
  const requested = service.spec?.task?.networks ?? [];
  const given = service.endpoint?.virtualAddresses ?? [];
  if (requested.length + given.length === 0) return none;
  const ids = [
    ...requested.map(({ network }) => network),
    ...given.map(({ networkId }) => networkId),
  ];
  return [...new Set(ids)];
}

/** Those of the service on its networks, and those of single DNS names. */
export const virtualAddressesOf = (
  endpoint: ServiceEndpoint | undefined,
): readonly NetworkAddress[] => [
  ...(endpoint?.virtualAddresses ?? []),
  ...(endpoint?.nameAddresses ?? []),
];

/** Its networks, if it has a network policy, or a DNS name with a slot or its own virtual IP. */
export function selectingNetworksOfService({ spec }: Pick<Service, 'spec'>): readonly string[] {
  const { dnsNames = [] } = spec?.endpoint ?? {};
  const hasName = dnsNames.some(({ kind, slot }) => kind === DnsNameKind.OWN_VIP || slot > 0);
  if (!hasName && (spec?.networkPolicies.length ?? 0) === 0) return none;
  return (spec?.task?.networks ?? []).map(({ network }) => network);
}

/** Its networks, if it has a port map or DNS names. */
export function namedNetworksOfService({ spec }: Pick<Service, 'spec'>): readonly string[] {
  const { portMap = [], dnsNames = [] } = spec?.endpoint ?? {};
  if (portMap.length + dnsNames.length === 0) return none;
  return (spec?.task?.networks ?? []).map(({ network }) => network);
}

/** `addressKey` of its virtual addresses and of the fixed addresses reserved for its tasks. */
export function addressesOfService(service: Service): readonly string[] {
  const requested = isUnstartedContainer(service.spec) ? [] : (service.spec?.task?.networks ?? []);
  const given = virtualAddressesOf(service.endpoint);
  if (requested.length + given.length === 0) return none;
  return [
    ...requested.flatMap(({ network, addresses }) =>
      addresses.map((address) => addressKey(network, address)),
    ),
    ...given.flatMap(({ networkId, address, addressV6 }) =>
      bothKeys(networkId, address, addressV6),
    ),
  ];
}

/** `portKey` of all its published ports, requested or assigned. */
export function publishedPortsOfService(service: Service): readonly string[] {
  const ports = publishedPortsOf(service);
  if (ports.length === 0) return none;
  return [...new Set(ports.map((port) => portKey(port.protocol, port.publishedPort)))];
}

/** All published ports of a service, requested or assigned; without those still to be assigned. */
export function publishedPortsOf(service: Service): readonly PortConfig[] {
  const requested = service.spec?.endpoint?.ports ?? [];
  const given = service.endpoint?.ports ?? [];
  return [...requested, ...given].filter(({ publishedPort }) => publishedPort !== 0);
}

function bothKeys(networkId: string, address: string, addressV6: string): readonly string[] {
  const key = addressKey(networkId, address);
  return addressV6 === '' ? [key] : [key, addressKey(networkId, addressV6)];
}
