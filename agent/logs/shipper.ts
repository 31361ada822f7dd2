/**
 * Sends a node's logs to one drain. The log files are its buffer: it holds one batch in memory and an offset for each
 * file, so a slow or dead drain delays nothing, and loses only what the node removes before it was sent.
 */
import { Wakeup, backoffMs, hasCode, messageOf, sleep } from '#lib';
import type { Basics, Ms } from '#lib';
import { LogDrainProgress, LogDrainStatus } from '#proto';
import type { LogDrain, LogOrigin } from '#proto';
import type { LogFileInfo, LogStore } from '../runtime/log-port.ts';
import type { ShippedLine } from './drain-formats.ts';
import type { SendToDrain } from './drain-port.ts';
import { namesIn } from './origin.ts';

const batchLinesMax = 2_000;
/** A batch ends with the read that exceeds this. */
const batchBytes = 256 << 10;
/** Between batches that are not full. */
const batchPeriodMs: Ms = 1_000;
/** Between full batches, so that a backlog does not take a whole processor. */
const backlogPauseMs: Ms = 10;
const retry = { baseMs: 1_000, maxMs: 30_000, jitter: 0.3 } as const;

export interface ShipperOptions extends Omit<Basics, 'metrics'> {
  readonly store: LogStore;
  readonly send: SendToDrain;
  readonly originOf: (containerId: string) => LogOrigin | undefined;
  readonly hostname: () => string;
  /** `progress` or `status` has changed. */
  readonly onChange: () => void;
}

export class Shipper {
  /** May be replaced at any time. */
  drain: LogDrain;
  /** Since the agent started. */
  sentLines = 0;
  readonly #options: ShipperOptions;
  /** By file, the one that was read longest ago first: where the next read starts. */
  readonly #offsets = new Map<string, number>();
  /** By file: where its part of the batch in progress starts. */
  readonly #unsent = new Map<string, number>();
  readonly #wakeup = new Wakeup();
  readonly #abort = new AbortController();
  #droppedBytes: number;
  #error = '';

  /** Starts at `saved`, or else with the lines since the drain was created. */
  constructor(options: ShipperOptions, drain: LogDrain, saved: LogDrainProgress | undefined) {
    this.#options = options;
    this.drain = drain;
    this.#droppedBytes = saved?.droppedBytes ?? 0;
    const sinceMs = saved?.sinceMs ?? drain.createdAtMs;
    const { store } = options;
    for (const { name, end, lastAtMs } of store.files()) {
      const offset = saved?.offsets[name] ?? (lastAtMs < sinceMs ? end : undefined);
      this.#offsets.set(name, offset ?? store.offsetSince(name, sinceMs));
    }
    this.#run().catch((error: unknown) => {
      if (this.#abort.signal.aborted) return;
      this.#setError(`sending has stopped, restart tesserad: ${messageOf(error)}`);
    });
  }

  get status(): LogDrainStatus {
    const { name } = this.drain;
    return LogDrainStatus.create({ name, error: this.#error, droppedBytes: this.#droppedBytes });
  }

  /** Output in the files that was not delivered yet. */
  get backlogBytes(): number {
    const rest = ({ name, begin, end }: LogFileInfo): number =>
      Math.max(0, end - Math.max(begin, this.#deliveredOf(name)));
    return this.#options.store.files().reduce((sum, file) => sum + rest(file), 0);
  }

  get progress(): LogDrainProgress {
    const { store, clock } = this.#options;
    const { name, createdAtMs } = this.drain;
    const sinceMs = clock.now();
    const isDone = (file: LogFileInfo): boolean =>
      store.kept.has(file.containerId) &&
      file.lastAtMs < sinceMs &&
      this.#deliveredOf(file.name) >= file.end;
    const open = store.files().filter((file) => !isDone(file));
    const offsets = Object.fromEntries(open.map((one) => [one.name, this.#deliveredOf(one.name)]));
    const droppedBytes = this.#droppedBytes;
    return LogDrainProgress.create({ name, createdAtMs, offsets, sinceMs, droppedBytes });
  }

  noteOutput(): void {
    this.#wakeup.trigger();
  }

  noteRemoval({ name, end }: LogFileInfo): void {
    this.#drop(end - (this.#offsets.get(name) ?? 0));
    this.#offsets.delete(name);
  }

  stop(): void {
    this.#abort.abort(new Error('the drain is stopped'));
  }

  #deliveredOf(name: string): number {
    return this.#unsent.get(name) ?? this.#offsets.get(name) ?? 0;
  }

  #drop(bytes: number): void {
    if (bytes <= 0) return;
    this.#droppedBytes += bytes;
    this.#options.onChange();
  }

  /** Rejects when stopped. */
  async #run(): Promise<never> {
    const { clock } = this.#options;
    const { signal } = this.#abort;
    for (;;) {
      const { lines, bytes, isFull } = await this.#collect();
      if (lines.length > 0) await this.#deliver(lines, bytes);
      await sleep(clock, isFull ? backlogPauseMs : batchPeriodMs, signal);
      if (this.#unread().size === 0) await this.#wakeup.wait(signal);
    }
  }

  /** The files with output that was not read yet, by name. Counts what was removed from them in the meantime. */
  #unread(): ReadonlyMap<string, LogFileInfo> {
    const unread = new Map<string, LogFileInfo>();
    for (const file of this.#options.store.files()) {
      const known = this.#offsets.get(file.name) ?? 0;
      // On a file system without holes, a file is emptied instead of shortened.
      const offset = known > file.end ? 0 : known;
      this.#drop(file.begin - offset);
      this.#offsets.set(file.name, Math.max(offset, file.begin));
      if (Math.max(offset, file.begin) < file.end) unread.set(file.name, file);
    }
    return unread;
  }

  /** Files take turns, so that a flood does not hold up the others. */
  async #collect(): Promise<{ lines: readonly ShippedLine[]; bytes: number; isFull: boolean }> {
    const { store, originOf, hostname, log } = this.#options;
    const unread = this.#unread();
    const lines: ShippedLine[] = [];
    let bytes = 0;
    let isFull = false;
    const turns = [...this.#offsets.keys()].flatMap((name) => unread.get(name) ?? []);
    for (const { name, containerId } of turns) {
      const from = this.#offsets.get(name) ?? 0;
      const source = { ...namesIn(containerId), origin: originOf(containerId), node: hostname() };
      const part = await store
        .readFrom(name, from, batchLinesMax - lines.length)
        .catch((error: unknown) => log.warn('reading a log failed', { name, err: error }));
      // A file that was removed during the read has been counted as dropped.
      if (!part || part.offset === from || !this.#offsets.delete(name)) continue;
      this.#offsets.set(name, part.offset);
      this.#unsent.set(name, from);
      for (const [at, record] of part.records.entries())
        lines.push({ ...source, ...record, position: from + at });
      bytes += part.offset - from;
      isFull = lines.length >= batchLinesMax || bytes >= batchBytes / 2;
      if (lines.length >= batchLinesMax || bytes >= batchBytes) break;
    }
    return { lines, bytes, isFull };
  }

  async #deliver(lines: readonly ShippedLine[], bytes: number): Promise<void> {
    const { send, clock, random, onChange } = this.#options;
    const { signal } = this.#abort;
    for (let attempt = 0; ; attempt++) {
      try {
        signal.throwIfAborted();
        await send(this.drain, lines, signal);
        this.sentLines += lines.length;
        this.#setError('');
        break;
      } catch (error) {
        signal.throwIfAborted();
        this.#setError(messageOf(error));
        if (hasCode(error, 'INVALID_ARGUMENT')) {
          this.#drop(bytes);
          break;
        }
      }
      await sleep(clock, backoffMs(retry, attempt, random), signal);
      this.#unread();
    }
    this.#unsent.clear();
    onChange();
  }

  #setError(error: string): void {
    if (error === this.#error) return;
    this.#error = error;
    const { log, onChange } = this.#options;
    if (error === '') log.info('log drain works again', { drain: this.drain.name });
    else log.warn('sending to a log drain failed', { drain: this.drain.name, err: error });
    onChange();
  }
}
