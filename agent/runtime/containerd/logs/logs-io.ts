/** Container logs. The shim appends to one file per stream, even while the agent is not running. */
import { existsSync } from 'node:fs';
import { mkdir, open as openFile } from 'node:fs/promises';
import { Wakeup, ClusterError, sleep } from '#lib';
import type { Clock, Logger } from '#lib';
import { LogStream } from '#proto';
import type { KeptLog, LogOptions, LogState } from '#proto';
import type { LogFileInfo, LogPart, LogRecord, LogStore, LogWatcher } from '../../log-port.ts';
import { offsetSince } from './log-index.ts';
import { LogKeeper } from './log-keeper-io.ts';
import { LineReader, lineStart, tailOffset } from './log-lines-io.ts';
import { mergeByTime } from './log-merge.ts';
import { LogRecords } from './log-records-io.ts';
import { LogSelection, sinceOf } from './log-selection.ts';

export interface ContainerLogsOptions {
  readonly folder: string;
  /** Size limit per stream of a container; default 30 MiB. */
  readonly fileBytesMax?: number;
  readonly clock: Clock;
  readonly log: Logger;
}

const defaultFileBytesMax = 30 << 20;
/** After an exit was reported the shim still copies the rest of the output. */
const outputDrainMs = 100;
const partBytesMax = 256 << 10;
const streams = [LogStream.STDOUT, LogStream.STDERR] as const;

type Ends = ReadonlyMap<LogStream, number>;

/** Output targets for the shim. A terminal has only stdout. */
export interface LogTargets {
  readonly stdout: string;
  readonly stderr: string;
}

export class ContainerLogs implements LogStore {
  readonly #options: ContainerLogsOptions;
  readonly #keeper: LogKeeper;
  readonly #records: LogRecords;
  /** Containers whose log may still grow, so that `follow` waits for more. */
  readonly #live = new Set<string>();

  constructor(options: ContainerLogsOptions) {
    this.#options = options;
    const { fileBytesMax = defaultFileBytesMax } = options;
    this.#keeper = new LogKeeper({ ...options, fileBytesMax });
    this.#records = new LogRecords(options.folder);
  }

  /** Call this first, once. */
  start(): void {
    this.#keeper.start();
    this.#records.load(this.#options.clock.now());
    for (const id of this.kept.keys())
      for (const stream of streams) this.#keeper.settle(nameOf(id, stream));
  }

  async stop(): Promise<void> {
    await this.#keeper.stop();
  }

  /** Creates the files that the shim appends to. */
  async open(id: string, tty: boolean): Promise<LogTargets> {
    await mkdir(this.#options.folder, { recursive: true, mode: 0o700 });
    // A cluster that was restored from a backup may assign a task again.
    this.#records.remove(id);
    const names = tty ? [nameOf(id, LogStream.STDOUT)] : streams.map((one) => nameOf(id, one));
    for (const name of names) {
      const handle = await openFile(this.#keeper.path(name), 'a', 0o600);
      await handle.close();
      this.#keeper.add(name);
    }
    this.#live.add(id);
    // With a plain path the shim appends to the file; with file:// it would write both streams to one.
    const [stdout = '', stderr = ''] = names.map((name) => this.#keeper.path(name));
    return { stdout, stderr };
  }

  /** Common prefix of a container's log paths. */
  prefix(id: string): string {
    return this.#keeper.path(`${id}.`);
  }

  /** Whether the container was ever started, judged by its log. */
  wasOpened(id: string): boolean {
    return existsSync(this.#keeper.path(nameOf(id, LogStream.STDOUT)));
  }

  /** `isLive`: the container is running, so `follow` waits for more. */
  setLive(id: string, isLive: boolean): void {
    if (isLive) this.#live.add(id);
    else this.#live.delete(id);
    for (const stream of streams) this.#keeper.setLive(nameOf(id, stream), isLive);
  }

  async remove(id: string): Promise<void> {
    this.#live.delete(id);
    for (const stream of streams) await this.#keeper.forget(nameOf(id, stream));
    this.#records.remove(id);
  }

  get kept(): ReadonlyMap<string, KeptLog> {
    return this.#records.kept;
  }

  files(): readonly LogFileInfo[] {
    return this.#keeper.files();
  }

  async keep(id: string, kept: KeptLog): Promise<void> {
    if (this.kept.has(id)) return;
    const hasOutput = streams.some((one) => (this.#keeper.info(nameOf(id, one))?.end ?? 0) > 0);
    try {
      if (hasOutput) this.#records.add(id, kept);
    } catch (error) {
      this.#options.log.warn('keeping a log failed', { containerId: id, err: error });
    }
    if (!this.kept.has(id)) await this.remove(id);
  }

  shorten(name: string, bytes: number): Promise<void> {
    return this.#keeper.shorten(name, bytes);
  }

  offsetSince(name: string, sinceMs: number): number {
    const marks = this.#keeper.marks(name);
    return (marks[0]?.atMs ?? sinceMs) >= sinceMs ? 0 : offsetSince(marks, sinceMs);
  }

  async readFrom(name: string, offset: number, linesMax: number): Promise<LogPart> {
    const marks = this.#keeper.marks(name);
    const fileEnd = marks.at(-1)?.offset ?? 0;
    const end = Math.min(fileEnd, offset + partBytesMax);
    if (end <= offset) return { records: [], offset };
    const stream = streams.find((one) => name.endsWith(nameOf('', one))) ?? LogStream.STDOUT;
    const reader = this.#reader(name, stream, offset, false);
    const isLast = end === fileEnd && this.#keeper.quietMs(name) > outputDrainMs;
    const records: LogRecord[] = [];
    for await (const record of reader.lines(end, marks, isLast))
      if (records.push(record) >= linesMax) break;
    if (this.#keeper.begin(name) > offset) return { records: [], offset };
    return { records, offset: reader.offset };
  }

  watch(watcher: LogWatcher): void {
    this.#keeper.observer = watcher;
  }

  loadState(): LogState | undefined {
    return this.#records.loadState();
  }

  saveState(state: LogState): void {
    this.#records.saveState(state);
  }

  /**
   * Lines of both streams by time. With `follow` it ends with the container, after all of its output. NOT_FOUND if the
   * container was never started or its log was removed.
   */
  async *read(
    id: string,
    options: LogOptions,
    signal: AbortSignal,
    mayRestart = (): boolean => false,
  ): AsyncGenerator<LogRecord> {
    const mayGrow = (): boolean => this.#live.has(id) || mayRestart();
    if (!this.wasOpened(id))
      throw new ClusterError('NOT_FOUND', `no log of container ${id} on this host`);
    const wakeup = new Wakeup();
    const stopListening = this.#keeper.onChange(() => wakeup.trigger());
    try {
      const ends = this.#ends(id);
      const readers = await this.#open(id, options, ends);
      let isLast = !options.follow || !mayGrow();
      const selection = new LogSelection(options, await this.#surplus(id, options, ends));
      for (;;) {
        const until = options.follow ? undefined : ends;
        for await (const record of this.#merge(id, readers, isLast, until)) {
          signal.throwIfAborted();
          if (selection.takes(record)) yield record;
        }
        if (isLast) return;
        await this.#more(wakeup, signal);
        if (mayGrow()) continue;
        await sleep(this.#options.clock, outputDrainMs, signal);
        isLast = true;
      }
    } finally {
      stopListening();
    }
  }

  /** Waits for more output, or for the next check of whether the container is still running. */
  async #more(wakeup: Wakeup, signal: AbortSignal): Promise<void> {
    const waiting = new AbortController();
    const timer = this.#options.clock.after(500, () =>
      waiting.abort(new Error('time to check the container')),
    );
    try {
      await wakeup.wait(AbortSignal.any([signal, waiting.signal]));
    } catch {
      signal.throwIfAborted();
    } finally {
      timer.cancel();
    }
  }

  /** The current end of each stream: later output does not count towards the tail. */
  #ends(id: string): Ends {
    return new Map(
      streams.map((stream) => [stream, this.#keeper.marks(nameOf(id, stream)).at(-1)?.offset ?? 0]),
    );
  }

  /** With `tail`, each stream starts far enough back to fill it alone. */
  async #open(id: string, options: LogOptions, ends: Ends): Promise<readonly LineReader[]> {
    return await Promise.all(
      streams.map(async (stream) => {
        const name = nameOf(id, stream);
        const path = this.#keeper.path(name);
        const marks = this.#keeper.marks(name);
        const begin = marks[0]?.offset ?? 0;
        const end = ends.get(stream) ?? 0;
        const wanted = offsetSince(marks, sinceOf(options, stream));
        const since = await lineStart(path, begin, wanted);
        const tail =
          options.tail === undefined ? begin : await tailOffset(path, begin, end, options.tail);
        return this.#reader(name, stream, Math.max(since, tail), options.isRaw);
      }),
    );
  }

  #reader(name: string, stream: LogStream, offset: number, isRaw: boolean): LineReader {
    const begin = (): number => this.#keeper.begin(name);
    return new LineReader({ path: this.#keeper.path(name), stream, offset, isRaw, begin });
  }

  /** How many of the first lines exceed the requested tail. */
  async #surplus(id: string, options: LogOptions, ends: Ends): Promise<number> {
    if (options.tail === undefined || options.tail === 0) return 0;
    let count = 0;
    const readers = await this.#open(id, options, ends);
    const selection = new LogSelection(options, 0);
    for await (const record of this.#merge(id, readers, true, ends))
      if (selection.takes(record) && !record.isContinued) count++;
    return Math.max(0, count - options.tail);
  }

  /** All lines so far, or those before `ends`. */
  #merge(
    id: string,
    readers: readonly LineReader[],
    isLast: boolean,
    ends?: Ends,
  ): AsyncGenerator<LogRecord> {
    return mergeByTime(
      readers.map((reader) => {
        const marks = this.#keeper.marks(nameOf(id, reader.stream));
        const end = Math.min(marks.at(-1)?.offset ?? 0, ends?.get(reader.stream) ?? Infinity);
        return reader.lines(end, marks, isLast);
      }),
    );
  }
}

function nameOf(id: string, stream: LogStream): string {
  return `${id}.${stream === LogStream.STDOUT ? 'out' : 'err'}`;
}
