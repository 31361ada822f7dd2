import { CoalescingTimer, ClusterError, KeyedWorkQueue, hasCode, newId } from '#lib';
import type { Clock, Counter, Gauge, Logger, Metrics, Ms, Random } from '#lib';
import { NodeState } from '#proto';
import type { AgentHello, AgentMessage, Node, NodeDescription } from '#proto';
import type { ImageIndex } from '#scheduler';
import { concernsAddresses } from '../../ingress/addresses/index.ts';
import type { ReportedImages } from '../../images/index.ts';
import type { Demand } from '../../ingress/demand.ts';
import type { Commit, Store, StoreEvent, Subscription } from '../../store/types.ts';
import type { AgentRequestRouter } from '../../base/agent-requests/index.ts';
import { requireMember } from '../../base/objects/refs.ts';
import { AgentSession } from './agent-session.ts';
import type { SessionInput, SessionLink, SessionPeer } from './agent-session.ts';
import { SharedInfo } from './shared-info.ts';
import { LeaderProof } from './leader-proof.ts';
import { Liveness } from './liveness.ts';
import { NetworkFeed } from './network-feed.ts';
import { RegistrationLimit, addressOf, describe, lostLeadership } from './registration.ts';
import { liveNodeIds, registrationFailed, register, removedNode } from './registration.ts';
import { registrationMs, setSlow, setState } from './registration.ts';
import { StatusCollector } from './status-collector.ts';
import { batchFault } from './task-report.ts';
import { coalesceMs, inTurns, notifiedPerTurn } from './turns.ts';

export interface DispatcherOptions {
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** This manager's node: agents get its address first. */
  readonly nodeId: string;
  readonly work: AgentRequestRouter;
  readonly images: ImageIndex;
  readonly reportedImages?: ReportedImages;
  readonly demand?: Demand;
  /** Whether the kernel at a node's address answers. Never rejects. Default: no. */
  readonly probeHost?: (address: string) => Promise<boolean>;
}

/** Minimum time a new leader gives every node to connect. */
const newLeaderGraceMinMs: Ms = 5000;
/** A session without a hello message within this time is closed. */
const helloDeadlineMs: Ms = 5000;

export interface DispatcherMetrics {
  readonly sessions: Gauge;
  readonly heartbeats: Counter;
  /** By reason. */
  readonly refused: Counter;
  readonly slow: Counter;
}

export function dispatcherMetrics(metrics: Metrics): DispatcherMetrics {
  return {
    sessions: metrics.gauge('tessera_dispatcher_sessions', 'Agents registered with this manager.'),
    heartbeats: metrics.counter(
      'tessera_dispatcher_heartbeats_total',
      'Heartbeats received from agents.',
    ),
    refused: metrics.counter(
      'tessera_dispatcher_refused_total',
      'Agent reports, registrations and calls that were rejected.',
      ['reason'],
    ),
    slow: metrics.counter(
      'tessera_dispatcher_slow_nodes_total',
      'Times that a silent node got more time because its host answered.',
    ),
  };
}

/**
 * The leader's side of all agent sessions: tracks nodes (node.description, node.status), sends assignments, and writes
 * reported task statuses (from ACCEPTED on). Runs between `start` and `stop`, on the leader only.
 */
export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #log: Logger;
  readonly #metrics: DispatcherMetrics;
  readonly #sessions = new Map<string, AgentSession>();
  readonly #shared: SharedInfo;
  readonly #networks: NetworkFeed;
  /** Sessions with task changes that have not been sent. */
  readonly #dirty = new Set<AgentSession>();
  readonly #flush: CoalescingTimer;
  /** Sessions waiting for their turn; each then sends all changes so far. */
  readonly #sending: KeyedWorkQueue<AgentSession, undefined>;
  readonly #proof: LeaderProof;
  #liveness: Liveness;
  #limit: RegistrationLimit;
  #statuses: StatusCollector | undefined;
  #subscription: Subscription | undefined;
  /** The agent is about to restart: its node is not marked DOWN in the meantime. */
  readonly expectRestart = (nodeId: string): void => this.#liveness.excuse(nodeId);

  constructor(options: DispatcherOptions) {
    this.#options = options;
    this.#log = options.log.child({ module: 'dispatcher' });
    this.#liveness = new Liveness({
      clock: options.clock,
      probe: (nodeId) => this.#probe(nodeId),
      onSlow: (nodeId, isSlow) => this.#markSlow(nodeId, isSlow),
      onExpired: (nodeId, isHostUp) => this.#expired(nodeId, isHostUp),
    });
    this.#limit = new RegistrationLimit(options.clock);
    this.#proof = new LeaderProof(options.clock, () => options.store.readBarrier());
    this.#shared = new SharedInfo(options.nodeId);
    this.#metrics = dispatcherMetrics(options.metrics);
    this.#flush = new CoalescingTimer(options.clock, () => this.#sendChanges());
    this.#sending = new KeyedWorkQueue(options.clock, notifiedPerTurn, (session) =>
      options.store.view((tx) => session.flush(tx)),
    );
    this.#networks = new NetworkFeed({
      ...options,
      wake: (delayMs) => this.#flush.fireWithin(delayMs),
      release: (taskId) => this.#released(taskId),
    });
  }

  get isRunning(): boolean {
    return this.#statuses !== undefined;
  }

  /** This manager is the leader now: waits for all agents to register again. */
  async start(): Promise<void> {
    if (this.isRunning) return;
    const { store } = this.#options;
    this.#statuses = new StatusCollector({ ...this.#options, log: this.#log });
    this.#subscription = store.watch((commit) => this.#onCommit(commit), { name: 'dispatcher' });
    this.#networks.start(store);
    const silent = store.view((tx) => {
      this.#shared.read(tx, 0);
      return liveNodeIds(tx);
    });
    this.#networks.expect(silent);
    this.#options.reportedImages?.restart(silent, this.#options.clock.monotonic());
    // Nodes that were up under the previous leader get some time to register.
    const graceMs = Math.max(2 * this.#shared.graceMs, newLeaderGraceMinMs);
    for (const nodeId of silent) this.#liveness.watch(nodeId, graceMs);
    // A node that registers in the meantime stays READY.
    await store
      .batch(silent, (tx, nodeId) => {
        if (this.#sessions.has(nodeId)) return;
        if (tx.get('node', nodeId)?.status?.state !== NodeState.READY) return;
        const message = 'no heartbeat since the leader was elected';
        setState(tx, nodeId, NodeState.UNKNOWN, message, this.#options.clock.now());
      })
      .catch((error: unknown) => this.#log.warn('marking nodes unknown failed', { err: error }));
  }

  /** This manager lost leadership: closes all sessions. */
  stop(): Promise<void> {
    this.#statuses?.stop();
    this.#statuses = undefined;
    this.#subscription?.cancel();
    this.#flush.cancel();
    this.#networks.stop();
    this.#liveness.clear();
    this.#dirty.clear();
    this.#sending.clear();
    this.#options.work.stop();
    this.#options.demand?.clear();
    for (const session of this.#sessions.values()) session.close(lostLeadership());
    this.#sessions.clear();
    this.#metrics.sessions.set(0);
    return Promise.resolve();
  }

  /** NOT_LEADER unless this manager is the leader. */
  openSession(peer: SessionPeer, link: SessionLink): SessionInput {
    if (!this.isRunning) throw lostLeadership();
    const session = new AgentSession(newId(this.#options.random), peer, link, this.#networks);
    const timer = this.#options.clock.after(helloDeadlineMs, () => {
      if (session.isNew)
        session.close(
          new ClusterError('DEADLINE_EXCEEDED', 'the agent did not send a hello in time'),
        );
    });
    return {
      receive: (message) => this.#receive(session, message),
      closed: () => {
        timer.cancel();
        this.#closed(session);
      },
    };
  }

  #receive(session: AgentSession, { body }: AgentMessage): void {
    if (session.isClosed || !this.isRunning) return;
    if (this.#sessions.get(session.nodeId) === session) {
      const heartbeat = body?.kind === 'heartbeat' ? body.heartbeat : undefined;
      this.#liveness.seen(session.nodeId, heartbeat?.sentAtMs);
      if (heartbeat?.isLast === true) this.#liveness.stopped(session.nodeId);
    }
    session.heard(this.#options.clock.monotonic());
    if (body?.kind === 'hello') {
      if (session.isNew) this.#hello(session, body.hello);
      return;
    }
    if (session.isNew) {
      this.#refuse(session, 'no_hello', 'INVALID_ARGUMENT', 'the first message must be a hello');
      return;
    }
    switch (body?.kind) {
      case 'heartbeat':
        this.#metrics.heartbeats.inc();
        session.answerHeartbeat(body.heartbeat.sequence, this.#proof);
        break;
      case 'statuses': {
        const fault = batchFault(body.statuses);
        if (fault !== undefined) this.#refuse(session, 'too_large', 'INVALID_ARGUMENT', fault);
        else if (session.isExpired)
          this.#refuse(session, 'expired', 'UNAVAILABLE', 'the session was silent for too long');
        else this.#statuses?.add(session, body.statuses);
        break;
      }
      case 'description':
        void this.#describe(session, body.description);
        break;
      case 'networksApplied':
        this.#networks.applied(session, body.networksApplied.sequence);
        break;
      case 'tasksDrained':
        this.#networks.drained(session, body.tasksDrained.taskIds);
        break;
      case 'proxyDemand':
        this.#options.demand?.take(session.nodeId, body.proxyDemand);
        break;
      case 'images':
        this.#options.images.set(session.nodeId, body.images.images);
        this.#options.reportedImages?.set(session.nodeId, body.images);
        break;
      case 'logReport':
        this.#options.work.logs.set(session.nodeId, body.logReport);
        break;
      case 'goodbye':
        this.#goodbye(session);
        break;
      case 'restarting':
        this.expectRestart(session.nodeId);
    }
  }

  #refuse(
    session: AgentSession,
    reason: string,
    code: 'INVALID_ARGUMENT' | 'PERMISSION_DENIED' | 'UNAVAILABLE',
    text: string,
  ): void {
    this.#metrics.refused.inc({ reason });
    this.#log.warn('agent refused', { nodeId: session.nodeId, reason });
    session.close(new ClusterError(code, text));
    this.#drop(session);
  }

  #hello(session: AgentSession, hello: AgentHello): void {
    const { nodeId } = session;
    session.registering();
    try {
      this.#options.store.view((tx) => requireMember(tx, nodeId));
      this.#limit.require(nodeId);
    } catch (error) {
      const reason = hasCode(error, 'PERMISSION_DENIED') ? 'unknown_node' : 'too_often';
      this.#failed(session, error, reason);
      return;
    }
    const earlier = this.#sessions.get(nodeId);
    this.#sessions.set(nodeId, session);
    this.#metrics.sessions.set(this.#sessions.size);
    if (earlier !== undefined) {
      earlier.close(new ClusterError('CANCELLED', 'the node has opened a newer session'));
      this.#detach(earlier);
      this.#options.demand?.forgetNode(nodeId);
    }
    this.#liveness.watch(nodeId, Math.max(this.#shared.graceMs, registrationMs));
    void this.#register(session, hello);
  }

  async #register(session: AgentSession, hello: AgentHello): Promise<void> {
    const { store, clock, random, reportedImages } = this.#options;
    const { nodeId } = session;
    const address = addressOf(hello, session.address);
    try {
      await store.update((tx) => register(tx, nodeId, hello, address, clock.now()));
      await this.#networks.ready;
      if (!this.isRunning || this.#sessions.get(nodeId) !== session) return;
      if (this.#shared.adjustPeriod(this.#sessions.size)) this.#sendInfoToAll();
      store.view((tx) => {
        const node = requireMember(tx, nodeId);
        session.activate(tx, node, this.#shared, this.#shared.jitteredPeriodMs(random));
      });
      session.heard(clock.monotonic());
      this.#liveness.setGrace(nodeId, this.#shared.graceMs);
      this.#options.work.logs.set(nodeId, hello.logReport);
      this.#options.work.nodeConnected(nodeId, session.sender, hello.streamKinds);
      reportedImages?.await(nodeId, clock.monotonic());
      this.#log.info('agent registered', { nodeId, sessionId: session.id, address });
    } catch (error) {
      this.#failed(session, error, 'not_registered');
    }
  }

  #failed(session: AgentSession, error: unknown, reason: string): void {
    this.#metrics.refused.inc({ reason });
    this.#log.warn('agent registration failed', { nodeId: session.nodeId, reason, err: error });
    session.close(error instanceof ClusterError ? error : registrationFailed());
    this.#drop(session);
  }

  async #describe(session: AgentSession, description: NodeDescription): Promise<void> {
    try {
      // Each one is a write, so they are limited like registrations.
      this.#limit.require(session.nodeId);
      await this.#options.store.update((tx) => describe(tx, session.nodeId, description));
    } catch (error) {
      this.#log.warn('writing node description failed', { nodeId: session.nodeId, err: error });
    }
  }

  #goodbye(session: AgentSession): void {
    const { nodeId } = session;
    this.#log.info('agent left', { nodeId });
    session.close(new ClusterError('CANCELLED', 'the node has left'));
    this.#drop(session);
    this.#liveness.forget(nodeId);
    this.#markDown(nodeId, 'left the cluster');
  }

  /** The stream has ended; the node may reconnect within its grace period. */
  #closed(session: AgentSession): void {
    session.ended();
    this.#drop(session);
  }

  #drop(session: AgentSession): void {
    this.#detach(session);
    if (this.#sessions.get(session.nodeId) !== session) return;
    this.#sessions.delete(session.nodeId);
    this.#options.demand?.forgetNode(session.nodeId);
    this.#metrics.sessions.set(this.#sessions.size);
  }

  #detach(session: AgentSession): void {
    this.#dirty.delete(session);
    this.#sending.delete(session);
    this.#networks.close(session);
    this.#statuses?.forget(session);
    this.#options.work.nodeDisconnected(session.nodeId, session.sender);
  }

  async #probe(nodeId: string): Promise<boolean> {
    const { store, probeHost } = this.#options;
    const session = this.#sessions.get(nodeId);
    const answer = session?.probe();
    // An agent that has given its session up may be opening another one.
    if (answer !== undefined && ((await answer) || session?.isClosed === false)) return answer;
    const address = store.view((tx) => tx.get('node', nodeId))?.status?.address ?? '';
    return (await probeHost?.(address)) ?? false;
  }

  #markSlow(nodeId: string, isSlow: boolean): void {
    if (isSlow) this.#metrics.slow.inc();
    this.#log.info(isSlow ? 'node is silent, but its host answers' : 'node responds again', {
      nodeId,
    });
    this.#options.store
      .update((tx) => setSlow(tx, nodeId, isSlow))
      .catch((error: unknown) =>
        this.#log.warn('marking node slow failed', { nodeId, err: error }),
      );
  }

  #expired(nodeId: string, isHostUp: boolean): void {
    const session = this.#sessions.get(nodeId);
    this.#log.warn('node heartbeat missed', { nodeId, hasStream: session !== undefined, isHostUp });
    if (session !== undefined) {
      session.close(new ClusterError('DEADLINE_EXCEEDED', 'no heartbeat within the grace period'));
      this.#drop(session);
    }
    this.#markDown(nodeId, `heartbeat failure${isHostUp ? ', although its host answers' : ''}`);
  }

  #markDown(nodeId: string, message: string): void {
    const { store, clock, work } = this.#options;
    work.nodeLost(nodeId);
    this.#networks.giveUp(nodeId);
    const write = store.update((tx) => {
      // The node has reconnected in the meantime.
      if (this.#sessions.has(nodeId)) return;
      if (setState(tx, nodeId, NodeState.DOWN, message, clock.now()))
        this.#log.info('node is down', { nodeId, reason: message });
    });
    write.catch((error: unknown) => {
      this.#log.warn('marking node down failed, retrying', { nodeId, err: error });
      if (!this.isRunning || this.#sessions.has(nodeId)) return;
      this.#liveness.watch(nodeId, this.#shared.periodMs);
      this.#liveness.stopped(nodeId);
    });
  }

  #onCommit({ events }: Commit): void {
    this.#options.store.view((tx) => this.#networks.take(tx, events));
    for (const event of events) this.#onEvent(event);
    if (this.#options.store.view((tx) => concernsAddresses(tx, events))) this.#onCluster();
  }

  #onEvent(event: StoreEvent): void {
    switch (event.table) {
      case 'task':
        this.#mark(event.object.nodeId, event.object.id);
        if (event.old !== undefined && event.old.nodeId !== event.object.nodeId)
          this.#mark(event.old.nodeId, event.object.id);
        break;
      case 'node':
        this.#onNode(event.kind, event.object, event.old);
        break;
      case 'service':
        if (event.kind === 'remove' || event.object.spec?.autoscale === undefined)
          this.#options.demand?.forgetService(event.object.id);
        break;
      case 'cluster':
        this.#onCluster();
        break;
      default:
        break;
    }
  }

  #mark(nodeId: string, taskId: string): void {
    const session = nodeId === '' ? undefined : this.#sessions.get(nodeId);
    if (session?.isActive !== true) return;
    session.dirtyTaskIds.add(taskId);
    this.#dirty.add(session);
    this.#flush.fireWithin(coalesceMs);
  }

  /** The task's stop or start may now be sent to its agent. */
  #released(taskId: string): void {
    const task = this.#options.store.view((tx) => tx.get('task', taskId));
    if (task !== undefined) this.#mark(task.nodeId, taskId);
  }

  #sendChanges(): void {
    this.#networks.flush();
    const dirty = [...this.#dirty];
    this.#dirty.clear();
    for (const session of dirty) this.#sending.add(session, undefined);
  }

  #onNode(kind: StoreEvent['kind'], node: Node, old: Node | undefined): void {
    const session = this.#sessions.get(node.id);
    if (kind === 'remove') {
      this.#liveness.forget(node.id);
      this.#limit.forget(node.id);
      if (session !== undefined) {
        session.close(removedNode(node.id));
        this.#drop(session);
      }
      this.#networks.giveUp(node.id);
      this.#options.work.nodeLost(node.id);
      this.#options.reportedImages?.remove(node.id);
    } else if (session?.isActive === true && session.isChanged(node))
      session.sendInfo(node, this.#shared, session.periodMs);
    if (node.managerStatus?.address !== old?.managerStatus?.address || kind === 'remove')
      this.#onCluster();
  }

  /** Information that is sent to all agents may have changed. */
  #onCluster(): void {
    const isChanged = this.#options.store.view((tx) => this.#shared.read(tx, this.#sessions.size));
    if (isChanged) this.#sendInfoToAll();
  }

  #sendInfoToAll(): void {
    const { store, random, clock } = this.#options;
    inTurns(clock, [...this.#sessions.values()], (session) => {
      const node = store.view((tx) => tx.get('node', session.nodeId));
      if (!session.isActive || node === undefined) return;
      session.sendInfo(node, this.#shared, this.#shared.jitteredPeriodMs(random));
      this.#liveness.setGrace(session.nodeId, this.#shared.graceMs);
    });
  }
}
