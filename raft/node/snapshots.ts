import type { Clock, Observer, StateMachine, Transport } from '../ports.ts';
import type { DurableLog } from '../log/durable-log.ts';
import type { NodeSettings } from './options.ts';
import type { RaftCore } from '../core/raft-core.ts';
import type { RaftMessage } from '../message.ts';
import type { SnapshotMeta } from '../types.ts';
import { isRaftError } from '../errors.ts';

type SnapshotMessage = Extract<RaftMessage, { kind: 'snapshot' }>;

export interface SnapshotEvents {
  /** The core has changed: process its next `Ready`. */
  changed(): void;
  /** The latest snapshot is damaged: call `maybeTake` as soon as possible. */
  damaged(): void;
  failed(error: unknown): void;
}

/** Retry delay if there was no space for a snapshot. In the meantime the log can still be written. */
const RETRY_MS = 30_000;

/** Takes snapshots of the state machine and streams them to peers that need one. */
export class Snapshots {
  readonly #core: RaftCore;
  readonly #log: DurableLog;
  readonly #settings: NodeSettings;
  readonly #clock: Clock;
  readonly #events: SnapshotEvents;
  readonly #observer: Observer;
  readonly #sending = new Set<AbortController>();
  #taking: Promise<void> | null = null;
  #isStopped = false;
  /** The latest snapshot cannot be read: replace it with a new snapshot of the in-memory state. */
  #isDamaged = false;
  /** Take a snapshot after this many applied entries. */
  #entries: number;
  /** Earliest time of the next snapshot; monotonic. */
  #notBefore = 0;

  constructor(
    core: RaftCore,
    log: DurableLog,
    settings: NodeSettings,
    clock: Clock,
    events: SnapshotEvents,
    observer: Observer,
  ) {
    this.#core = core;
    this.#log = log;
    this.#settings = settings;
    this.#entries = settings.snapshotEntries;
    this.#clock = clock;
    this.#events = events;
    this.#observer = observer;
  }

  /** Changes the number of applied entries between snapshots. */
  setEntries(entries: number): void {
    this.#entries = entries;
  }

  /** Takes a snapshot if one is due and none is in progress. */
  maybeTake(machine: StateMachine, appliedIndex: number): void {
    if (this.#taking !== null || this.#isStopped) return;
    const { log } = this.#core;
    const count = appliedIndex - log.snapshot.index;
    const stale = this.#log.staleUntil;
    const isDue =
      this.#isDamaged ||
      (stale !== null && appliedIndex >= Math.max(stale, 1)) ||
      count >= this.#entries ||
      (count > 0 && log.bytes > this.#settings.snapshotBytes + this.#settings.keepBytes);
    const term = log.termOf(appliedIndex);
    const membership = this.#core.membershipAt(appliedIndex);
    // A new member has no membership until it has applied a membership entry.
    if (
      !isDue ||
      this.#clock.monotonic() < this.#notBefore ||
      term === undefined ||
      membership.members.length === 0
    )
      return;
    this.#taking = this.#take(
      { index: appliedIndex, term, membership },
      primed(machine.snapshot()),
    );
  }

  async #take(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const startedAt = this.#clock.monotonic();
    try {
      const bytes = await this.#log.saveSnapshot(meta, this.#untilStopped(chunks));
      if (this.#isStopped) return;
      this.#isDamaged = false;
      const tookMs = this.#clock.monotonic() - startedAt;
      const { keepEntries, keepBytes } = this.#settings;
      this.#core.compact(meta, this.#core.log.suffixStart(meta.index, keepEntries, keepBytes));
      this.#observer.snapshotTaken?.({ index: meta.index, bytes, tookMs });
      await this.#free(meta);
    } catch (error) {
      if (!this.#isStopped) this.#failed(error);
    } finally {
      this.#taking = null;
    }
  }

  /** Removes files that are no longer needed after the snapshot. */
  async #free(meta: SnapshotMeta): Promise<void> {
    const { log } = this.#core;
    const stale = this.#log.staleUntil;
    // Segments with an old key are removed immediately; entries for lagging peers stay in memory.
    const isForKey = stale !== null && stale <= meta.index;
    await this.#log.compact(log.snapshot, isForKey ? log.snapshot.index + 1 : log.first);
  }

  /** The member can continue without a snapshot as long as the log can grow. */
  #failed(error: unknown): void {
    if (!isOutOfSpace(error)) {
      this.#events.failed(error);
      return;
    }
    this.#notBefore = this.#clock.monotonic() + RETRY_MS;
    this.#observer.snapshotFailed?.({ error, retryMs: RETRY_MS });
  }

  async *#untilStopped(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      if (this.#isStopped) throw new Error('stopped during a snapshot');
      yield chunk;
    }
  }

  /** Streams the latest snapshot to the recipient of `message`. */
  async send(message: SnapshotMessage, transport: Transport): Promise<void> {
    const abort = new AbortController();
    const giveUp = new Error(`not sent within ${this.#settings.snapshotSendMs} ms`);
    const timer = this.#clock.after(this.#settings.snapshotSendMs, () => abort.abort(giveUp));
    this.#sending.add(abort);
    const meta = this.#core.log.snapshot;
    const header = { ...message, snapshotIndex: meta.index, snapshotTerm: meta.term };
    let damage: unknown;
    const chunks = observed(this.#log.readSnapshot(meta), (error) => {
      if (isRaftError(error, 'DATA_LOSS')) damage = error;
    });
    let isStored = false;
    try {
      await transport.sendSnapshot(header, meta, chunks, abort.signal);
      isStored = true;
    } catch (error) {
      // The peer is down or busy, or the stream was interrupted: the core retries when the peer responds.
      const reason: unknown = abort.signal.aborted ? abort.signal.reason : error;
      if (!this.#isStopped && this.#core.term === message.term)
        this.#observer.snapshotNotSent?.({ to: message.to, error: damage ?? reason });
    }
    timer.cancel();
    this.#sending.delete(abort);
    if (this.#isStopped || this.#core.term !== message.term) return;
    if (damage !== undefined) {
      this.#isDamaged = true;
      this.#events.damaged();
    }
    this.#core.reportSnapshot(message.to, isStored);
    this.#events.changed();
  }

  /** Called when leadership is lost. */
  abortSending(reason: Error): void {
    for (const abort of this.#sending) abort.abort(reason);
  }

  async stop(reason: Error): Promise<void> {
    this.#isStopped = true;
    this.abortSending(reason);
    await this.#taking;
  }
}

/** Passes the chunks on, and calls `failed` if their source throws. */
async function* observed(
  chunks: AsyncIterable<Uint8Array>,
  failed: (error: unknown) => void,
): AsyncGenerator<Uint8Array> {
  try {
    yield* chunks;
  } catch (error) {
    failed(error);
    throw error;
  }
}

function isOutOfSpace(error: unknown): boolean {
  const code = (error as { readonly code?: unknown } | null)?.code;
  return code === 'ENOSPC' || code === 'EDQUOT';
}

/** Async generators do not run before the first `next`: call it now, while the state is the right one. */
function primed(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  const first = iterator.next();
  // The reader gets the error later; until then it must not count as unhandled.
  first.catch(() => undefined);
  let isFirst = true;
  return {
    [Symbol.asyncIterator]: () => ({
      next: () => {
        if (!isFirst) return iterator.next();
        isFirst = false;
        return first;
      },
      return: async () => (await iterator.return?.()) ?? { done: true, value: undefined },
    }),
  };
}
