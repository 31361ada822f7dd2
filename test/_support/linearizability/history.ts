/**
 * Result of an operation as seen by its client.
 * - `ok`: it took effect once, between its call and its return, and returned `output`.
 * - `failed`: it certainly had no effect, and its response contains no state.
 * - `unknown`: it may have taken effect at any time after its call, may do so later, or never.
 */
export type End<O> =
  | { readonly kind: 'ok'; readonly output: O; readonly at: number }
  | { readonly kind: 'failed' }
  | { readonly kind: 'unknown' };

export interface Operation<I, O> {
  /** The object of the operation; operations on different objects are independent. */
  readonly object: string;
  readonly input: I;
  /** Positions of call and return in a total order; all are unique. */
  readonly callAt: number;
  readonly end: End<O>;
  /** For explanations: the client, and the monotonic time in milliseconds. */
  readonly client?: string;
  readonly calledMs?: number;
  readonly endedMs?: number;
}

type Writable<T> = { -readonly [Key in keyof T]: T[Key] };

/** An operation in progress. */
export interface Call<O> {
  ok(output: O): void;
  failed(): void;
}

/** Records the operations of clients in real-time order. */
export class History<I, O> {
  readonly #operations: Writable<Operation<I, O>>[] = [];
  readonly #nowMs: (() => number) | undefined;
  #at = 0;

  /** With `nowMs` the times of calls and returns are recorded, too. */
  constructor(nowMs?: () => number) {
    this.#nowMs = nowMs;
  }

  /** Unknown until there is a response, which may be lost. */
  call(object: string, input: I, client?: string): Call<O> {
    const end = { kind: 'unknown' } as const;
    const operation: Writable<Operation<I, O>> = { object, input, callAt: ++this.#at, end };
    if (client !== undefined) operation.client = client;
    if (this.#nowMs !== undefined) operation.calledMs = this.#nowMs();
    this.#operations.push(operation);
    const ended = (how: End<O>): void => {
      operation.end = how;
      if (this.#nowMs !== undefined) operation.endedMs = this.#nowMs();
    };
    return {
      ok: (output) => ended({ kind: 'ok', output, at: ++this.#at }),
      failed: () => ended({ kind: 'failed' }),
    };
  }

  get operations(): readonly Operation<I, O>[] {
    return this.#operations;
  }
}
