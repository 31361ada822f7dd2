import { ClusterError, isErrorCode, newId, sleep } from '#lib';
import type { Basics, Clock, Ms, Timer } from '#lib';
import { ManagerMessage, NodeState, WorkDown, WorkRequest, nodeDisconnected } from '#proto';
import type { CallContext, Node, WorkUp } from '#proto';
import type { Store } from '../../store/types.ts';
import { Channel, abortWith } from './channel.ts';
import { LogReports } from './log-reports.ts';
import { printable } from './printable.ts';

/** The payloads an agent can answer with. */
export type AgentAnswer = Exclude<NonNullable<WorkUp['body']>, { readonly kind: 'id' | 'done' }>;
export type AgentRequestKind = NonNullable<WorkRequest['kind']>;

/** One request to one node. */
export interface AgentExchange {
  readonly nodeId: string;
  /**
   * The node's answers, in order; ends when the request is done. Throws the node's error, UNAVAILABLE when
   * the node does not respond, disconnects or is down, or NOT_LEADER when this manager loses leadership.
   * Leaving the iteration cancels the request.
   */
  readonly answers: AsyncIterable<AgentAnswer>;
  /** Waits until the node has responded and the queue has room; rejects once the request is done. */
  send(message: WorkDown): Promise<void>;
  /** Cancels the request on the node; `answers` ends, or throws `error`. Idempotent. */
  cancel(error?: ClusterError): void;
}

export interface AgentRequestRouterOptions extends Basics {
  /** The name of a node for users; default: its id. */
  readonly hostOf?: (nodeId: string) => string;
}

/** Host names of the nodes in this store. */
export function hostsIn(store: Pick<Store, 'view'>): (nodeId: string) => string {
  return (nodeId) => store.view((tx) => tx.get('node', nodeId))?.description?.hostname || nodeId;
}

/** How long a node may take to open its answer stream unless the caller says otherwise, ms. */
const workAcceptDeadlineMs = 5000;
/** Maximum open requests; more fail with LIMIT_EXCEEDED. */
export const openRequestsMax = 2000;
/** Answers buffered for the reader before backpressure applies to the node. */
const answersQueueMax = 64;
/** Messages buffered for the node before the sender has to wait; chunks are up to 1 MiB. */
const downQueueMax = 4;

type SendToNode = (message: ManagerMessage) => void;

interface Entry {
  readonly id: string;
  readonly nodeId: string;
  /** The client waiting for the answers; '' = no per-client limit. */
  readonly client: string;
  readonly answers: Channel<AgentAnswer>;
  readonly down: Channel<WorkDown>;
  isAccepted: boolean;
  deadline: Timer;
}

/**
 * Matches requests, sent over the agents' sessions, with the streams on which agents answer. Only the
 * requested node may answer, and only once.
 */
export class AgentRequestRouter {
  /** Which nodes to ask for the logs of a service. Filled by the dispatcher. */
  readonly logs = new LogReports();
  readonly #options: AgentRequestRouterOptions;
  readonly #nodes = new Map<string, SendToNode>();
  readonly #streamKinds = new Map<string, readonly string[]>();
  readonly #entries = new Map<string, Entry>();
  readonly #refused;
  #leadership = new AbortController();

  constructor(options: AgentRequestRouterOptions) {
    this.#options = options;
    this.#refused = options.metrics.counter(
      'tessera_work_refused_total',
      'Node answers rejected because the request was not sent to that node.',
    );
  }

  /** Called by the dispatcher when a node's session is open; `send` writes to it. */
  nodeConnected(nodeId: string, send: SendToNode, streamKinds: readonly string[] = []): void {
    this.#nodes.set(nodeId, send);
    this.#streamKinds.set(nodeId, streamKinds);
  }

  /** Called by the dispatcher when that session has ended. Accepted requests may still complete. */
  nodeDisconnected(nodeId: string, send: SendToNode): void {
    if (this.#nodes.get(nodeId) !== send) return;
    this.#nodes.delete(nodeId);
    this.#streamKinds.delete(nodeId);
  }

  /** Called by the dispatcher when the node is DOWN: its requests fail with UNAVAILABLE. */
  nodeLost(nodeId: string): void {
    for (const entry of this.#entries.values())
      if (entry.nodeId === nodeId) this.#finish(entry, this.#unavailable(nodeId, 'is down', {}));
  }

  /** Aborted with NOT_LEADER when this manager loses leadership; replaced by a new signal for its next term. */
  get leadership(): AbortSignal {
    return this.#leadership.signal;
  }

  /** This manager lost leadership: all requests fail with NOT_LEADER. */
  stop(): void {
    const error = new ClusterError('NOT_LEADER', 'this manager is no longer the leader: try again');
    this.#nodes.clear();
    this.logs.clear();
    for (const entry of this.#entries.values()) this.#finish(entry, error);
    this.#leadership.abort(error);
    this.#leadership = new AbortController();
  }

  isConnected(nodeId: string): boolean {
    return this.#nodes.has(nodeId);
  }

  /** Whether the connected node serves this kind of WorkOpenStream. */
  servesStreams(nodeId: string, kind: string): boolean {
    return this.#streamKinds.get(nodeId)?.includes(kind) === true;
  }

  /**
   * UNAVAILABLE when the node has no session; LIMIT_EXCEEDED when too many requests are open. One `client` never
   * takes more than half of the capacity that the others leave.
   */
  request(
    nodeId: string,
    kind: AgentRequestKind,
    client = '',
    acceptDeadlineMs = workAcceptDeadlineMs,
  ): AgentExchange {
    const send = this.#nodes.get(nodeId);
    if (send === undefined) throw this.#unavailable(nodeId, 'is not connected');
    if (this.#entries.size >= openRequestsMax)
      throw new ClusterError(
        'LIMIT_EXCEEDED',
        `${openRequestsMax} requests to nodes are already open: close some, or try again later`,
      );
    if (client !== '' && this.#openOf(client) >= openRequestsMax - this.#entries.size)
      throw new ClusterError(
        'LIMIT_EXCEEDED',
        'this client is following too many logs: close some, so that other clients can be served',
      );
    const { clock, random } = this.#options;
    const id = newId(random);
    const entry: Entry = {
      id,
      nodeId,
      client,
      answers: new Channel(answersQueueMax),
      down: new Channel(downQueueMax),
      isAccepted: false,
      deadline: clock.after(acceptDeadlineMs, () =>
        this.#finish(
          entry,
          this.#unavailable(nodeId, `did not answer within ${acceptDeadlineMs} ms`),
        ),
      ),
    };
    this.#entries.set(id, entry);
    entry.answers.onClose(() => this.#abandoned(entry));
    send(ManagerMessage.create({ body: { kind: 'work', work: WorkRequest.create({ id, kind }) } }));
    return {
      nodeId,
      answers: entry.answers,
      send: (message) => entry.down.push(message),
      cancel: (error) => entry.answers.abort(error),
    };
  }

  #openOf(client: string): number {
    let count = 0;
    for (const entry of this.#entries.values()) if (entry.client === client) count++;
    return count;
  }

  /** Serves one Work call from an agent. */
  handle(request: AsyncIterable<WorkUp>, context: CallContext): AsyncIterable<WorkDown> {
    const out = new Channel<WorkDown>(downQueueMax);
    abortWith(context.signal, out as Channel<never>);
    void this.#serve(request, context, out);
    return out;
  }

  async #serve(
    request: AsyncIterable<WorkUp>,
    context: CallContext,
    out: Channel<WorkDown>,
  ): Promise<void> {
    let entry: Entry | undefined;
    const idDeadline = this.#options.clock.after(workAcceptDeadlineMs, () =>
      out.end(
        new ClusterError(
          'DEADLINE_EXCEEDED',
          'the node did not send the id of the request in time',
        ),
      ),
    );
    try {
      for await (const message of request) {
        if (entry === undefined) {
          entry = this.#accept(message, context);
          idDeadline.cancel();
          void forward(entry.down, out);
          context.signal.addEventListener('abort', () => this.#disconnected(entry), { once: true });
        } else if (await this.#take(entry, message)) break;
      }
      this.#disconnected(entry);
      out.end();
    } catch (error) {
      this.#disconnected(entry);
      out.end(error);
    } finally {
      idDeadline.cancel();
    }
  }

  #accept(message: WorkUp, context: CallContext): Entry {
    const id = message.body?.kind === 'id' ? message.body.id : '';
    const entry = this.#entries.get(id);
    const { caller } = context;
    const isRequested = caller.kind === 'node' && caller.nodeId === entry?.nodeId;
    if (entry === undefined || !isRequested || entry.isAccepted) {
      this.#refused.inc();
      this.#options.log.warn('agent answer refused', { caller, workId: id.slice(0, 32) });
      throw new ClusterError(
        'PERMISSION_DENIED',
        'the request was not sent to this node, or it is already done: wait for the next one',
      );
    }
    entry.isAccepted = true;
    entry.deadline.cancel();
    return entry;
  }

  /** Returns true when the request is done. */
  async #take(entry: Entry, { body }: WorkUp): Promise<boolean> {
    if (body === undefined) return false;
    switch (body.kind) {
      case 'id':
        return false;
      case 'done': {
        const { errorCode, error } = body.done;
        const code = isErrorCode(errorCode) ? errorCode : 'INTERNAL';
        this.#finish(entry, error === '' ? undefined : new ClusterError(code, printable(error)));
        return true;
      }
      default:
        // The request is done once the reader has stopped reading.
        await entry.answers.push(body).catch(() => undefined);
        return entry.answers.isClosed;
    }
  }

  #disconnected(entry: Entry | undefined): void {
    if (entry !== undefined) this.#finish(entry, this.#unavailable(entry.nodeId, 'disconnected'));
  }

  #abandoned(entry: Entry): void {
    if (!this.#entries.has(entry.id)) return;
    const cancel = ManagerMessage.create({ body: { kind: 'cancelWork', cancelWork: entry.id } });
    this.#nodes.get(entry.nodeId)?.(cancel);
    this.#finish(entry, undefined);
  }

  #finish(entry: Entry, error: ClusterError | undefined): void {
    if (!this.#entries.delete(entry.id)) return;
    entry.deadline.cancel();
    entry.answers.end(error);
    entry.down.end(error);
  }

  #unavailable(
    nodeId: string,
    what: string,
    details: Readonly<Record<string, string>> = nodeDisconnected,
  ): ClusterError {
    const host = this.#options.hostOf?.(nodeId) ?? nodeId;
    return new ClusterError('UNAVAILABLE', `node ${host} ${what}`, { details });
  }
}

async function forward(from: Channel<WorkDown>, to: Channel<WorkDown>): Promise<void> {
  try {
    for await (const message of from) await to.push(message);
    to.end();
  } catch (error) {
    to.end(error);
  }
}

/** After an election agents need a moment to find the new leader. */
const connectWaitMs: Ms = 3_000;
const connectPollMs: Ms = 50;

/**
 * Waits until these nodes are connected, ignoring DOWN nodes, for at most `connectWaitMs`. NOT_LEADER if this
 * manager loses leadership in the meantime: the nodes connect to the next leader.
 */
export async function untilConnected(
  work: AgentRequestRouter,
  clock: Clock,
  nodes: readonly Node[],
): Promise<void> {
  const live = nodes.filter(({ status }) => status?.state !== NodeState.DOWN);
  const { leadership } = work;
  const giveUpAtMs = clock.monotonic() + connectWaitMs;
  while (!live.every(({ id }) => work.isConnected(id)) && clock.monotonic() < giveUpAtMs) {
    await sleep(clock, connectPollMs);
    leadership.throwIfAborted();
  }
}
