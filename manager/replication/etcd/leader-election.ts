import { ClusterError, Wakeup, messageOf } from '#lib';
import type { Clock, Logger, Ms } from '#lib';
import { EtcdError } from './etcd-port.ts';
import type { Etcd } from './etcd-port.ts';
import type { Keys } from './keys.ts';
import type { LeaseKeeper } from './lease-keeper.ts';
import type { LogFollower } from './log-follower.ts';
import { encodeJson } from './values.ts';
import type { MemberRecord } from './values.ts';

const retryMs: Ms = 200;

export interface LeaderElectionOptions {
  readonly etcd: Etcd;
  readonly keys: Keys;
  readonly self: MemberRecord;
  readonly follower: LogFollower;
  readonly lease: LeaseKeeper;
  readonly clock: Clock;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/**
 * Campaigns for leadership by creating the leader key when it is free. Only a member that is up to
 * date and holds a valid lease campaigns; etcd lets one of them succeed.
 */
export class LeaderElection {
  readonly #options: LeaderElectionOptions;
  readonly #wakeup = new Wakeup();
  #notBefore: Ms = 0;

  constructor(options: LeaderElectionOptions) {
    this.#options = options;
  }

  /** Checks again: something may have changed. */
  refresh(): void {
    this.#wakeup.trigger();
  }

  /** Suspends campaigning for `forMs`. */
  backOff(forMs: Ms): void {
    this.#notBefore = this.#options.clock.monotonic() + forMs;
    this.#options.clock.after(forMs + 1, () => this.#wakeup.trigger());
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    const { clock, log, signal } = this.#options;
    this.#wakeup.trigger();
    while (!signal.aborted) {
      try {
        await this.#wakeup.wait(signal);
        await this.#campaign();
      } catch (error) {
        if (signal.aborted) return;
        // The follower reports a `ClusterError`, such as damaged state.
        if (!(error instanceof EtcdError || error instanceof ClusterError)) throw error;
        log.warn('leader election failed', { reason: messageOf(error) });
        clock.after(retryMs, () => this.#wakeup.trigger());
      }
    }
  }

  async #campaign(): Promise<void> {
    const { etcd, keys, self, follower, lease, clock, log } = this.#options;
    const { view } = follower;
    const member = view.member(self.raftId);
    const leaseId = lease.id;
    if (leaseId === undefined || member === undefined || !follower.isUpToDate) return;
    if (clock.monotonic() < this.#notBefore) return;
    const { leader } = view;
    const isFree = leader === undefined;
    // Left by an earlier process of this manager, which must be dead, since this process holds
    // the data directory's lock.
    const isStale = leader?.raftId === self.raftId && leader.lease !== leaseId;
    if (!isFree && !isStale) return;
    const { isDone } = await etcd.transact({
      when: [
        { key: keys.leader, target: 'created', revision: leader?.createRevision ?? 0 },
        { key: keys.member(self.raftId), target: 'created', revision: member.createRevision },
      ],
      changes: isFree
        ? [{ kind: 'put', key: keys.leader, value: encodeJson(self), lease: leaseId }]
        : [{ kind: 'delete', key: keys.leader }],
      otherwise: [],
    });
    if (isDone && isFree) log.info('became leader', { raftId: self.raftId });
    // The watch reports it too, but later. This triggers the loop again.
    await follower.refresh();
  }
}
