/** `NodeStream` on a socket: frames with a length and a kind, in both directions. */
import type { Socket } from 'node:net';
import { ClusterError, Ending, isErrorCode, messageOf } from '#lib';
import type { Clock, Ms, Timer } from '#lib';
import { FrameReader } from './frames.ts';
import { SessionEnd } from './gen/tessera.ts';
import type { NodeStream } from './node-stream.ts';

const kinds = { message: 0, end: 1, error: 2, alive: 3 } as const;
const headBytes = 5;
const messageBytesMax = 1 << 20;
/** Received and not yet read; above this the other end has to wait. */
const unreadBytesMax = 1 << 20;
const alivePeriodMs: Ms = 4_000;
/** After this long without a frame, the peer is considered lost: its host lost power, or the network is partitioned. */
const silentMsMax: Ms = 15_000;
/** Time for the other end to read the last frames. */
const closeDeadlineMs: Ms = 5_000;
/** Counted for each message, so that many small ones are limited too. */
const overheadBytes = 64;
const empty = new Uint8Array(0);

/** False if the other end has to read before there is room for more. */
function writeFrame(socket: Socket, kind: number, payload: Uint8Array): boolean {
  const head = Buffer.allocUnsafe(headBytes);
  head.writeUInt32BE(1 + payload.length);
  head[4] = kind;
  if (payload.length === 0) return socket.write(head);
  // Sends header and payload together, without copying.
  socket.cork();
  socket.write(head);
  const hasRoom = socket.write(payload);
  socket.uncork();
  return hasRoom;
}

/** `socket` is connected or connecting, and carries nothing else. */
export function streamOn(socket: Socket, clock: Clock): NodeStream {
  return new SocketStream(socket, clock);
}

class SocketStream implements NodeStream {
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #reader = new FrameReader();
  readonly #over = new Ending();
  #messages: Uint8Array[] = [];
  #unreadBytes = 0;
  #wake: (() => void) | undefined;
  #hasEnded = false;
  #isPeerDone = false;
  #error: ClusterError | undefined;
  #heardAtMs: Ms;
  #timer: Timer | undefined;

  constructor(socket: Socket, clock: Clock) {
    this.#socket = socket;
    this.#clock = clock;
    this.#heardAtMs = clock.monotonic();
    socket.setNoDelay(true);
    socket.on('data', (piece: Uint8Array) => this.#take(piece));
    socket.on('error', (cause) => this.#lost(messageOf(cause), cause));
    socket.on('close', () => this.#lost('the other end closed it', undefined));
    this.#keepAlive();
  }

  readonly incoming: AsyncIterable<Uint8Array> = {
    [Symbol.asyncIterator]: () => ({
      next: () => this.#next(),
      return: () => {
        this.fail(new ClusterError('CANCELLED', 'the other end stopped reading'));
        return Promise.resolve({ done: true, value: undefined });
      },
    }),
  };

  async send(message: Uint8Array): Promise<void> {
    if (this.#error !== undefined) throw this.#error;
    if (this.#hasEnded || message.length > messageBytesMax)
      throw new ClusterError('INTERNAL', 'invalid use of a stream between nodes');
    if (writeFrame(this.#socket, kinds.message, message)) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#socket.once('drain', resolve);
    try {
      await this.#over.orEnd(promise);
    } finally {
      this.#socket.off('drain', resolve);
    }
  }

  end(): void {
    if (this.#hasEnded || this.#error !== undefined) return;
    this.#hasEnded = true;
    writeFrame(this.#socket, kinds.end, empty);
    this.#closeIfDone();
  }

  fail(error: ClusterError): void {
    if (this.#error !== undefined || this.#isOver) return;
    const { code, message, details } = error;
    const last = SessionEnd.create({ code, message, details: { ...details } });
    writeFrame(this.#socket, kinds.error, SessionEnd.encode(last));
    this.#finish(error);
  }

  get #isOver(): boolean {
    return this.#hasEnded && this.#isPeerDone;
  }

  #take(piece: Uint8Array): void {
    this.#heardAtMs = this.#clock.monotonic();
    // Keep reading and discarding after the stream ends; otherwise a TCP reset could drop the last frames sent.
    if (this.#error !== undefined || this.#isPeerDone) return;
    try {
      for (const bytes of this.#reader.read(piece)) this.#takeFrame(bytes[0], bytes.subarray(1));
    } catch (error) {
      this.fail(new ClusterError('INTERNAL', messageOf(error), { cause: error }));
    }
    if (this.#unreadBytes > unreadBytesMax) this.#socket.pause();
  }

  #takeFrame(kind: number | undefined, payload: Uint8Array): void {
    if (kind === kinds.message) {
      this.#messages.push(payload);
      this.#unreadBytes += payload.length + overheadBytes;
      this.#wakeReader();
    } else if (kind === kinds.end) {
      this.#isPeerDone = true;
      this.#wakeReader();
      this.#closeIfDone();
    } else if (kind === kinds.error) {
      const { code, message, details } = SessionEnd.decode(payload);
      this.#finish(
        new ClusterError(isErrorCode(code) ? code : 'INTERNAL', message, {
          details: { ...details },
        }),
      );
    }
  }

  async #next(): Promise<IteratorResult<Uint8Array, undefined>> {
    for (;;) {
      const value = this.#messages.shift();
      if (value !== undefined) {
        this.#unreadBytes -= value.length + overheadBytes;
        if (this.#socket.isPaused() && this.#unreadBytes <= unreadBytesMax / 2) {
          // Reading was paused on this side, so that time does not count towards the peer's timeout.
          this.#heardAtMs = this.#clock.monotonic();
          this.#socket.resume();
        }
        return { done: false, value };
      }
      if (this.#isPeerDone) return { done: true, value: undefined };
      if (this.#error !== undefined) throw this.#error;
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  #wakeReader(): void {
    this.#wake?.();
    this.#wake = undefined;
  }

  #keepAlive(): void {
    const dueAtMs = this.#clock.monotonic() + alivePeriodMs;
    this.#timer = this.#clock.after(alivePeriodMs, () => {
      // While this process was stalled, it read nothing.
      const nowMs = this.#clock.monotonic();
      this.#heardAtMs = Math.min(nowMs, this.#heardAtMs + Math.max(0, nowMs - dueAtMs));
      const silentMs = this.#clock.monotonic() - this.#heardAtMs;
      if (silentMs > silentMsMax && !this.#socket.isPaused()) {
        this.#lost('the other end does not respond', undefined);
        return;
      }
      if (this.#socket.writableLength === 0) writeFrame(this.#socket, kinds.alive, empty);
      this.#keepAlive();
    });
  }

  #lost(why: string, cause: unknown): void {
    this.#timer?.cancel();
    this.#socket.destroy();
    if (this.#error !== undefined || this.#isOver) return;
    const text = `the connection between the nodes was lost: ${why}`;
    this.#finish(new ClusterError('UNAVAILABLE', text, { cause }));
  }

  #closeIfDone(): void {
    if (this.#isOver) this.#close();
  }

  #finish(error: ClusterError): void {
    this.#error = error;
    this.#over.end(error);
    this.#wakeReader();
    this.#close();
  }

  #close(): void {
    this.#timer?.cancel();
    this.#socket.end();
    this.#socket.resume();
    this.#timer = this.#clock.after(closeDeadlineMs, () => this.#socket.destroy());
  }
}
