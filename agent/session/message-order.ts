/** Messages that carry a full set first, perhaps in parts, and then increments. */
export interface Numbered {
  /** Starts at 1 and increases by 1. */
  readonly sequence: number;
  readonly isFull: boolean;
  /** With isFull: the set continues in the next message. */
  readonly isContinued: boolean;
}

/**
 * Puts the numbered messages of one session in order: the full set in one or more parts, then increments. Duplicates are
 * dropped; after a gap nothing is accepted until the session is reopened.
 */
export class MessageOrder<M extends Numbered> {
  #applied = 0;
  #isBroken = false;
  /** The parts of the full set so far; undefined once it is complete. */
  #parts: M[] | undefined = [];

  /** For a new session. */
  reset(): void {
    this.#applied = 0;
    this.#isBroken = false;
    this.#parts = [];
  }

  /**
   * The messages that form one change: all parts of the full set, or one increment. `nothing` for a duplicate, and for a
   * full set that continues in the next message; `gap` if a message is missing.
   */
  take(message: M): readonly M[] | 'nothing' | 'gap' {
    if (this.#isBroken) return 'gap';
    if (message.sequence <= this.#applied) return 'nothing';
    const isExpected = message.isFull === (this.#parts !== undefined);
    if (message.sequence !== this.#applied + 1 || !isExpected) {
      this.#isBroken = true;
      return 'gap';
    }
    this.#applied = message.sequence;
    if (this.#parts === undefined) return [message];
    this.#parts.push(message);
    if (message.isContinued) return 'nothing';
    const parts = this.#parts;
    this.#parts = undefined;
    return parts;
  }
}
