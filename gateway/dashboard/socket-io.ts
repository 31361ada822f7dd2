/** The page's WebSocket, which carries all its calls of the control API: see `SocketFrame`. */
import { ClusterError, Ending, Wakeup, hasCode } from '#lib';
import type { Timer } from '#lib';
import { SocketError, SocketFrame } from '#proto';
import type { CallContext, MessageCodec } from '#proto';
import type { WebSocket } from 'ws';
import { apiMethods } from '../api/calls.ts';
import type { ApiMethod, Calls } from '../api/calls.ts';
import { knownError } from '../errors.ts';
import type { DashboardOptions, Limits, MethodName } from '../options.ts';

type Identified = Pick<CallContext, 'caller' | 'address'>;
type AnyHandler = (request: unknown, context: CallContext) => unknown;

export interface PageSocketOptions extends DashboardOptions {
  readonly limits: Limits;
  readonly calls: Calls;
  /** Checks the session, whose cookie came with the handshake. */
  readonly identify: (proof: string, method?: MethodName) => Promise<Identified>;
}

/** Of responses that the page has not processed yet; then the call waits. A busy log does not hold up the other calls. */
const windowBytes = 512 << 10;
/** Of requests that wait for their handlers, and of frames that wait for the network, on one connection. */
const queuedBytesMax = 16 << 20;
/** What a message takes in a queue besides its bytes. */
const overheadBytes = 128;

const invalid = (message: string): ClusterError => new ClusterError('INVALID_ARGUMENT', message);
const disconnected = (): ClusterError => new ClusterError('CANCELLED', 'the client disconnected');

function decode<T>(codec: MessageCodec<T>, bytes: Uint8Array): T {
  try {
    return codec.decode(bytes);
  } catch {
    throw invalid(`not a valid ${codec.typeName}`);
  }
}

class Call {
  readonly id: number;
  readonly abort = new AbortController();
  readonly ending = new Ending();
  readonly requests: Uint8Array[] = [];
  readonly arrived = new Wakeup();
  isInputOver = false;
  /** Responses for the next frame. */
  readonly responses: Uint8Array[] = [];
  readonly mayContinue = new Wakeup();
  outstandingBytes = 0;
  /** Bytes that were given to the socket and are not written yet. */
  unwrittenBytes = 0;

  constructor(id: number) {
    this.id = id;
  }

  stop(reason: unknown): void {
    this.ending.end(reason);
    this.abort.abort(reason);
  }
}

export class PageSocket {
  readonly #socket: WebSocket;
  readonly #options: PageSocketOptions;
  readonly #calls = new Map<number, Call>();
  #proof: string | undefined;
  /** Set once the session is accepted. The connection counts as one call of its caller. */
  #release: (() => void) | undefined;
  #queuedBytes = 0;
  #isAlive = true;
  #isClosed = false;
  #timer: Timer | undefined;

  constructor(socket: WebSocket, options: PageSocketOptions) {
    this.#socket = socket;
    this.#options = options;
  }

  start(): void {
    const socket = this.#socket;
    const { clock, limits } = this.#options;
    // A proxy may reuse a connection that another client has authenticated, and which therefore has no deadline.
    this.#timer = clock.after(limits.firstMessageMs, () =>
      this.#close(new ClusterError('DEADLINE_EXCEEDED', 'the session was not accepted in time')),
    );
    socket.on('message', (data) => {
      try {
        if (!this.#isClosed) this.#receive(decode(SocketFrame, data as Buffer));
      } catch (error) {
        this.#close(error);
      }
    });
    socket.on('pong', () => (this.#isAlive = true));
    socket.on('ping', () => this.#requireReader());
    // The library closes the connection.
    socket.on('error', () => this.#stop());
    socket.once('close', () => this.#stop());
  }

  #stop(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#release?.();
    for (const call of this.#calls.values()) call.stop(disconnected());
  }

  #close(error: unknown): void {
    this.#send({ error: this.#errorOf(error) });
    this.#stop();
    this.#socket.close(1000);
  }

  #errorOf(error: unknown): SocketError {
    const { code, message, details } = knownError(error, this.#options);
    return SocketError.create({ code, message, details });
  }

  #requireReader(): void {
    if (this.#socket.bufferedAmount > 4 * queuedBytesMax) this.#socket.terminate();
  }

  #send(frame: Partial<SocketFrame>, written?: () => void): void {
    if (this.#isClosed) return;
    this.#socket.send(SocketFrame.encode(SocketFrame.create(frame)), () => written?.());
    this.#requireReader();
  }

  async #accept(proof: string): Promise<void> {
    const { caller } = await this.#options.identify(proof);
    if (this.#isClosed) return;
    this.#release = this.#options.calls.begin(caller);
    this.#timer?.cancel();
    this.#send({});
    this.#checkLater(proof);
  }

  /** A connection without calls also ends with its session. */
  #checkLater(proof: string): void {
    const { clock, limits, identify } = this.#options;
    this.#timer = clock.after(limits.pingPeriodMs, () => {
      if (!this.#isAlive) return this.#socket.terminate();
      this.#isAlive = false;
      this.#socket.ping();
      this.#checkLater(proof);
      identify(proof).catch((error: unknown) => this.#close(error));
    });
  }

  #receive(frame: SocketFrame): void {
    if (this.#proof === undefined) {
      this.#proof = frame.proof;
      this.#accept(frame.proof).catch((error: unknown) => this.#close(error));
      return;
    }
    if (this.#release === undefined || frame.id === 0) throw invalid('unexpected frame');
    if (frame.method !== '') this.#begin(frame, this.#proof);
    // Frames may still arrive for a call that has ended.
    const call = this.#calls.get(frame.id);
    if (call === undefined) return;
    if (frame.isCancelled) call.stop(disconnected());
    call.outstandingBytes = Math.max(0, call.outstandingBytes - frame.takenBytes);
    call.mayContinue.trigger();
    for (const bytes of frame.messages) {
      call.requests.push(bytes);
      this.#queuedBytes += bytes.length + overheadBytes;
      if (this.#queuedBytes > queuedBytesMax)
        throw new ClusterError('LIMIT_EXCEEDED', 'too many requests are waiting: send fewer');
    }
    call.isInputOver ||= frame.isEnd;
    call.arrived.trigger();
  }

  #begin({ id, method: name }: SocketFrame, proof: string): void {
    if (this.#calls.has(id)) throw invalid(`call ${id} is in progress`);
    const method = apiMethods.get(name);
    const finish = (error?: SocketError): void => this.#send({ id, isEnd: true, error });
    if (method === undefined || this.#calls.size >= this.#options.limits.calls) {
      const refusal = method
        ? new ClusterError('LIMIT_EXCEEDED', 'too many calls are in progress: try again later')
        : new ClusterError('UNIMPLEMENTED', 'no such method: reload the page');
      return finish(this.#errorOf(refusal));
    }
    const call = new Call(id);
    this.#calls.set(id, call);
    const end = (error?: unknown): void => {
      this.#calls.delete(id);
      call.stop(disconnected());
      while (call.requests.length > 0) this.#takeRequest(call);
      this.#flush(call);
      if (hasCode(error, 'UNAUTHENTICATED')) this.#close(error);
      else finish(error === undefined ? undefined : this.#errorOf(error));
    };
    this.#options.calls
      .measure(method, () => this.#run(call, method, proof))
      .then(() => end(), end);
  }

  async #run(call: Call, method: ApiMethod, proof: string): Promise<void> {
    const { control, calls, clock, limits, identify } = this.#options;
    const identified = await identify(proof, method.key);
    const release = calls.begin(identified.caller);
    const late = `${method.name} took too long, and may still take effect`;
    const timer = method.isStream
      ? undefined
      : clock.after(limits.callMs, () => call.stop(new ClusterError('DEADLINE_EXCEEDED', late)));
    try {
      const requests = this.#requests(call, method);
      const input = method.requestStream ? requests : (await requests.next()).value;
      if (input === undefined) throw invalid('the call has no request');
      const context = { ...identified, signal: call.abort.signal };
      const output = (control[method.key] as AnyHandler)(input, context);
      const responses = method.responseStream ? (output as AsyncIterable<unknown>) : [output];
      await call.ending.orEnd(this.#respond(call, method, responses));
    } finally {
      timer?.cancel();
      release();
    }
  }

  #takeRequest(call: Call): Uint8Array | undefined {
    const bytes = call.requests.shift();
    if (bytes !== undefined) this.#queuedBytes -= bytes.length + overheadBytes;
    return bytes;
  }

  async *#requests(call: Call, { request }: ApiMethod): AsyncGenerator<unknown> {
    for (;;) {
      call.abort.signal.throwIfAborted();
      const bytes = this.#takeRequest(call);
      if (bytes !== undefined) yield decode(request, bytes);
      else if (call.isInputOver) return;
      else await call.arrived.wait(call.abort.signal);
    }
  }

  /** The responses of one turn of the event loop share a frame. */
  async #respond(
    call: Call,
    { response, responseStream }: ApiMethod,
    responses: AsyncIterable<unknown> | Iterable<unknown>,
  ): Promise<void> {
    const { signal } = call.abort;
    for await (const one of responses) {
      signal.throwIfAborted();
      const bytes = response.encode(one);
      if (call.responses.push(bytes) === 1) setImmediate(() => this.#flush(call));
      call.outstandingBytes += bytes.length;
      call.unwrittenBytes += bytes.length;
      while (responseStream && Math.max(call.outstandingBytes, call.unwrittenBytes) > windowBytes)
        await call.mayContinue.wait(signal);
    }
  }

  #flush(call: Call): void {
    const messages = call.responses.splice(0);
    if (messages.length === 0) return;
    this.#send({ id: call.id, messages }, () => {
      for (const { length } of messages) call.unwrittenBytes -= length;
      call.mayContinue.trigger();
    });
  }
}
