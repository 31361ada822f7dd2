/** The unix socket for Docker's clients, with the permissions of the local socket. Its code is loaded for the first client. */
import { lstat, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { dirname } from 'node:path';
import type { DockerOptions } from '#gateway';
import type { DockerApi } from '#gateway/docker/index';
import { messageOf } from '#lib';
import { makeFolders } from '#lib/folders-io';
import { HostProblemImpact, InfoResponse, LocalState, NodeRole } from '#proto';
import type { HostProblem } from '#proto';
import type { Basics } from '../interfaces.ts';
import type { LoadTaskApi } from '../manager/task-connections-io.ts';
import { isAnswering, listenPrivately } from './local-server-io.ts';
import type { LocalServerOptions } from './local-server-io.ts';

const connectionCountMax = 1000;

/** Returns a function that loads the server at its first call. A daemon has one for all its sockets. */
export function lazyDockerApi(basics: Basics): () => Promise<DockerApi> {
  let api: DockerApi | undefined;
  return async () => {
    const loaded = await import('#gateway/docker/index');
    const log = basics.log.child({ module: 'docker' });
    return (api ??= new loaded.DockerApi({ ...basics, log }));
  };
}

export interface DockerSocketOptions extends Omit<LocalServerOptions, 'runDirectory'> {
  /** Undefined = no socket. */
  readonly path: string | undefined;
  readonly dockerApi: () => Promise<DockerApi>;
}

/** For users and tokens on the gateway port. They may read the state of this host, but not change it. */
export function dockerAnswerer(
  options: () => Pick<DockerSocketOptions, 'dockerApi' | 'control' | 'local' | 'clock'>,
): DockerOptions['answer'] {
  return async (request, to, identify, head) => {
    const { dockerApi, control, local, clock } = options();
    // Before the code is loaded: the port closes connections that stay unauthenticated.
    const identified = identify();
    await identified.catch(() => undefined);
    const { directConnection } = await import('#gateway/docker/index');
    const connect = async () => {
      const identity = await identified;
      const handlers = { control, local: { info: local.info } };
      const connection = directConnection({ ...identity, ...handlers, clock });
      return { connection, key: JSON.stringify(identity.caller) };
    };
    await (await dockerApi()).answer(request, to, connect, head);
  };
}

/** For the sockets of tasks. A task is shown its own node, as a manager, and cannot act on any host. */
export function taskApiLoader(
  options: () => Pick<DockerSocketOptions, 'dockerApi' | 'control' | 'clock'>,
): LoadTaskApi {
  return async () => {
    const { dockerApi, control, clock } = options();
    const api = await dockerApi();
    const { directConnection } = await import('#gateway/docker/index');
    return (socket, identify) =>
      api.serve(socket, async () => {
        const { caller, address } = await identify();
        const own = { state: LocalState.ACTIVE, role: NodeRole.MANAGER, nodeId: caller.nodeId };
        const local = { info: async () => InfoResponse.create(own) };
        const connection = directConnection({ caller, address, control, local, clock });
        return { connection, key: JSON.stringify(caller), isTask: true };
      });
  };
}

export class DockerSocket {
  readonly #options: DockerSocketOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** The file that this daemon has made. */
  #inode: number | undefined;
  #problems: readonly HostProblem[] = [];

  constructor(options: DockerSocketOptions) {
    this.#options = options;
    this.#server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
      socket.on('error', () => socket.destroy());
      this.#serve(socket).catch((error: unknown) => {
        options.log.error("cannot serve Docker's API", { err: error });
        socket.destroy();
      });
    });
    this.#server.maxConnections = connectionCountMax;
  }

  /** Empty if there is no socket. */
  get path(): string {
    return this.#inode === undefined ? '' : (this.#options.path ?? '');
  }

  /** Why there is no socket, if there should be one. */
  get problems(): readonly HostProblem[] {
    return this.#problems;
  }

  /** Never rejects: the node works without this socket. Only a socket that nobody listens on is replaced. */
  async listen(): Promise<void> {
    const { path, group, log } = this.#options;
    if (path === undefined) return;
    try {
      await makeFolders(dirname(path), 0o755);
      const existing = await lstat(path).catch(() => undefined);
      if (existing?.isSocket() === false) throw new Error('it exists and is not a socket');
      if (await isAnswering(path)) throw new Error('another program is listening on it');
      await listenPrivately(this.#server, path, group, log);
      this.#inode = (await lstat(path)).ino;
    } catch (error) {
      this.#server.close();
      const reason = messageOf(error);
      log.warn("cannot open the socket for Docker's clients", { path, reason });
      const what = `Docker's clients cannot use ${path}: ${reason}`;
      const remedy = "restart tesserad with another --docker-socket, or with 'none'";
      this.#problems = [{ code: 'docker-socket', what, remedy, impact: HostProblemImpact.WARNING }];
    }
  }

  async close(): Promise<void> {
    const { path } = this.#options;
    for (const socket of this.#sockets) socket.destroy();
    if (path === undefined || this.#inode === undefined) return;
    await new Promise((resolve) => this.#server.close(resolve));
    // Another program may have taken the path since.
    const existing = await lstat(path).catch(() => undefined);
    if (existing?.ino === this.#inode) await rm(path, { force: true });
  }

  async #serve(socket: Socket): Promise<void> {
    const api = await this.#options.dockerApi();
    const { directConnection } = await import('#gateway/docker/index');
    const identity = { caller: { kind: 'local' }, address: '' } as const;
    const connection = directConnection({ ...this.#options, ...identity });
    if (!socket.destroyed) api.serve(socket, () => ({ connection, key: 'local' }));
  }
}
