/** Checks whether a port of this host is free by listening on it for a moment. */
import { createSocket } from 'node:dgram';
import { createServer, isIPv6 } from 'node:net';
import { Protocol } from '#proto';
import type { PortConfig } from '#proto';

/** `absent`: this host does not have the address. */
export type PortUse = 'free' | 'taken' | 'absent';

/** Resolves to the system error code; undefined = success. */
type Probe = (port: number, host: string) => Promise<string | undefined>;

const listens: Probe = (port, host) =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code ?? 'unknown'));
    server.listen({ port, host, exclusive: true, ipv6Only: true }, () =>
      server.close(() => resolve(undefined)),
    );
  });

const binds: Probe = (port, host) =>
  new Promise((resolve) => {
    const socket = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4', ipv6Only: isIPv6(host) });
    socket.once('error', ({ code }: NodeJS.ErrnoException) => {
      socket.close();
      resolve(code ?? 'unknown');
    });
    socket.bind({ port, address: host, exclusive: true }, () =>
      socket.close(() => resolve(undefined)),
    );
  });

const withoutAddress: ReadonlySet<string | undefined> = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT']);

/** SCTP ports are not checked. */
export async function portUse(port: PortConfig): Promise<PortUse> {
  const host = port.hostIp === '' ? '0.0.0.0' : port.hostIp;
  if (port.protocol !== Protocol.TCP && port.protocol !== Protocol.UDP) return 'free';
  const probe = port.protocol === Protocol.TCP ? listens : binds;
  const code = await probe(port.publishedPort, host);
  if (code === undefined) return 'free';
  if (!withoutAddress.has(code)) return 'taken';
  // On a host without IPv6, the wildcard `::` covers no address, so nothing can conflict.
  return host === '::' ? 'free' : 'absent';
}
