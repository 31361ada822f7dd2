import { cidrContains, parseCidr, parseIpAddress } from '#lib';
import type { Network, NetworkChanges } from '#proto';
import type { LiveNetworkView } from './view.ts';

/**
 * Removes networks whose subnet contains one of this host's addresses, and everything on them: by taking the gateway
 * address, the host would answer for another machine on its LAN. When managers choose a subnet, they avoid this for the
 * nodes they know. Networks already in the view are kept. Updates `view.refusals`.
 */
export function withoutRefused(
  message: NetworkChanges,
  view: LiveNetworkView,
  hostAddresses: () => readonly string[],
): NetworkChanges {
  const { refusals } = view;
  if (message.isFull) refusals.clear();
  for (const id of message.removedNetworkIds) refusals.delete(id);
  const newNetworks = message.networks.filter(({ id }) => !view.networks.has(id));
  const addresses = newNetworks.length === 0 ? [] : hostAddresses();
  for (const network of newNetworks) {
    const refusal = refusalOf(network, addresses);
    if (refusal !== undefined) refusals.set(network.id, refusal);
  }
  if (refusals.size === 0) return message;
  const isOurs = ({ networkId }: { readonly networkId: string }): boolean =>
    !refusals.has(networkId);
  return {
    ...message,
    networks: message.networks.filter(({ id }) => !refusals.has(id)),
    hosts: message.hosts.filter(isOurs),
    endpoints: message.endpoints.filter(isOurs),
    services: message.services.filter(isOurs),
  };
}

function refusalOf(network: Network, addresses: readonly string[]): string | undefined {
  for (const { subnet } of network.allocation?.subnets ?? []) {
    const cidr = parseCidr(subnet);
    const own = addresses.find((text) => {
      const address = parseIpAddress(text);
      return cidr !== undefined && address !== undefined && cidrContains(cidr, address);
    });
    if (own === undefined) continue;
    const name = network.spec?.name ?? network.id;
    return `this node cannot join network ${name}: its subnet ${subnet} contains the node's own address ${own}`;
  }
  return undefined;
}
