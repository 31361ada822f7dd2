/** The manager's end of an agent session over a dedicated connection; see docs/internals/decisions/0003-one-port.md. */
import type { Socket } from 'node:net';
import { ClusterError, KeyedWorkQueue, messageOf } from '#lib';
import type { Clock, Logger, Ms } from '#lib';
import {
  AgentMessage,
  FrameReader,
  ManagerMessage,
  SessionEnd,
  frameOf,
  ownEncoding,
} from '#proto';
import type { SessionInput, SessionLink, SessionPeer } from './agent-session.ts';
import { isAcknowledged } from './host-probes-io.ts';

/** Messages queued for an agent that does not read; when full, the session ends and the agent starts a new one. */
const waitingMax = 256;
/** Time for the agent to close the connection after the end message. */
const endDeadlineMs: Ms = 5_000;
/** Reading from an agent pauses when this many bytes are unprocessed, until none are left. */
const unreadBytesMax = 64 << 10;

export interface SessionLinkOptions {
  /** Errors such as NOT_LEADER end the session. */
  readonly open: (peer: SessionPeer, link: SessionLink) => SessionInput;
  readonly log: Logger;
  /** Processes messages of all agents in turn; shared by all sessions. */
  readonly inboxes: Inboxes;
}

const encode = (message: ManagerMessage): Uint8Array =>
  frameOf(ownEncoding(message) ?? ManagerMessage.encode(message));

/** Writes messages as fast as the agent reads them, and a final end message. */
class SocketLink implements SessionLink {
  readonly #socket: Socket;
  #waiting: ManagerMessage[] | undefined;
  #isEnded = false;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  send(message: ManagerMessage): void {
    if (this.#isEnded) return;
    if (this.#waiting === undefined) this.#write(message);
    else if (this.#waiting.length < waitingMax) this.#waiting.push(message);
    else {
      this.#waiting = [];
      const text = `the agent fell behind by ${waitingMax} messages: open a new session`;
      this.close(new ClusterError('LIMIT_EXCEEDED', text));
    }
  }

  close({ code, message, details }: ClusterError): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    const last = SessionEnd.create({ code, message, details: { ...details } });
    for (const waiting of this.#waiting ?? []) this.#socket.write(encode(waiting));
    this.#waiting = undefined;
    this.#socket.end(encode(ManagerMessage.create({ body: { kind: 'end', end: last } })));
    this.#socket.setTimeout(endDeadlineMs, () => this.#socket.destroy());
  }

  readonly isAcknowledged = (): Promise<boolean> => isAcknowledged(this.#socket);

  #write(message: ManagerMessage): void {
    if (this.#socket.write(encode(message))) return;
    this.#waiting = [];
    this.#socket.once('drain', () => this.#resume());
  }

  #resume(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const message of waiting) this.send(message);
  }
}

/**
 * Received but unprocessed messages of one agent. One turn of the event loop reads from all agents, so it must
 * not also process everything it has read.
 */
class Inbox {
  readonly #socket: Socket;
  readonly #inboxes: Inboxes;
  readonly #input: SessionInput;
  readonly #failed: (error: unknown) => void;
  /** Undefined after the agent has sent an invalid message. */
  #reader: FrameReader | undefined = new FrameReader();
  #isPaused = false;
  #isClosed = false;

  constructor(
    socket: Socket,
    inboxes: Inboxes,
    input: SessionInput,
    failed: (error: unknown) => void,
  ) {
    this.#socket = socket;
    this.#inboxes = inboxes;
    this.#input = input;
    this.#failed = failed;
    socket.on('data', (piece: Uint8Array) => this.#take(piece));
    // Messages already received are processed first.
    socket.on('close', () => {
      this.#isClosed = true;
      inboxes.add(this);
    });
  }

  /** Processes the next message; agents take turns. */
  handleNext(): void {
    try {
      const frame = this.#reader?.next();
      if (frame !== undefined) {
        this.#input.receive(AgentMessage.decode(frame));
        this.#inboxes.add(this);
        return;
      }
    } catch (error) {
      this.#reader = undefined;
      this.#failed(error);
    }
    if (this.#isClosed) this.#input.closed();
    else if (this.#isPaused) {
      this.#isPaused = false;
      this.#socket.resume();
    }
  }

  #take(piece: Uint8Array): void {
    const reader = this.#reader;
    if (reader === undefined) return;
    reader.push(piece);
    this.#inboxes.add(this);
    if (reader.bytes < unreadBytesMax) return;
    this.#isPaused = true;
    this.#socket.pause();
  }
}

/** Inboxes with unprocessed messages. */
export class Inboxes {
  readonly #queue: KeyedWorkQueue<Inbox, undefined>;

  constructor(clock: Clock) {
    this.#queue = new KeyedWorkQueue(clock, Infinity, (inbox) => inbox.handleNext());
  }

  add(inbox: Inbox): void {
    this.#queue.add(inbox, undefined);
  }
}

/** Serves the session of node `nodeId` until either side ends it. */
export function serveSessionLink(
  socket: Socket,
  nodeId: string,
  { open, log, inboxes }: SessionLinkOptions,
): void {
  const { remoteAddress = '', remotePort = 0 } = socket;
  const link = new SocketLink(socket);
  socket.setNoDelay(true);
  socket.on('error', () => socket.destroy());
  let input: SessionInput;
  try {
    input = open({ nodeId, address: `${remoteAddress}:${remotePort}` }, link);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    link.close(error);
    // Discard what the agent has sent: without reading, the end of the connection would not be noticed.
    socket.resume();
    return;
  }
  new Inbox(socket, inboxes, input, (error) => {
    log.warn('session ended', { nodeId, reason: messageOf(error) });
    socket.destroy();
  });
}
