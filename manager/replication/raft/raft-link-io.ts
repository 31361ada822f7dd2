/**
 * Sends Raft messages to one other manager over a dedicated socket, reconnecting when it breaks. A
 * gRPC stream would cost twice as much per message; see docs/internals/decisions/0003-one-port.md.
 */
import type { Socket } from 'node:net';
import { messageOf } from '#lib';
import type { Clock, Counter, Logger, Ms, Random, Timer } from '#lib';
import type { RaftWireMessage } from '#proto';
import type { RaftMessage } from 'raft-ts';
import { RaftBatch, frameOf } from '#proto';
import { toWire } from '../raft-wire.ts';

/** Maximum queue per peer; further messages are dropped, since Raft retransmits. */
const queueMessagesMax = 1_024;
const queueBytesMax = 32 << 20;
/** Target size of a frame; a larger message is sent alone. */
const frameBytesTarget = 1 << 20;
/** Delay before reconnecting (up to twice that); messages are dropped in the meantime. */
const retryMs: Ms = 100;
/** Connections that break sooner than this are not logged. */
const quietMs: Ms = 5_000;
/** A peer that sends nothing for this long while messages are sent to it is considered unreachable. */
const silenceMs: Ms = 3_000;

export interface RaftLinkOptions {
  /**
   * Opens a connection to host:port with this node's current certificate. The receiver sends
   * keepalive bytes while it is reading: see `receiveRaftLink`.
   */
  readonly socketFor: (address: string) => Socket;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Messages not sent, by reason. */
  readonly dropped: Counter;
}

/** Encodes messages as one frame. Batches are split well below the frame size limit. */
export function encodeFrame(messages: readonly RaftWireMessage[]): Uint8Array {
  return frameOf(RaftBatch.encode(RaftBatch.create({ messages: [...messages] })));
}

export class RaftLink {
  readonly address: string;
  readonly #options: RaftLinkOptions;
  #queue: { readonly wire: RaftWireMessage; readonly bytes: number }[] = [];
  #queueBytes = 0;
  #socket: Socket | undefined;
  #isFlushDue = false;
  #isBackpressured = false;
  #pause: Timer | undefined;
  #isClosed = false;
  #openedAt: Ms = Number.NEGATIVE_INFINITY;
  /** Time of the first message since the peer's last byte; undefined = none. */
  #unansweredSince: Ms | undefined;

  constructor(address: string, options: RaftLinkOptions) {
    this.address = address;
    this.#options = options;
  }

  send(message: RaftMessage): void {
    if (this.#pause !== undefined || this.#isClosed) {
      this.#options.dropped.inc({ reason: 'not-connected' });
      return;
    }
    this.#checkSilence();
    const bytes = sizeOf(message);
    const isFull =
      this.#queue.length >= queueMessagesMax || this.#queueBytes + bytes > queueBytesMax;
    if (isFull) {
      this.#options.dropped.inc({ reason: 'queue-full' });
      return;
    }
    this.#queue.push({ wire: toWire(message), bytes });
    this.#queueBytes += bytes;
    if (this.#isFlushDue || this.#isBackpressured) return;
    this.#isFlushDue = true;
    // Messages of the same turn share a frame.
    queueMicrotask(() => this.#flush());
  }

  close(): void {
    this.#isClosed = true;
    this.#pause?.cancel();
    this.#socket?.destroy();
    this.#socket = undefined;
    this.#queue = [];
    this.#queueBytes = 0;
  }

  #flush(): void {
    this.#isFlushDue = false;
    if (this.#isClosed || this.#isBackpressured || this.#queue.length === 0) return;
    const socket = (this.#socket ??= this.#open());
    this.#unansweredSince ??= this.#options.clock.monotonic();
    while (this.#queue.length > 0) {
      if (socket.write(encodeFrame(this.#nextFrame()))) continue;
      this.#isBackpressured = true;
      socket.once('drain', () => {
        if (this.#socket !== socket) return;
        this.#isBackpressured = false;
        this.#flush();
      });
      return;
    }
  }

  #nextFrame(): RaftWireMessage[] {
    let bytes = 0;
    let count = 0;
    for (const waiting of this.#queue) {
      bytes += waiting.bytes;
      if (count > 0 && bytes > frameBytesTarget) break;
      this.#queueBytes -= waiting.bytes;
      count++;
    }
    return this.#queue.splice(0, count).map(({ wire }) => wire);
  }

  #open(): Socket {
    this.#openedAt = this.#options.clock.monotonic();
    const socket = this.#options.socketFor(this.address);
    socket.setNoDelay(true);
    socket.on('data', () => {
      this.#unansweredSince = undefined;
    });
    socket.on('error', (error) => this.#closed(socket, messageOf(error)));
    socket.on('close', () => this.#closed(socket, 'closed by the peer'));
    return socket;
  }

  /** TCP alone would keep trying for minutes after a network failure. */
  #checkSilence(): void {
    const since = this.#unansweredSince;
    if (since === undefined || this.#options.clock.monotonic() - since < silenceMs) return;
    const socket = this.#socket;
    if (socket !== undefined) this.#closed(socket, `silent for ${silenceMs} ms`);
  }

  #closed(socket: Socket, reason: string): void {
    if (this.#isClosed || socket !== this.#socket) return;
    const { clock, random, log, dropped } = this.#options;
    // A peer that stays unreachable is logged once.
    if (clock.monotonic() - this.#openedAt > quietMs)
      log.warn('raft link broken', { address: this.address, reason });
    socket.destroy();
    this.#socket = undefined;
    this.#unansweredSince = undefined;
    this.#isBackpressured = false;
    // Queued messages would be outdated by the time of the next connection.
    dropped.inc({ reason: 'not-connected' }, this.#queue.length);
    this.#queue = [];
    this.#queueBytes = 0;
    this.#pause = clock.after(retryMs * (1 + random.next()), () => {
      this.#pause = undefined;
    });
  }
}

function sizeOf(message: RaftMessage): number {
  let bytes = 64;
  if (message.kind === 'append') {
    for (const entry of message.entries) bytes += entry.data.length + 32;
  }
  return bytes;
}
