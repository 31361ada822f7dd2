import type { Entry, MemberId, ProposeOutcome, RejectReason } from '../types.ts';
import type { NodeSettings } from './options.ts';
import type { RaftCore } from '../core/raft-core.ts';
import { ENTRY_OVERHEAD_BYTES } from '../core/memory-log.ts';

type Resolve = (outcome: ProposeOutcome) => void;

interface Waiting {
  readonly data: Uint8Array;
  readonly resolve: Resolve;
}

interface Appended {
  readonly term: number;
  readonly resolve: Resolve;
}

/** Proposals of this member: first in a bounded queue, then in the log until their outcome is known. */
export class Proposals {
  readonly #settings: NodeSettings;
  #queue: Waiting[] = [];
  #queueBytes = 0;
  /** By index, ascending. After a reelection, committed entries of an earlier term can still wait to be applied. */
  readonly #appended = new Map<number, Appended>();
  /** Committed joint changes, by the index of the entry that ends them. */
  readonly #leaving = new Map<number, Resolve>();
  /** Added to the log since the last write started. */
  #unwrittenBytes = 0;

  constructor(settings: NodeSettings) {
    this.#settings = settings;
  }

  /** Why `data` cannot be queued; null if it can. */
  refusal(data: Uint8Array): RejectReason | null {
    const { maxEntryBytes, queueEntriesMax, queueBytesMax } = this.#settings;
    if (data.length > maxEntryBytes) return 'too-large';
    const isFull =
      this.#queue.length >= queueEntriesMax || this.#queueBytes + data.length > queueBytesMax;
    return isFull ? 'queue-full' : null;
  }

  add(data: Uint8Array): Promise<ProposeOutcome> {
    this.#queueBytes += data.length;
    return new Promise((resolve) => this.#queue.push({ data, resolve }));
  }

  /** Called when a write of everything appended so far starts. */
  writeBegan(): void {
    this.#unwrittenBytes = 0;
  }

  /**
   * Moves a batch from the queue to the leader's log. Group commit: proposals that arrive during a batch wait for the next one
   * and share its write and messages. A batch is done when it is durable here, or when a majority of others has committed it:
   * a leader with a slow disk then commits as fast as they do (thesis §10.2.1), while its unwritten data is limited.
   */
  feed(core: RaftCore): void {
    if (this.#queue.length === 0 || !core.canPropose) return;
    const isDone = !core.isWriting || core.log.commit === core.log.last;
    if (!isDone || this.#unwrittenBytes >= this.#settings.uncommittedBytesMax) return;
    const batch = this.#nextBatch();
    const first = core.propose(batch.map(({ data }) => data));
    batch.forEach(({ resolve }, i) => this.#track(first + i, core.term, resolve));
    for (const { data } of batch) this.#unwrittenBytes += data.length + ENTRY_OVERHEAD_BYTES;
  }

  /** Waits for the membership change at `index`. */
  track(index: number, term: number): Promise<ProposeOutcome> {
    return new Promise((resolve) => this.#track(index, term, resolve));
  }

  /**
   * An entry was applied. If it is the proposed one, it is committed; if not, that one never will be. A joint change completes
   * with the entry at `leavingIndex` (0 for other entries).
   */
  applied(entry: Entry, leavingIndex: number): void {
    this.#left(entry.index);
    const appended = this.#appended.get(entry.index);
    if (appended === undefined) return;
    this.#appended.delete(entry.index);
    const { term, resolve } = appended;
    const isOurs = entry.term === term;
    if (isOurs && leavingIndex > entry.index) this.#leaving.set(leavingIndex, resolve);
    else if (isOurs) resolve({ kind: 'committed', index: entry.index });
    else resolve({ kind: 'rejected', reason: 'not-leader', leaderId: 0 });
  }

  /**
   * The state now contains everything up to `index`. Entries that are still waiting were committed in an earlier term of this leader,
   * and then applied as part of a snapshot.
   */
  restored(index: number): void {
    for (const [at, { resolve }] of this.#appended) {
      if (at > index) break;
      this.#appended.delete(at);
      resolve({ kind: 'committed', index: at });
    }
    for (const at of this.#leaving.keys()) if (at <= index) this.#left(at);
  }

  /** Queued proposals were never in the log, so they can safely be retried on any member. */
  rejectQueued(reason: RejectReason, leaderId: MemberId): void {
    const queue = this.#queue;
    this.#queue = [];
    this.#queueBytes = 0;
    for (const { resolve } of queue) resolve({ kind: 'rejected', reason, leaderId });
  }

  /**
   * Leadership was lost. Entries above `commit` may or may not be committed by the next leader; those up to it will be applied
   * here.
   */
  forget(commit: number, reason: string): void {
    // A committed joint change is final: the next leader ends it.
    for (const index of this.#leaving.keys()) this.#left(index);
    for (const [index, { resolve }] of this.#appended) {
      if (index <= commit) continue;
      this.#appended.delete(index);
      resolve({ kind: 'unknown', reason });
    }
  }

  #left(index: number): void {
    const resolve = this.#leaving.get(index);
    this.#leaving.delete(index);
    resolve?.({ kind: 'committed', index });
  }

  #track(index: number, term: number, resolve: Resolve): void {
    this.#appended.set(index, { term, resolve });
  }

  #nextBatch(): readonly Waiting[] {
    const { batchEntriesMax, batchBytesMax } = this.#settings;
    let count = 0;
    let bytes = 0;
    for (const { data } of this.#queue) {
      bytes += data.length + ENTRY_OVERHEAD_BYTES;
      if (count >= batchEntriesMax || (bytes > batchBytesMax && count > 0)) break;
      this.#queueBytes -= data.length;
      count++;
    }
    return this.#queue.splice(0, count);
  }
}
