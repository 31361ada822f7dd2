import type { CoreState } from './state.ts';
import type { MemberId } from '../types.ts';
import type { RaftMessage } from '../message.ts';
import { advanceCommit, appendOwn, sendAppends } from './replication.ts';
import { becomeCandidate, becomeFollower, becomePreCandidate, enterLeadership } from './roles.ts';
import { isBoundByLease } from './lease.ts';
import { hasMajority, voteOutcome } from './quorum.ts';
import { votersAmong } from './membership.ts';

type VoteRequest = Extract<RaftMessage, { kind: 'vote' | 'pre-vote' }>;
type VoteResponse = Extract<RaftMessage, { kind: 'vote-response' | 'pre-vote-response' }>;

/**
 * Whether this member can become leader. Voters can, and also members whose removal or demotion is not committed yet, since
 * they may be the only ones with that entry (thesis §4.2.2).
 */
export function isPromotable(state: CoreState): boolean {
  const { memberships, log } = state;
  if (memberships.isVoter(state.id)) return true;
  if (!state.isMembershipChanging) return false;
  const { members, outgoing = [] } = memberships.at(log.commit);
  return [members, outgoing].some((list) => votersAmong(list).includes(state.id));
}

/** Starts an election with a pre-vote, which does not change the term (thesis §9.6). */
export function campaign(state: CoreState): void {
  if (state.role === 'leader' || !isPromotable(state)) return;
  if (isBoundByLease(state) && !isAlone(state)) return;
  becomePreCandidate(state);
  state.votes.set(state.id, true);
  if (voteOutcome(state.memberships.voterSets, state.votes) === 'won') {
    elect(state, false);
    return;
  }
  askForVotes(state, 'pre-vote', state.term + 1, false);
}

/** The actual election; without a pre-vote during a leadership transfer (thesis §3.10). */
export function elect(state: CoreState, isTransfer: boolean): void {
  if (state.role === 'leader' || !isPromotable(state)) return;
  becomeCandidate(state);
  state.votes.set(state.id, true);
  askForVotes(state, 'vote', state.term, isTransfer);
}

/**
 * Whether this member is the only voter in a committed membership: then no other member can hold a lease. Before it is
 * committed, a leader that has removed itself may still hold one.
 */
function isAlone(state: CoreState): boolean {
  if (state.isMembershipChanging) return false;
  return state.memberships.voterSets.every((voters) => voters.every((id) => id === state.id));
}

function askForVotes(
  state: CoreState,
  kind: 'vote' | 'pre-vote',
  term: number,
  isTransfer: boolean,
): void {
  const { last: lastIndex, lastTerm } = state.log;
  for (const { id: to } of state.memberships.all) {
    if (to === state.id || !state.memberships.isVoter(to)) continue;
    // Deferred: votes may be requested only after the member's own vote is durable.
    state.sendDeferred({ kind, to, lastIndex, lastTerm, isTransfer }, term);
  }
}

/**
 * A voter with a live leader refuses votes, except during a leadership transfer. So removed or isolated members cannot disrupt
 * the cluster (thesis §4.2.3, §3.10).
 */
export function isLeaderAlive(state: CoreState): boolean {
  if (state.role === 'leader' || isBoundByLease(state)) return true;
  return state.leaderId !== 0 && state.now - state.electionStart < state.options.electionTicks;
}

/** One vote per term, and only for a candidate whose log is at least as up-to-date (§3.6.1). */
export function handleVoteRequest(state: CoreState, message: VoteRequest): void {
  const isPre = message.kind === 'pre-vote';
  const isBound = !message.isTransfer && isBoundByLease(state);
  const isFree =
    state.vote === message.from ||
    (state.vote === 0 && state.leaderId === 0 && !isBound) ||
    (isPre && message.term > state.term);
  const isGranted = isFree && state.log.isUpToDate(message.lastIndex, message.lastTerm);
  const to = message.from;
  if (isPre) {
    // A granted pre-vote has the requested term; a refusal has the current one, so that the candidate learns it.
    const term = isGranted ? message.term : state.term;
    state.sendDeferred({ kind: 'pre-vote-response', to, isRejected: !isGranted }, term);
    return;
  }
  if (isGranted) {
    state.vote = to;
    state.electionStart = state.now;
  }
  state.sendDeferred({ kind: 'vote-response', to, isRejected: !isGranted });
}

/** Candidate: counts a response. */
export function handleVoteResponse(state: CoreState, message: VoteResponse): void {
  const expected = state.role === 'candidate' ? 'vote-response' : 'pre-vote-response';
  if (message.kind !== expected) return;
  if (!state.votes.has(message.from)) state.votes.set(message.from, !message.isRejected);
  switch (voteOutcome(state.memberships.voterSets, state.votes)) {
    case 'won':
      if (state.role === 'candidate') lead(state);
      else elect(state, false);
      return;
    case 'lost':
      becomeFollower(state, state.term, 0);
      return;
    case 'pending':
  }
}

/**
 * Candidate: called when a write is durable, which may contain its vote for itself. A single voter is then elected; other voters
 * are asked only now.
 */
export function countOwnVote(state: CoreState): void {
  const isWon = voteOutcome(state.memberships.voterSets, state.votes) === 'won';
  if (state.role === 'candidate' && isWon) lead(state);
}

/** Without a durable vote, a leader could be elected twice in the same term after a crash, with different entries. */
function lead(state: CoreState): void {
  const { term, vote } = state.persisted;
  if (term === state.term && vote === state.id) becomeLeader(state);
}

/** The first entry of the term commits everything before it (thesis §3.6.2, §6.4). */
function becomeLeader(state: CoreState): void {
  enterLeadership(state);
  appendOwn(state, [{ kind: 'empty', data: new Uint8Array(0) }]);
  sendAppends(state);
  advanceCommit(state);
}

/** Leader: steps down after an election timeout without responses from a majority (thesis §6.2). */
export function checkQuorum(state: CoreState): void {
  const isThere = (id: MemberId): boolean =>
    state.isActive(id) || state.now < (state.progress.get(id)?.excusedUntil ?? 0);
  if (hasMajority(state.memberships.voterSets, isThere)) return;
  becomeFollower(state, state.term, 0);
}

/** A silent member is only slow: waits another election timeout for it. */
export function excuse(state: CoreState, id: MemberId): void {
  const progress = state.progress.get(id);
  if (progress !== undefined) progress.excusedUntil = state.now + state.options.electionTicks;
  else if (id === state.leaderId) state.patientUntil = state.now + state.electionTimeout;
}

/**
 * Leader: the most up-to-date of the active voters that are fit and will stay voters. 0 if there is none, or if they need the vote
 * of another member, which may not be able to write it.
 */
export function successor(state: CoreState, isFit: (id: MemberId) => boolean): MemberId {
  const isAble = (id: MemberId): boolean => id !== state.id && state.isActive(id) && isFit(id);
  if (state.role !== 'leader' || !hasMajority(state.memberships.voterSets, isAble)) return 0;
  let best: MemberId = 0;
  let bestMatch = -1;
  for (const id of state.memberships.voterSets[0] ?? []) {
    const match = state.progress.get(id)?.match ?? -1;
    if (!isAble(id) || match <= bestMatch) continue;
    best = id;
    bestMatch = match;
  }
  return best;
}
