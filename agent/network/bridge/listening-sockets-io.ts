import { open } from 'node:fs/promises';
import type { ListeningSockets } from '../../runtime/network-port.ts';
import { listeningSockets } from './listening-sockets.ts';
import type { SocketTable } from './listening-sockets.ts';

/** Bytes read per table: listening sockets come first, the rest can be ignored. */
const tableMax = 512 * 1024;

const tables = [
  ['tcp', 'tcp'],
  ['tcp6', 'tcp'],
  ['udp', 'udp'],
  ['udp6', 'udp'],
] as const;

/** Listening sockets in the process's network namespace. Rejects with ENOENT when the process has exited. */
export async function socketsOf(pid: number): Promise<ListeningSockets> {
  const read: SocketTable[] = [];
  for (const [name, protocol] of tables) {
    const text = await start(`/proc/${pid}/net/${name}`, name.endsWith('6'));
    read.push({ protocol, text });
  }
  return listeningSockets(read);
}

/** The first `tableMax` bytes. `isOptional`: treat a missing file as empty (no IPv6). */
async function start(path: string, isOptional: boolean): Promise<string> {
  try {
    await using file = await open(path);
    const parts: Buffer[] = [];
    for (let size = 0; size < tableMax; ) {
      const { bytesRead, buffer } = await file.read(Buffer.alloc(32 * 1024));
      if (bytesRead === 0) break;
      parts.push(buffer.subarray(0, bytesRead));
      size += bytesRead;
    }
    return Buffer.concat(parts).toString('latin1');
  } catch (error) {
    if (isOptional && (error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw error;
  }
}
