import { NetworkChanges } from '#proto';

/**
 * Removes all IPv6 subnets and addresses from the network state, for hosts without IPv6. Pure.
 */
export function withoutIpv6(message: NetworkChanges): NetworkChanges {
  return NetworkChanges.create({
    ...message,
    networks: message.networks.map((network) =>
      network.allocation === undefined
        ? network
        : {
            ...network,
            allocation: {
              ...network.allocation,
              subnets: network.allocation.subnets.filter(({ subnet }) => !subnet.includes(':')),
            },
          },
    ),
    hosts: message.hosts.map((host) =>
      host.addresses === undefined
        ? host
        : { ...host, addresses: { ...host.addresses, addressV6: '' } },
    ),
    endpoints: message.endpoints.map((endpoint) => ({ ...endpoint, addressV6: '' })),
    services: message.services.map((service) => ({
      ...service,
      addressV6: '',
      nameAddresses: service.nameAddresses.map((one) => ({ ...one, addressV6: '' })),
    })),
  });
}
