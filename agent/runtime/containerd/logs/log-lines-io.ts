/** Reads lines of a log file from an offset on, with the time of their last byte. */
import { open } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import type { LogRecord } from '../../port.ts';
import type { LogStream } from '#proto';
import { timeAt } from './log-index.ts';
import type { LogMark } from './log-index.ts';

/** Maximum bytes per record; a longer line is split. */
export const lineBytesMax = 64 << 10;
const readBytes = 64 << 10;
const newline = 0x0a;

/** The start of the `count`-th line from the end, at least `begin`. */
export async function tailOffset(
  path: string,
  begin: number,
  end: number,
  count: number,
): Promise<number> {
  if (count === 0) return end;
  const handle = await openOrUndefined(path);
  if (handle === undefined) return begin;
  try {
    let lines = 0;
    for (let stop = end; stop > begin; ) {
      const start = Math.max(begin, stop - readBytes);
      const bytes = await readAt(handle, start, stop - start);
      for (let at = bytes.length - 1; at >= 0; at--) {
        // The newline at the end of the file does not start another line.
        if (bytes[at] !== newline || start + at === end - 1) continue;
        lines++;
        if (lines === count) return start + at + 1;
      }
      stop = start;
    }
    return begin;
  } finally {
    await handle.close();
  }
}

/** The start of the line that contains `offset`, at least `begin`. */
export async function lineStart(path: string, begin: number, offset: number): Promise<number> {
  if (offset <= begin) return begin;
  return await tailOffset(path, begin, offset, 1);
}

async function openOrUndefined(path: string): Promise<FileHandle | undefined> {
  try {
    return await open(path, 'r');
  } catch {
    return undefined;
  }
}

async function readAt(handle: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read({ buffer: Buffer.alloc(length), position });
  return buffer.subarray(0, bytesRead);
}

export interface LineReaderOptions {
  readonly path: string;
  readonly stream: LogStream;
  /** Start of a line. */
  readonly offset: number;
  /** Keep the carriage return at the end of lines. */
  readonly isRaw: boolean;
  /** The current start of the log: before it, the file reads as zeros. */
  readonly begin: () => number;
}

/** Continues where it stopped. A last line without newline is returned only with `isLast`. */
export class LineReader {
  readonly #options: LineReaderOptions;
  #offset: number;
  #held = Buffer.alloc(0);
  /** Time of the long line that the last record did not complete. */
  #longLineAtMs: number | undefined;

  constructor(options: LineReaderOptions) {
    this.#options = options;
    this.#offset = options.offset;
  }

  get stream(): LogStream {
    return this.#options.stream;
  }

  /** The offset after the last record. */
  get offset(): number {
    return this.#offset - this.#held.length;
  }

  /** Lines up to the offset `end`; `isLast`: also a last line without newline. */
  async *lines(end: number, marks: readonly LogMark[], isLast: boolean): AsyncGenerator<LogRecord> {
    // The log was emptied, or its oldest part was freed.
    if (end < this.#offset) this.#restart(0);
    const begin = marks[0]?.offset ?? 0;
    if (begin > this.#offset) this.#restart(begin);
    const handle = await openOrUndefined(this.#options.path);
    if (handle === undefined) return;
    try {
      while (this.#offset < end) {
        const part = await readAt(handle, this.#offset, Math.min(readBytes, end - this.#offset));
        if (part.length === 0) break;
        if (this.#options.begin() > this.#offset) {
          this.#restart(this.#options.begin());
          continue;
        }
        let position = this.#offset - this.#held.length;
        this.#held = Buffer.concat([this.#held, part]);
        this.#offset += part.length;
        for (;;) {
          const found = this.#held.indexOf(newline);
          if (found < 0 && this.#held.length <= lineBytesMax) break;
          const isWhole = found >= 0 && found <= lineBytesMax;
          const length = isWhole ? found : lineBytesMax;
          const line = this.#held.subarray(0, length);
          const lastByte = position + (isWhole ? length : length - 1);
          this.#held = this.#held.subarray(isWhole ? length + 1 : length);
          position += isWhole ? length + 1 : length;
          yield this.#record(line, timeAt(marks, lastByte), { isContinued: !isWhole });
        }
      }
    } finally {
      await handle.close();
    }
    const rest = this.#held;
    if (!isLast || (rest.length === 0 && this.#longLineAtMs === undefined)) return;
    this.#held = Buffer.alloc(0);
    yield this.#record(rest, timeAt(marks, this.#offset - 1), { hasNoNewline: true });
  }

  #record(
    bytes: Uint8Array,
    atMs: number,
    { isContinued = false, hasNoNewline = false },
  ): LogRecord {
    const { stream, isRaw } = this.#options;
    const isWhole = !isContinued && !hasNoNewline;
    const line = isWhole && !isRaw && bytes.at(-1) === 0x0d ? bytes.subarray(0, -1) : bytes;
    const lineAtMs = this.#longLineAtMs ?? atMs;
    this.#longLineAtMs = isContinued ? lineAtMs : undefined;
    return { stream, atMs: lineAtMs, line, isContinued, hasNoNewline };
  }

  #restart(offset: number): void {
    this.#offset = offset;
    this.#held = Buffer.alloc(0);
    this.#longLineAtMs = undefined;
  }
}
