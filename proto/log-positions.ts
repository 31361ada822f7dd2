/**
 * Tracks the read position in each output stream of each container, so that a reader can resume on another connection: it requests
 * lines from the time of the last one, and skips the chunks of that time that it already has.
 */
import { LogOptions, LogPosition } from './gen/tessera.ts';
import type { LogChunk } from './gen/tessera.ts';

interface Progress {
  atMs: number;
  /** Chunks with exactly that time that were read. */
  chunks: number;
  /** How many of them will be repeated on this connection. */
  known: number;
}

type Source = Pick<LogPosition, 'taskId' | 'containerName' | 'stream'>;
const keyOf = ({ taskId, containerName, stream }: Source): string =>
  `${taskId}/${containerName}/${stream}`;

export class LogPositions {
  readonly #options: LogOptions;
  readonly #progress = new Map<string, LogPosition & Progress>();
  /** With a tail: lines before this time are not requested, for any container. */
  #beginMs: number;
  #hasLines = false;

  /** `options` and `nowMs` come from the first request. */
  constructor(options: LogOptions, nowMs: number) {
    this.#options = options;
    this.#beginMs = nowMs;
  }

  /** Records a chunk; returns false if it was already read on an earlier connection. */
  accept(chunk: LogChunk): boolean {
    const key = keyOf(chunk);
    const { taskId, containerName, stream, atMs } = chunk;
    const known = this.#progress.get(key);
    // An older chunk is a repeat only while repeats are expected; otherwise the node's clock was set back.
    if (known !== undefined && known.known > 0 && atMs < known.atMs) return false;
    if (known?.atMs === atMs) {
      if (known.known > 0) {
        known.known--;
        return false;
      }
      known.chunks++;
      return true;
    }
    const position = LogPosition.create({ taskId, containerName, stream, atMs, chunks: 1 });
    this.#progress.set(key, { ...position, known: 0 });
    this.#beginMs = this.#hasLines ? Math.min(this.#beginMs, atMs) : atMs;
    this.#hasLines = true;
    return true;
  }

  /** The request for the next connection. */
  resume(): LogOptions {
    for (const progress of this.#progress.values()) progress.known = progress.chunks;
    const own = [...this.#progress.values()].map((progress) => LogPosition.create(progress));
    const given = this.#options.positions.filter((one) => !this.#progress.has(keyOf(one)));
    const { tail, ...options } = this.#options;
    return {
      ...options,
      sinceMs: tail === undefined ? options.sinceMs : Math.max(options.sinceMs, this.#beginMs),
      positions: [...given, ...own],
    };
  }
}
