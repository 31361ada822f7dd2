import { Wakeup, hasCode, messageOf } from '#lib';
import type { Clock, Logger, Ms, Timer } from '#lib';
import { ManagerStatus, NodeRole } from '#proto';
import type { Node } from '#proto';
import type { MemberId } from 'raft-ts';
import type {
  Commit,
  ReadTransaction,
  Store,
  Subscription,
  WriteTransaction,
} from '../store/types.ts';
import type { MemberStatus } from './replication-status.ts';
import type { Membership } from './membership.ts';
import type { Replication } from './replication.ts';

/** Interval between passes while a learner is catching up or a member is to be removed. */
const retryMs: Ms = 250;

export interface RoleManagerOptions {
  readonly store: Store;
  readonly replicator: Replication;
  readonly membership: Membership;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Reconciles Raft members with the roles of nodes; runs on the leader. Owns node.manager_status,
 * and node.role of a demoted node. A learner that has caught up becomes a voter; a member whose
 * node is to be a worker, or was removed, is removed; the node's role follows afterwards.
 */
export class RoleManager {
  readonly #options: RoleManagerOptions;
  readonly #wakeup = new Wakeup();
  readonly #stopping = new AbortController();
  /** Nodes changed since the last pass; undefined: check all. */
  #changed: Set<string> | undefined;
  #subscriptions: readonly Subscription[] = [];
  #timer: Timer | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(options: RoleManagerOptions) {
    this.#options = options;
  }

  start(): void {
    const { store, replicator } = this.#options;
    this.#subscriptions = [
      replicator.onChange(() => {
        this.#changed = undefined;
        this.#wakeup.trigger();
      }),
      store.watch((commit) => this.#onCommit(commit), {
        only: { kind: 'table', table: 'node' },
        name: 'role manager',
      }),
    ];
    this.#wakeup.trigger();
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#timer?.cancel();
    for (const subscription of this.#subscriptions) subscription.cancel();
    await this.#running;
  }

  #onCommit({ events }: Commit): void {
    for (const { object } of events) this.#changed?.add(object.id);
    this.#wakeup.trigger();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      try {
        await this.#wakeup.wait(signal);
        const isDone = await this.#reconcile();
        if (!isDone) this.#later();
      } catch (error) {
        if (signal.aborted) return;
        this.#changed = undefined;
        const isExpected = hasCode(error, 'NOT_LEADER') || hasCode(error, 'QUORUM_AT_RISK');
        const fields = { reason: messageOf(error) };
        if (isExpected) this.#options.log.debug('role reconciliation postponed', fields);
        else this.#options.log.warn('role reconciliation failed', fields);
        this.#later();
      }
    }
  }

  #later(): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(retryMs, () => this.#wakeup.trigger());
  }

  /** One pass; returns true if nothing is left to do. */
  async #reconcile(): Promise<boolean> {
    const { store, replicator, membership } = this.#options;
    let isDone = true;
    // Learners are promoted before other members are removed, to keep the fault tolerance.
    const members = replicator
      .status()
      .members.toSorted((a, b) => Number(a.isVoter) - Number(b.isVoter));
    for (const member of members) {
      const node = store.view((tx) => tx.get('node', member.nodeId));
      if (node === undefined || node.spec?.role === NodeRole.WORKER) {
        isDone = (await this.#removeMember(member)) && isDone;
      } else if (!member.isVoter) {
        isDone = (await membership.promote(member.raftId)) && isDone;
      }
    }
    // A member replaced by a newer one of the same node must not count as removed.
    await membership.exclusively(() => this.#reconcileNodes());
    return isDone;
  }

  async #removeMember(member: MemberStatus): Promise<boolean> {
    const { store, replicator, membership, clock, log } = this.#options;
    if (member.raftId !== replicator.status().raftId) {
      await this.#markMember(member);
      await membership.remove(member.raftId, false);
      // Even if it was promoted again in the meantime: the node must learn that its member was removed.
      await store.update((tx) => {
        const node = tx.get('node', member.nodeId);
        if (node === undefined) return;
        tx.update('node', demotedNode(node, clock.now()));
      });
      log.info('manager removed', { ...member });
      return true;
    }
    // The next leader removes this member.
    await membership.handOver();
    return false;
  }

  /**
   * Records the member on its node before removing it: if this leader fails in between, the next one
   * can tell a node whose member was removed from one that has not joined yet.
   */
  async #markMember({ nodeId, raftId, address }: MemberStatus): Promise<void> {
    const isMarked = (node: Node | undefined): boolean =>
      node === undefined || node.managerStatus?.raftId === raftId;
    const { store } = this.#options;
    if (isMarked(store.view((tx) => tx.get('node', nodeId)))) return;
    await store.update((tx) => {
      const node = tx.get('node', nodeId);
      if (node === undefined || isMarked(node)) return;
      tx.update('node', { ...node, managerStatus: ManagerStatus.create({ raftId, address }) });
    });
  }

  /**
   * Checks the changed nodes, and all nodes if members have changed: a large cluster has thousands
   * of nodes but only a few managers.
   */
  async #reconcileNodes(): Promise<void> {
    const { store, replicator, clock } = this.#options;
    const nowMs = clock.now();
    const members = new Map(replicator.status().members.map((one) => [one.nodeId, one]));
    const changed = this.#changed;
    this.#changed = new Set();
    const wrong = store.view((tx) => {
      const nodes = changed === undefined ? tx.list('node') : nodesOf(tx, changed);
      return [...nodes].filter(
        (node) => reconciledNode(node, members.get(node.id), nowMs) !== node,
      );
    });
    if (wrong.length === 0) return;
    await store.batch(
      wrong.map((node) => node.id),
      (tx, id) => reconcileNode(tx, id, members, nowMs),
    );
  }
}

function* nodesOf(tx: ReadTransaction, ids: ReadonlySet<string>): Generator<Node> {
  for (const id of ids) {
    const node = tx.get('node', id);
    if (node !== undefined) yield node;
  }
}

function reconcileNode(
  tx: WriteTransaction,
  id: string,
  members: ReadonlyMap<string, MemberStatus>,
  nowMs: Ms,
): void {
  const node = tx.get('node', id);
  if (node === undefined) return;
  const next = reconciledNode(node, members.get(id), nowMs);
  if (next !== node) tx.update('node', next);
}

/** The node after its demotion, which makes it delete its log. */
function demotedNode(node: Node, nowMs: Ms): Node {
  return { ...node, role: NodeRole.WORKER, managerStatus: undefined, demotedAtMs: nowMs };
}

/**
 * The node with its role and status matching its Raft member; the same object if nothing changes.
 */
function reconciledNode(node: Node, member: MemberStatus | undefined, nowMs: Ms): Node {
  const { managerStatus } = node;
  if (member === undefined) {
    // Even if it is to be a manager again: the node must learn that its member was removed.
    if (managerStatus !== undefined) return demotedNode(node, nowMs);
    const isToBeManager = node.spec?.role === NodeRole.MANAGER;
    return isToBeManager || node.role === NodeRole.WORKER ? node : demotedNode(node, nowMs);
  }
  const isSame =
    managerStatus?.raftId === member.raftId && managerStatus.address === member.address;
  if (isSame) return node;
  const { raftId, address } = member;
  return { ...node, managerStatus: ManagerStatus.create({ raftId, address }) };
}

/** Members whose nodes are to be workers; they do not count for the quorum. */
export function leavingMembers(
  store: Store,
  members: readonly MemberStatus[],
): ReadonlySet<MemberId> {
  return store.view((tx) => {
    const leaving = members.filter(
      (member) => tx.get('node', member.nodeId)?.spec?.role !== NodeRole.MANAGER,
    );
    return new Set(leaving.map((member) => member.raftId));
  });
}
