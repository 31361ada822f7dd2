/** Reads the lines of containers that one request selects. */
import { Pacer, hasCode } from '#lib';
import type { Clock, Ms } from '#lib';
import { hasLogFilter } from '#proto';
import type { LineTest, LogOptions, LogStream } from '#proto';
import type { LogRecord, Runtime } from '../runtime/port.ts';

/** Well below the time after which the manager gives up on a silent node. */
const signOfLifeMs: Ms = 5_000;

export interface LogSearchOptions {
  /** Whether a container that has ended may start again, so that `follow` goes on. */
  readonly mayRestart?: (containerId: string) => boolean;
  readonly runtime: Pick<Runtime, 'logs'>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly matches: LineTest;
  /** Called every few seconds while the search is working. */
  readonly onBusy: () => Promise<void>;
}

export class LogSearch {
  readonly #options: LogSearchOptions;
  readonly #pacer: Pacer;
  #busyAtMs: Ms;

  constructor(options: LogSearchOptions) {
    this.#options = options;
    this.#pacer = new Pacer(options.clock, { itemsMax: Infinity, bytesMax: Infinity });
    this.#busyAtMs = options.clock.monotonic();
  }

  /** As `Runtime.logs`, with `until` and `grep`. */
  lines(id: string, options: LogOptions): AsyncIterable<LogRecord> {
    const { runtime, signal, mayRestart = () => false } = this.#options;
    if (!hasLogFilter(options)) return runtime.logs(id, options, signal, () => mayRestart(id));
    const { tail = 0 } = options;
    return tail === 0 ? this.#matching(id, options) : this.#lastMatching(id, options, tail);
  }

  /** The number of lines that `lines` has now; 0 if there is no log. */
  async count(id: string, options: LogOptions): Promise<number> {
    let count = 0;
    try {
      for await (const { isContinued } of this.lines(id, { ...options, follow: false }))
        if (!isContinued) count++;
    } catch (error) {
      if (!hasCode(error, 'NOT_FOUND')) throw error;
    }
    return count;
  }

  /** Lets the node do its other work. */
  async pause(): Promise<void> {
    const { clock, signal, onBusy } = this.#options;
    await this.#pacer.yield(signal);
    if (clock.monotonic() - this.#busyAtMs < signOfLifeMs) return;
    this.#busyAtMs = clock.monotonic();
    await onBusy();
  }

  /** The first record of a long line decides for all of it. */
  async *#matching(id: string, options: LogOptions): AsyncGenerator<LogRecord> {
    const { runtime, signal, matches, mayRestart = () => false } = this.#options;
    const untilMs = options.untilMs || Infinity;
    const longLines = new Map<LogStream, boolean>();
    for await (const record of runtime.logs(id, options, signal, () => mayRestart(id))) {
      if (record.atMs >= untilMs) return;
      if (this.#pacer.isLate()) await this.pause();
      const isTaken = longLines.get(record.stream) ?? matches(record.line);
      if (record.isContinued) longLines.set(record.stream, isTaken);
      else longLines.delete(record.stream);
      if (isTaken) yield record;
    }
  }

  /** Counts the matches by time first, so that no line is held in memory: a log has few distinct times. */
  async *#lastMatching(id: string, options: LogOptions, tail: number): AsyncGenerator<LogRecord> {
    const all = { ...options, tail: undefined };
    const counts = new Map<Ms, number>();
    let surplus = -tail;
    for await (const { atMs, isContinued } of this.#matching(id, { ...all, follow: false })) {
      if (isContinued) continue;
      counts.set(atMs, (counts.get(atMs) ?? 0) + 1);
      surplus++;
    }
    if (counts.size === 0 && !options.follow) return;
    let { sinceMs } = options;
    for (const [atMs, count] of counts) {
      sinceMs = atMs;
      if (surplus < count) break;
      surplus -= count;
    }
    const positions = options.positions.filter(({ atMs }) => atMs >= sinceMs);
    for await (const record of this.#matching(id, { ...all, sinceMs, positions })) {
      if (surplus <= 0 || record.atMs > sinceMs) yield record;
      else if (!record.isContinued) surplus--;
    }
  }
}
