import type { Assignments, Payload, Task } from '#proto';
import { MessageOrder } from './message-order.ts';

/** A change to this node's assignments. */
export interface AssignmentChange {
  readonly isFull: boolean;
  readonly upserted: readonly Task[];
  readonly removedIds: readonly string[];
  /** Secrets and configs that tasks use. With isFull: all of them. */
  readonly payloads: readonly Payload[];
  readonly removedPayloadIds: readonly string[];
}

/** Puts the assignment messages of one session in order; see `MessageOrder`. */
export class AssignmentOrder {
  readonly #order = new MessageOrder<Assignments>();

  /** For a new session. */
  reset(): void {
    this.#order.reset();
  }

  /**
   * The change to apply; `nothing` for a duplicate, and for a full set that continues in the next message; `gap` if a
   * message is missing.
   */
  take(message: Assignments): AssignmentChange | 'nothing' | 'gap' {
    const taken = this.#order.take(message);
    if (typeof taken === 'string') return taken;
    return {
      isFull: message.isFull,
      upserted: taken.flatMap(({ tasks }) => tasks),
      removedIds: message.removedTaskIds,
      payloads: taken.flatMap(({ payloads }) => payloads),
      removedPayloadIds: message.removedPayloadIds,
    };
  }
}
