/**
 * Follows the log files that the shims write: records arrival times (log-index.ts), keeps each file within its size limit,
 * and wakes readers. Idle logs cost only one inotify watch on the folder. The alternatives are worse: a logging process
 * per container, a fifo that blocks the container while no agent reads it, or `file://`, with which containerd 1.6 mixes both
 * streams in one file.
 */
import { watch } from 'node:fs';
import type { FSWatcher } from 'node:fs';
import { mkdirSync, readdirSync, statSync } from 'node:fs';
import { open, rm, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '#lib';
import type { Clock, Logger, Timer } from '#lib';
import { runCommand } from '../../../host/command-io.ts';
import type { LogFileInfo, LogWatcher } from '../../log-port.ts';
import { decodeMarks, encodeMark, encodeMarks, marksMax, thinned } from './log-index.ts';
import type { LogMark } from './log-index.ts';
import { MarkFiles } from './mark-files-io.ts';

export interface LogKeeperOptions {
  /** Has one file per container and stream; the index files are in its subfolder `marks`. */
  readonly folder: string;
  /** Larger files lose their oldest third. */
  readonly fileBytesMax: number;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Resolution of line times while a container writes. */
const scanEveryMs = 50;
/** After this long without output the folder is watched instead of scanned. */
const quietMs = 1_000;
const blockBytes = 4_096;
/** Smaller backward jumps of the clock are ignored. */
const clockBackMs = 10_000;
/** A container's output may arrive up to this long after its exit. */
const lastOutputMs = 10_000;

/** Generous: most marks take three bytes. */
const markBytes = 6;

interface LogFile {
  /** Bytes before it were removed. */
  begin: number;
  /** End of the indexed part. */
  sizeBytes: number;
  last: LogMark | undefined;
  /** Number of marks in the index. */
  markCount: number;
  /** The end of the index may be incomplete: a crash or a full disk cut a write off. */
  isTorn: boolean;
  /** The removal of its oldest part, while that is in progress. */
  shrinking: Promise<void> | undefined;
  /** Its container is running. */
  isLive: boolean;
  /** When `isLive` last changed (monotonic clock). */
  sinceMs: number;
}

export class LogKeeper {
  observer: LogWatcher | undefined;
  readonly #options: LogKeeperOptions;
  readonly #marksFolder: string;
  readonly #markFiles: MarkFiles;
  readonly #files = new Map<string, LogFile>();
  /** The files that are scanned: a host may have thousands of logs of exited containers. */
  readonly #growing = new Set<string>();
  readonly #listeners = new Set<() => void>();
  #watcher: FSWatcher | undefined;
  #timer: Timer | undefined;
  #isRunning = false;
  #lastChangeMs = 0;

  constructor(options: LogKeeperOptions) {
    this.#options = options;
    this.#marksFolder = join(options.folder, 'marks');
    this.#markFiles = new MarkFiles(this.#marksFolder, (name, error) => this.#torn(name, error));
  }

  /** Indexes output written before the agent started, using the time of the last write. */
  start(): void {
    mkdirSync(this.#marksFolder, { recursive: true, mode: 0o700 });
    this.#isRunning = true;
    for (const entry of readdirSync(this.#options.folder, { withFileTypes: true }))
      if (entry.isFile()) this.#adopt(entry.name);
    this.#scan();
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    this.#timer?.cancel();
    this.#watcher?.close();
    this.#watcher = undefined;
    await this.#markFiles.flush();
  }

  path(name: string): string {
    return join(this.#options.folder, name);
  }

  /** Registers a file that a shim is going to write. */
  add(name: string): void {
    if (!this.#files.has(name)) this.#adopt(name);
    this.setLive(name, true);
  }

  /** Whether its container is running. */
  setLive(name: string, isLive: boolean): void {
    const file = this.#files.get(name);
    if (file === undefined || file.isLive === isLive) return;
    Object.assign(file, { isLive, sinceMs: this.#options.clock.monotonic() });
    this.#growing.add(name);
  }

  files(): readonly LogFileInfo[] {
    return [...this.#files].map(([name, file]) => infoOf(name, file));
  }

  /** With the output that has arrived since the last scan. */
  info(name: string): LogFileInfo | undefined {
    this.#note(name);
    const file = this.#files.get(name);
    return file && infoOf(name, file);
  }

  /** Bytes before this offset were removed, or are about to be. */
  begin(name: string): number {
    return this.#files.get(name)?.begin ?? 0;
  }

  /** How long ago its container exited; 0 while it runs. */
  quietMs(name: string): number {
    const file = this.#files.get(name);
    return file === undefined || file.isLive ? 0 : this.#options.clock.monotonic() - file.sinceMs;
  }

  /** Stops scanning a file that nothing writes to any more. */
  settle(name: string): void {
    this.#growing.delete(name);
  }

  /** Removes the oldest lines, so that at most `keptBytes` remain. */
  async shorten(name: string, keptBytes: number): Promise<void> {
    const file = this.#files.get(name);
    if (file === undefined) return;
    while (file.shrinking !== undefined) await file.shrinking;
    if (file.sizeBytes - file.begin <= keptBytes) return;
    file.shrinking = this.#shrink(name, file, keptBytes);
    await file.shrinking;
  }

  async forget(name: string): Promise<void> {
    const file = this.#files.get(name);
    if (file !== undefined) this.observer?.onRemove(infoOf(name, file));
    this.#files.delete(name);
    this.#growing.delete(name);
    await rm(this.path(name), { force: true });
    await this.#markFiles.remove(name);
  }

  /** All current marks; the first is the start of the log. */
  marks(name: string): readonly LogMark[] {
    this.#note(name);
    return this.#readMarks(name);
  }

  /** Calls `listener` after new output. Returns a function to unsubscribe. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #readMarks(name: string): readonly LogMark[] {
    return decodeMarks(this.#markFiles.read(name));
  }

  #torn(name: string, error: unknown): void {
    const file = this.#files.get(name);
    if (file !== undefined) file.isTorn = true;
    this.#options.log.warn('writing the log index failed', { file: name, err: error });
  }

  #adopt(name: string): void {
    const marks = this.#readMarks(name);
    const last = marks.at(-1);
    const begin = marks[0]?.offset ?? 0;
    const sinceMs = this.#options.clock.monotonic();
    const counted = { last, markCount: marks.length, isTorn: true, isLive: false, sinceMs };
    const file = { begin, sizeBytes: last?.offset ?? 0, ...counted, shrinking: undefined };
    this.#files.set(name, file);
    this.#growing.add(name);
    try {
      const stat = statSync(this.path(name));
      if (stat.size > file.sizeBytes) this.#mark(name, file, stat.size, Math.floor(stat.mtimeMs));
    } catch {
      // The shim has not created it yet.
    }
  }

  /** True if the file has grown. */
  #note(name: string): boolean {
    const file = this.#files.get(name);
    if (file === undefined) return false;
    const stat = statSync(this.path(name), { throwIfNoEntry: false });
    if (stat === undefined || stat.size <= file.sizeBytes) return false;
    this.#mark(name, file, stat.size, this.#options.clock.now());
    this.#bound(name, file);
    return true;
  }

  #bound(name: string, file: LogFile): void {
    const { fileBytesMax } = this.#options;
    if (file.sizeBytes - file.begin > fileBytesMax)
      file.shrinking ??= this.#shrink(name, file, Math.floor((fileBytesMax * 2) / 3));
  }

  #mark(name: string, file: LogFile, sizeBytes: number, atMs: number): void {
    try {
      const wasSetBack = file.last !== undefined && atMs < file.last.atMs - clockBackMs;
      if (file.isTorn || file.markCount >= marksMax || wasSetBack) this.#repair(name, file, atMs);
      if (file.last === undefined) {
        const begin = { offset: 0, atMs };
        this.#markFiles.append(name, encodeMarks([begin]));
        file.last = begin;
      }
      this.#markFiles.append(name, encodeMark({ offset: sizeBytes, atMs }, file.last));
      file.last = { offset: sizeBytes, atMs: Math.max(atMs, file.last.atMs) };
      file.markCount++;
    } catch (error) {
      this.#torn(name, error);
    }
    const newBytes = sizeBytes - file.sizeBytes;
    file.sizeBytes = sizeBytes;
    this.observer?.onOutput(newBytes);
  }

  /**
   * Each mark is relative to the previous one: after an incomplete mark all later ones would be wrong, and after a mark
   * in the future (from a wrong clock) no later one could have its own time.
   */
  #repair(name: string, file: LogFile, nowMs: number): void {
    const kept = thinned(this.#readMarks(name));
    const marks = kept.map(({ offset, atMs }) => ({ offset, atMs: Math.min(atMs, nowMs) }));
    if (marks.length > 0) this.#writeMarks(name, marks);
    file.last = marks.at(-1);
    file.markCount = marks.length;
    file.isTorn = false;
  }

  #scan(): void {
    if (!this.#isRunning) return;
    const { clock } = this.#options;
    let hasChanged = false;
    const now = clock.monotonic();
    for (const name of this.#growing) {
      hasChanged = this.#note(name) || hasChanged;
      const file = this.#files.get(name);
      if (file?.isLive === false && now - file.sinceMs > lastOutputMs) this.#growing.delete(name);
    }
    if (hasChanged) {
      this.#lastChangeMs = now;
      for (const listener of this.#listeners) listener();
    }
    if (this.#watcher !== undefined) return;
    if (now - this.#lastChangeMs < quietMs) {
      this.#timer = clock.after(scanEveryMs, () => this.#scan());
      return;
    }
    this.#watch();
    // Output between the last scan and the start of the watch.
    this.#scan();
  }

  #watch(): void {
    const { folder, clock, log } = this.#options;
    const wake = (): void => {
      if (this.#watcher === undefined) return;
      // One event is enough: a busy container would cause one for every line.
      this.#watcher.close();
      this.#watcher = undefined;
      this.#lastChangeMs = clock.monotonic();
      this.#scan();
    };
    try {
      this.#watcher = watch(folder, { persistent: false }, wake);
      this.#watcher.on('error', wake);
    } catch (error) {
      log.warn('watching the log directory failed, polling every second', {
        err: messageOf(error),
      });
      this.#timer = clock.after(quietMs, () => this.#scan());
    }
  }

  /**
   * Frees the blocks of the oldest part. The file keeps its length, so that the shim and readers continue at the same
   * offsets and no output is lost.
   */
  async #shrink(name: string, file: LogFile, keptBytes: number): Promise<void> {
    let isShorter = false;
    const { log } = this.#options;
    const isRemoved = (): boolean => this.#files.get(name) !== file;
    try {
      const begin = Math.min(
        await this.#nextLine(name, file.sizeBytes - keptBytes),
        file.sizeBytes,
      );
      if (isRemoved()) return;
      const length = Math.floor(begin / blockBytes) * blockBytes;
      // The index first, so that readers never start in the hole.
      this.#dropMarks(name, file, begin);
      await this.#markFiles.replaced(name);
      if (length === 0 || isRemoved()) return;
      const punched = await runCommand([
        'fallocate',
        '--punch-hole',
        '--offset=0',
        `--length=${length}`,
        this.path(name),
      ]);
      isShorter = punched.exitCode === 0;
      if (isShorter || isRemoved()) return;
      log.warn('file system does not support holes, log emptied', {
        file: name,
        err: punched.stderr.trim(),
      });
      await truncate(this.path(name), 0);
      await this.#markFiles.remove(name);
      Object.assign(file, { begin: 0, sizeBytes: 0, last: undefined, markCount: 0 });
    } catch (error) {
      if (!isRemoved()) log.warn('truncating the log failed', { file: name, err: error });
    } finally {
      file.shrinking = undefined;
      // Handles output that arrived in the meantime, possibly this container's last.
      if (isShorter && !isRemoved()) this.#bound(name, file);
    }
  }

  #dropMarks(name: string, file: LogFile, begin: number): void {
    const marks = this.#readMarks(name);
    const atMs = marks.findLast((mark) => mark.offset <= begin)?.atMs ?? 0;
    const kept = marks.filter((mark) => mark.offset > begin);
    this.#writeMarks(name, [{ offset: begin, atMs }, ...kept]);
    file.markCount = kept.length + 1;
    file.begin = begin;
  }

  #writeMarks(name: string, marks: readonly LogMark[]): void {
    this.#markFiles.replace(name, encodeMarks(marks));
  }

  /** Offset of the first line that starts at or after `offset`, searched in one block. */
  async #nextLine(name: string, offset: number): Promise<number> {
    const handle = await open(this.path(name), 'r');
    try {
      const { buffer, bytesRead } = await handle.read({
        buffer: Buffer.alloc(16 * blockBytes),
        position: offset,
      });
      const newline = buffer.subarray(0, bytesRead).indexOf(0x0a);
      return newline < 0 ? offset : offset + newline + 1;
    } finally {
      await handle.close();
    }
  }
}

function infoOf(name: string, { begin, sizeBytes, markCount, last, isLive }: LogFile): LogFileInfo {
  const outputBlocks = Math.ceil(sizeBytes / blockBytes) - Math.floor(begin / blockBytes);
  const diskBytes = (outputBlocks + Math.ceil((markCount * markBytes) / blockBytes)) * blockBytes;
  const containerId = name.slice(0, name.lastIndexOf('.'));
  return { name, containerId, begin, end: sizeBytes, diskBytes, lastAtMs: last?.atMs ?? 0, isLive };
}
