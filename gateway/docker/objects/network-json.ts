/** Networks and addresses as Docker's clients read them. */
import type { Connection } from '#client/connection';
import { listNetworks } from '#client/lists';
import { NetworkDriver, NetworkSpec } from '#proto';
import type { Network, NetworkAddress, SubnetConfig } from '#proto';
import { containerIdOf } from '../containers/ids.ts';
import { metaJson, timeText } from '../http/times.ts';
import { networkIdOf, nodeNetworks } from '../specs/names.ts';

export type NetworksById = ReadonlyMap<string, Network>;

export const networksById = async (connection: Connection): Promise<NetworksById> =>
  new Map((await listNetworks(connection)).map((one) => [one.id, one]));

/** Clients use it only to tell endpoints apart. */
export const endpointIdOf = (containerId: string, networkId: string): string =>
  containerId.slice(0, 32) + containerIdOf(networkId).slice(0, 32);

export const mtuOption = 'com.docker.network.driver.mtu';

const subnetsOf = ({ allocation, spec }: Network): readonly SubnetConfig[] =>
  allocation?.subnets ?? spec?.subnets ?? [];

const driverOf = ({ spec }: Network): string =>
  spec?.driver === NetworkDriver.BRIDGE ? 'bridge' : 'overlay';

/** IPv4 first. Clients reject a whole list for one address without a prefix length, so none is returned without one. */
export function addressesWithPrefix(
  network: Network | undefined,
  { address, addressV6 }: NetworkAddress,
): readonly string[] {
  return [address, addressV6].flatMap((one) => {
    const found = (network === undefined ? [] : subnetsOf(network)).find(
      ({ subnet }) => subnet.includes(':') === one.includes(':'),
    );
    return one === '' || found === undefined ? [] : found.subnet.replace(/^[^/]*/, one);
  });
}

function optionsOf({ spec, allocation }: Network): Readonly<Record<string, string>> {
  const { vni = 0 } = allocation ?? {};
  return {
    ...(vni === 0 ? {} : { 'com.docker.network.driver.overlay.vxlanid_list': String(vni) }),
    ...(spec?.mtu ? { [mtuOption]: String(spec.mtu) } : {}),
    ...(spec?.isEncrypted === true ? { encrypted: '' } : {}),
  };
}

function commonJson(id: string, spec: NetworkSpec) {
  return {
    Name: spec.name,
    Id: id,
    Created: timeText(0),
    Scope: 'swarm',
    Driver: '',
    EnableIPv4: true,
    EnableIPv6: spec.isIpv6,
    IPAM: { Driver: 'default', Options: null, Config: [] as readonly object[] },
    Internal: spec.isInternal,
    Attachable: spec.isAttachable,
    Ingress: false,
    ConfigFrom: { Network: '' },
    ConfigOnly: false,
    Containers: {},
    Options: {},
    Labels: spec.labels,
  };
}

export type NetworkJson = ReturnType<typeof commonJson>;

export function networkJson(network: Network): NetworkJson {
  const common = commonJson(network.id, network.spec ?? NetworkSpec.create());
  const Config = subnetsOf(network).map(({ subnet, ipRange, gateway }) => ({
    Subnet: subnet,
    IPRange: ipRange || undefined,
    Gateway: gateway || undefined,
  }));
  return {
    ...common,
    Created: timeText(network.meta?.createdAtMs ?? 0),
    Driver: driverOf(network),
    IPAM: { ...common.IPAM, Config },
    Ingress: network.isIngress,
    Options: optionsOf(network),
  };
}

export const nodeNetworksJson: readonly NetworkJson[] = nodeNetworks.map((name) => ({
  ...commonJson(networkIdOf(name), NetworkSpec.create({ name })),
  Scope: 'local',
  Driver: name === 'none' ? 'null' : name,
}));

/** An element of a task's `NetworksAttachments`; none if the caller cannot see the network. */
export function attachmentJson(networks: NetworksById, address: NetworkAddress): readonly object[] {
  const network = networks.get(address.networkId);
  if (network?.spec === undefined) return [];
  const { spec } = network;
  const Configs = subnetsOf(network).map(({ subnet, ipRange, gateway }) => ({
    Subnet: subnet,
    Range: ipRange || undefined,
    Gateway: gateway || undefined,
  }));
  const Network = {
    ID: network.id,
    ...metaJson(network.meta),
    Spec: {
      Name: spec.name,
      Labels: spec.labels,
      DriverConfiguration: { Name: driverOf(network) },
      IPv6Enabled: spec.isIpv6 || undefined,
      Internal: spec.isInternal || undefined,
      Attachable: spec.isAttachable || undefined,
      Ingress: network.isIngress || undefined,
      Scope: 'swarm',
    },
    DriverState: { Name: driverOf(network), Options: optionsOf(network) },
    IPAMOptions: { Driver: { Name: 'default' }, Configs },
  };
  return [{ Network, Addresses: addressesWithPrefix(network, address) }];
}
