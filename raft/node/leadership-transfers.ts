import type { Clock, Observer } from '../ports.ts';
import type { MemberId } from '../types.ts';
import type { RaftCore } from '../core/raft-core.ts';
import type { WedgeLimits, WedgeReason } from './wedge-watch.ts';
import { PeerLags } from './peer-lags.ts';
import { WedgeWatch } from './wedge-watch.ts';

/** A successor's disk must be this many times as fast, since members on equally busy disks take turns at being the slowest. */
const FASTER = 10;

/**
 * Transfers leadership, on request or because this leader has stalled and others are faster. If they are not, it stays leader: an
 * election would need writes of its own, and would end with a leader that is as slow.
 */
export class LeadershipTransfers {
  readonly #core: RaftCore;
  readonly #clock: Clock;
  readonly #observer: Observer;
  readonly #changed: () => void;
  readonly #watch: WedgeWatch;
  readonly #lags: PeerLags;
  readonly #limits: WedgeLimits;
  /** The last attempt to transfer leadership after a stall, and the last report that none was faster. */
  #triedAtMs = -Infinity;
  #stayedAtMs = -Infinity;
  #resolve: ((isDone: boolean) => void) | null = null;
  #isStopped = false;

  /** `changed`: the core was called and may have new work. */
  constructor(
    core: RaftCore,
    clock: Clock,
    observer: Observer,
    limits: WedgeLimits,
    changed: () => void,
  ) {
    this.#core = core;
    this.#clock = clock;
    this.#observer = observer;
    this.#changed = changed;
    this.#watch = new WedgeWatch(limits, clock.monotonic());
    this.#lags = new PeerLags(limits.handOverPauseMs);
    this.#limits = limits;
  }

  /** See `RaftNode.transferLeadership`. */
  to(member: MemberId): Promise<boolean> {
    if (!this.#core.transfer(member)) return Promise.resolve(false);
    this.#settle(false);
    const done = new Promise<boolean>((resolve) => {
      this.#resolve = resolve;
    });
    this.#changed();
    return done;
  }

  /** Called after each change of the core, to detect the end of a transfer. */
  note(): void {
    if (!this.#core.isTransferring) this.#settle(this.#core.role !== 'leader');
  }

  stop(): void {
    this.#isStopped = true;
    this.#settle(false);
  }

  writeBegan(): void {
    this.#watch.writeBegan(this.#clock.monotonic());
  }

  writeEnded(): void {
    this.#watch.writeEnded();
  }

  /** Called after each tick. The next one is due in `nextMs`. */
  ticked(nextMs: number): void {
    const nowMs = this.#clock.monotonic();
    this.#watch.ticked(nowMs, nextMs);
    const { role, isTransferring, log, peers } = this.#core;
    this.#lags.note(nowMs, log.last, peers);
    const { handOverPauseMs, loopLagMs } = this.#limits;
    if (role !== 'leader' || isTransferring || nowMs - this.#triedAtMs < handOverPauseMs) return;
    const reason = this.#watch.reason(nowMs);
    if (reason === null) return;
    const to = this.#core.successor((id) =>
      reason === 'late-loop'
        ? this.#lags.worstMs(id) < loopLagMs
        : FASTER * this.#lags.worstMs(id) < this.#watch.writingMs(nowMs),
    );
    if (to !== 0) {
      this.#triedAtMs = nowMs;
      void this.#transferFromStalled(reason, to);
    } else if (nowMs - this.#stayedAtMs >= handOverPauseMs) {
      this.#stayedAtMs = nowMs;
      this.#observer.handedOver?.({ reason, to, isDone: false });
    }
  }

  async #transferFromStalled(reason: WedgeReason, to: MemberId): Promise<void> {
    const { term } = this.#core;
    const isDone = await this.to(to);
    if (this.#isStopped || (!isDone && this.#core.term !== term)) return;
    this.#observer.handedOver?.({ reason, to, isDone });
  }

  #settle(isDone: boolean): void {
    const resolve = this.#resolve;
    this.#resolve = null;
    resolve?.(isDone);
  }
}
