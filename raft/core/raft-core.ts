import type { ChangeProposal } from './membership-change.ts';
import type { CoreOptions } from './options.ts';
import type { Entry, HardState, MemberId, MembershipChange } from '../types.ts';
import type { Membership, RaftRole, RaftStatus, SnapshotMeta } from '../types.ts';
import type { RaftMessage } from '../message.ts';
import type { Ready, Write } from './ready.ts';
import { advanceCommit, appendOwn, maybeSendTimeoutNow, respond } from './replication.ts';
import { sendAppend, sendAppends, sendCommits } from './replication.ts';
import { advanceReads, sendHeartbeats } from './reads.ts';
import { assert } from '../assert.ts';
import { campaign, checkQuorum, countOwnVote, isPromotable } from './election.ts';
import { excuse, successor } from './election.ts';
import { checkCoreOptions } from './options.ts';
import { CoreState } from './state.ts';
import { decodeMembership } from './membership.ts';
import { followLeader, step } from './step.ts';
import { holdsLease } from './lease.ts';
import { MembershipHistory } from './membership-history.ts';
import { MemoryLog } from './memory-log.ts';
import { proposeChange } from './membership-change.ts';

/** The state of a member as read from its disk. */
export interface Recovered {
  readonly hardState: HardState;
  /** The latest snapshot; index 0 if there is only the bootstrap membership. */
  readonly snapshot: SnapshotMeta;
  /** The position before `entries`; base.index <= snapshot.index. */
  readonly base: { readonly index: number; readonly term: number };
  readonly entries: readonly Entry[];
}

/** Maximum size of a batch to apply. */
const APPLY_BYTES_MAX = 8 << 20;

/**
 * The Raft state machine without I/O or clock: the driver calls methods and then processes `ready()` (Ongaro, "Consensus: bridging
 * theory and practice", 2014; cited as "thesis"). All methods are synchronous and deterministic for a given `random`. After a
 * `RaftAssertionError` the member must stop.
 */
export class RaftCore {
  readonly #state: CoreState;
  #write: Write | null = null;
  #restore: SnapshotMeta | null = null;
  /** A restore is pending as part of the next write. */
  #isRestorePending = false;
  #handedOut: number;
  #applied: number;

  constructor(options: CoreOptions, recovered: Recovered) {
    checkCoreOptions(options);
    const { hardState, snapshot } = recovered;
    const log = new MemoryLog({
      ...recovered,
      commit: Math.min(hardState.commit, lastOf(recovered)),
    });
    const memberships = new MembershipHistory(snapshot.index, snapshot.membership);
    for (const entry of recovered.entries) {
      if (entry.kind === 'membership' && entry.index > snapshot.index) {
        memberships.append(entry.index, decodeMembership(entry.data));
      }
    }
    this.#state = new CoreState(options, log, memberships, hardState);
    this.#handedOut = snapshot.index;
    this.#applied = snapshot.index;
  }

  get id(): MemberId {
    return this.#state.id;
  }

  get role(): RaftRole {
    return this.#state.role;
  }

  get term(): number {
    return this.#state.term;
  }

  get leaderId(): MemberId {
    return this.#state.leaderId;
  }

  get hardState(): HardState {
    const { term, vote, log } = this.#state;
    return { term, vote, commit: Math.min(log.commit, log.stable) };
  }

  /** The hard state as of the last acknowledged write. */
  get persisted(): HardState {
    return this.#state.persisted;
  }

  /** Read-only view of the log, for the driver and tests. */
  get log(): Pick<
    MemoryLog,
    | 'first'
    | 'last'
    | 'lastTerm'
    | 'commit'
    | 'stable'
    | 'snapshot'
    | 'bytes'
    | 'termOf'
    | 'slice'
    | 'suffixStart'
  > {
    return this.#state.log;
  }

  get membership(): Membership {
    return this.#state.memberships.current;
  }

  /** The membership in effect at a committed `index`. */
  membershipAt(index: number): Membership {
    return this.#state.memberships.at(index);
  }

  /** Whether this is a leader that accepts proposals: the limits are not reached, and no leadership transfer is in progress. */
  get canPropose(): boolean {
    const { role, transferTo, uncommittedBytes, options } = this.#state;
    return role === 'leader' && transferTo === 0 && uncommittedBytes < options.uncommittedBytesMax;
  }

  /**
   * Index of the entry that ends the joint change at `index`; 0 if it is not in the log yet, or `index` is not a joint change.
   */
  leavingIndex(index: number): number {
    const { memberships } = this.#state;
    const isJointThere = memberships.at(index).outgoing !== undefined;
    return isJointThere && !memberships.isJoint ? memberships.currentIndex : 0;
  }

  /**
   * Sets the current time (monotonic milliseconds). With `leaseMs`, call this before each tick, message and read, with the time
   * just read from the clock; without leases it is not needed.
   */
  setClock(nowMs: number): void {
    this.#state.clockMs = Math.max(this.#state.clockMs, nowMs);
  }

  /** Called for every tick. */
  tick(): void {
    const state = this.#state;
    state.now++;
    if (state.role !== 'leader') {
      const isDue = state.now - state.electionStart >= state.electionTimeout;
      if (isDue && state.now >= state.patientUntil && isPromotable(state)) campaign(state);
      return;
    }
    checkQuorum(state);
    if (state.transferTo !== 0 && state.now >= state.transferUntil) state.transferTo = 0;
    if (state.role === 'leader' && state.now - state.heartbeatAt >= state.options.heartbeatTicks) {
      sendHeartbeats(state);
    }
  }

  step(message: RaftMessage): void {
    step(this.#state, message);
  }

  /** Starts an election with a pre-vote. No effect on leaders and non-voters. */
  campaign(): void {
    campaign(this.#state);
  }

  /** Leader: appends data entries and returns the index of the first. Requires `canPropose`. */
  propose(data: readonly Uint8Array[]): number {
    const first = this.#state.log.last + 1;
    const proposals = data.map((bytes) => ({ kind: 'data', data: bytes }) as const);
    appendOwn(this.#state, proposals);
    sendAppends(this.#state);
    return first;
  }

  /** Leader: whether a leadership transfer is in progress. */
  get isTransferring(): boolean {
    return this.#state.transferTo !== 0;
  }

  /** The last index that the driver has reported as applied. */
  get appliedIndex(): number {
    return this.#applied;
  }

  get isWriting(): boolean {
    return this.#write !== null;
  }

  proposeChange(change: MembershipChange): ChangeProposal {
    if (this.#state.transferTo !== 0) return { kind: 'rejected', reason: 'not-leader' };
    return proposeChange(this.#state, change);
  }

  /**
   * Leader: requests a linearizable read. `token` is returned in `Ready.reads`: immediately with a valid lease, never
   * if leadership is lost first. Returns false if this member is not the leader.
   */
  read(token: number): boolean {
    const state = this.#state;
    if (state.role !== 'leader') return false;
    if (holdsLease(state)) state.reads.answer(token, state.log.commit);
    else state.reads.add(token);
    advanceReads(state);
    return true;
  }

  /** Leader: transfers leadership to a voter; aborted after an election timeout (thesis §3.10). */
  transfer(to: MemberId): boolean {
    const state = this.#state;
    const progress = state.progress.get(to);
    const isVoter = state.memberships.voterSets[0]?.includes(to) === true;
    if (state.role !== 'leader' || progress === undefined || !isVoter) return false;
    state.transferTo = to;
    state.transferUntil = state.now + state.options.electionTicks;
    sendAppend(state, progress, true);
    maybeSendTimeoutNow(state, progress);
    return true;
  }

  /**
   * Leader: the best successor, i.e. the most up-to-date active voter that is fit. 0 if there is none, or if those that are fit
   * have no majority.
   */
  successor(isFit: (id: MemberId) => boolean): MemberId {
    return successor(this.#state, isFit);
  }

  /** Leader: up to which index each other member has stored the log. */
  get peers(): ReadonlyMap<MemberId, { readonly match: number }> {
    return this.#state.progress;
  }

  /** Reports that a silent member is slow, not lost. For an election timeout, its silence causes no election. */
  excuse(id: MemberId): void {
    excuse(this.#state, id);
  }

  /** Leader: reports whether the peer has stored a snapshot that was requested by `Ready.messages`. */
  reportSnapshot(peer: MemberId, isStored: boolean): void {
    const state = this.#state;
    const progress = state.progress.get(peer);
    if (state.role !== 'leader' || progress === undefined) return;
    progress.snapshotDone(isStored);
    if (isStored) sendAppend(state, progress, true);
  }

  /**
   * Installs a snapshot from the leader that the driver has made durable. `restored`: it replaces the log with the next `Ready`.
   * `known`: its entries are already committed here. `stale`: the sender is no longer the leader.
   */
  installSnapshot(header: RaftMessage, meta: SnapshotMeta): 'restored' | 'known' | 'stale' {
    const state = this.#state;
    step(state, header);
    if (header.term < state.term) return 'stale';
    followLeader(state, header);
    const isKnown = meta.index <= state.log.commit;
    if (isKnown || state.log.termOf(meta.index) === meta.term) {
      state.log.commitTo(meta.index);
      respond(state, header.from, state.log.commit);
      return 'known';
    }
    state.log.restore(meta);
    state.memberships.restore(meta.index, meta.membership);
    this.#restore = meta;
    this.#isRestorePending = true;
    respond(state, header.from, meta.index);
    return 'restored';
  }

  /** Reports a durable snapshot of this member: entries before `keepFrom` can be removed. */
  compact(meta: SnapshotMeta, keepFrom: number): void {
    this.#state.log.compact(meta, keepFrom);
    this.#state.memberships.compact(this.#state.log.snapshot.index);
  }

  /**
   * Returns the pending work. If followers have not received the commit index with an append or heartbeat, they are sent a
   * separate message; the driver can delay that by a lower `commitToSend`.
   */
  ready(commitToSend = Infinity): Ready {
    const state = this.#state;
    if (state.role === 'leader') {
      advanceReads(state);
      sendCommits(state, commitToSend);
    }
    const write = this.#nextWrite();
    let messages = state.outbox;
    state.outbox = [];
    if (this.#write === null && state.deferred.length > 0) {
      messages = messages.concat(state.deferred);
      state.deferred = [];
    }
    const restore = this.#isRestorePending ? null : this.#restore;
    if (restore !== null) {
      this.#restore = null;
      this.#handedOut = restore.index;
    }
    return {
      write,
      messages,
      restore,
      committed: this.#nextCommitted(),
      reads: state.reads.take(),
    };
  }

  /** Reports that the write of the last `Ready` is durable. */
  advance(write: Write): void {
    assert(write === this.#write, 'writes are acknowledged one by one');
    const { log } = this.#state;
    this.#write = null;
    this.#state.persisted = write.hardState;
    const last = write.entries.at(-1);
    if (last !== undefined) log.stableTo(last.index, last.term);
    countOwnVote(this.#state);
    advanceCommit(this.#state);
  }

  /** Reports that entries up to `index` are applied. */
  applied(index: number): void {
    this.#applied = Math.max(this.#applied, index);
  }

  status(): RaftStatus {
    const state = this.#state;
    return {
      id: state.id,
      role: state.role,
      term: state.term,
      leaderId: state.leaderId,
      commitIndex: state.log.commit,
      appliedIndex: this.#applied,
      lastIndex: state.log.last,
      firstIndex: state.log.first,
      membership: state.memberships.current,
      progress: [...state.progress.values()]
        .map(({ id, match, next, state: kind, hasAnswered }) => ({
          id,
          match,
          next,
          state: kind,
          recentlyActive: state.isActive(id),
          hasAnswered,
        }))
        .sort((a, b) => a.id - b.id),
    };
  }

  #nextWrite(): Write | null {
    if (this.#write !== null) return null;
    const { log, persisted, term, vote } = this.#state;
    const isHardStateNew = term !== persisted.term || vote !== persisted.vote;
    if (!isHardStateNew && log.stable === log.last && !this.#isRestorePending) return null;
    this.#write = {
      hardState: this.hardState,
      snapshot: this.#isRestorePending ? this.#restore : null,
      entries: log.slice(log.stable + 1, log.last, Infinity),
      messages: this.#state.deferred,
    };
    this.#state.deferred = [];
    this.#isRestorePending = false;
    return this.#write;
  }

  #nextCommitted(): readonly Entry[] {
    const { log, options } = this.#state;
    const to = log.commit;
    const isBusy = this.#handedOut !== this.#applied || this.#restore !== null;
    if (isBusy || to <= this.#applied) return [];
    const from = this.#applied + 1;
    const committed = log.slice(from, to, APPLY_BYTES_MAX, options.applyBatchMax);
    this.#handedOut = committed.at(-1)?.index ?? this.#handedOut;
    return committed;
  }
}

function lastOf(recovered: Recovered): number {
  return recovered.entries.at(-1)?.index ?? recovered.base.index;
}
