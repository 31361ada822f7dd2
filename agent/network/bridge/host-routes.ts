import { formatCidr, parseCidr, parseIpAddress } from '#lib';

/** Maximum number of routes that a node reports. */
export const routesMax = 256;

/** Bridges and VXLAN devices of the cluster's own networks, whose routes do not conflict. */
const ownDevice = /^ts[bv-]/;

/** Special-purpose blocks, present on every host and never used for networks. */
const special = /^(?:fe80:|ff00:|127\.|169\.254\.|224\.|::1\/)/;

interface Route {
  readonly dst?: unknown;
  readonly dev?: unknown;
}

/**
 * CIDRs of the host's routes, sorted, from the output of `ip -json route show` for IPv4 and IPv6. Without the default route,
 * special-purpose blocks and the cluster's own networks.
 */
export function routesOf(...printed: readonly string[]): readonly string[] {
  const found = new Set<string>();
  for (const text of printed)
    for (const { dst, dev } of parseRoutes(text)) {
      if (typeof dst !== 'string' || dst === 'default') continue;
      if (typeof dev === 'string' && ownDevice.test(dev)) continue;
      const address = parseIpAddress(dst);
      const bits = address?.family === 4 ? 32 : 128;
      const cidr = parseCidr(address === undefined ? dst : `${dst}/${bits}`);
      if (cidr === undefined || cidr.length === 0) continue;
      const shown = formatCidr(cidr);
      if (!special.test(shown)) found.add(shown);
    }
  return [...found].toSorted().slice(0, routesMax);
}

/** Removes the reference and use counters from the lines of /proc/net/ipv6_route. */
export const withoutCounters = (listing: string): string =>
  listing.replaceAll(/(?: [0-9a-f]{8}){2}(?= [0-9a-f]{8} +\S+$)/gm, '');

function parseRoutes(text: string): readonly Route[] {
  if (text.trim() === '') return [];
  const value: unknown = JSON.parse(text);
  return Array.isArray(value) ? (value as readonly Route[]) : [];
}
