/** The manager's side of streams between nodes: accepts connections, and pipes two nodes' connections together. */
import type { Socket } from 'node:net';
import { ClusterError, messageOf, newId } from '#lib';
import type { Basics, Ms, Timer } from '#lib';
import { StreamHello } from '#proto';
import type { NodeStream } from '#proto';
import { streamOn } from '#proto/node-stream-io';

/** Time for a node to connect and send its hello, and for its peer to do the same. */
const openDeadlineMs: Ms = 10_000;
const helloBytesMax = 1024;
/** Maximum concurrent streams; further connections are refused. */
const streamsMax = 2_000;
const lengthBytes = 4;

interface OpenedStream {
  /** The node at the other end, from its certificate. */
  readonly nodeId: string;
  readonly stream: NodeStream;
}

/** A stream that a node is asked to open. */
interface ExpectedStream {
  /** For WorkOpenStream. */
  readonly hello: StreamHello;
  /** DEADLINE_EXCEEDED if no node connects in time. */
  readonly opened: Promise<OpenedStream>;
  /** Call it if the node could not be asked. */
  cancel(error: unknown): void;
}

interface Waiting {
  readonly accept: (socket: Socket, nodeId: string) => void;
  readonly timer: Timer;
}

export class StreamHub {
  readonly #options: Basics;
  /** By both ends and id. Each can be opened once. */
  readonly #waiting = new Map<string, Waiting>();
  readonly #sockets = new Set<Socket>();

  constructor(options: Basics) {
    this.#options = options;
    options.metrics.observedGauge(
      'tessera_node_streams',
      'Open node streams on this manager, e.g. exec sessions and file copies.',
      () => this.#sockets.size,
    );
  }

  /** Waits for a stream to this manager; the caller arranges for a node to open it. */
  expect(): ExpectedStream {
    const { clock, random } = this.#options;
    const hello = StreamHello.create({ streamId: newId(random) });
    const { promise: opened, resolve, reject } = Promise.withResolvers<OpenedStream>();
    opened.catch(() => undefined);
    const key = keyOf('', hello);
    const accept = (socket: Socket, nodeId: string): void =>
      resolve({ nodeId, stream: streamOn(socket, clock) });
    this.#await(key, accept, reject);
    return { hello, opened, cancel: (error) => this.#cancel(key, () => reject(error)) };
  }

  /** Takes over a connection of an authenticated node. */
  accept(socket: Socket, nodeId: string): void {
    if (this.#sockets.size >= streamsMax) {
      this.#refuse(socket, nodeId, 'too many streams');
      return;
    }
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => this.#sockets.delete(socket));
    const timer = this.#options.clock.after(openDeadlineMs, () => socket.destroy());
    socket.once('close', () => timer.cancel());
    readHello(socket, (hello) => {
      timer.cancel();
      if (hello === undefined) this.#refuse(socket, nodeId, 'no valid hello');
      else if (hello.peerNodeId === '') this.#connect(socket, nodeId, hello);
      else this.#join(socket, nodeId, hello);
    });
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #connect(socket: Socket, nodeId: string, hello: StreamHello): void {
    const waiting = this.#take(keyOf('', hello));
    if (waiting === undefined) this.#refuse(socket, nodeId, 'no such stream');
    else waiting.accept(socket, nodeId);
  }

  /** Both nodes name each other and the same id, which the leader gave only to them. */
  #join(socket: Socket, nodeId: string, hello: StreamHello): void {
    const peer = this.#take(keyOf(`${hello.peerNodeId}>${nodeId}`, hello));
    if (peer !== undefined) {
      peer.accept(socket, nodeId);
      return;
    }
    const key = keyOf(`${nodeId}>${hello.peerNodeId}`, hello);
    const join = (other: Socket): void => {
      socket.pipe(other).pipe(socket);
      // Closes the other side once everything is written.
      socket.once('close', () => other.destroySoon());
      other.once('close', () => socket.destroySoon());
    };
    this.#await(key, join, () => this.#refuse(socket, nodeId, 'the other node did not connect'));
    socket.once('close', () => this.#cancel(key, () => undefined));
  }

  #await(key: string, accept: Waiting['accept'], expired: (error: ClusterError) => void): void {
    const text = `the node did not connect within ${openDeadlineMs} ms`;
    const timer = this.#options.clock.after(openDeadlineMs, () =>
      this.#cancel(key, () => expired(new ClusterError('DEADLINE_EXCEEDED', text))),
    );
    this.#waiting.set(key, { accept, timer });
  }

  #take(key: string): Waiting | undefined {
    const waiting = this.#waiting.get(key);
    this.#waiting.delete(key);
    waiting?.timer.cancel();
    return waiting;
  }

  #cancel(key: string, then: () => void): void {
    if (this.#take(key) !== undefined) then();
  }

  #refuse(socket: Socket, nodeId: string, reason: string): void {
    this.#options.log.warn('node stream refused', { nodeId, reason });
    socket.destroy();
  }
}

const keyOf = (ends: string, { streamId }: StreamHello): string => `${ends} ${streamId}`;

/** Reads exactly the first message, so that the rest is left for the stream. */
function readHello(socket: Socket, done: (hello: StreamHello | undefined) => void): void {
  let length: number | undefined;
  const read = (): void => {
    try {
      length ??= (socket.read(lengthBytes) as Buffer | null)?.readUInt32BE();
      if (length === undefined) return;
      const isValid = length > 0 && length <= helloBytesMax;
      const bytes = isValid ? (socket.read(length) as Buffer | null) : undefined;
      if (bytes === null) return;
      socket.off('readable', read);
      done(bytes === undefined ? undefined : StreamHello.decode(bytes));
    } catch (error) {
      socket.destroy(new Error(messageOf(error)));
    }
  };
  socket.on('readable', read);
  read();
}
