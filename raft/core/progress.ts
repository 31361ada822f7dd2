import type { MemberId } from '../types.ts';
import { assert } from '../assert.ts';

export interface ProgressLimits {
  /** Appends in flight to one peer. */
  readonly inflightMessagesMax: number;
  /** Size of the entries in flight to one peer. */
  readonly inflightBytesMax: number;
}

/**
 * The leader's view of a peer.
 * - `probe`: it is unknown where the logs match; one append per heartbeat.
 * - `replicate`: appends are pipelined, and `next` is advanced optimistically (thesis §10.2.2).
 * - `snapshot`: the peer needs compacted entries; a snapshot is being sent.
 * Invariant: 0 <= match < next.
 */
export class Progress {
  readonly id: MemberId;
  readonly #limits: ProgressLimits;
  match = 0;
  next: number;
  state: 'probe' | 'replicate' | 'snapshot' = 'probe';
  /** Tick of the last message from the peer. */
  activeTick: number;
  /** Until this tick the peer is only slow, and counts for the leader's quorum check. */
  excusedUntil = 0;
  /** Whether the peer has responded to this leader. */
  hasAnswered = false;
  /** Highest commit index sent. */
  sentCommit = 0;
  /** Latest heartbeat round that the peer has acknowledged ... */
  readContext = 0;
  /** ... and its send time on the leader's clock; only with leases. */
  leaseFromMs = -Infinity;
  #isProbeSent = false;
  #inflight: { readonly lastIndex: number; readonly bytes: number }[] = [];
  #inflightBytes = 0;
  #snapshotIndex = 0;

  constructor(id: MemberId, next: number, tick: number, limits: ProgressLimits) {
    this.id = id;
    this.next = next;
    this.activeTick = tick;
    this.#limits = limits;
  }

  /** A response arrived at `tick`. */
  responded(tick: number): void {
    this.activeTick = tick;
    this.hasAnswered = true;
  }

  /** Whether no append may be sent now. */
  get isPaused(): boolean {
    switch (this.state) {
      case 'probe':
        return this.#isProbeSent;
      case 'replicate':
        return (
          this.#inflight.length >= this.#limits.inflightMessagesMax ||
          this.#inflightBytes >= this.#limits.inflightBytesMax
        );
      case 'snapshot':
        return true;
    }
  }

  /** Records an append of `count` entries (possibly 0) up to `lastIndex`. */
  sent(lastIndex: number, count: number, bytes: number, commit: number): void {
    this.sentCommit = commit;
    if (this.state === 'probe') {
      this.#isProbeSent = true;
      return;
    }
    if (count === 0) return;
    this.next = lastIndex + 1;
    this.#inflight.push({ lastIndex, bytes });
    this.#inflightBytes += bytes;
  }

  /** The peer has all entries up to `index`. Returns false if that was already known. */
  acknowledge(index: number): boolean {
    this.#isProbeSent = false;
    const isNew = index > this.match;
    if (isNew) this.match = index;
    this.next = Math.max(this.next, index + 1);
    while ((this.#inflight[0]?.lastIndex ?? Infinity) <= index) this.freeOne();
    return isNew;
  }

  /** The peer rejected an append after `index`. Returns false if the rejection is outdated. */
  rejected(index: number, retryAfter: number): boolean {
    if (this.state === 'replicate') {
      if (index <= this.match) return false;
      this.becomeProbe();
      return true;
    }
    if (this.next - 1 !== index) return false;
    this.next = Math.max(Math.min(index, retryAfter + 1), this.match + 1);
    this.#isProbeSent = false;
    return true;
  }

  /** A heartbeat was acknowledged: the connection works, so lost appends are sent again. */
  unblock(): void {
    this.#isProbeSent = false;
    if (this.state === 'replicate' && this.isPaused) this.freeOne();
  }

  freeOne(): void {
    const freed = this.#inflight.shift();
    if (freed !== undefined) this.#inflightBytes -= freed.bytes;
  }

  becomeProbe(): void {
    const next = this.state === 'snapshot' ? this.#snapshotIndex + 1 : 0;
    this.#reset('probe');
    this.next = Math.max(this.match + 1, next);
  }

  becomeReplicate(): void {
    this.#reset('replicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(snapshotIndex: number): void {
    this.#reset('snapshot');
    this.#snapshotIndex = snapshotIndex;
  }

  /** The snapshot transfer ended. After a failure it is retried when the peer responds. */
  snapshotDone(isStored: boolean): void {
    if (this.state !== 'snapshot') return;
    if (!isStored) this.#snapshotIndex = 0;
    this.becomeProbe();
    this.#isProbeSent = !isStored;
    assert(this.match < this.next, 'match stays below next');
  }

  #reset(state: 'probe' | 'replicate' | 'snapshot'): void {
    this.state = state;
    this.#isProbeSent = false;
    this.#inflight = [];
    this.#inflightBytes = 0;
  }
}
