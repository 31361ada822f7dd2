/** The gRPC server on the local unix socket. Only root and one group can open it, and they have full access. */
import { createHash } from 'node:crypto';
import { chmod, mkdir, rename, rm } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { ClusterError, messageOf, sleep } from '#lib';
import type { Clock, Logger, Ms } from '#lib';
import { makeFolders } from '#lib/folders-io';
import { ControlService, LocalService } from '#proto';
import type { Handlers } from '#proto';
import { channelOptions, grpc } from '#proto/rpc';
import { serve } from '#proto/serve-io';
import type { Basics } from '../interfaces.ts';
import { shareSocket } from './socket-group-io.ts';

export const socketName = 'tessera.sock';
const connectionCountMax = 1000;

export interface LocalServerOptions extends Basics {
  readonly runDirectory: string;
  readonly group: string | undefined;
  readonly local: Handlers<typeof LocalService>;
  readonly control: Handlers<typeof ControlService>;
}

export class LocalServer {
  readonly #path: string;
  readonly #directory: string;
  readonly #group: string | undefined;
  readonly #log: Logger;
  readonly #grpc: grpc.Server;
  readonly #injector: grpc.ConnectionInjector;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(options: LocalServerOptions) {
    this.#directory = options.runDirectory;
    this.#group = options.group;
    this.#log = options.log;
    this.#path = join(options.runDirectory, socketName);
    this.#grpc = new grpc.Server(channelOptions);
    const identify = () =>
      ({ caller: { kind: 'local' }, address: '', isForwarded: false }) as const;
    serve(this.#grpc, LocalService, options.local, { ...options, identify });
    serve(this.#grpc, ControlService, options.control, { ...options, identify });
    this.#injector = this.#grpc.createConnectionInjector(grpc.ServerCredentials.createInsecure());
    this.#server = createServer((socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
      socket.on('error', () => socket.destroy());
      this.#injector.injectConnection(socket);
    });
    this.#server.maxConnections = connectionCountMax;
  }

  /** FAILED_PRECONDITION if another daemon listens on the socket; a stale socket is replaced. */
  async listen(): Promise<void> {
    await makeFolders(this.#directory, 0o755);
    if (await isAnswering(this.#path))
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `another tesserad is listening on ${this.#path}: stop it first, or choose another --run-dir and --data-dir`,
      );
    await listenPrivately(this.#server, this.#path, this.#group, this.#log);
  }

  async close(): Promise<void> {
    this.#injector.destroy();
    this.#grpc.forceShutdown();
    for (const socket of this.#sockets) socket.destroy();
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
    await rm(this.#path, { force: true });
  }
}

/** The socket is created in a directory of mode 0700 and moved after chmod, so that it is never accessible to others. */
export async function listenPrivately(
  server: Server,
  finalPath: string,
  group: string | undefined,
  log: Logger,
): Promise<void> {
  const hidden = join(dirname(finalPath), `.private-${process.pid}`);
  await rm(hidden, { recursive: true, force: true });
  await mkdir(hidden, { mode: 0o700 });
  const path = join(hidden, socketName);
  try {
    await new Promise<void>((resolve, reject) => {
      server.once('error', (error) =>
        reject(
          new ClusterError('FAILED_PRECONDITION', `${finalPath}: ${messageOf(error)}`, {
            cause: error,
          }),
        ),
      );
      server.listen(path, () => resolve());
    });
    await chmod(path, 0o600);
    if (group !== undefined) await shareSocket(path, group, log);
    await rename(path, finalPath);
  } finally {
    await rm(hidden, { recursive: true, force: true });
  }
}

export function isAnswering(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}

/** A child process that another daemon has just forked holds the lock until it calls exec. */
const lockTries = 25;
const lockEveryMs: Ms = 40;
const socketNameBytesMax = 107;

/** Short paths are not hashed, so that daemons of all versions use the same name. */
function lockNameOf(directory: string): string {
  const name = `\0tesserad:${directory}`;
  if (Buffer.byteLength(name) <= socketNameBytesMax) return name;
  return `\0tesserad:${createHash('sha256').update(directory).digest('hex')}`;
}

/**
 * Locks the data directory with an abstract unix socket, which the kernel releases however the process exits.
 * FAILED_PRECONDITION if another daemon holds the lock for more than a second.
 */
export async function lockDirectory(directory: string, clock: Clock): Promise<() => void> {
  for (let tries = 1; ; tries++) {
    const unlock = await tryLock(lockNameOf(directory));
    if (unlock !== undefined) return unlock;
    if (tries === lockTries)
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `another tesserad is using ${directory}: stop it first, or choose another --data-dir`,
      );
    await sleep(clock, lockEveryMs);
  }
}

function tryLock(name: string): Promise<(() => void) | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.unref();
    server.once('error', () => resolve(undefined));
    server.listen(name, () => resolve(() => server.close()));
  });
}
