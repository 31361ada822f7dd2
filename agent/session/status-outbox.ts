import type { Ms } from '#lib';
import type { TaskStatus, TaskStatusUpdate } from '#proto';
import { StatusBatch } from '#proto';

/** Maximum updates per batch. */
export const batchUpdatesMax = 1000;

interface Pending {
  status: TaskStatus;
  /** The batch that carries `status`; 0 = not sent in this session. */
  sequence: number;
  /** Not sent before this monotonic time, so that a short-lived state is superseded and never sent. */
  dueAtMs: Ms;
}

/**
 * Statuses that the managers have not acknowledged yet, at most one per task: the latest. Sent ones stay until they are
 * acknowledged, and are sent again in the next session.
 */
export class StatusOutbox {
  readonly #pending = new Map<string, Pending>();
  #sequence = 0;

  /** Tasks whose latest status is not acknowledged. */
  get size(): number {
    return this.#pending.size;
  }

  /** The task's latest status is not acknowledged. */
  has(taskId: string): boolean {
    return this.#pending.has(taskId);
  }

  put(taskId: string, status: TaskStatus, dueAtMs: Ms): void {
    const pending = this.#pending.get(taskId);
    if (pending === undefined) {
      this.#pending.set(taskId, { status, sequence: 0, dueAtMs });
      return;
    }
    if (pending.status === status) return;
    const isUnsent = pending.sequence === 0;
    pending.dueAtMs = isUnsent ? Math.min(pending.dueAtMs, dueAtMs) : dueAtMs;
    pending.status = status;
    pending.sequence = 0;
  }

  /** The managers removed the task. */
  drop(taskId: string): void {
    this.#pending.delete(taskId);
  }

  /** A new session: sequence numbers start again, and everything is sent again. */
  resetSession(): void {
    this.#sequence = 0;
    this.retry();
  }

  /** Marks everything as unsent, after an acknowledgement timed out. */
  retry(): void {
    for (const pending of this.#pending.values()) pending.sequence = 0;
  }

  /** A batch was sent and is not acknowledged yet. */
  get isAwaiting(): boolean {
    for (const pending of this.#pending.values()) if (pending.sequence > 0) return true;
    return false;
  }

  /** When the next unsent status is due; undefined when there is none. */
  get nextDueAtMs(): Ms | undefined {
    let next: Ms | undefined;
    for (const { sequence, dueAtMs } of this.#pending.values())
      if (sequence === 0 && (next === undefined || dueAtMs < next)) next = dueAtMs;
    return next;
  }

  /** The next batch of unsent statuses that are due; undefined when there are none. */
  next(nowMs: Ms): StatusBatch | undefined {
    const updates: TaskStatusUpdate[] = [];
    for (const [taskId, pending] of this.#pending) {
      if (pending.sequence !== 0 || pending.dueAtMs > nowMs) continue;
      if (updates.length === 0) this.#sequence++;
      pending.sequence = this.#sequence;
      updates.push({ taskId, status: pending.status });
      if (updates.length === batchUpdatesMax) break;
    }
    if (updates.length === 0) return undefined;
    return StatusBatch.create({ sequence: this.#sequence, updates });
  }

  accepted(sequence: number): void {
    for (const [taskId, pending] of this.#pending)
      if (pending.sequence === sequence) this.#pending.delete(taskId);
  }
}
