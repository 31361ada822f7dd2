/** Finds the listening sockets of a network namespace in the kernel's socket tables (proc_net_tcp(5)). Pure. */
import type { ListeningSockets } from '../../runtime/network-port.ts';

/** Socket states, see include/net/tcp_states.h. */
const tcpListen = '0A';
/** Half open: SYN received. */
const tcpSynReceived = '03';
/** A UDP socket that receives packets from any address. */
const udpUnconnected = '07';

/** Text of a table: a header, then one socket per line. */
export interface SocketTable {
  readonly protocol: 'tcp' | 'udp';
  readonly text: string;
}

export function listeningSockets(tables: readonly SocketTable[]): ListeningSockets {
  const waiting = new Map<string, number>();
  const halfOpen = new Map<string, number>();
  const loopback = new Map<string, string>();
  for (const { protocol, text } of tables)
    for (const line of text.split('\n').slice(1)) {
      const [, local = '', , state, queues = ''] = line.trim().split(/\s+/);
      const [address = '', port = ''] = local.split(':');
      const key = `${Number.parseInt(port, 16)}/${protocol}`;
      if (protocol === 'tcp' && state === tcpSynReceived) add(halfOpen, key, 1);
      if (state !== (protocol === 'tcp' ? tcpListen : udpUnconnected)) continue;
      if (isLoopback(address)) {
        loopback.getOrInsert(key, loopbackText(address));
        continue;
      }
      const unaccepted = protocol === 'tcp' ? Number.parseInt(queues.split(':')[1] ?? '', 16) : 0;
      add(waiting, key, unaccepted || 0);
    }
  for (const [key, count] of halfOpen) if (waiting.has(key)) add(waiting, key, count);
  return Object.assign(waiting, { loopback });
}

function add(counts: Map<string, number>, key: string, count: number): void {
  counts.set(key, (counts.get(key) ?? 0) + count);
}

/** The kernel prints addresses as 32-bit words in host byte order; all supported machines are little endian. */
function isLoopback(address: string): boolean {
  if (address.length === 8) return address.endsWith('7F');
  return (
    address === '00000000000000000000000001000000' ||
    (address.startsWith('0000000000000000FFFF0000') && address.endsWith('7F'))
  );
}

const loopbackText = (address: string): string =>
  address.endsWith('7F') ? Uint8Array.fromHex(address.slice(-8)).toReversed().join('.') : '[::1]';
