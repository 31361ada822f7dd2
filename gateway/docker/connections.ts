/** Connections to the control API for the routes. */
import type { Connection } from '#client/connection';
import { ClusterError, Ending, humanBytes } from '#lib';
import type { Clock, Ms } from '#lib';
import { ControlService, LocalService } from '#proto';
import type { CallContext, Handlers, Method } from '#proto';

const deadlineMsDefault: Ms = 30_000;
/** As over gRPC. */
const messageBytesMax = 4 << 20;

export interface DirectOptions extends Pick<CallContext, 'caller' | 'address'> {
  readonly control: Handlers<typeof ControlService>;
  /** Methods that are missing are refused. */
  readonly local: Partial<Handlers<typeof LocalService>>;
  readonly clock: Clock;
}

type AnyHandler = (request: unknown, context: CallContext) => unknown;

const keysOf = (service: object): ReadonlyMap<unknown, string> =>
  new Map(Object.entries(service).map(([key, method]) => [method, key]));
const [controlKeys, localKeys] = [keysOf(ControlService), keysOf(LocalService)];

/** Calls the handlers of this process. */
export function directConnection(options: DirectOptions): Connection {
  const { control, local, caller, address, clock } = options;
  const invoke = (method: object, request: unknown, signal: AbortSignal): unknown => {
    const key = controlKeys.get(method);
    const handlers = (key === undefined ? local : control) as Partial<Record<string, AnyHandler>>;
    const handler = handlers[key ?? localKeys.get(method) ?? ''];
    if (handler === undefined)
      throw new ClusterError(
        'PERMISSION_DENIED',
        "this command acts on the daemon's host: run it there, or through SSH",
      );
    return handler(request, { caller, address, signal });
  };
  /** As over gRPC, the handler's signal is also aborted when the caller stops reading. */
  async function* open<Response>(
    method: object,
    request: unknown,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Response> {
    const own = linked(signal);
    try {
      own.signal.throwIfAborted();
      for await (const one of invoke(method, request, own.signal) as AsyncIterable<Response>) {
        own.signal.throwIfAborted();
        yield one;
      }
    } finally {
      own.end();
    }
  }
  return {
    target: { host: 'docker' },
    async call(method, request, { deadlineMs = deadlineMsDefault, signal } = {}) {
      signal?.throwIfAborted();
      const own = linked(signal);
      const ending = new Ending();
      own.signal.addEventListener('abort', () => ending.end(own.signal.reason));
      const late = `the call took longer than ${deadlineMs / 1000} s, and may still take effect`;
      const timer = clock.after(Math.min(deadlineMs, 2 ** 31 - 1), () =>
        own.end(new ClusterError('DEADLINE_EXCEEDED', late)),
      );
      try {
        const answer = invoke(method, asSent(method, request), own.signal);
        return await ending.orEnd(answer as Promise<never>);
      } finally {
        timer.cancel();
        own.release();
      }
    },
    stream: (method, request, signal) => open(method, asSent(method, request), signal),
    exchange: (method, requests, signal) => open(method, requests, signal),
    close: () => undefined,
  };
}

/** Handlers store what they get, so it must be exactly what the other managers will decode. */
function asSent<Request>(
  { request: codec }: Method<Request, unknown>,
  request: Partial<Request> | undefined,
): Request {
  const bytes = codec.encode(codec.create(request));
  if (bytes.length <= messageBytesMax) return codec.decode(bytes);
  throw new ClusterError(
    'INVALID_ARGUMENT',
    `the request is larger than ${humanBytes(messageBytesMax)}`,
  );
}

const ended = new ClusterError('CANCELLED', 'the call has ended');

/** A signal that follows `parent` until it is released. */
function linked(parent: AbortSignal | undefined) {
  const abort = new AbortController();
  const follow = (): void => abort.abort(parent?.reason);
  const release = (): void => parent?.removeEventListener('abort', follow);
  if (parent?.aborted === true) follow();
  else parent?.addEventListener('abort', follow, { once: true });
  const end = (reason = ended): void => {
    release();
    abort.abort(reason);
  };
  return { signal: abort.signal, release, end };
}

/** All calls end when `signal` is aborted. */
export function endingWith(inner: Connection, signal: AbortSignal): Connection {
  const both = (own: AbortSignal | undefined): AbortSignal =>
    own === undefined || own === signal ? signal : AbortSignal.any([own, signal]);
  return {
    target: inner.target,
    call: (method, request, limits) =>
      inner.call(method, request, { ...limits, signal: both(limits?.signal) }),
    stream: (method, request, own) => inner.stream(method, request, both(own)),
    exchange: (method, requests, own) => inner.exchange(method, requests, both(own)),
    close: () => undefined,
  };
}
