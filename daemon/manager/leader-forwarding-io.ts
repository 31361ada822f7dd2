/**
 * Followers forward calls to the leader, with the identity of the original caller. The leader accepts that identity only
 * from nodes with a manager certificate.
 */
import { ClusterError, hasCode, sleep } from '#lib';
import type { Clock, Counter, Metrics } from '#lib';
import { NodeRole } from '#proto';
import type { CallContext, Caller, Handlers, Method } from '#proto';
import {
  callDuplex,
  callServerStream,
  callUnary,
  fromStatus,
  grpc,
  isAnswer,
  writeTo,
} from '#proto/rpc';
import type { CallOptions } from '#proto/rpc';
import type { ChannelFor } from '../interfaces.ts';

const callerKey = 'tessera-caller-bin';

/** How long a call waits if there is no leader: a little longer than an election. */
const leaderWaitMs = 3_000;
const leaderPollMs = 25;
/** Deadline of forwarded calls. */
const forwardDeadlineMs = 60_000;
const connectDeadlineMs = 2_000;
/** A call that certainly had no effect is attempted at least this many times, and for at least `leaderWaitMs`. */
const attemptsMin = 3;
/** The longest pause between these attempts: the managers may not agree on the leader yet. */
const retryPauseMaxMs = 100;
/** How long to wait for the response from a leader that was replaced during the call. */
const replacedGraceMs = 300;

export interface ForwardingOptions {
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly channelFor: ChannelFor;
  readonly isLeader: () => boolean;
  readonly leader: () => { readonly nodeId: string; readonly address: string } | undefined;
}

type AnyMethod = Method<unknown, unknown>;
type AnyHandler = (request: unknown, context: CallContext) => unknown;

/** Metadata with the original caller. */
export function callerMetadata(context: CallContext): grpc.Metadata {
  const metadata = new grpc.Metadata();
  const { caller, address } = context;
  metadata.set(callerKey, Buffer.from(JSON.stringify({ caller, address })));
  return metadata;
}

/** The original caller of a forwarded call; undefined for direct calls. */
export function forwardedCaller(
  metadata: grpc.Metadata,
): { readonly caller: Caller; readonly address: string } | undefined {
  const [value] = metadata.get(callerKey);
  if (!Buffer.isBuffer(value)) return undefined;
  try {
    const parsed = JSON.parse(value.toString('utf8')) as { caller: Caller; address: string };
    return { caller: parseCaller(parsed.caller), address: String(parsed.address) };
  } catch (error) {
    throw new ClusterError('INVALID_ARGUMENT', `${callerKey}: invalid value`, { cause: error });
  }
}

function parseCaller(value: Caller): Caller {
  if (value.kind === 'local' || value.kind === 'anonymous') return { kind: value.kind };
  if (value.kind === 'credential')
    return { kind: 'credential', credentialId: String(value.credentialId) };
  if (value.kind === 'task')
    return { kind: 'task', taskId: String(value.taskId), nodeId: String(value.nodeId) };
  const role = value.role === NodeRole.MANAGER ? NodeRole.MANAGER : NodeRole.WORKER;
  return { kind: 'node', nodeId: String(value.nodeId), role };
}

/**
 * Wraps handlers so that the leader answers, on this manager or another one. A call is retried only if it certainly had no
 * effect: NOT_LEADER, connection failed, or a method that `definitions` declares a read.
 */
export function forwarding<Service extends Readonly<Record<string, unknown>>>(
  service: Service,
  local: Handlers<Service>,
  options: ForwardingOptions,
  definitions: Readonly<Record<string, { readonly isRead: boolean }>> = {},
): Handlers<Service> {
  const forwarder = new Forwarder(options);
  const out: Record<string, AnyHandler> = {};
  for (const [name, method] of Object.entries(service as Record<string, AnyMethod>)) {
    const handler = (local as Record<string, AnyHandler>)[name] as AnyHandler;
    const isRead = definitions[name]?.isRead === true;
    out[name] = method.responseStream
      ? (request, context) => forwarder.stream(method, handler, request, context)
      : (request, context) => forwarder.unary(method, handler, request, context, isRead);
  }
  return out as unknown as Handlers<Service>;
}

interface LeaderGuard {
  readonly signal: AbortSignal;
  readonly release: () => void;
}

class Forwarder {
  readonly #options: ForwardingOptions;
  readonly #forwarded: Counter;

  constructor(options: ForwardingOptions) {
    this.#options = options;
    this.#forwarded = options.metrics.counter(
      'tessera_rpc_forwarded_total',
      'Calls forwarded to the leader, by method.',
      ['method'],
    );
  }

  async unary(
    method: AnyMethod,
    handler: AnyHandler,
    request: unknown,
    context: CallContext,
    isRead: boolean,
  ): Promise<unknown> {
    const { clock } = this.#options;
    let firstFailureMs: number | undefined;
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#unaryOnce(method, handler, request, context, isRead);
      } catch (error) {
        const nowMs = clock.monotonic();
        firstFailureMs ??= nowMs;
        const isOver = attempt >= attemptsMin && nowMs - firstFailureMs >= leaderWaitMs;
        if (context.isForwarded === true || !hadNoEffect(error) || isOver) throw error;
        const pauseMs = Math.min(retryPauseMaxMs, leaderPollMs * 2 ** (attempt - 1));
        await sleep(clock, pauseMs, context.signal);
      }
    }
  }

  async *stream(
    method: AnyMethod,
    handler: AnyHandler,
    request: unknown,
    context: CallContext,
  ): AsyncGenerator<unknown> {
    const leader = await this.#remoteLeader(context);
    if (leader === undefined) {
      yield* handler(request, context) as AsyncIterable<unknown>;
      return;
    }
    const client = await this.#connect(leader, context);
    this.#forwarded.inc({ method: method.path });
    const metadata = callerMetadata(context);
    const { signal, release } = this.#guard(leader, context, replacedGraceMs);
    const options = { deadlineMs: Number.POSITIVE_INFINITY, signal, metadata };
    try {
      yield* method.requestStream
        ? forwardDuplex(client, method, request as AsyncIterable<unknown>, options)
        : callServerStream(client, method, request, options);
    } catch (error) {
      const isBroken = signal.aborted || (isLost(error) && !isAnswer(error));
      if (!isBroken || context.signal.aborted) throw error;
      throw connectionLost(method, !method.requestStream, error);
    } finally {
      release();
    }
  }

  async #unaryOnce(
    method: AnyMethod,
    handler: AnyHandler,
    request: unknown,
    context: CallContext,
    isRead: boolean,
  ): Promise<unknown> {
    const leader = await this.#remoteLeader(context);
    if (leader === undefined) return handler(request, context);
    const client = await this.#connect(leader, context);
    this.#forwarded.inc({ method: method.path });
    const metadata = callerMetadata(context);
    const { signal, release } = this.#guard(leader, context, replacedGraceMs);
    try {
      const options = { deadlineMs: forwardDeadlineMs, signal, metadata };
      return await callUnary(client, method, request, options);
    } catch (error) {
      throw isLost(error) ? connectionLost(method, isRead, error) : error;
    } finally {
      release();
    }
  }

  /**
   * Returns a signal that is aborted when the caller disconnects, and `graceMs` after another manager has become the leader:
   * a leader that lost power never answers, but its connection looks healthy. Call `release` at the end.
   */
  #guard(leader: { readonly address: string }, context: CallContext, graceMs: number): LeaderGuard {
    const { clock } = this.#options;
    const abort = new AbortController();
    const onAbort = (): void => abort.abort(context.signal.reason);
    if (context.signal.aborted) onAbort();
    context.signal.addEventListener('abort', onAbort, { once: true });
    let replacedAtMs: number | undefined;
    const check = (): void => {
      if (this.#isReplaced(leader)) replacedAtMs ??= clock.monotonic();
      else replacedAtMs = undefined;
      if (replacedAtMs !== undefined && clock.monotonic() - replacedAtMs >= graceMs)
        abort.abort(notReached(leader.address));
      else timer = clock.after(leaderPollMs, check);
    };
    let timer = clock.after(leaderPollMs, check);
    return {
      signal: abort.signal,
      release: () => {
        timer.cancel();
        context.signal.removeEventListener('abort', onAbort);
      },
    };
  }

  #isReplaced(leader: { readonly address: string }): boolean {
    if (this.#options.isLeader()) return true;
    const present = this.#options.leader();
    return present !== undefined && present.address !== leader.address;
  }

  /** The leader to forward to; undefined if it is this manager. Waits for an election in progress. */
  async #remoteLeader(context: CallContext): Promise<{ address: string } | undefined> {
    if (context.isForwarded === true) return undefined;
    const { clock, isLeader, leader } = this.#options;
    const giveUpAtMs = clock.monotonic() + leaderWaitMs;
    for (;;) {
      if (isLeader()) return undefined;
      const known = leader();
      if (known !== undefined) return known;
      if (clock.monotonic() >= giveUpAtMs) throw noLeader();
      await sleep(clock, leaderPollMs, context.signal);
    }
  }

  /** If this rejects, the call was certainly not sent. */
  async #connect(leader: { address: string }, context: CallContext): Promise<grpc.Client> {
    const client = this.#options.channelFor(leader.address);
    const { signal, release } = this.#guard(leader, context, 0);
    try {
      await ready(client, leader.address, signal);
    } finally {
      release();
    }
    return client;
  }
}

function ready(client: grpc.Client, address: string, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const onAbort = (): void => reject(signal.reason as Error);
    signal.addEventListener('abort', onAbort, { once: true });
    client.waitForReady(Date.now() + connectDeadlineMs, (error) => {
      signal.removeEventListener('abort', onAbort);
      if (error === undefined || error === null) resolve();
      else reject(notReached(address));
    });
  });
}

async function* forwardDuplex(
  client: grpc.Client,
  method: AnyMethod,
  request: AsyncIterable<unknown>,
  options: CallOptions,
): AsyncGenerator<unknown> {
  const call = callDuplex(client, method, options);
  const pump = (async () => {
    for await (const message of request) await writeTo(call, message);
    call.end();
  })();
  pump.catch(() => call.cancel());
  try {
    for await (const message of call) yield message;
  } catch (error) {
    throw fromStatus(error);
  } finally {
    call.cancel();
  }
}

/** Details of errors whose call certainly had no effect, so that it can be retried. */
const noEffect = { outcome: 'nothing was done' } as const;

function hadNoEffect(error: unknown): boolean {
  if (hasCode(error, 'NOT_LEADER')) return true;
  return error instanceof ClusterError && error.details['outcome'] === noEffect.outcome;
}

function isLost(error: unknown): error is ClusterError {
  return hasCode(error, 'UNAVAILABLE') || hasCode(error, 'CANCELLED');
}

function connectionLost(method: AnyMethod, isRead: boolean, cause: unknown): ClusterError {
  const name = method.path.split('/').at(-1) ?? method.path;
  // The leader may have sent this error itself, e.g. because it is stopping or cannot serve the call: keep its message.
  const answer = cause instanceof ClusterError && isAnswer(cause) ? cause.message : undefined;
  const lost = `the connection to the leader was lost during ${name}`;
  if (isRead)
    return new ClusterError('UNAVAILABLE', answer ?? `${lost}: try again`, {
      details: noEffect,
      cause,
    });
  const what = answer === undefined ? `${lost}, which` : `${answer}: ${name}`;
  return new ClusterError(
    'OUTCOME_UNKNOWN',
    `${what} may or may not have succeeded: check the current state before you try again`,
    { cause },
  );
}

function notReached(address: string): ClusterError {
  return new ClusterError(
    'UNAVAILABLE',
    `cannot connect to the leader at ${address}: try again in a moment`,
    { details: noEffect },
  );
}

/** The same text as in Docker Swarm, since scripts match its first sentence. */
export function noLeader(): ClusterError {
  return new ClusterError(
    'NO_LEADER',
    "The cluster does not have a leader: too few managers may be online. Make sure more than half of the managers are online; 'tsctl cluster status' shows them.",
  );
}
