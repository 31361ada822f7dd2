/** Calls of the control API over one WebSocket; see `SocketFrame`. It uses nothing that only browsers have. */
import { notReached } from '#client/reconnect';
import { ClusterError, Wakeup, deferred, isErrorCode } from '#lib';
import { SocketFrame } from '#proto';
import type { Method, SocketError } from '#proto';

/** Responses are acknowledged in steps of this size, which is well below the gateway's window. */
const takenStepBytes = 64 << 10;

export const errorOf = ({ code, message, details }: SocketError): ClusterError =>
  new ClusterError(isErrorCode(code) ? code : 'INTERNAL', message, { details });

export const connectionLost = (): ClusterError =>
  new ClusterError(
    'UNAVAILABLE',
    'the connection to the cluster was lost: check the current state before retrying a change',
    { details: notReached },
  );

interface Call {
  readonly frames: SocketFrame[];
  readonly arrived: Wakeup;
}

export class Channel {
  readonly #socket: WebSocket;
  readonly #calls = new Map<number, Call>();
  readonly #ready = deferred<void>();
  readonly #closed = new AbortController();
  #lastId = 0;

  /** `socket` is still connecting. */
  constructor(socket: WebSocket, proof: string) {
    this.#socket = socket;
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => this.#send({ proof });
    socket.onmessage = ({ data }) =>
      this.#receive(SocketFrame.decode(new Uint8Array(data as ArrayBuffer)));
    socket.onclose = () => this.close(connectionLost());
  }

  /** Resolves when the gateway has accepted the session. */
  get ready(): Promise<void> {
    return this.#ready.promise;
  }

  /** Aborted with the error that has ended the connection. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  close(reason: ClusterError): void {
    this.#closed.abort(reason);
    this.#ready.reject(reason);
    this.#socket.close();
  }

  /** `input` is an iterable if the method takes a stream. Leaving the loop, or `signal`, cancels the call. */
  async *open<Request, Response>(
    method: Method<Request, Response>,
    input: Request | AsyncIterable<Request>,
    signal: AbortSignal,
  ): AsyncGenerator<Response> {
    const id = ++this.#lastId;
    const call: Call = { frames: [], arrived: new Wakeup() };
    const failed = new AbortController();
    const ended = AbortSignal.any([signal, this.closed, failed.signal]);
    ended.throwIfAborted();
    const name = method.path.slice(method.path.lastIndexOf('/') + 1);
    const messages = method.requestStream ? [] : [method.request.encode(input as Request)];
    this.#calls.set(id, call);
    this.#send({ id, method: name, messages, isEnd: !method.requestStream });
    const cancel = (): void => {
      if (this.#calls.delete(id)) this.#send({ id, isCancelled: true });
    };
    ended.addEventListener('abort', cancel);
    if (method.requestStream)
      this.#sendAll(id, method, input as AsyncIterable<Request>).catch((error: unknown) =>
        failed.abort(error),
      );
    try {
      yield* this.#responses(id, call, method, ended);
    } finally {
      ended.removeEventListener('abort', cancel);
      cancel();
    }
  }

  async *#responses<Response>(
    id: number,
    { frames, arrived }: Call,
    method: Pick<Method<unknown, Response>, 'response'>,
    ended: AbortSignal,
  ): AsyncGenerator<Response> {
    let takenBytes = 0;
    for (;;) {
      await arrived.wait(ended);
      for (const { messages, error, isEnd } of frames.splice(0)) {
        for (const bytes of messages) {
          ended.throwIfAborted();
          yield method.response.decode(bytes);
          takenBytes += bytes.length;
        }
        if (error !== undefined) throw errorOf(error);
        if (isEnd) return;
        if (takenBytes < takenStepBytes) continue;
        this.#send({ id, takenBytes });
        takenBytes = 0;
      }
    }
  }

  async #sendAll<Request>(
    id: number,
    method: Pick<Method<Request, unknown>, 'request'>,
    requests: AsyncIterable<Request>,
  ): Promise<void> {
    for await (const request of requests) {
      if (!this.#calls.has(id)) return;
      this.#send({ id, messages: [method.request.encode(request)] });
    }
    this.#send({ id, isEnd: true });
  }

  #send(frame: Partial<SocketFrame>): void {
    if (this.#socket.readyState !== this.#socket.OPEN) return;
    this.#socket.send(SocketFrame.encode(SocketFrame.create(frame)) as Uint8Array<ArrayBuffer>);
  }

  #receive(frame: SocketFrame): void {
    if (frame.id === 0)
      return frame.error === undefined ? this.#ready.resolve() : this.close(errorOf(frame.error));
    const call = this.#calls.get(frame.id);
    if (frame.isEnd) this.#calls.delete(frame.id);
    call?.frames.push(frame);
    call?.arrived.trigger();
  }
}
