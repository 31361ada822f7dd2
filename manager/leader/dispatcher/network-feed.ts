import { ClusterError, Pacer } from '#lib';
import type { Clock, Metrics, Ms } from '#lib';
import { ManagerMessage, NetworkChanges, NodeState, ProxySettings, TaskState } from '#proto';
import { encodedBy, stopGraceMsOf } from '#proto';
import type { Task } from '#proto';
import type { ReadTransaction, Store, StoreEvent } from '../../store/types.ts';
import { isToStop, mayHaveRequests, usesNetworks } from './network-content.ts';
import { NetworkIndex } from './network-index.ts';
import { PartWriter, merged } from './network-parts.ts';
import type { ChangeBody, Part } from './network-parts.ts';
import { DeferredStops } from './deferred-stops.ts';
import { isHandingOver, LeavingWriters } from './leaving-writers.ts';
import type { NetworkPublication } from './network-publication.ts';
import { RequestDrains } from './request-drains.ts';
import { RoutePublication } from './route-publication.ts';

/** One agent's session, as the receiver of network messages. */
export interface NetworkListener {
  readonly nodeId: string;
  send(message: ManagerMessage): void;
}

interface Follower {
  readonly listener: NetworkListener;
  /** The networks published to it. */
  readonly known: Set<string>;
  sequence: number;
}

export interface NetworkFeedOptions {
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** There are changes: call `flush` within this time. */
  readonly wake: (delayMs: Ms) => void;
  /** The task's stop or start may now be sent to its agent. */
  readonly release: (taskId: string) => void;
}

/** Objects indexed per turn of the event loop when a term begins. */
const objectsPerSlice = 500;
/** Urgent changes are sent together with the assignments of the same commits. */
const urgentMs: Ms = 1;
/** Other changes are collected for longer the more agents there are: 1 ms per 10 agents ... */
const agentsPerMs = 10;
/** ... up to this. */
const batchDelayMaxMs: Ms = 50;

export interface MessageHead {
  readonly sequence: number;
  readonly isFull: boolean;
  readonly isContinued: boolean;
}

const nothing = NetworkChanges.create();
/** The tag of ManagerMessage's networks field: an encoded empty message without its length byte. */
const field = ManagerMessage.encode({ body: { kind: 'networks', networks: nothing } }).slice(0, -1);
const encodedBodies = new WeakMap<ChangeBody, Uint8Array>();

function encodedBody(body: ChangeBody): Uint8Array {
  let bytes = encodedBodies.get(body);
  if (bytes === undefined)
    encodedBodies.set(body, (bytes = NetworkChanges.encode({ ...nothing, ...body })));
  return bytes;
}

function varint(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = value;
  for (; rest > 127; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 128);
  return Uint8Array.from([...bytes, rest]);
}

/**
 * One agent's message. The body is the same for all agents of a network and encoded once: protobuf
 * allows fields in any order, so the sequence number goes first.
 */
export function networkMessage(head: MessageHead, body: ChangeBody): ManagerMessage {
  const networks: NetworkChanges = { ...body, ...head };
  return encodedBy(ManagerMessage.create({ body: { kind: 'networks', networks } }), () => {
    const first = NetworkChanges.encode({ ...nothing, ...head });
    const rest = encodedBody(body);
    return Buffer.concat([field, varint(first.length + rest.length), first, rest]);
  });
}

/**
 * Publishes to every agent the networks its node uses, in numbered messages, and defers the stop of
 * a task until no host routes traffic to it. The changes of a network are encoded once for all of
 * its nodes. Ingress nodes also get the routes, and stops wait for the requests of their proxies.
 */
export class NetworkFeed {
  readonly #options: NetworkFeedOptions;
  readonly #index: NetworkIndex;
  readonly #stops: DeferredStops;
  readonly #routes: RoutePublication;
  readonly #drains: RequestDrains;
  readonly #writers = new LeavingWriters();
  /** The agents that routes are published to. */
  readonly #proxies = new Set<Follower>();
  /** Nodes that may have to start or stop their proxy. */
  readonly #movedProxies = new Set<string>();
  readonly #messages;
  readonly #followers = new Map<string, Follower>();
  /** Nodes without a session whose hosts may still route traffic; they are expected to reconnect. */
  readonly #away = new Set<string>();
  /** By network: the agents it is published to. */
  readonly #audiences = new Map<string, Set<Follower>>();
  /** Networks with unpublished changes. */
  readonly #changed = new Set<NetworkPublication>();
  /** By node: the networks that it may have joined or left. */
  readonly #moved = new Map<string, Set<string>>();
  #building: Promise<void> = Promise.resolve();
  /** Counts starts and stops. */
  #term = 0;

  constructor(options: NetworkFeedOptions) {
    this.#options = options;
    const { clock, metrics } = options;
    const release = (taskId: string): void => {
      options.release(taskId);
      this.#releaseNextWriters(taskId);
    };
    this.#stops = new DeferredStops({ clock, metrics, release });
    this.#drains = new RequestDrains({ clock, metrics, release });
    this.#routes = new RoutePublication({
      changed: () => options.wake(urgentMs),
      moved: (nodeId) => {
        this.#movedProxies.add(nodeId);
        options.wake(urgentMs);
      },
    });
    this.#messages = metrics.counter(
      'tessera_dispatcher_network_messages_total',
      'Network messages sent to agents.',
    );
    this.#index = new NetworkIndex({
      changed: (network, canWait) => {
        this.#changed.add(network);
        options.wake(canWait ? this.#batchDelayMs : urgentMs);
      },
      moved: (nodeId, networkId) => this.#move(nodeId, networkId),
      ingressChanged: (networkId) => {
        for (const nodeId of this.#followers.keys()) this.#move(nodeId, networkId);
      },
      stopping: (tx, task) => this.#stopping(tx, task),
    });
  }

  /** Resolves once networks can be published. Rejects if `stop` is called first. */
  get ready(): Promise<void> {
    return this.#building;
  }

  /** Builds the index from the store in slices; commits are processed in between. */
  start(store: Store): void {
    this.#building = this.#build(store, ++this.#term);
    // Callers of `ready` handle the error.
    this.#building.catch(() => undefined);
  }

  async #build(store: Store, term: number): Promise<void> {
    const pacer = new Pacer(this.#options.clock, { itemsMax: objectsPerSlice, bytesMax: Infinity });
    for (const step of this.#steps(store.readSnapshot())) {
      store.view(step);
      if (!pacer.shouldYield()) continue;
      await pacer.yield();
      if (term !== this.#term)
        throw new ClusterError('NOT_LEADER', 'this manager is no longer the leader');
    }
    // Nothing has been published yet.
    for (const network of this.#index.networks()) network.forgetChanges();
    this.#routes.takeChanges();
    this.#changed.clear();
    this.#moved.clear();
  }

  /** A new leader does not know what agents have applied, so it defers all pending stops. */
  *#steps(image: ReadTransaction): Generator<(tx: ReadTransaction) => void> {
    // Before the first pause: later, it would drop the commits that `image` lacks.
    this.#routes.clear();
    yield* this.#index.rebuilding(image);
    yield* this.#routes.rebuilding(image);
    for (const { endpoints } of this.#index.networks())
      for (const id of endpoints.keys())
        yield (tx) => {
          const task = tx.get('task', id);
          if (task !== undefined && isToStop(task) && task.status?.state === TaskState.RUNNING)
            this.#stops.defer(id, [neverPublished]);
          if (task !== undefined && isToStop(task)) this.#drain(tx, task);
          if (task !== undefined && this.#isDeferred(id)) this.#writers.add(task);
        };
  }

  stop(): void {
    this.#term++;
    this.#stops.clear();
    this.#drains.clear();
    this.#writers.clear();
    this.#proxies.clear();
    this.#movedProxies.clear();
    this.#followers.clear();
    this.#away.clear();
    this.#audiences.clear();
    this.#changed.clear();
    this.#moved.clear();
  }

  /** These nodes were up under the previous leader and should register again. */
  expect(nodeIds: readonly string[]): void {
    for (const id of nodeIds) if (!this.#followers.has(id)) this.#away.add(id);
  }

  /** Processes a commit; `tx` reads the state after it. */
  take(tx: ReadTransaction, events: readonly StoreEvent[]): void {
    this.#index.take(tx, events);
    this.#routes.take(tx, events);
    for (const { table, object, old, kind } of events) {
      if (table === 'node' && object.status?.state === NodeState.DOWN)
        this.#drains.giveUp(object.id);
      if (table !== 'task') continue;
      if (kind === 'remove' || !usesNetworks(object)) {
        this.#stops.cancel(object.id);
        this.#drains.cancel(object.id);
        this.#releaseNextWriters(object.id);
      } else if (isToStop(object) && old !== undefined && !isToStop(old)) this.#drain(tx, object);
      if (this.#isDeferred(object.id)) this.#writers.add(object);
    }
  }

  /** Publishes all of its networks to a new session. Replaces an earlier session of the node. */
  open(listener: NetworkListener): void {
    const { nodeId } = listener;
    this.#forget(nodeId);
    const follower: Follower = { listener, known: new Set(), sequence: 0 };
    this.#followers.set(nodeId, follower);
    this.#away.delete(nodeId);
    const networks = this.#index.networksOfNode(nodeId);
    for (const { id } of networks) this.#follow(follower, id);
    const routes = this.#routes.nodeIds.has(nodeId) ? this.#startProxy(follower) : [];
    const parts = merged([...networks.flatMap((network) => network.full()), ...routes]);
    if (parts.length === 0) this.#send(follower, noChanges, { isFull: true });
    for (const [index, { body }] of parts.entries())
      this.#send(follower, body, { isFull: true, isContinued: index < parts.length - 1 });
    this.#stops.reconnected(nodeId, follower.sequence);
  }

  /** The session has ended; the host keeps its last configuration until the agent reconnects. */
  close(listener: NetworkListener): void {
    const { nodeId } = listener;
    if (this.#followers.get(nodeId)?.listener !== listener) return;
    this.#forget(nodeId);
    this.#away.add(nodeId);
  }

  /** The node is DOWN, has left or was removed: stops no longer wait for it. */
  giveUp(nodeId: string): void {
    this.#away.delete(nodeId);
    this.#stops.giveUp(nodeId);
    this.#drains.giveUp(nodeId);
  }

  applied(listener: NetworkListener, sequence: number): void {
    const follower = this.#followers.get(listener.nodeId);
    if (follower?.listener === listener) this.#stops.applied(listener.nodeId, sequence);
  }

  drained(listener: NetworkListener, taskIds: readonly string[]): void {
    if (this.#followers.get(listener.nodeId)?.listener === listener)
      this.#drains.drained(listener.nodeId, taskIds);
  }

  /** The task as it should be sent to its agent: still running while its stop is deferred, and only ready while its start is. */
  asPublished(task: Task): Task {
    if (this.#writers.defersStart(task)) return { ...task, desiredState: TaskState.READY };
    if (!this.#isDeferred(task.id) || !isToStop(task)) return task;
    return { ...task, desiredState: TaskState.RUNNING };
  }

  #isDeferred(taskId: string): boolean {
    return this.#stops.has(taskId) || this.#drains.has(taskId);
  }

  #releaseNextWriters(taskId: string): void {
    if (this.#isDeferred(taskId)) return;
    for (const id of this.#writers.delete(taskId)) this.#options.release(id);
  }

  /** Publishes all changes. Call it before sending the assignments of the same commits. */
  flush(): void {
    const changed = [...this.#changed];
    const moved = [...this.#moved];
    this.#changed.clear();
    this.#moved.clear();
    const parts = new Map<Follower, Part[]>();
    const add = (follower: Follower, more: readonly Part[]): void => {
      const known = parts.get(follower);
      if (known === undefined) parts.set(follower, [...more]);
      else known.push(...more);
    };
    const joined: (readonly [Follower, NetworkPublication])[] = [];
    for (const [nodeId, networkIds] of moved) {
      const follower = this.#followers.get(nodeId);
      if (follower === undefined) continue;
      for (const id of networkIds) {
        const hasJoined = this.#index.hasJoined(nodeId, id);
        const network = this.#index.network(id);
        if (hasJoined && network !== undefined && !follower.known.has(id))
          joined.push([follower, network]);
        if (!hasJoined && follower.known.has(id)) {
          this.#unfollow(follower, id);
          add(follower, partsOf('removedNetworkIds', [id]));
        }
      }
    }
    for (const network of changed) {
      const changes = network.takeChanges();
      for (const follower of this.#audiences.get(network.id) ?? []) add(follower, changes);
    }
    for (const [follower, network] of joined) {
      this.#follow(follower, network.id);
      add(follower, network.full());
    }
    this.#flushRoutes(add);
    for (const [follower, own] of parts)
      for (const { body } of merged(own)) this.#send(follower, body, {});
    for (const { id } of changed) this.#published(id);
  }

  /** They follow the changes of networks, so that an agent knows the tasks that they refer to. */
  #flushRoutes(add: (follower: Follower, parts: readonly Part[]) => void): void {
    for (const nodeId of this.#movedProxies) {
      const follower = this.#followers.get(nodeId);
      const isWanted = this.#routes.nodeIds.has(nodeId);
      if (!isWanted) this.#drains.giveUp(nodeId);
      if (follower !== undefined && !isWanted && this.#proxies.delete(follower))
        add(follower, partsOf('proxy', [ProxySettings.create()]));
    }
    const changes = [
      ...this.#routes.takeChanges(),
      ...partsOf('drainingTaskIds', this.#drains.takeUnpublished()),
    ];
    if (changes.length > 0) for (const follower of this.#proxies) add(follower, changes);
    for (const nodeId of this.#movedProxies) {
      const follower = this.#followers.get(nodeId);
      if (
        follower !== undefined &&
        this.#routes.nodeIds.has(nodeId) &&
        !this.#proxies.has(follower)
      )
        add(follower, this.#startProxy(follower));
    }
    this.#movedProxies.clear();
  }

  #startProxy(follower: Follower): readonly Part[] {
    this.#proxies.add(follower);
    const draining = this.#drains.awaiting(follower.listener.nodeId);
    return [...this.#routes.full(), ...partsOf('drainingTaskIds', draining)];
  }

  #drain(tx: ReadTransaction, task: Task): void {
    if (!mayHaveRequests(tx, task) || isHandingOver(tx, task)) return;
    const isUp = (id: string): boolean => tx.get('node', id)?.status?.state !== NodeState.DOWN;
    this.#drains.begin(task.id, [...this.#routes.nodeIds].filter(isUp), stopGraceMsOf(task.spec));
    this.#options.wake(urgentMs);
  }

  get #batchDelayMs(): Ms {
    return Math.max(urgentMs, Math.min(batchDelayMaxMs, this.#followers.size / agentsPerMs));
  }

  #published(networkId: string): void {
    if (!this.#stops.isUnpublished(networkId)) return;
    const audience = [...(this.#audiences.get(networkId) ?? [])];
    this.#stops.published(
      networkId,
      new Map(audience.map(({ listener, sequence }) => [listener.nodeId, sequence])),
      [...this.#away].filter((nodeId) => this.#index.hasJoined(nodeId, networkId)),
    );
  }

  #follow(follower: Follower, networkId: string): void {
    follower.known.add(networkId);
    const audience = this.#audiences.get(networkId);
    if (audience === undefined) this.#audiences.set(networkId, new Set([follower]));
    else audience.add(follower);
  }

  #unfollow(follower: Follower, networkId: string): void {
    follower.known.delete(networkId);
    const audience = this.#audiences.get(networkId);
    audience?.delete(follower);
    if (audience?.size === 0) this.#audiences.delete(networkId);
  }

  #forget(nodeId: string): void {
    const follower = this.#followers.get(nodeId);
    this.#followers.delete(nodeId);
    this.#moved.delete(nodeId);
    if (follower !== undefined) for (const id of [...follower.known]) this.#unfollow(follower, id);
    if (follower !== undefined) this.#proxies.delete(follower);
    this.#stops.disconnected(nodeId);
  }

  #move(nodeId: string, networkId: string): void {
    if (!this.#followers.has(nodeId)) return;
    const networkIds = this.#moved.get(nodeId);
    if (networkIds === undefined) this.#moved.set(nodeId, new Set([networkId]));
    else networkIds.add(networkId);
    // An assignment may need it.
    this.#options.wake(urgentMs);
  }

  #stopping(tx: ReadTransaction, task: Task): void {
    if (isHandingOver(tx, task)) return;
    this.#stops.defer(
      task.id,
      task.networks.map(({ networkId }) => networkId),
    );
  }

  #send(
    follower: Follower,
    body: ChangeBody,
    flags: { readonly isFull?: boolean; readonly isContinued?: boolean },
  ): void {
    const { isFull = false, isContinued = false } = flags;
    this.#messages.inc();
    const head = { sequence: ++follower.sequence, isFull, isContinued };
    follower.listener.send(networkMessage(head, body));
  }
}

/** A network id that is never published: stops that wait for it end by timeout. */
const neverPublished = '';

const noChanges: ChangeBody = NetworkChanges.create();

function partsOf<L extends keyof ChangeBody>(
  list: L,
  items: readonly ChangeBody[L][number][],
): readonly Part[] {
  if (items.length === 0) return [];
  const writer = new PartWriter();
  for (const item of items) writer.add(list, item);
  return writer.parts;
}
