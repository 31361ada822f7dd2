/**
 * The unix sockets on which tasks reach Docker's API.
 *
 * A container's bind mount keeps the file that it was made from, and no process can listen on that file again. So containers
 * bind a shared mount, `TASK/socket`, and after a restart this process mounts its new socket on top of it, which the kernel
 * repeats in the containers. The earlier sockets stay, because nothing can be mounted on a deleted file.
 */
import { chmod, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';
import { messageOf } from '#lib';
import type { Logger } from '#lib';
import { makeFolders } from '#lib/folders-io';
import { runCommand } from './command-io.ts';
import { isMounted } from './payload-files-io.ts';

/** Above the limit of whoever takes the connections, which can then say why it refuses one. */
const connectionCountMax = 128;

interface Listener {
  readonly server: Server;
  readonly clients: Set<Socket>;
}

async function run(...argv: readonly string[]): Promise<void> {
  const { exitCode, stderr } = await runCommand(argv);
  if (exitCode !== 0) throw new Error(`${argv[0]} of a task's socket failed: ${stderr.trim()}`);
}

function stop({ server, clients }: Listener): void {
  server.close();
  for (const client of clients) client.destroy();
}

/** Calls are idempotent, and run one at a time. */
export class TaskSockets {
  readonly #directory: string;
  readonly #take: (client: Socket, taskId: string) => void;
  readonly #log: Logger;
  readonly #listeners = new Map<string, Listener>();
  /** The tasks that may have a folder. */
  readonly #known = new Set<string>();
  #last: Promise<unknown> = Promise.resolve();

  /** `directory` must be emptied by a reboot. */
  constructor(directory: string, take: (client: Socket, taskId: string) => void, log: Logger) {
    this.#directory = directory;
    this.#take = take;
    this.#log = log;
  }

  /** Listens again for the tasks of an earlier process. Never rejects. */
  async restore(): Promise<void> {
    for (const taskId of await readdir(this.#directory).catch(() => []))
      await this.open(taskId).catch((error: unknown) =>
        this.#log.error("cannot open a task's socket", { taskId, reason: messageOf(error) }),
      );
  }

  /** Resolves to the path that containers bind, as a slave mount. */
  open(taskId: string): Promise<string> {
    const folder = join(this.#directory, taskId);
    const path = join(folder, 'socket');
    this.#known.add(taskId);
    return this.#inTurn(async () => {
      if (this.#listeners.has(taskId)) return path;
      // Only root can enter, since everybody may use the socket.
      await makeFolders(folder, 0o700);
      if (!isMounted(folder)) {
        const options = 'mode=0700,nosuid,nodev,noexec,size=64k,private';
        await run('mount', '-t', 'tmpfs', '-o', options, 'tessera-socket', folder);
      }
      await writeFile(path, '', { flag: 'wx' }).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'EEXIST') throw error;
      });
      const fresh = join(folder, 'new');
      await rm(fresh, { force: true });
      const own = join(folder, String((await readdir(folder)).length));
      const listener = this.#listener(taskId);
      try {
        await once(listener.server.listen(fresh), 'listening');
        await chmod(fresh, 0o666);
        // A server that closes deletes the name that it has listened on.
        await rename(fresh, own);
        await run('mount', '--bind', '--make-shared', own, path);
      } catch (error) {
        stop(listener);
        throw error;
      }
      this.#listeners.set(taskId, listener);
      return path;
    });
  }

  /** The task need not have a socket. */
  remove(taskId: string): Promise<void> {
    if (!this.#known.has(taskId)) return Promise.resolve();
    const folder = join(this.#directory, taskId);
    return this.#inTurn(async () => {
      const listener = this.#listeners.get(taskId);
      if (listener !== undefined) stop(listener);
      this.#listeners.delete(taskId);
      if (isMounted(folder)) await run('umount', '--lazy', folder);
      await rm(folder, { recursive: true, force: true });
      this.#known.delete(taskId);
    });
  }

  /** The mounts stay, for the next process. */
  close(): Promise<void> {
    return this.#inTurn(async () => {
      for (const listener of this.#listeners.values()) stop(listener);
      this.#listeners.clear();
    });
  }

  #listener(taskId: string): Listener {
    const clients = new Set<Socket>();
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, (client) => {
      clients.add(client);
      client.once('close', () => clients.delete(client));
      this.#take(client, taskId);
    });
    server.maxConnections = connectionCountMax;
    server.on('error', (error) =>
      this.#log.warn("a task's socket has failed", { taskId, reason: messageOf(error) }),
    );
    return { server, clients };
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const own = this.#last.then(work);
    this.#last = own.catch(() => undefined);
    return own;
  }
}
