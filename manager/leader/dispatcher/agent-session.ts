import type { ClusterError, Ms } from '#lib';
import {
  Heartbeat,
  ManagerMessage,
  NodeSpec,
  SessionInfo,
  StatusesAccepted,
  silentPeriodsMax,
} from '#proto';
import type { AgentMessage, Assignments, Node } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { AssignmentSet } from './assignment-set.ts';
import { NumberedHeartbeats } from './leader-proof.ts';
import type { LeaderProof } from './leader-proof.ts';
import type { NetworkFeed } from './network-feed.ts';
import type { SharedInfo } from './shared-info.ts';
import type { StatusSource } from './status-collector.ts';

/** One stream to an agent, independent of its transport. */
export interface SessionLink {
  /** Never blocks. A link whose queue is full closes itself with LIMIT_EXCEEDED. */
  send(message: ManagerMessage): void;
  /** Messages already sent are still delivered. */
  close(error: ClusterError): void;
  /** Whether the agent's kernel acknowledges what was just sent. Never rejects. */
  readonly isAcknowledged?: (() => Promise<boolean>) | undefined;
}

/** Called by the transport; both methods do nothing once the session has ended. */
export interface SessionInput {
  receive(message: AgentMessage): void;
  closed(): void;
}

/** The node that opened a session, authenticated by its certificate. */
export interface SessionPeer {
  readonly nodeId: string;
  /** The remote address, host:port; may be empty. */
  readonly address: string;
}

/** An agent restarts no task within a shorter silence than this. */
const silenceMinMs: Ms = 5_000;

function isSameNode(a: Node | undefined, b: Node): boolean {
  if (a === undefined || a.role !== b.role) return false;
  const bytes = (node: Node): Uint8Array => NodeSpec.encode(node.spec ?? NodeSpec.create());
  return Buffer.compare(bytes(a), bytes(b)) === 0;
}

/** One agent's session: what was sent to it, and what still has to be sent. */
export class AgentSession implements StatusSource {
  readonly id: string;
  readonly nodeId: string;
  readonly address: string;
  readonly dirtyTaskIds = new Set<string>();
  /** `send` as a stable function reference. */
  readonly sender = (message: ManagerMessage): void => this.send(message);
  readonly #link: SessionLink;
  readonly #networks: NetworkFeed;
  readonly #assignments: AssignmentSet;
  #state: 'new' | 'registering' | 'active' | 'closed' = 'new';
  readonly #heartbeats = new NumberedHeartbeats();
  #sentNode: Node | undefined;
  #periodMs: Ms = 0;
  #heard: { readonly atMs: Ms; readonly periodMs: Ms } | undefined;
  #isExpired = false;

  constructor(id: string, peer: SessionPeer, link: SessionLink, networks: NetworkFeed) {
    this.id = id;
    this.nodeId = peer.nodeId;
    this.address = peer.address;
    this.#link = link;
    this.#assignments = new AssignmentSet(peer.nodeId, (task) => networks.asPublished(task));
    this.#networks = networks;
  }

  get isNew(): boolean {
    return this.#state === 'new';
  }

  get isActive(): boolean {
    return this.#state === 'active';
  }

  get isClosed(): boolean {
    return this.#state === 'closed';
  }

  get periodMs(): Ms {
    return this.#periodMs;
  }

  /**
   * Whether nothing was read for so long that the agent has given the session up, as when this process was stalled.
   * Reports that are still unread may be outdated: the node may have restarted a task that they say has failed.
   */
  get isExpired(): boolean {
    return this.#isExpired;
  }

  /** The agent is heard from at this time of the monotonic clock. */
  heard(atMs: Ms): void {
    if (this.#state !== 'active') return;
    const last = this.#heard;
    this.#heard = { atMs, periodMs: this.#periodMs };
    if (last === undefined) return;
    const periodMs = Math.max(last.periodMs, this.#periodMs);
    this.#isExpired ||= atMs - last.atMs > Math.max(silenceMinMs, silentPeriodsMax * periodMs);
  }

  registering(): void {
    if (this.#state === 'new') this.#state = 'registering';
  }

  /** The node is registered: sends the full state. */
  activate(tx: ReadTransaction, node: Node, shared: SharedInfo, periodMs: Ms): void {
    if (this.#state !== 'registering') return;
    this.#state = 'active';
    this.sendInfo(node, shared, periodMs);
    this.dirtyTaskIds.clear();
    this.#networks.open(this);
    this.#sendAll(this.#assignments.full(tx));
  }

  /** Sends the session information; repeated whenever any of it changes. */
  sendInfo(node: Node, shared: SharedInfo, periodMs: Ms): void {
    this.#sentNode = node;
    this.#periodMs = periodMs;
    const session = SessionInfo.create({
      sessionId: this.id,
      node,
      heartbeatPeriodMs: Math.round(periodMs),
      managerAddresses: [...shared.managerAddresses],
      rootCertificatePem: shared.rootCertificatePem,
      registryLogins: [...shared.registryLogins],
      logs: shared.logs,
      floatingAddresses: shared.floatingAddresses,
      renewalSpreadMs: shared.renewalSpreadMs,
    });
    this.send(ManagerMessage.create({ body: { kind: 'session', session } }));
  }

  /** Whether the node changed in a way that affects its agent: spec or role, not status. */
  isChanged(node: Node): boolean {
    return !isSameNode(this.#sentNode, node);
  }

  /** Sends the changes of tasks marked as dirty. */
  flush(tx: ReadTransaction): void {
    if (this.#state !== 'active' || this.dirtyTaskIds.size === 0) return;
    const ids = [...this.dirtyTaskIds];
    this.dirtyTaskIds.clear();
    this.#sendAll(this.#assignments.increments(ids, tx));
  }

  accepted(sequence: number): void {
    const statusesAccepted = StatusesAccepted.create({ sequence });
    this.send(ManagerMessage.create({ body: { kind: 'statusesAccepted', statusesAccepted } }));
  }

  /** Lets an agent detect a broken connection and look for another leader in time. */
  answerHeartbeat(asked: number, proof: LeaderProof): void {
    const sequence = this.#heartbeats.take(asked, proof);
    const nowMs = Math.max(0, Math.round(proof.clock.now()));
    const heartbeat = Heartbeat.create({ nowMs, sequence });
    if (this.#state === 'active')
      this.send(ManagerMessage.create({ body: { kind: 'heartbeat', heartbeat } }));
  }

  /** Whether the agent's kernel answers on this connection; undefined if the link cannot tell. */
  probe(): Promise<boolean> | undefined {
    if (this.#link.isAcknowledged === undefined) return undefined;
    this.send(
      ManagerMessage.create({ body: { kind: 'heartbeat', heartbeat: Heartbeat.create() } }),
    );
    return this.#link.isAcknowledged();
  }

  send(message: ManagerMessage): void {
    if (this.#state !== 'closed') this.#link.send(message);
  }

  /** Ends the session from this side. Idempotent. */
  close(error: ClusterError): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#link.close(error);
  }

  /** The agent has closed the session. */
  ended(): void {
    this.#state = 'closed';
  }

  #sendAll(messages: readonly Assignments[]): void {
    for (const assignments of messages)
      this.send(ManagerMessage.create({ body: { kind: 'assignments', assignments } }));
  }
}
