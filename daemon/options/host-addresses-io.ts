import { createSocket } from 'node:dgram';
import { networkInterfaces } from 'node:os';
import type { NetworkInterfaceInfo } from 'node:os';
import type { HostAddress } from './addresses.ts';

/** A floating address has no subnet, and is beside an address of the host that has one. */
const isFloating = (
  { cidr, address, family }: NetworkInterfaceInfo,
  all: readonly NetworkInterfaceInfo[],
): boolean => {
  const alone = family === 'IPv4' ? '/32' : '/128';
  const hasSubnet = (one: NetworkInterfaceInfo): boolean =>
    one.family === family && !one.scopeid && one.cidr?.endsWith(alone) === false;
  return cidr === address + alone && all.some(hasSubnet);
};

/** The current addresses of this host's interfaces, without floating ones. */
export function hostAddresses(): readonly HostAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([interfaceName, infos = []]) =>
    infos
      .filter((info) => !isFloating(info, infos))
      .map((info) => ({
        interfaceName,
        address: info.address,
        isIpv6: info.family === 'IPv6',
        isLocal:
          info.internal || info.address.startsWith('169.254.') || info.address.startsWith('fe80:'),
      })),
  );
}

/** The source address that this host would use to reach `host`; undefined without a route or DNS. Sends no packets. */
export function addressTowards(host: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
    const done = (address: string | undefined): void => {
      socket.close();
      resolve(address);
    };
    socket.once('error', () => done(undefined));
    // A callback of `connect` would also get its errors.
    socket.once('connect', () => done(socket.address().address));
    socket.connect(9, host);
  });
}
