/** Asks the kernel of another host for a sign of life, which it gives even while its programs get no processor. */
import { readFile, readlink } from 'node:fs/promises';
import { isIP } from 'node:net';
import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { PortState, managerPortDefault } from '#proto';
import { probePort } from '#proto/port-probe-io';

/** Longer than a kernel delays an acknowledgement. */
const lookEveryMs = 250;
const looksMax = 8;
/** When thousands of nodes are silent, further ones count as not answering. */
const connectingMax = 256;
const established = '01';
/** The timer of a connection whose peer has no room for more data. */
const zeroWindowTimer = '04';

/** The inodes of the connections in /proc/net/tcp whose peers have acknowledged all that they have room for. */
export function acknowledgedInodes(table: string): ReadonlySet<string> {
  const inodes = new Set<string>();
  for (const line of table.split('\n')) {
    const [, , , state, queues = '', timer = '', , , unanswered, inode = ''] = line
      .trim()
      .split(/\s+/);
    const isFull = timer.startsWith(zeroWindowTimer) && unanswered === '0';
    if (state === established && (queues.startsWith('00000000:') || isFull)) inodes.add(inode);
  }
  return inodes;
}

let nextLook: Promise<ReadonlySet<string>> | undefined;

/** Reads the kernel's tables a little later, once for all who ask until then. */
function look(): Promise<ReadonlySet<string>> {
  nextLook ??= delay(lookEveryMs).then(async () => {
    nextLook = undefined;
    const read = (name: string): Promise<string> =>
      readFile(`/proc/self/net/${name}`, 'latin1').catch(() => '');
    return acknowledgedInodes((await Promise.all([read('tcp'), read('tcp6')])).join('\n'));
  });
  return nextLook;
}

/**
 * Whether the peer acknowledges what has just been written. Unlike a new connection, this passes firewalls and NAT, and no
 * router answers in the peer's place.
 */
export async function isAcknowledged(socket: Socket): Promise<boolean> {
  // Node has no public way to the descriptor, nor to TCP_INFO.
  const fd = (socket as { readonly _handle?: { readonly fd?: number } })._handle?.fd;
  const target = await readlink(`/proc/self/fd/${fd}`).catch(() => '');
  const inode = /^socket:\[(\d+)\]$/.exec(target)?.[1];
  if (inode === undefined) return false;
  for (let looks = 0; looks < looksMax && !socket.destroyed; looks++)
    if ((await look()).has(inode)) return true;
  return false;
}

let connecting = 0;

/** Whether the host at a node's address accepts or refuses a connection to Tessera's port. */
export async function isHostAnswering(address: string): Promise<boolean> {
  const host = /^\[(.*)\]|^([^:]*):\d+$/.exec(address)?.slice(1).join('') ?? address;
  // At a loopback address, this host would answer.
  if (isIP(host) === 0 || /^(?:127\.|::1$)/.test(host) || connecting >= connectingMax) return false;
  connecting++;
  const state = await probePort(host, managerPortDefault);
  connecting--;
  return state !== PortState.UNREACHABLE;
}
