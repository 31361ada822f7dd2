import type { ReplicateOutcome, Replicator } from '#manager/store/replicator';

/** What happens to a proposal; for both kinds of loss the outcome is reported as unknown. */
export type ProposalFate = 'commit' | 'commit-unheard' | 'lose' | 'reject';

/** Forwards proposals to another replicator, but loses some proposals and some outcomes. */
export class FaultyReplicator implements Replicator {
  readonly #inner: Replicator;
  readonly #fate: () => ProposalFate;

  constructor(inner: Replicator, fate: () => ProposalFate) {
    this.#inner = inner;
    this.#fate = fate;
  }

  async propose(entry: Uint8Array): Promise<ReplicateOutcome> {
    const fate = this.#fate();
    if (fate === 'reject') return { kind: 'rejected', reason: 'full', isLeadershipLost: false };
    if (fate === 'lose') return { kind: 'unknown', reason: 'lost' };
    const outcome = await this.#inner.propose(entry);
    return fate === 'commit' ? outcome : { kind: 'unknown', reason: 'response lost' };
  }

  readBarrier(signal?: AbortSignal): Promise<void> {
    return this.#inner.readBarrier(signal);
  }
}
