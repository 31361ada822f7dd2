import type { CoreOptions } from './options.ts';
import type { HardState, MemberId, RaftRole } from '../types.ts';
import type { MemoryLog } from './memory-log.ts';
import type { MembershipHistory } from './membership-history.ts';
import type { RaftMessage } from '../message.ts';
import { HeartbeatRounds } from './heartbeat-rounds.ts';
import { Progress } from './progress.ts';
import { ReadQueue } from './read-queue.ts';

type Distributed<T> = T extends unknown ? Omit<T, 'from' | 'term'> : never;
/** A message without the common fields `from` and `term`. */
export type Outgoing = Distributed<RaftMessage>;

/** Responses waiting for the disk; beyond that the oldest is dropped, as a network may do. */
const DEFERRED_MAX = 4096;

/**
 * The state of a member. The protocol rules are in roles.ts (role, term, vote), election.ts, replication.ts, reads.ts and
 * membership-change.ts.
 */
export class CoreState {
  readonly id: MemberId;
  readonly options: CoreOptions;
  readonly log: MemoryLog;
  readonly memberships: MembershipHistory;
  readonly reads = new ReadQueue();
  /** Leader with leases only. */
  readonly rounds = new HeartbeatRounds();

  term: number;
  vote: MemberId;
  role: RaftRole = 'follower';
  leaderId: MemberId = 0;

  /** Ticks since the start. */
  now = 0;
  /** The last time from the driver; only with leases. */
  clockMs = 0;
  /** With leases: this member refuses votes before this tick, except during a leadership transfer. */
  boundUntil = 0;
  /** Followers: tick of the last message from the leader. Candidates: start of the election. */
  electionStart = 0;
  /** Randomized for each election. */
  electionTimeout: number;
  heartbeatAt = 0;
  /** Followers: no election before this tick, because the leader is only slow. */
  patientUntil = 0;

  /** Votes in the current election; candidates only. */
  readonly votes = new Map<MemberId, boolean>();
  /** Progress of all other members; leader only. */
  readonly progress = new Map<MemberId, Progress>();
  /** Leader only: target of a leadership transfer (0 = none), and its deadline. */
  transferTo: MemberId = 0;
  transferUntil = 0;
  /** Leader only: whether a leadership transfer was started in this term. */
  hasSentTimeoutNow = false;
  /** Leader only: size of its uncommitted entries. */
  uncommittedBytes = 0;

  /** The durable hard state, as acknowledged by the driver. */
  persisted: HardState;
  /** Messages that can be sent immediately. */
  outbox: RaftMessage[] = [];
  /** Messages that can be sent when all earlier changes are durable (thesis §3.8). */
  deferred: RaftMessage[] = [];

  constructor(
    options: CoreOptions,
    log: MemoryLog,
    memberships: MembershipHistory,
    hardState: HardState,
  ) {
    this.options = options;
    this.id = options.id;
    this.log = log;
    this.memberships = memberships;
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.persisted = hardState;
    this.electionTimeout = this.drawElectionTimeout();
    this.bind();
  }

  /** With leases: refuses votes for an election timeout. */
  bind(): void {
    if (this.options.leaseMs > 0) this.boundUntil = this.now + this.options.electionTicks;
  }

  drawElectionTimeout(): number {
    return this.options.electionTicks + 1 + this.options.random.below(this.options.electionTicks);
  }

  get isTermDurable(): boolean {
    return this.persisted.term === this.term;
  }

  /** Sends a message when the current state is durable. */
  sendDeferred(message: Outgoing, term = this.term): void {
    if (this.deferred.length >= DEFERRED_MAX) this.deferred.shift();
    this.deferred.push({ ...message, from: this.id, term } as RaftMessage);
  }

  /**
   * Sends a message immediately if the term is durable. For messages of leaders, which do not depend on their own disk (thesis
   * §10.2.1), and for responses that only contain the term.
   */
  send(message: Outgoing): void {
    if (!this.isTermDurable) return this.sendDeferred(message);
    this.outbox.push({ ...message, from: this.id, term: this.term } as RaftMessage);
  }

  /** The last index that counts for commits: for the leader itself, only durable entries. */
  matchOf(id: MemberId): number {
    return id === this.id ? this.log.stable : (this.progress.get(id)?.match ?? 0);
  }

  /** Whether the member has responded within the last election timeout; leader only. */
  isActive(id: MemberId): boolean {
    if (id === this.id) return true;
    const progress = this.progress.get(id);
    return progress !== undefined && this.now - progress.activeTick <= this.options.electionTicks;
  }

  /** `next`: index of the first entry to send. */
  newProgress(id: MemberId, next: number): Progress {
    return new Progress(id, next, this.now, this.options);
  }

  /** Whether the membership in effect is not committed yet. */
  get isMembershipChanging(): boolean {
    return this.memberships.currentIndex > this.log.commit;
  }

  /** A leader knows the commit index only after committing an entry of its own term (thesis §6.4). */
  get hasCommittedInTerm(): boolean {
    return this.log.termOf(this.log.commit) === this.term;
  }
}
