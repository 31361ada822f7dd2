import { ClusterError, Ending, hasCode, rateLimitedLogger, sleep } from '#lib';
import type { Clock, Counter, Logger, Metrics, Ms } from '#lib';
import { parseToken } from '#proto';
import type { CallContext, Caller, CredentialText } from '#proto';
import type { Store } from '../../store/types.ts';
import { provenCredential } from './credentials.ts';
import { LeaderContact } from './leader-contact.ts';
import { keySecret } from './secrets-io.ts';
import { invalidCredential, subjectOf } from './subject.ts';
import type { Subject } from './subject.ts';
import { Throttle } from './throttle.ts';
import { endedTask } from './task-subject.ts';
import type { TaskCaller } from './task-subject.ts';

/** A call is accepted on a state that is at most this old. */
const callStateAgeMaxMs: Ms = 5_000;
/** A stream ends if the state gets older than this, which is much longer than an election. */
const streamStateAgeMaxMs: Ms = 30_000;

export interface AuthenticatorOptions {
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Resolves once everything committed before the call is in `store`, on followers too. Has its own deadline. */
  readonly catchUp: () => Promise<void>;
  /** For the audit log. */
  readonly onRefused?: (attempt: RefusedAttempt, error: unknown) => void;
}

export interface RefusedAttempt {
  /** `authenticate` if the credential was not sent with a call. */
  readonly method: string;
  readonly address: string;
  /** What the caller has claimed. */
  readonly credentialId?: string | undefined;
}

/** Turns bearer tokens into callers, for every way into one manager. */
export class Authenticator {
  readonly #options: AuthenticatorOptions;
  readonly #contact: LeaderContact;
  readonly #throttle: Throttle;
  readonly #log: Logger;
  readonly #attempts: Counter;

  constructor(options: AuthenticatorOptions) {
    this.#options = options;
    this.#contact = new LeaderContact(options.clock, options.catchUp);
    this.#throttle = new Throttle(options.clock);
    this.#log = rateLimitedLogger(options.log, options.clock);
    this.#attempts = options.metrics.counter(
      'tessera_authentications_total',
      'Checks of tokens and invitations, by result: accepted, refused, throttled or failed.',
      ['result'],
    );
  }

  /**
   * `address`: host:port of the client. UNAUTHENTICATED if the token is not valid, LIMIT_EXCEEDED instead after many
   * such attempts; NO_LEADER if this manager cannot find out.
   */
  authenticate(token: string, address: string, method = 'authenticate'): Promise<Caller> {
    return this.#authenticate(parseToken(token), { method, address });
  }

  /** The same for the token `id` of a client that has proven, in a TLS handshake, that it has the key with this digest. */
  authenticateKey(id: string, digest: Uint8Array, address: string): Promise<Caller> {
    const text = { pin: '', id, secret: keySecret(digest) };
    return this.#authenticate(text, { method: 'authenticate', address });
  }

  /** For a task that a node has named. Errors as above; nothing is throttled, since the node is known. */
  async authenticateTask(caller: TaskCaller): Promise<TaskCaller> {
    if (this.#contact.ageMs <= callStateAgeMaxMs && this.subjectOf(caller)) return caller;
    await this.#refresh();
    if (this.subjectOf(caller)) return caller;
    this.#log.warn("a task's socket was refused", { taskId: caller.taskId, nodeId: caller.nodeId });
    throw endedTask();
  }

  #authenticate(text: CredentialText | undefined, attempt: RefusedAttempt): Promise<Caller> {
    return this.attempt(attempt, text, async () => {
      if (text === undefined) throw invalidCredential();
      const caller = { kind: 'credential', credentialId: text.id } as const;
      const isValid = (): boolean => this.#isProven(text) && this.subjectOf(caller) !== undefined;
      if (this.#contact.ageMs <= callStateAgeMaxMs && isValid()) return caller;
      // It may have been created, or revoked, a moment ago.
      await this.#refresh();
      if (isValid()) return caller;
      throw invalidCredential();
    });
  }

  /**
   * Runs a check of a stranger's proof, which fails with UNAUTHENTICATED: counted, and throttled by address unless
   * `text` is a credential that this manager knows.
   */
  async attempt<T>(
    { method, address }: RefusedAttempt,
    text: CredentialText | undefined,
    check: () => Promise<T>,
  ): Promise<T> {
    try {
      const isKnown = text !== undefined && this.#isProven(text);
      const result = await (isKnown ? check() : this.#throttle.attempt(address, check));
      this.#attempts.inc({ result: 'accepted' });
      return result;
    } catch (error) {
      const isThrottled = hasCode(error, 'LIMIT_EXCEEDED');
      const isRefused = hasCode(error, 'UNAUTHENTICATED');
      this.#attempts.inc({ result: isRefused ? 'refused' : isThrottled ? 'throttled' : 'failed' });
      if (isRefused || isThrottled || hasCode(error, 'PERMISSION_DENIED'))
        this.#options.onRefused?.({ method, address, credentialId: text?.id }, error);
      if (isRefused) this.#log.warn('credential refused', { address });
      throw error;
    }
  }

  /** According to this manager's state, which may lag. */
  subjectOf(caller: Caller): Subject | undefined {
    const { store, clock } = this.#options;
    return store.view((tx) => subjectOf(tx, caller, clock.now()));
  }

  /**
   * The stream that `open` returns. For a user or token it ends with NO_LEADER when this manager has been cut off for
   * so long that it may have missed a revocation.
   */
  async *whileCurrent<T>(
    context: CallContext,
    open: (context: CallContext) => AsyncIterable<T>,
  ): AsyncGenerator<T> {
    const stop = new AbortController();
    const signal = AbortSignal.any([context.signal, stop.signal]);
    const messages = open({ ...context, signal })[Symbol.asyncIterator]();
    const ending = new Ending();
    this.#untilCutOff(signal).catch((error: unknown) => {
      ending.end(error);
      stop.abort(error);
    });
    try {
      for (;;) {
        const { done, value } = await ending.orEnd(messages.next());
        if (done === true) return;
        yield value;
      }
    } finally {
      stop.abort(new ClusterError('CANCELLED', 'the stream has ended'));
      messages.return?.().catch(() => undefined);
    }
  }

  async #untilCutOff(signal: AbortSignal): Promise<never> {
    for (;;) {
      await sleep(this.#options.clock, callStateAgeMaxMs, signal);
      if (this.#contact.ageMs >= callStateAgeMaxMs) this.#contact.refresh().catch(() => undefined);
      if (this.#contact.ageMs > streamStateAgeMaxMs) throw cutOff();
    }
  }

  async #refresh(): Promise<void> {
    try {
      await this.#contact.refresh();
    } catch (error) {
      // A leader without this call is too old for the cluster to have users.
      throw hasCode(error, 'UNIMPLEMENTED') ? invalidCredential() : cutOff(error);
    }
  }

  #isProven(text: CredentialText): boolean {
    const { store, clock } = this.#options;
    return store.view((tx) => provenCredential(tx, text, clock.now())) !== undefined;
  }
}

function cutOff(cause?: unknown): ClusterError {
  return new ClusterError(
    'NO_LEADER',
    "this manager cannot reach a leader, so it cannot check credentials: try another manager, or run 'tsctl cluster status' as root on a manager",
    { cause },
  );
}
