import type { CoreState } from './state.ts';
import type { MemberId } from '../types.ts';
import { assert } from '../assert.ts';

/** Becomes a follower in `term` (>= the current one). `leaderId` 0 = unknown. */
export function becomeFollower(state: CoreState, term: number, leaderId: MemberId): void {
  enterTerm(state, term);
  leaveRole(state);
  state.role = 'follower';
  state.leaderId = leaderId;
}

/** Starts a pre-vote: checks whether an election could be won, without changing terms (thesis §9.6). */
export function becomePreCandidate(state: CoreState): void {
  assert(state.role !== 'leader', 'a leader does not campaign');
  leaveRole(state);
  state.role = 'pre-candidate';
  state.leaderId = 0;
  state.votes.clear();
}

/** Becomes a candidate: starts a new term and votes for itself. */
export function becomeCandidate(state: CoreState): void {
  assert(state.role !== 'leader', 'a leader does not campaign');
  enterTerm(state, state.term + 1);
  leaveRole(state);
  state.role = 'candidate';
  state.leaderId = 0;
  state.vote = state.id;
  state.votes.clear();
}

/** Only changes the role; election.ts appends the first entry of the term. */
export function enterLeadership(state: CoreState): void {
  assert(state.role === 'candidate', 'only a candidate is elected');
  leaveRole(state);
  state.role = 'leader';
  state.leaderId = state.id;
  state.heartbeatAt = state.now;
  for (const { id } of state.memberships.all) {
    if (id !== state.id) state.progress.set(id, state.newProgress(id, state.log.last + 1));
  }
}

function enterTerm(state: CoreState, term: number): void {
  assert(term >= state.term, `term ${term} is lower than the current term ${state.term}`);
  if (term === state.term) return;
  state.term = term;
  state.vote = 0;
  // Pending responses from an older term are obsolete: drop them.
  state.deferred = state.deferred.filter((message) => message.term >= term);
}

function leaveRole(state: CoreState): void {
  state.electionStart = state.now;
  state.electionTimeout = state.drawElectionTimeout();
  state.patientUntil = 0;
  state.progress.clear();
  state.reads.drop();
  state.rounds.clear();
  state.transferTo = 0;
  state.hasSentTimeoutNow = false;
  state.uncommittedBytes = 0;
}
