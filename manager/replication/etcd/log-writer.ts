import { assert, backoffMs, messageOf, sleep } from '#lib';
import type { Clock, Logger, Ms, Random } from '#lib';
import { entryBytesMax } from '../../store/replicator.ts';
import type { ReplicateOutcome } from '../../store/replicator.ts';
import { retry } from './retry.ts';
import { EtcdError } from './etcd-port.ts';
import type { Etcd, Transaction, TransactionAnswer } from './etcd-port.ts';
import type { Keys } from './keys.ts';
import type { LogFollower } from './log-follower.ts';
import { decodeEntry, decodeHead, encodeEntry, encodeJson, proposalIdBytes } from './values.ts';

/** Maximum number of waiting proposals; further ones are rejected. */
const waitingMax = 1_000;
/**
 * When leadership is lost or etcd refuses writes, this manager keeps trying for this long to find out
 * whether its entry was written.
 */
const outcomeWaitMs: Ms = 2_000;

export interface LogWriterOptions {
  readonly etcd: Etcd;
  readonly keys: Keys;
  readonly follower: LogFollower;
  /** The revision of the leader key while this manager is certainly the leader, else undefined. */
  readonly term: () => number | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

const notLeader = (reason: string): ReplicateOutcome => ({
  kind: 'rejected',
  reason,
  isLeadershipLost: true,
});

/** An entry in flight. */
interface Proposal {
  readonly version: number;
  readonly id: string;
  readonly entry: Uint8Array;
  readonly term: number;
  readonly request: Transaction;
}

/** The outcome of a proposal according to etcd. */
export type Verdict = 'committed' | 'not-leader' | 'gone';

/**
 * The transaction compares the revisions of the head and the leader key, which only increase. Once
 * it has failed, every copy still in flight will fail too, and the log entry at its version shows
 * whether an earlier copy succeeded.
 */
export function verdictOf(
  keys: Keys,
  proposal: Pick<Proposal, 'version' | 'id'>,
  answer: TransactionAnswer,
): Verdict {
  if (answer.isDone) return 'committed';
  const { version, id } = proposal;
  const head = answer.found.get(keys.head);
  const known = head === undefined ? undefined : decodeHead(head.value);
  if (known === undefined || known.version < version) return 'not-leader';
  if (known.version === version) return known.proposal === id ? 'committed' : 'not-leader';
  const logged = answer.found.get(keys.log(version));
  // The entry has been deleted after many later writes: the outcome cannot be determined.
  if (logged === undefined) return 'gone';
  return decodeEntry(version, logged.value).proposal === id ? 'committed' : 'not-leader';
}

/** Appends entries to the log in etcd, one at a time, while this manager is the leader. */
export class LogWriter {
  readonly #options: LogWriterOptions;
  #turn: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  constructor(options: LogWriterOptions) {
    this.#options = options;
  }

  propose(entry: Uint8Array): Promise<ReplicateOutcome> {
    assert(entry.length <= entryBytesMax, 'an entry exceeds its maximum size');
    if (this.#waiting >= waitingMax) {
      const reason = `${waitingMax} entries are already waiting`;
      return Promise.resolve({ kind: 'rejected', reason, isLeadershipLost: false });
    }
    this.#waiting++;
    const before = this.#turn;
    const own = (async () => {
      await before;
      try {
        return await this.#append(entry);
      } finally {
        this.#waiting--;
      }
    })();
    this.#turn = own.catch(() => undefined);
    return own;
  }

  async #append(entry: Uint8Array): Promise<ReplicateOutcome> {
    const proposal = this.#prepare(entry);
    if (typeof proposal === 'string') return notLeader(proposal);
    const { version, id } = proposal;
    this.#options.follower.expect({ version, proposal: id, entry });
    const outcome = await this.#send(proposal);
    if (outcome.kind !== 'committed') return outcome;
    this.#options.follower.deliver(version, { proposal: id, entry });
    return outcome;
  }

  /** Returns the reason as a string if nothing can be written now. */
  #prepare(entry: Uint8Array): Proposal | string {
    const { keys, follower, random } = this.#options;
    const term = this.#options.term();
    const { head } = follower.view;
    if (term === undefined || head === undefined) return 'it does not hold the leader key';
    if (head.version !== follower.appliedVersion) return 'it has not caught up yet';
    const version = head.version + 1;
    const id = random.bytes(proposalIdBytes).toHex();
    const request: Transaction = {
      when: [
        { key: keys.leader, target: 'created', revision: term },
        { key: keys.head, target: 'modified', revision: head.modRevision },
      ],
      changes: [
        { kind: 'put', key: keys.log(version), value: encodeEntry(version, id, entry) },
        { kind: 'put', key: keys.head, value: encodeJson({ version, proposal: id }) },
      ],
      otherwise: [keys.head, keys.log(version)],
    };
    return { version, id, entry, term, request };
  }

  /**
   * Retries the same transaction until etcd responds. After an unanswered attempt, gives up with an
   * unknown outcome `outcomeWaitMs` after etcd rejects a retry or this manager loses leadership.
   */
  async #send(proposal: Proposal): Promise<ReplicateOutcome> {
    const { etcd, clock, random, log, signal } = this.#options;
    let isUnclear = false;
    let giveUpAt: Ms | undefined;
    for (let attempt = 0; ; attempt++) {
      try {
        return this.#concluded(proposal, await etcd.transact(proposal.request));
      } catch (error) {
        if (!(error instanceof EtcdError)) throw error;
        const reason = error.message;
        // Rejected at the first attempt: no copy is in flight.
        if (error.refusal !== undefined && !isUnclear)
          return { kind: 'rejected', reason, isLeadershipLost: false };
        isUnclear = true;
        log.debug('retrying entry', { version: proposal.version, reason });
        if (error.refusal !== undefined || this.#options.term() !== proposal.term)
          giveUpAt ??= clock.monotonic() + outcomeWaitMs;
        const isOver = giveUpAt !== undefined && clock.monotonic() >= giveUpAt;
        if (signal.aborted || isOver) return { kind: 'unknown', reason };
      }
      await sleep(clock, backoffMs(retry, attempt, random), signal).catch(() => undefined);
    }
  }

  #concluded(proposal: Proposal, answer: TransactionAnswer): ReplicateOutcome {
    const { keys, follower, log } = this.#options;
    let verdict: Verdict;
    try {
      verdict = verdictOf(keys, proposal, answer);
    } catch (error) {
      return { kind: 'unknown', reason: messageOf(error) };
    }
    const { version, id } = proposal;
    const head = answer.found.get(keys.head);
    if (answer.isDone) follower.view.setHead({ version, proposal: id }, answer.revision);
    else if (head !== undefined) follower.view.setHead(decodeHead(head.value), head.modRevision);
    switch (verdict) {
      case 'committed':
        return { kind: 'committed', version };
      case 'not-leader':
        log.debug('entry rejected', { version });
        return notLeader('another manager has written in the meantime');
      default:
        return { kind: 'unknown', reason: 'the entry has been compacted' };
    }
  }
}
