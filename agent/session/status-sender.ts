/** Sends task statuses to the managers in batches, until they are accepted. */
import { CoalescingTimer } from '#lib';
import type { Clock, Ms, Timer } from '#lib';
import type { StatusBatch, TaskStatus } from '#proto';
import { StatusOutbox } from './status-outbox.ts';

/** Statuses that users wait for are batched for this long. */
const flushSoonMs: Ms = 3;
/** Intermediate states (preparing, starting) wait this long: most are superseded and never sent. */
const flushLazilyMs: Ms = 250;
/** A batch that is not acknowledged within this time is sent again. */
const acceptDeadlineMs: Ms = 5_000;

export interface StatusSenderOptions {
  readonly clock: Clock;
  /** False between sessions, and until the full set of assignments of a new one is applied. */
  readonly canSend: () => boolean;
  readonly send: (statuses: StatusBatch) => void;
}

export class StatusSender {
  readonly #options: StatusSenderOptions;
  readonly #outbox = new StatusOutbox();
  readonly #flush: CoalescingTimer;
  #acceptTimer: Timer | undefined;
  #isStopped = false;

  constructor(options: StatusSenderOptions) {
    this.#options = options;
    this.#flush = new CoalescingTimer(options.clock, () => this.#sendAll());
  }

  /** Tasks whose latest status is not accepted yet. */
  get waitingCount(): number {
    return this.#outbox.size;
  }

  isWaiting(taskId: string): boolean {
    return this.#outbox.has(taskId);
  }

  report(taskId: string, status: TaskStatus, isAwaited: boolean): void {
    const delayMs = isAwaited ? flushSoonMs : flushLazilyMs;
    this.#outbox.put(taskId, status, this.#options.clock.monotonic() + delayMs);
    this.#flushIn(delayMs);
  }

  /** The task is no longer known: its status is not sent. */
  drop(taskId: string): void {
    this.#outbox.drop(taskId);
  }

  sessionOpened(): void {
    this.#outbox.resetSession();
  }

  /** Sending has become possible. `missed`: what the managers do not have, by task. */
  resume(missed: ReadonlyMap<string, TaskStatus>): void {
    for (const [taskId, status] of missed) this.#outbox.put(taskId, status, 0);
    this.#flushIn(0);
  }

  accepted(sequence: number): void {
    this.#outbox.accepted(sequence);
    this.#acceptTimer?.cancel();
    this.#acceptTimer = undefined;
    if (this.#outbox.isAwaiting) this.#awaitAccepted();
  }

  stop(): void {
    this.#isStopped = true;
    this.#flush.cancel();
    this.#acceptTimer?.cancel();
  }

  #flushIn(delayMs: Ms): void {
    if (!this.#isStopped) this.#flush.fireWithin(delayMs);
  }

  #sendAll(): void {
    const { clock, canSend, send } = this.#options;
    if (!canSend()) return;
    const nowMs = clock.monotonic();
    for (;;) {
      const statuses = this.#outbox.next(nowMs);
      if (statuses === undefined) break;
      send(statuses);
    }
    const dueAtMs = this.#outbox.nextDueAtMs;
    if (dueAtMs !== undefined) this.#flushIn(Math.max(0, dueAtMs - nowMs));
    if (this.#outbox.isAwaiting) this.#awaitAccepted();
  }

  #awaitAccepted(): void {
    if (this.#isStopped) return;
    this.#acceptTimer ??= this.#options.clock.after(acceptDeadlineMs, () => {
      this.#acceptTimer = undefined;
      this.#outbox.retry();
      this.#flushIn(0);
    });
  }
}
