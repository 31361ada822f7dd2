import type { Clock, Ms } from '#lib';
import { withDeadline } from '#lib';

const deadlineMs: Ms = 5_000;
/** Maximum heartbeats per session that wait for leadership to be confirmed. */
const waitingMax = 16;

/**
 * The latest time up to which no other manager can have been leader, because a majority confirmed this leader after
 * it. One check runs at a time and serves all sessions.
 */
export class LeaderProof {
  readonly clock: Clock;
  readonly #confirm: () => Promise<void>;
  #provenMs: Ms = Number.NEGATIVE_INFINITY;
  #isChecking = false;

  constructor(clock: Clock, confirm: () => Promise<void>) {
    this.clock = clock;
    this.#confirm = confirm;
  }

  /** On the monotonic clock. Starts a check, whose result a later call returns. */
  provenMs(): Ms {
    if (!this.#isChecking) void this.#check();
    return this.#provenMs;
  }

  async #check(): Promise<void> {
    this.#isChecking = true;
    const beganMs = this.clock.monotonic();
    try {
      await withDeadline(this.clock, deadlineMs, 'confirming the leader', this.#confirm());
      this.#provenMs = beganMs;
    } catch {
      // The next heartbeat tries again.
    } finally {
      this.#isChecking = false;
    }
  }
}

/** The numbered heartbeats of one session. */
export class NumberedHeartbeats {
  #waiting: readonly { readonly sequence: number; readonly atMs: Ms }[] = [];
  #proven = 0;

  /** The highest sequence number received before leadership was last confirmed; 0 = none, or not requested. */
  take(sequence: number, proof: LeaderProof): number {
    if (sequence === 0) return 0;
    const provenMs = proof.provenMs();
    this.#waiting = [...this.#waiting, { sequence, atMs: proof.clock.monotonic() }].slice(
      -waitingMax,
    );
    this.#proven = this.#waiting.findLast(({ atMs }) => atMs <= provenMs)?.sequence ?? this.#proven;
    return this.#proven;
  }
}
