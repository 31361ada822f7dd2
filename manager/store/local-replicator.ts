import { ClusterError, deferred } from '#lib';
import type { Clock, Deferred, Ms } from '#lib';
import type { ReplicatedState, ReplicateOutcome, Replicator } from './replicator.ts';

export interface LocalReplicatorOptions {
  /** Duration of a commit; 0 (default) commits within `propose`. */
  readonly delayMs?: Ms;
  /** Number of recent entries kept for inspection; default all. */
  readonly keepEntries?: number;
  /** Required with a delay. */
  readonly clock?: Clock;
  /** Version of the initial state; default 0. */
  readonly version?: number;
}

/** A replicator for a single process without persistence: for dry runs, tests and tools. */
export class LocalReplicator implements Replicator {
  readonly #options: LocalReplicatorOptions;
  readonly #log: { readonly version: number; readonly entry: Uint8Array }[] = [];
  #state: ReplicatedState | undefined;
  #lastVersion: number;
  #isLeader = true;
  #barriers: Deferred<void>[] = [];
  #pendingCount = 0;

  constructor(options: LocalReplicatorOptions = {}) {
    this.#options = options;
    this.#lastVersion = options.version ?? 0;
  }

  /** Must be called once, before the first `propose`. */
  attach(state: ReplicatedState): void {
    this.#state = state;
  }

  /** The entries kept so far, in order. */
  get entries(): readonly { readonly version: number; readonly entry: Uint8Array }[] {
    return this.#log;
  }

  /** If false, proposals are rejected. */
  set isLeader(isLeader: boolean) {
    this.#isLeader = isLeader;
  }

  async propose(entry: Uint8Array): Promise<ReplicateOutcome> {
    if (!this.#isLeader) {
      return { kind: 'rejected', reason: 'leadership was lost', isLeadershipLost: true };
    }
    const { clock, delayMs = 0 } = this.#options;
    if (delayMs === 0 || clock === undefined) return this.#commit(entry);
    this.#pendingCount++;
    const committed = deferred<ReplicateOutcome>();
    clock.after(delayMs, () => {
      this.#pendingCount--;
      committed.resolve(this.#commit(entry));
      if (this.#pendingCount > 0) return;
      for (const barrier of this.#barriers.splice(0)) barrier.resolve();
    });
    return committed.promise;
  }

  async readBarrier(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    if (!this.#isLeader) throw new ClusterError('NO_LEADER', 'the cluster has no leader');
    if (this.#pendingCount === 0) return;
    const barrier = deferred<void>();
    this.#barriers.push(barrier);
    await barrier.promise;
  }

  #commit(entry: Uint8Array): ReplicateOutcome {
    const version = ++this.#lastVersion;
    this.#log.push({ version, entry });
    if (this.#log.length > (this.#options.keepEntries ?? Infinity)) this.#log.shift();
    this.#state?.apply(version, entry);
    return { kind: 'committed', version };
  }
}
