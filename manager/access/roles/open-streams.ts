/** Ends the streams of users and tokens as soon as they lose a grant, are removed, or expire. */
import { ClusterError } from '#lib';
import type { Clock, Ms, Timer } from '#lib';
import type { CallContext, Caller } from '#proto';
import { covers } from '../auth/grants.ts';
import { requireSubject } from '../auth/subject.ts';
import type { Subject } from '../auth/subject.ts';
import type { Store, Subscription } from '../../store/types.ts';

/** Open streams of one user or token; more fail with LIMIT_EXCEEDED. `stack logs` needs one for each service. */
export const streamsMax = 500;
/** The expiry is checked at least this often, since the wall clock can jump. */
const checkPeriodMs: Ms = 60_000;

export interface OpenStreamsOptions {
  readonly store: Store;
  readonly clock: Clock;
}

/** The caller's subject now. Throws if that holds less than `before`, on which the call was admitted. */
export function requireStillHeld(
  { store, clock }: OpenStreamsOptions,
  caller: Caller,
  before: Subject,
): Subject {
  const now = store.view((tx) => requireSubject(tx, caller, clock.now()));
  if (before.grants.every((grant) => now.grants.some((held) => covers(held, grant)))) return now;
  throw new ClusterError(
    'PERMISSION_DENIED',
    `${now.kind} ${now.name} has lost a role during the call: see 'tsctl auth whoami', and run the command again`,
  );
}

/** Throws as soon as `signal` is aborted, even while `source` is waiting for something else. */
async function* until<T>(signal: AbortSignal, source: AsyncIterable<T>): AsyncGenerator<T> {
  const iterator = source[Symbol.asyncIterator]();
  let interrupt: ((reason: unknown) => void) | undefined;
  signal.addEventListener('abort', () => interrupt?.(signal.reason), { once: true });
  try {
    for (;;) {
      signal.throwIfAborted();
      const next = await new Promise<IteratorResult<T>>((resolve, reject) => {
        interrupt = reject;
        iterator.next().then(resolve, reject);
      });
      signal.throwIfAborted();
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    const closed = iterator.return?.().catch(() => undefined);
    if (!signal.aborted) await closed;
  }
}

export class OpenStreams {
  readonly #options: OpenStreamsOptions;
  /** By user or token: for each of its streams, the function that ends it if it must. */
  readonly #checks = new Map<string, Set<() => void>>();
  /** Only while there are streams. */
  #watches: readonly Subscription[] = [];

  constructor(options: OpenStreamsOptions) {
    this.#options = options;
  }

  /** `open` gets a context that is aborted on revocation, and `guard`, which also cuts off the caller's input then. */
  async *run(
    subject: Subject,
    context: CallContext,
    open: (
      context: CallContext,
      guard: (input: AsyncIterable<unknown>) => AsyncIterable<unknown>,
    ) => AsyncIterable<unknown>,
  ): AsyncGenerator<unknown> {
    const { store, clock } = this.#options;
    const revoked = new AbortController();
    let timer: Timer | undefined;
    const check = (): void => {
      timer?.cancel();
      try {
        const { expiresAtMs = Infinity } = requireStillHeld(this.#options, context.caller, subject);
        timer = clock.after(Math.min(checkPeriodMs, expiresAtMs - clock.now()), check);
      } catch (error) {
        revoked.abort(error);
      }
    };
    const remove = this.#add(subject, check);
    const { serviceId } = subject;
    const ofTask =
      serviceId === undefined
        ? undefined
        : store.watch(check, { only: { kind: 'service', serviceId }, name: 'open streams' });
    try {
      check();
      revoked.signal.throwIfAborted();
      const signal = AbortSignal.any([context.signal, revoked.signal]);
      const guard = (source: AsyncIterable<unknown>) => until(revoked.signal, source);
      yield* guard(open({ ...context, signal }, guard));
    } finally {
      timer?.cancel();
      ofTask?.cancel();
      remove();
    }
  }

  #add({ kind, name, userId, credentialId }: Subject, check: () => void): () => void {
    const key = userId ?? credentialId ?? name;
    const checks = this.#checks.get(key) ?? new Set();
    if (checks.size >= streamsMax)
      throw new ClusterError(
        'LIMIT_EXCEEDED',
        `${kind} ${name} already has ${streamsMax} open streams: close some`,
      );
    if (this.#checks.size === 0)
      this.#watches = (['user', 'credential', 'provider'] as const).map((table) =>
        this.#options.store.watch(() => this.#checkAll(), {
          only: { kind: 'table', table },
          name: 'open streams',
        }),
      );
    this.#checks.set(key, checks.add(check));
    return () => {
      checks.delete(check);
      if (checks.size === 0) this.#checks.delete(key);
      if (this.#checks.size === 0) for (const watch of this.#watches) watch.cancel();
    };
  }

  #checkAll(): void {
    for (const checks of this.#checks.values()) for (const check of checks) check();
  }
}
