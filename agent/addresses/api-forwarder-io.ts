/** Passes connections to the HTTP API on to a manager, while a worker holds a floating address. TLS ends at the manager. */
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { pipeline } from 'node:stream';
import type { Ms } from '#lib';
import type { Forward } from './address-host.ts';

/** Of each address; further ones are closed. */
const connectionsMax = 512;
const connectDeadlineMs: Ms = 2_000;
const keepAliveMs: Ms = 30_000;

function relay(client: Socket, port: number, [host, ...others]: readonly string[]): void {
  if (host === undefined || client.destroyed) {
    client.destroy();
    return;
  }
  const manager = connect({ host, port, timeout: connectDeadlineMs, noDelay: true });
  const tryNext = (): void => {
    manager.destroy();
    relay(client, port, others);
  };
  manager.once('error', tryNext).once('timeout', tryNext);
  manager.once('connect', () => {
    manager.off('error', tryNext).off('timeout', tryNext).setTimeout(0);
    for (const socket of [client, manager]) socket.setKeepAlive(true, keepAliveMs);
    pipeline(client, manager, client, () => {
      client.destroy();
      manager.destroy();
    });
  });
}

interface Listener {
  readonly server: Server;
  readonly clients: Set<Socket>;
  forward: Forward;
}

const keyOf = ({ address, port }: Forward): string => `${address} ${port}`;

/** Returns a function that sets the forwards. One whose port is taken is tried again by the next call. */
export function apiForwarder(): (forwards: readonly Forward[]) => void {
  const listeners = new Map<string, Listener>();
  const open = (forward: Forward): void => {
    const server = createServer({ noDelay: true }, (client) => {
      listener.clients.add(client);
      client.on('error', () => client.destroy());
      client.on('close', () => listener.clients.delete(client));
      relay(client, forward.port, listener.forward.managers);
    });
    const listener: Listener = { server, clients: new Set(), forward };
    server.maxConnections = connectionsMax;
    server.on('error', () => server.listening || listeners.delete(keyOf(forward)));
    server.listen({ host: forward.address, port: forward.port });
    listeners.set(keyOf(forward), listener);
  };
  return (forwards) => {
    for (const [key, { server, clients }] of listeners) {
      if (forwards.some((one) => keyOf(one) === key)) continue;
      listeners.delete(key);
      server.close();
      for (const client of clients) client.destroy();
    }
    for (const forward of forwards) {
      const listener = listeners.get(keyOf(forward));
      if (listener === undefined) open(forward);
      else listener.forward = forward;
    }
  };
}
