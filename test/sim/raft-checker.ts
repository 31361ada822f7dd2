import type { MemberId, RaftInspection, RaftMessage, SnapshotMeta } from 'raft-ts';
import { check } from './sim-failure.ts';
import { RaftInvariants } from './raft-invariants.ts';

/** State that a member must recover after a crash. */
export interface Promised {
  readonly term: number;
  readonly vote: MemberId;
  readonly commit: number;
  readonly stable: number;
  readonly stableTerm: number;
}

/**
 * Checks the Raft simulation: protocol invariants after each event, durability, consistent application of entries, and linearizable
 * reads. Keeps the state of members that are down.
 */
export class RaftChecker {
  readonly #invariants = new RaftInvariants();
  readonly #applied = new Map<number, string>();
  readonly #acknowledged = new Map<number, string>();
  readonly #rejected = new Set<string>();
  /** `voter/term` -> candidate: votes that were sent. */
  readonly #votes = new Map<string, MemberId>();
  #acknowledgedMax = 0;

  /** Highest index of any acknowledged write or read. */
  get acknowledgedMax(): number {
    return this.#acknowledgedMax;
  }

  get jointCount(): number {
    return this.#invariants.jointCount;
  }

  /** Checks a running member after an event. */
  observe(id: MemberId, view: RaftInspection): void {
    this.#invariants.observe(id, view);
  }

  /** Called when a member's process has exited. */
  gone(id: MemberId): void {
    this.#invariants.gone(id);
  }

  snapshotTaken(id: MemberId, meta: SnapshotMeta): void {
    this.#invariants.snapshotTaken(id, meta);
  }

  /** One vote per term, also across crashes: sent votes count, even if the member has forgotten them. */
  sent(message: RaftMessage): void {
    if (message.kind !== 'vote-response' || message.isRejected) return;
    const { from, to, term } = message;
    const key = `${from}/${term}`;
    const known = this.#votes.get(key) ?? to;
    check(known === to, () => `member ${from} votes for ${known} and ${to} in term ${term}`);
    this.#votes.set(key, to);
  }

  /** After a restart, no acknowledged state may be missing. */
  restarted(id: MemberId, view: RaftInspection, before: Promised): void {
    const { log, persisted } = view;
    check(persisted.term >= before.term, () => `the term of ${id} decreased in a restart`);
    if (persisted.term === before.term && before.vote !== 0) {
      check(persisted.vote === before.vote, () => `${id} has lost its vote in a restart`);
    }
    check(log.commit >= before.commit, () => `the commit index of ${id} decreased in a restart`);
    check(log.last >= before.stable, () => `${id} has lost entries in a restart`);
    const term = log.termOf(before.stable);
    const isKept = term === before.stableTerm || before.stable < log.first;
    check(isKept, () => `entry ${before.stable} of ${id} changed in a restart`);
  }

  /** All members apply the same entries: `chain` is a hash of them up to `index`. */
  applied(id: MemberId, index: number, chain: string): void {
    const known = this.#applied.get(index);
    if (known === undefined) this.#applied.set(index, chain);
    else check(known === chain, () => `member ${id} applied a different entry at ${index}`);
  }

  acknowledged(index: number, data: string): void {
    this.#acknowledged.set(index, data);
    this.#acknowledgedMax = Math.max(this.#acknowledgedMax, index);
  }

  rejected(data: string): void {
    this.#rejected.add(data);
  }

  /**
   * A read that began when `acknowledgedMax` was `since` has completed with `index`, on a member that
   * has applied `applied` and whose writes are `values`.
   */
  readAnswered(
    since: number,
    index: number,
    applied: number,
    values: ReadonlyMap<number, string>,
  ): void {
    check(index >= since, () => `a read at ${index} misses what was known at ${since}`);
    check(applied >= index, () => `a read at ${index} was answered from state ${applied}`);
    const write = this.#acknowledged.get(since);
    const isThere = write === undefined || values.get(since) === write;
    check(isThere, () => `a read at ${index} does not see the write at ${since}`);
    this.#acknowledgedMax = Math.max(this.#acknowledgedMax, index);
  }

  /** At the end: `values` are the applied writes of a member that has everything, by index. */
  finished(values: ReadonlyMap<number, string>): void {
    for (const [index, data] of this.#acknowledged) {
      check(values.get(index) === data, () => `acknowledged write ${data} at ${index} is lost`);
    }
    for (const data of values.values()) {
      check(!this.#rejected.has(data), () => `rejected write ${data} was committed after all`);
    }
  }
}
