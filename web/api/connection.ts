/** The page's `Connection`: one WebSocket, which is opened again when it is lost. */
import type { Connection } from '#client/connection';
import { ClusterError, hasCode, withDeadline } from '#lib';
import type { Method } from '#proto';
import { Channel, connectionLost } from './channel.ts';
import { clock } from './clock.ts';
import { endSession, finishLogin, session, storedProof } from './session.ts';

const connectDeadlineMs = 8_000;
const callDeadlineMs = 30_000;

let login: Promise<boolean> | undefined;
let current: Channel | undefined;
let usedProof = '';

const loggedOut = (): ClusterError => new ClusterError('UNAUTHENTICATED', 'you are not logged in');

/** Closes a connection that has gone silent; the next call opens another. */
export const dropConnection = (): void => current?.close(connectionLost());

async function connected(): Promise<Channel> {
  if (!(await (login ??= finishLogin())) || session.peek().kind === 'out') throw loggedOut();
  if (current === undefined || current.closed.aborted) {
    usedProof = storedProof();
    if (usedProof === '') throw loggedOut();
    const url = `${location.origin.replace(/^http/, 'ws')}/session/socket`;
    current = new Channel(new WebSocket(url), usedProof);
  }
  const channel = current;
  await withDeadline(clock, connectDeadlineMs, 'connecting', channel.ready).catch(() => {
    channel.close(connectionLost());
    channel.closed.throwIfAborted();
  });
  return channel;
}

/** The error for the caller. An ended session leads to the login page, unless another tab has logged in again. */
function afterFailure(error: unknown): unknown {
  if (!hasCode(error, 'UNAUTHENTICATED')) return error;
  const proof = storedProof();
  dropConnection();
  if (proof !== '' && proof !== usedProof) return connectionLost();
  endSession(proof === '' ? '' : 'Your session has ended: it has expired, or was revoked.');
  return error;
}

async function* open<Request, Response>(
  method: Method<Request, Response>,
  input: Request | AsyncIterable<Request>,
  signal = new AbortController().signal,
): AsyncGenerator<Response> {
  try {
    yield* (await connected()).open(method, input, signal);
  } catch (error) {
    throw signal.aborted
      ? new ClusterError('CANCELLED', 'the call was cancelled')
      : afterFailure(error);
  }
}

export const connection: Connection = {
  target: { host: location.host },
  async call(method, request, { deadlineMs = callDeadlineMs, signal } = {}) {
    const done = new AbortController();
    const own = signal === undefined ? done.signal : AbortSignal.any([signal, done.signal]);
    const first = open(method, method.request.create(request), own).next();
    try {
      return (await withDeadline(clock, deadlineMs, 'the call', first)).value as never;
    } finally {
      done.abort();
    }
  },
  stream: (method, request, signal) => open(method, method.request.create(request), signal),
  exchange: open,
  close: dropConnection,
};

/** `call(ControlService.getNode, { ref })`. Rejects with a `ClusterError`. */
export const call: Connection['call'] = (...all) => connection.call(...all);
/** `for await (const chunk of stream(ControlService.serviceLogs, { ref }, signal))`. It does not resume by itself. */
export const stream: Connection['stream'] = (...all) => connection.stream(...all);
