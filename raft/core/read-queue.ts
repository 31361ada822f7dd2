/** A confirmed read; `token` was chosen by the caller. */
export interface ReadState {
  readonly token: number;
  /** When this index is applied, the state contains all writes acknowledged before the read. */
  readonly index: number;
}

/**
 * Linearizable reads of the leader (thesis §6.4). A round records the commit index and confirms by heartbeats that a majority still
 * accepts this leader. One round runs at a time; reads that arrive in the meantime share the next one.
 */
export class ReadQueue {
  #waiting: number[] = [];
  #round: { readonly context: number; readonly index: number; readonly tokens: number[] } | null =
    null;
  #context = 0;
  #ready: ReadState[] = [];

  /** Sent with every heartbeat. */
  get context(): number {
    return this.#context;
  }

  /** With leases each heartbeat round has its own number. */
  nextContext(): number {
    return ++this.#context;
  }

  /** Responses with this context or a later one confirm the current round. */
  get roundContext(): number {
    return this.#round?.context ?? 0;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  get isRoundRunning(): boolean {
    return this.#round !== null;
  }

  add(token: number): void {
    this.#waiting.push(token);
  }

  /** Confirms a read without a round, by the leader alone. */
  answer(token: number, index: number): void {
    this.#ready.push({ token, index });
  }

  /** Starts a round; responses to the next heartbeats, or later ones, confirm it. */
  begin(index: number): void {
    this.#context++;
    this.#round = { context: this.#context, index, tokens: this.#waiting };
    this.#waiting = [];
  }

  /** A majority has confirmed the current round. */
  finish(): void {
    const round = this.#round;
    if (round === null) return;
    for (const token of round.tokens) this.#ready.push({ token, index: round.index });
    this.#round = null;
  }

  /** Leadership was lost: drops unconfirmed reads; the driver rejects their callers. */
  drop(): void {
    this.#waiting = [];
    this.#round = null;
    this.#ready = [];
  }

  take(): readonly ReadState[] {
    const ready = this.#ready;
    if (ready.length > 0) this.#ready = [];
    return ready;
  }
}
