/** What the DNS names of services stand for, and the variables that tell containers about them. Pure. */
import { DnsNameKind, Protocol } from '#proto';
import type { DnsName, HostAddresses, MappedPort, NetworkService, Task } from '#proto';
import type { NetworkView } from './view.ts';

/** Undefined if the name has none, or none yet. */
export function virtualAddressOf(
  service: NetworkService,
  { kind, name }: DnsName,
): HostAddresses | undefined {
  if (kind === DnsNameKind.OWN_VIP) return service.nameAddresses.find((one) => one.name === name);
  return kind === DnsNameKind.VIP && service.address !== '' ? service : undefined;
}

export const portsOf = (
  service: NetworkService,
  { kind, ports }: DnsName,
): readonly MappedPort[] =>
  ports.length > 0 || kind === DnsNameKind.OWN_VIP ? ports : service.portMap;

const variableOf = (name: string): string => name.toUpperCase().replaceAll('-', '_');

/** Kubernetes' own variables, and those of Docker's links. */
function linksOf(
  name: string,
  address: string,
  ports: readonly MappedPort[],
): readonly (readonly [string, string])[] {
  const prefix = variableOf(name);
  return ports.flatMap((one, at) => {
    const [port, protocol] = [String(one.port), one.protocol === Protocol.UDP ? 'udp' : 'tcp'];
    const url = `${protocol}://${address}:${port}`;
    const link = `PORT_${port}_${variableOf(protocol)}`;
    return Object.entries({
      ...(at === 0 ? { SERVICE_HOST: address, SERVICE_PORT: port, PORT: url } : {}),
      ...(one.name === '' ? {} : { [`SERVICE_PORT_${variableOf(one.name)}`]: port }),
      [link]: url,
      [`${link}_PROTO`]: protocol,
      [`${link}_PORT`]: port,
      [`${link}_ADDR`]: address,
    }).map(([key, value]) => [`${prefix}_${key}`, value] as const);
  });
}

/** The variables of `TaskSpec.has_service_links`, for the names that the task's namespace has now. */
export function serviceLinksOf(
  view: NetworkView,
  { spec, networks }: Task,
): ReadonlyMap<string, string> {
  const home = networks.find(({ networkId }) => view.networks.get(networkId)?.spec?.namespace);
  if (spec?.hasServiceLinks !== true || home === undefined) return new Map();
  const services = view.services.values().filter(({ networkId }) => networkId === home.networkId);
  const links = [...services].flatMap((service) =>
    service.dnsNames.flatMap((one) => {
      const at = one.name.includes('.') ? undefined : virtualAddressOf(service, one);
      return at === undefined ? [] : linksOf(one.name, at.address, portsOf(service, one));
    }),
  );
  return new Map(links.toSorted(([a], [b]) => Number(a > b) - Number(a < b)));
}
