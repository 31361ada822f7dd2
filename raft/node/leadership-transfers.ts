import type { Clock, Observer } from '../ports.ts';
import type { MemberId } from '../types.ts';
import type { RaftCore } from '../core/raft-core.ts';
import type { WedgeLimits, WedgeReason } from './wedge-watch.ts';
import { WedgeWatch } from './wedge-watch.ts';

/**
 * Transfers leadership, on request or because this leader has stalled. If a stalled leader has no successor, it stays leader, unless
 * nothing can be committed and the others could elect one of them: then its heartbeats would only prevent that.
 */
export class LeadershipTransfers {
  readonly #core: RaftCore;
  readonly #clock: Clock;
  readonly #observer: Observer;
  readonly #changed: () => void;
  readonly #watch: WedgeWatch;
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
    if (this.#core.role !== 'leader' || this.#core.isTransferring) return;
    const reason = this.#watch.reason(nowMs);
    if (reason !== null) void this.#transferFromStalled(reason);
  }

  async #transferFromStalled(reason: WedgeReason): Promise<void> {
    const { term, log } = this.#core;
    const { commit } = log;
    const to = this.#core.successor();
    let isDone = to !== 0 && (await this.to(to));
    if (this.#isStopped || (!isDone && this.#core.term !== term)) return;
    const isStuck = log.commit === commit && log.last > commit;
    if (!isDone && isStuck && this.#watch.isDiskStalled(this.#clock.monotonic())) {
      isDone = this.#core.stepDown();
      this.#changed();
    }
    this.#observer.handedOver?.({ reason, to, isDone });
  }

  #settle(isDone: boolean): void {
    const resolve = this.#resolve;
    this.#resolve = null;
    resolve?.(isDone);
  }
}
