import type { CoreState } from './state.ts';
import type { Entry, EntryKind, MemberId, Membership } from '../types.ts';
import type { Progress } from './progress.ts';
import type { RaftMessage } from '../message.ts';
import { assert } from '../assert.ts';
import { becomeFollower } from './roles.ts';
import { dataLossError } from '../errors.ts';
import { decodeMembership, encodeMembership, afterJoint } from './membership.ts';
import { entryBytes } from './memory-log.ts';
import { quorumIndex } from './quorum.ts';

type Append = Extract<RaftMessage, { kind: 'append' }>;
type AppendResponse = Extract<RaftMessage, { kind: 'append-response' }>;

/** Leader: appends new entries to the log; the next `sendAppends` sends them. */
export function appendOwn(
  state: CoreState,
  proposals: readonly { readonly kind: EntryKind; readonly data: Uint8Array }[],
): readonly Entry[] {
  assert(state.role === 'leader', 'only the leader appends');
  const first = state.log.last + 1;
  const entries = proposals.map(({ kind, data }, i) => ({
    index: first + i,
    term: state.term,
    kind,
    data,
  }));
  appendToLog(state, entries);
  state.uncommittedBytes += entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
  return entries;
}

/** Appends entries and updates the membership: the latest one in the log is in effect (thesis §4.1). */
function appendToLog(state: CoreState, entries: readonly Entry[]): void {
  const from = entries[0]?.index;
  if (from === undefined) return;
  state.memberships.truncate(from);
  state.log.append(entries);
  for (const entry of entries) {
    if (entry.kind !== 'membership') continue;
    state.memberships.append(entry.index, decodeMembership(entry.data));
  }
}

/** Leader: appends a membership, which takes effect immediately, and sends it to its members. */
export function appendMembership(state: CoreState, membership: Membership): void {
  appendOwn(state, [{ kind: 'membership', data: encodeMembership(membership) }]);
  followMembership(state);
  sendAppends(state);
}

/** Leader: tracks the progress of the current members; new ones are sent the entry immediately. */
function followMembership(state: CoreState): void {
  const ids = new Set(state.memberships.all.map((member) => member.id));
  for (const id of state.progress.keys()) if (!ids.has(id)) state.progress.delete(id);
  for (const id of ids) {
    if (id === state.id || state.progress.has(id)) continue;
    state.progress.set(id, state.newProgress(id, state.log.last));
  }
  if (!ids.has(state.transferTo)) state.transferTo = 0;
}

/** Leader: sends each peer its missing entries, within its limits. */
export function sendAppends(state: CoreState): void {
  for (const progress of state.progress.values()) fillPipeline(state, progress);
}

function fillPipeline(state: CoreState, progress: Progress): void {
  while (sendAppend(state, progress, false));
}

/** Leader: sends the commit index to peers that have not received `upTo`. */
export function sendCommits(state: CoreState, upTo = Infinity): void {
  const target = Math.min(upTo, state.log.commit);
  for (const progress of state.progress.values()) {
    if (progress.sentCommit < target && progress.state === 'replicate') {
      sendAppend(state, progress, true);
    }
  }
}

/** Sends an append; an empty one only if requested. Returns false if nothing was sent. */
export function sendAppend(state: CoreState, progress: Progress, isEmptyToo: boolean): boolean {
  if (progress.isPaused) return false;
  const { log } = state;
  const previousIndex = progress.next - 1;
  const previousTerm = log.termOf(previousIndex);
  if (previousTerm === undefined) {
    sendSnapshot(state, progress);
    return false;
  }
  const entries = log.slice(progress.next, log.last, state.options.appendBytesMax);
  if (entries.length === 0 && !isEmptyToo) return false;
  const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
  const { commit } = log;
  state.send({ kind: 'append', to: progress.id, previousIndex, previousTerm, entries, commit });
  progress.sent(previousIndex + entries.length, entries.length, bytes, commit);
  return true;
}

function sendSnapshot(state: CoreState, progress: Progress): void {
  if (!state.isActive(progress.id)) return;
  const { index, term } = state.log.snapshot;
  assert(index >= progress.next, 'a snapshot covers what was compacted away');
  progress.becomeSnapshot(index);
  state.send({ kind: 'snapshot', to: progress.id, snapshotIndex: index, snapshotTerm: term });
}

/** Follower: appends the leader's entries, or rejects them with a hint where the logs may match (thesis §3.5). */
export function handleAppend(state: CoreState, message: Append): void {
  const { log } = state;
  const { from, previousIndex, previousTerm, entries } = message;
  if (previousIndex < log.commit) {
    respond(state, from, log.commit);
    return;
  }
  if (!log.matches(previousIndex, previousTerm)) {
    const hint = log.hint(previousIndex, previousTerm);
    state.sendDeferred({
      kind: 'append-response',
      to: from,
      isRejected: true,
      index: previousIndex,
      hintIndex: hint.index,
      hintTerm: hint.term,
    });
    return;
  }
  appendToLog(state, entries.slice(log.firstNew(entries)));
  const lastNew = previousIndex + entries.length;
  log.commitTo(Math.min(message.commit, lastNew));
  respond(state, from, lastNew);
}

/** Acknowledges entries up to `index` when they are durable. */
export function respond(state: CoreState, to: MemberId, index: number): void {
  const rest = { isRejected: false, hintIndex: 0, hintTerm: 0 } as const;
  state.sendDeferred({ kind: 'append-response', to, index, ...rest });
}

/** Leader: handles an append response, which may advance the commit index. */
export function handleAppendResponse(state: CoreState, message: AppendResponse): void {
  const progress = state.progress.get(message.from);
  if (progress === undefined) return;
  progress.responded(state.now);
  if (message.isRejected) {
    const retryAfter = state.log.hint(message.hintIndex, message.hintTerm).index;
    if (progress.rejected(message.index, retryAfter)) sendAppend(state, progress, true);
    return;
  }
  requireCommitted(state, message);
  const isNew = progress.acknowledge(message.index);
  const isSynced =
    progress.state === 'probe' ||
    (progress.state === 'snapshot' && message.index + 1 >= state.log.first);
  if (isSynced) progress.becomeReplicate();
  if (isNew) advanceCommit(state);
  // The commit may have ended this member's leadership or the peer's membership.
  if (state.role !== 'leader' || !state.progress.has(progress.id)) return;
  fillPipeline(state, progress);
  if (state.transferTo === progress.id) maybeSendTimeoutNow(state, progress);
}

/**
 * A follower acknowledges what it was sent, or what it has committed, which every leader has. If the leader lacks it, a majority of
 * disks has lost synced writes: this leader must stop, so that a member that still has the entries can be elected.
 */
function requireCommitted({ log }: CoreState, { from, index }: AppendResponse): void {
  if (index <= log.last) return;
  const which = `${log.last + 1} to ${index}`;
  throw dataLossError(`entries ${which} are missing, although member ${from} has committed them`);
}

/** Leader: continues a leadership transfer when the target has the whole log (thesis §3.10). */
export function maybeSendTimeoutNow(state: CoreState, progress: Progress): void {
  if (progress.match !== state.log.last) return;
  state.hasSentTimeoutNow = true;
  state.send({ kind: 'timeout-now', to: progress.id });
}

/**
 * Leader: commits entries that a majority has. Only entries of its own term are counted; older ones are committed with them
 * (thesis §3.6.2, figure 3.7).
 */
export function advanceCommit(state: CoreState): void {
  if (state.role !== 'leader') return;
  const { log, memberships } = state;
  const index = quorumIndex(memberships.voterSets, (id) => state.matchOf(id));
  if (index <= log.commit || log.termOf(index) !== state.term) return;
  const newly = log.slice(log.commit + 1, index, Infinity);
  const bytes = newly.reduce((sum, entry) => sum + entryBytes(entry), 0);
  state.uncommittedBytes = Math.max(0, state.uncommittedBytes - bytes);
  log.commitTo(index);
  if (state.isMembershipChanging) return;
  if (memberships.isJoint) leaveJoint(state);
  else if (!memberships.isVoter(state.id)) stepAside(state);
}

/**
 * Ends the joint phase when the joint membership is committed: appends the new membership (thesis §4.3). After a leader change
 * during a joint change, the first commit of the new leader leads here.
 */
function leaveJoint(state: CoreState): void {
  appendMembership(state, afterJoint(state.memberships.current));
}

/** A leader that was removed or demoted steps down when that is committed (thesis §4.2.2). */
function stepAside(state: CoreState): void {
  sendCommits(state);
  const voters = [...state.progress.values()].filter(({ id }) => state.memberships.isVoter(id));
  const best = voters.sort((a, b) => b.match - a.match)[0];
  if (best !== undefined) state.send({ kind: 'timeout-now', to: best.id });
  becomeFollower(state, state.term, 0);
}
