/** Types of the protocol. Indexes and terms are safe integers; index 0 is before the first entry. */

/** A safe integer >= 1, usually random. Must not be reused after the member was removed. */
export type MemberId = number;

export type MemberRole = 'voter' | 'learner';

export interface Member {
  readonly id: MemberId;
  readonly role: MemberRole;
  /** Opaque application data, such as an address; at most 4 KiB. */
  readonly context: string;
}

/** Members in ascending order of id. */
export interface Membership {
  readonly members: readonly Member[];
  /**
   * The old members during a joint change (thesis §4.3). Until the leader ends the joint phase, which it does automatically,
   * elections and commits need a majority of both lists. A voter here that is a learner in `members` keeps its vote until then.
   */
  readonly outgoing?: readonly Member[];
}

/**
 * One change at a time: another one is rejected until the first is committed (thesis §4.1).
 * `set-members` accepts any new set of members. If at most one voter is added or removed, it is a single step like the other
 * changes, else a joint change (thesis §4.3). New voters must be learners that have caught up, else `learner-behind`.
 */
export type MembershipChange =
  | { readonly kind: 'set-members'; readonly members: readonly Member[] }
  | { readonly kind: 'add-learner'; readonly id: MemberId; readonly context: string }
  | { readonly kind: 'promote'; readonly id: MemberId }
  | { readonly kind: 'demote'; readonly id: MemberId }
  | { readonly kind: 'update-context'; readonly id: MemberId; readonly context: string }
  | { readonly kind: 'remove'; readonly id: MemberId };

export type EntryKind = 'empty' | 'data' | 'membership';

export interface Entry {
  readonly index: number;
  readonly term: number;
  readonly kind: EntryKind;
  /** `data`: the proposer's bytes. `membership`: an encoded Membership. `empty`: no bytes. */
  readonly data: Uint8Array;
}

/** What must be durable before any message that depends on it leaves (thesis §3.8). */
export interface HardState {
  readonly term: number;
  /** The member voted for in `term`; 0 = none. */
  readonly vote: MemberId;
  /** Highest index known to be committed; may lag behind. */
  readonly commit: number;
}

export interface SnapshotMeta {
  readonly index: number;
  readonly term: number;
  readonly membership: Membership;
}

/**
 * - `committed`: durable on a majority and applied here at `index`.
 * - `rejected`: certainly not in the log and never will be; safe to propose again.
 * - `unknown`: leadership or the process was lost in between; it may or may not commit later.
 */
export type ProposeOutcome =
  | { readonly kind: 'committed'; readonly index: number }
  | { readonly kind: 'rejected'; readonly reason: RejectReason; readonly leaderId: MemberId }
  | { readonly kind: 'unknown'; readonly reason: string };

export type RejectReason =
  | 'not-leader'
  | 'queue-full'
  | 'too-large'
  | 'membership-change-in-progress'
  | 'invalid-membership-change'
  /** A learner lags too far to be promoted now (thesis §4.2.1); try again later. */
  | 'learner-behind'
  | 'stopped';

export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** One peer's replication progress, as the leader sees it. Invariant: 0 <= match < next. */
export interface PeerProgress {
  readonly id: MemberId;
  readonly match: number;
  readonly next: number;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  /** It has responded within the last election timeout. */
  readonly recentlyActive: boolean;
  /** It has responded to this leader at least once. False right after an election, and for a peer that has been down since then. */
  readonly hasAnswered: boolean;
}

export interface RaftStatus {
  readonly id: MemberId;
  readonly role: RaftRole;
  readonly term: number;
  /** 0 when no leader is known. */
  readonly leaderId: MemberId;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly firstIndex: number;
  readonly membership: Membership;
  /** Filled on the leader only, ascending by id. */
  readonly progress: readonly PeerProgress[];
}
