import type { Clock } from '../ports.ts';

/** After this many milliseconds without an append, followers are notified of a commit by a separate message. */
const COMMIT_DELAY_MS = 5;

/** Resolves in a later turn of the event loop. */
export function laterTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    if (clock.soon === undefined) clock.after(0, resolve);
    else clock.soon(resolve);
  });
}

/** Schedules when the driver processes the core's next `Ready`: as late as possible, to batch more work. */
export class Turns {
  readonly #clock: Clock;
  readonly #turn: (commitToSend: number) => void;
  #isDue = false;
  #isProposingDue = false;
  #commitToSend = 0;
  #newestCommit = 0;
  #commitTimer: { cancel(): void } | null = null;

  /** `turn` gets the commit index to send to followers that have not received it with an append; 0: none. */
  constructor(clock: Clock, turn: (commitToSend: number) => void) {
    this.#clock = clock;
    this.#turn = turn;
  }

  /** All calls in one callback of the event loop share one turn. */
  schedule(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(() => {
      const commitToSend = this.#commitToSend;
      this.#isDue = false;
      this.#commitToSend = 0;
      this.#turn(commitToSend);
    });
  }

  /** Proposals from the current I/O events share a write. */
  proposeSoon(): void {
    if (this.#isDue || this.#isProposingDue) return;
    if (this.#clock.soon === undefined) return this.schedule();
    this.#isProposingDue = true;
    this.#clock.soon(() => {
      this.#isProposingDue = false;
      this.schedule();
    });
  }

  /**
   * Followers learn the commit index from the next append. If there is none, a separate message is sent after a short delay:
   * with sequential writes, sending it immediately would double the number of messages. When the delay is over, only the commit
   * index from its start is sent, since a newer one may still be carried by the next append.
   */
  sendCommitSoon(commit: number): void {
    this.#newestCommit = commit;
    this.#commitTimer ??= this.#clock.after(COMMIT_DELAY_MS, () => {
      this.#commitTimer = null;
      this.#commitToSend = commit;
      if (this.#newestCommit > commit) this.sendCommitSoon(this.#newestCommit);
      this.schedule();
    });
  }

  cancel(): void {
    this.#commitTimer?.cancel();
  }
}
