import { assert, assertNever, ClusterError, deferred, hasCode, messageOf } from '#lib';
import type { Clock, Deferred, Ms } from '#lib';
import { encodeAction, entryTailBytesMax, joinEntry } from './action.ts';
import type { Action } from './action.ts';
import type { ApplyResult } from './apply.ts';
import { entryActionsMax, entryBytesMax } from './replicator.ts';
import type { ReplicateOutcome, Replicator } from './replicator.ts';
import type { State } from './state.ts';
import type { StoreMetrics } from './store-metrics.ts';
import { Transaction } from './transaction.ts';
import type { ChangeCheck } from './transaction.ts';
import type { Commit, UpdateResult, WriteTransaction } from './types.ts';
import { VersionGate } from './version-gate.ts';

/** Maximum number of waiting updates; further ones fail with LIMIT_EXCEEDED. */
export const waitingMax = 10_000;
/** Maximum transactions per turn of the event loop. */
const transactionsPerEntryMax = 2_000;
/**
 * Maximum time for collecting transactions (at least one runs); the others go into the next entry.
 * During garbage collection, which marks in steps of up to 5 ms per 64 KiB allocated, two hundred
 * transactions take a quarter of a second.
 */
const collectMaxMs: Ms = 5;
/** Applying an entry with this many transactions takes a good part of a turn. */
const transactionsOfLargeEntry = 32;

/** Receives the result of a transaction, exactly once; must not throw. */
export interface CompletionHandler {
  resolve(result: UpdateResult<unknown>): void;
  reject(error: unknown): void;
}

interface Job {
  readonly write: (tx: WriteTransaction) => unknown;
  readonly done: CompletionHandler;
  readonly enqueuedAt: number;
}

/** An executed transaction: its changes, and the result its caller gets once they are committed. */
interface ExecutedTransaction {
  readonly job: Job;
  readonly actions: readonly Action[];
  readonly parts: readonly Uint8Array[];
  readonly result:
    | { readonly kind: 'value'; readonly value: unknown }
    | { readonly kind: 'thrown'; readonly error: unknown };
}

interface Batch {
  /**
   * The state after all transactions; undefined if it also contains the changes of a held
   * transaction.
   */
  readonly resultState: State | undefined;
  readonly executed: readonly ExecutedTransaction[];
  readonly actions: readonly Action[];
  readonly parts: readonly Uint8Array[];
}

/** The entry in flight. */
export interface InFlight {
  readonly bytes: Uint8Array;
  /** The state after the entry, except for `meta`; undefined if it must be computed. */
  readonly resultState: State | undefined;
  readonly actions: readonly Action[];
  readonly proposedAtMs: number;
  readonly baseVersion: number;
  /** Set by `apply`: the events, or that the entry was skipped. */
  result: ApplyResult | undefined;
  /** Resolved if a snapshot replaced the state: the outcome will never be known. */
  readonly abandoned: Deferred<ReplicateOutcome>;
}

/** The outcome of an entry, with the applied events if it was committed. */
type Outcome =
  | ({ readonly kind: 'committed' } & Commit)
  | Exclude<ReplicateOutcome, { kind: 'committed' }>;

export interface WriteQueueOptions {
  readonly replicator: Replicator;
  readonly clock: Clock;
  readonly metrics: StoreMetrics;
  readonly check: ChangeCheck | undefined;
  /** Whether to reject changes that some managers do not support. */
  readonly isGated: boolean;
  /** The applied state; the queue works on copies of it. */
  readonly applied: () => State;
}

/**
 * Group commit. One entry is in flight at a time; transactions that arrive in the meantime wait, run one
 * after another on the resulting state, and share the next entry. A caller gets its result, good or
 * bad, only after everything it could have read is committed.
 */
export class WriteQueue {
  readonly #options: WriteQueueOptions;
  readonly #waiting: Job[] = [];
  #head = 0;
  /** Already executed, but did not fit into the last entry. */
  #held: ExecutedTransaction | undefined;
  #inFlight: InFlight | undefined;
  #pendingVersion = 0;
  #isRunning = false;
  #closedBecause: ClusterError | undefined;

  constructor(options: WriteQueueOptions) {
    this.#options = options;
  }

  get waitingCount(): number {
    return this.#waiting.length - this.#head + (this.#held === undefined ? 0 : 1);
  }

  get inFlight(): InFlight | undefined {
    return this.#inFlight;
  }

  enqueue<R>(write: (tx: WriteTransaction) => R): Promise<UpdateResult<R>> {
    const done = deferred<UpdateResult<unknown>>();
    this.add(write, done);
    return done.promise as Promise<UpdateResult<R>>;
  }

  /** As `enqueue`, with a handler instead of a promise, so that many transactions can share one. */
  add(write: (tx: WriteTransaction) => unknown, done: CompletionHandler): void {
    if (this.#closedBecause !== undefined) {
      done.reject(this.#closedBecause);
      return;
    }
    if (this.waitingCount >= waitingMax) {
      this.#options.metrics.refused('queue-full');
      done.reject(
        new ClusterError(
          'LIMIT_EXCEEDED',
          `the store has ${waitingMax} pending updates: try again later`,
        ),
      );
      return;
    }
    this.#waiting.push({ write, done, enqueuedAt: this.#options.clock.monotonic() });
    if (!this.#isRunning) {
      this.#isRunning = true;
      // Deferred to a microtask, so that updates of the same turn share an entry.
      queueMicrotask(() => void this.#run());
    }
  }

  /** Called when a snapshot replaced the state: another manager is the leader. */
  abandon(): void {
    const reason = 'the state was replaced by a snapshot from another leader';
    this.#inFlight?.abandoned.resolve({ kind: 'unknown', reason });
  }

  /** Rejects all waiting updates with `reason`; the entry in flight continues. */
  close(reason: ClusterError): void {
    this.#closedBecause = reason;
    for (const job of this.#waiting.slice(this.#head)) job.done.reject(reason);
    this.#held?.job.done.reject(reason);
    this.#waiting.length = 0;
    this.#head = 0;
    this.#held = undefined;
  }

  async #run(): Promise<void> {
    while (this.waitingCount > 0) {
      const base = this.#options.applied();
      const batch = this.#collect(base.clone());
      if (batch.actions.length === 0) await this.#confirm(batch, base.version);
      else this.#conclude(batch, await this.#replicate(batch, base.version));
      if (batch.executed.length >= transactionsOfLargeEntry) await this.#yieldTurn();
    }
    this.#isRunning = false;
  }

  /** Yields to the event loop, if the clock supports it. */
  async #yieldTurn(): Promise<void> {
    const { clock } = this.#options;
    if (clock.soon !== undefined) await new Promise<void>((resolve) => clock.soon?.(resolve));
  }

  /**
   * Nothing was changed, so no commit confirms that the state was current: a deposed leader could
   * reject updates for outdated reasons. If another manager has written since, the transactions
   * run again.
   */
  async #confirm(batch: Batch, baseVersion: number): Promise<void> {
    try {
      await this.#options.replicator.readBarrier();
    } catch (error) {
      for (const { job } of batch.executed) job.done.reject(error);
      return;
    }
    if (this.#options.applied().version === baseVersion)
      this.#settle(batch, { version: baseVersion, events: [] });
    else if (this.#closedBecause !== undefined)
      for (const { job } of batch.executed) job.done.reject(this.#closedBecause);
    else this.#waiting.splice(this.#head, 0, ...batch.executed.map(({ job }) => job));
  }

  #next(): Job | undefined {
    const job = this.#waiting[this.#head];
    if (job === undefined) return undefined;
    this.#head++;
    if (this.#head === this.#waiting.length || this.#head >= 4096) {
      this.#waiting.splice(0, this.#head);
      this.#head = 0;
    }
    return job;
  }

  /** Runs waiting transactions on `pending` until the entry is full or the time is up. */
  #collect(pending: State): Batch {
    const executed: ExecutedTransaction[] = [];
    const actions: Action[] = [];
    const parts: Uint8Array[] = [];
    let bytes = entryTailBytesMax;
    const { clock } = this.#options;
    const endsAt = clock.monotonic() + collectMaxMs;
    const held = this.#takeHeld(pending);
    let gate = this.#options.isGated ? VersionGate.of(this.#options.applied()) : undefined;
    for (let count = 0; count < transactionsPerEntryMax; count++) {
      if (count > 0 && (actions.length >= entryActionsMax || clock.monotonic() >= endsAt)) break;
      // An earlier transaction in this entry may have raised the cluster version, which later ones read.
      gate &&= VersionGate.of(pending);
      const job = count === 0 && held !== undefined ? undefined : this.#next();
      const one =
        job === undefined ? (count === 0 ? held : undefined) : this.#try(pending, job, gate);
      if (one === undefined) break;
      const size = sizeOf(one.parts);
      const isTooMuch =
        actions.length + one.actions.length > entryActionsMax || bytes + size > entryBytesMax;
      if (isTooMuch) {
        // Not part of this entry; no transaction may run on `pending` after it.
        this.#held = one;
        break;
      }
      executed.push(one);
      for (const action of one.actions) actions.push(action);
      for (const part of one.parts) parts.push(part);
      bytes += size;
    }
    return {
      resultState: this.#held === undefined ? pending : undefined,
      executed,
      actions,
      parts,
    };
  }

  /** Applies the held transaction to the state after the previous entry. */
  #takeHeld(pending: State): ExecutedTransaction | undefined {
    const held = this.#held;
    this.#held = undefined;
    for (const action of held?.actions ?? []) {
      if (action.kind === 'remove') pending.delete(action.table, action.object.id);
      else pending.put(action.table, action.object);
    }
    return held;
  }

  #try(pending: State, job: Job, gate: VersionGate | undefined): ExecutedTransaction {
    const tx = new Transaction(pending, --this.#pendingVersion, this.#options.check, gate);
    try {
      const value = job.write(tx);
      const actions = tx.finish();
      const parts = actions.map(encodeAction);
      refuseOversize(actions.length, sizeOf(parts) + entryTailBytesMax);
      return { job, actions, parts, result: { kind: 'value', value } };
    } catch (error) {
      tx.undo();
      return { job, actions: [], parts: [], result: { kind: 'thrown', error } };
    }
  }

  async #replicate(batch: Batch, baseVersion: number): Promise<Outcome> {
    const { clock, metrics, replicator } = this.#options;
    const proposedAtMs = clock.now();
    const bytes = joinEntry(batch.parts, { proposedAtMs, baseVersion });
    assert(bytes.length <= entryBytesMax, 'an entry exceeds its maximum size');
    const inFlight: InFlight = {
      bytes,
      resultState: batch.resultState,
      actions: batch.actions,
      proposedAtMs,
      baseVersion,
      result: undefined,
      abandoned: deferred<ReplicateOutcome>(),
    };
    this.#inFlight = inFlight;
    const startedAt = clock.monotonic();
    try {
      const outcome = await Promise.race([replicator.propose(bytes), inFlight.abandoned.promise]);
      metrics.replicated(batch.executed.length, batch.actions.length, bytes.length, outcome.kind);
      if (outcome.kind !== 'committed') return outcome;
      const { result } = inFlight;
      assert(result !== undefined, `entry ${outcome.version} committed but not applied`);
      if (result.kind === 'applied') return { ...outcome, events: result.events };
      const reason = 'another manager was the leader in the meantime; nothing was written';
      return { kind: 'rejected', reason, isLeadershipLost: true };
    } catch (error) {
      return { kind: 'unknown', reason: messageOf(error) };
    } finally {
      metrics.proposeTook(clock.monotonic() - startedAt);
      this.#inFlight = undefined;
    }
  }

  #conclude(batch: Batch, outcome: Outcome): void {
    if (outcome.kind === 'committed') {
      this.#settle(batch, outcome);
      return;
    }
    const error = errorOf(outcome);
    // The entry failed, so the state its transactions were based on never existed: reject all of
    // them, including the held one.
    for (const { job } of batch.executed) job.done.reject(error);
    const held = this.#held;
    this.#held = undefined;
    held?.job.done.reject(
      outcome.kind === 'rejected'
        ? error
        : errorOf({ kind: 'rejected', reason: outcome.reason, isLeadershipLost: true }),
    );
  }

  #settle(batch: Batch, { version, events }: Commit): void {
    const now = this.#options.clock.monotonic();
    for (const { job, result } of batch.executed) {
      this.#options.metrics.updateTook(now - job.enqueuedAt);
      if (result.kind === 'value') job.done.resolve({ value: result.value, version, events });
      else job.done.reject(result.error);
    }
  }
}

function sizeOf(parts: readonly Uint8Array[]): number {
  let size = 0;
  for (const part of parts) size += part.length;
  return size;
}

/** Whether the transaction is too large for any entry. A full queue is also LIMIT_EXCEEDED, but is transient. */
export const isOversize = (error: unknown): boolean =>
  hasCode(error, 'LIMIT_EXCEEDED') && error.details['bytes'] !== undefined;

function refuseOversize(actions: number, bytes: number): void {
  if (actions <= entryActionsMax && bytes <= entryBytesMax) return;
  throw new ClusterError(
    'LIMIT_EXCEEDED',
    `an update of ${actions} objects and ${bytes} bytes is too large: the maximum is ` +
      `${entryActionsMax} objects and ${entryBytesMax} bytes`,
    { details: { actions: String(actions), bytes: String(bytes) } },
  );
}

function errorOf(outcome: Exclude<ReplicateOutcome, { kind: 'committed' }>): ClusterError {
  switch (outcome.kind) {
    case 'rejected':
      return outcome.isLeadershipLost
        ? new ClusterError('NOT_LEADER', `this manager is not the leader: ${outcome.reason}`)
        : new ClusterError('UNAVAILABLE', `the store rejected the write: ${outcome.reason}`);
    case 'unknown':
      return new ClusterError(
        'OUTCOME_UNKNOWN',
        `it is not known whether the change was made (${outcome.reason}): ` +
          'check the current state before you retry',
      );
    default:
      return assertNever(outcome);
  }
}
