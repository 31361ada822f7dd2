/**
 * Relays the connections to tasks' sockets to a manager, which serves Docker's API on them and decides what the task may do.
 * The node reads nothing of what passes.
 */
import type { Socket } from 'node:net';
import { ClusterError, messageOf, withDeadline } from '#lib';
import type { Clock, Ms } from '#lib';
import { ConcurrencyLimiter } from '../concurrency-limiter.ts';

/** docs/reference/docker-api.md lists them. The node's session needs some of the 1,000 connections that a manager allows it. */
const limits = { perTask: 64, perNode: 512 };
/** A task that connects in a loop must not keep a manager busy with handshakes. */
const handshakesMax = 8;
const connectDeadlineMs: Ms = 3_000;
const keepAliveMs: Ms = 15_000;
/** Time for a client to send its request and to read the refusal. */
const refusalMs: Ms = 1_000;

export interface SocketRelayOptions {
  /** In the order in which they are tried. */
  readonly managers: () => readonly string[];
  /** Starts a connection with `taskSocketProtocol`. */
  readonly socketFor: (address: string) => Socket;
  readonly clock: Clock;
}

export class SocketRelay {
  readonly #options: SocketRelayOptions;
  readonly #handshakes = new ConcurrencyLimiter(handshakesMax);
  /** By the client's end. */
  readonly #open = new Map<Socket, { readonly taskId: string; manager?: string }>();

  constructor(options: SocketRelayOptions) {
    this.#options = options;
  }

  /** `client` must be paused, and allow half-open connections. Destroying it ends its connection to the manager. */
  take(client: Socket, taskId: string): void {
    client.on('error', () => client.destroy());
    this.#relay(client, taskId).catch((error: unknown) => this.#refuse(client, messageOf(error)));
  }

  /** For when the session has moved to `manager`: the earlier one may be gone without having closed its connections. */
  leaveOthers(manager: string): void {
    for (const [client, own] of this.#open)
      if ((own.manager ?? manager) !== manager) client.destroy();
  }

  async #relay(client: Socket, taskId: string): Promise<void> {
    const ofTask = [...this.#open.values()].filter((one) => one.taskId === taskId).length;
    if (ofTask >= limits.perTask || this.#open.size >= limits.perNode)
      throw new ClusterError(
        'LIMIT_EXCEEDED',
        `a task can have ${limits.perTask} connections to its socket, and the tasks of a node ${limits.perNode}: close some`,
      );
    const closed = new AbortController();
    this.#open.set(client, { taskId });
    client.once('close', () => {
      this.#open.delete(client);
      closed.abort();
    });
    const { manager, socket } = await this.#handshakes.run('normal', closed.signal, () =>
      this.#connect(taskId),
    );
    if (client.destroyed) return void socket.destroy();
    this.#open.set(client, { taskId, manager });
    client.once('close', () => socket.destroy());
    // What the manager has sent is still delivered.
    socket.once('close', () => client.destroySoon());
    client.pipe(socket).pipe(client);
  }

  async #connect(taskId: string): Promise<{ manager: string; socket: Socket }> {
    const { managers, socketFor, clock } = this.#options;
    let reason = 'none is known yet';
    for (const manager of managers()) {
      const socket = socketFor(manager);
      const ready = new Promise((resolve, reject) => {
        socket.once('data', () => resolve(socket.pause())).on('error', reject);
        socket.once('close', () => reject(new Error('it has closed the connection')));
      });
      socket.setNoDelay(true).setKeepAlive(true, keepAliveMs).write(taskId);
      try {
        await withDeadline(clock, connectDeadlineMs, 'connecting', ready);
        return { manager, socket };
      } catch (error) {
        socket.destroy();
        reason = `${manager}: ${messageOf(error)}`;
      }
    }
    throw new ClusterError(
      'UNAVAILABLE',
      `this node cannot reach a manager (${reason}): try again`,
    );
  }

  #refuse(client: Socket, message: string): void {
    if (client.destroyed) return;
    const body = JSON.stringify({ message });
    const head = `content-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}`;
    const timer = this.#options.clock.after(refusalMs, () => client.destroy());
    client.once('close', () => timer.cancel());
    // Go's client drops an answer that comes before its request.
    client.once('data', () =>
      client.end(`HTTP/1.1 503 Service Unavailable\r\n${head}\r\nconnection: close\r\n\r\n${body}`),
    );
    client.resume();
  }
}
