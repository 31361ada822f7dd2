/** The lines that the log view keeps, in the order of their times, and where each is on the page. */
import { LogStream } from '#proto';
import type { LogChunk } from '#proto';
import { plainText } from './ansi.ts';

/** Beyond either limit, the oldest lines are dropped. */
export const linesMax = 50_000;
export const charactersMax = 16 << 20;
/** The rest of a longer line is left out. */
export const lineLengthMax = 16 << 10;
/** A tenth is dropped at once, so that dropping is rare. */
const keptShare = 0.9;
/** A hidden tab has few timers, so arrivals cannot wait for one. */
const arrivalsMax = 5_000;
const cutMark = '\u001b[90m … (the rest of this line is left out)';

/** One container of a task. All its lines share this object. */
export interface LogSource
  extends Pick<LogChunk, 'taskId' | 'nodeId' | 'containerName' | 'origin'> {
  /** 0, 1, ... in the order of their first lines. */
  readonly number: number;
}

export interface LogLine {
  readonly key: number;
  readonly atMs: number;
  readonly source: LogSource;
  readonly isStderr: boolean;
  /** With its escape sequences. */
  readonly text: string;
  /** In columns; for tabs and wide characters an upper bound. */
  readonly width: number;
}

/** Never changes, so a reader who has scrolled up can keep one. */
export interface LogSnapshot {
  readonly lines: readonly LogLine[];
  /** How many lines there were before these. */
  readonly dropped: number;
}

function widthOf(text: string): number {
  if (!/[^ -~]/.test(text)) return text.length;
  return plainText(text)
    .replaceAll('\t', '    ')
    .replaceAll(/[\u1100-\u115f\u2e80-\ud7ff\uf900-\uffff]/g, '  ').length;
}

const byTime = (a: LogLine, b: LogLine): number => a.atMs - b.atMs;

export class LogRing {
  #lines: readonly LogLine[] = [];
  #arrivals: LogLine[] = [];
  #count = 0;
  #characters = 0;
  readonly #sources = new Map<string, LogSource>();
  /** The streams that are in the middle of a line that was too long. */
  readonly #cut = new Set<string>();
  readonly #decoder = new TextDecoder();

  add(chunk: LogChunk): void {
    const { taskId, nodeId, containerName, origin, stream, atMs, isContinued } = chunk;
    const name = `${taskId}/${containerName}`;
    const isRest = this.#cut.size > 0 && this.#cut.delete(`${name}/${stream}`);
    if (isContinued) this.#cut.add(`${name}/${stream}`);
    if (isRest) return;
    let source = this.#sources.get(name);
    if (source === undefined) {
      source = { taskId, nodeId, containerName, origin, number: this.#sources.size };
      this.#sources.set(name, source);
    }
    const isCut = isContinued || chunk.line.length > lineLengthMax;
    const text =
      this.#decoder.decode(chunk.line.subarray(0, lineLengthMax)) + (isCut ? cutMark : '');
    const isStderr = stream === LogStream.STDERR;
    this.#arrivals.push({ key: this.#count++, atMs, source, isStderr, text, width: widthOf(text) });
    this.#characters += text.length;
    if (this.#arrivals.length >= arrivalsMax) this.#merge();
  }

  snapshot(): LogSnapshot {
    this.#merge();
    return { lines: this.#lines, dropped: this.#count - this.#lines.length };
  }

  #merge(): void {
    const arrivals = this.#arrivals.sort(byTime);
    const firstMs = arrivals[0]?.atMs;
    if (firstMs === undefined) return;
    this.#arrivals = [];
    const settled = this.#lines.findLastIndex(({ atMs }) => atMs <= firstMs) + 1;
    const mixed = this.#lines.slice(settled).concat(arrivals).sort(byTime);
    const lines = this.#lines.slice(0, settled).concat(mixed);
    let first = 0;
    const isOver = (share: number): boolean =>
      lines.length - first > share * linesMax || this.#characters > share * charactersMax;
    if (isOver(1)) while (isOver(keptShare)) this.#characters -= lines[first++]?.text.length ?? 0;
    this.#lines = first === 0 ? lines : lines.slice(first);
  }
}

/** The row at which each line begins when it wraps after `columns`, and last the number of all rows. */
export function firstRows(
  lines: readonly Pick<LogLine, 'width'>[],
  columns: number,
  headingRows: number,
): Uint32Array {
  const rows = new Uint32Array(lines.length + 1);
  let [at, row] = [0, 0];
  for (const { width } of lines) {
    row += headingRows + Math.max(1, Math.ceil(width / columns));
    rows[++at] = row;
  }
  return rows;
}

/** The index of the line that has this row; of the first or last line for a row outside them. */
export function lineAt(rows: Uint32Array, row: number): number {
  let [low, high] = [0, rows.length - 2];
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((rows[middle] ?? 0) <= row) low = middle;
    else high = middle - 1;
  }
  return low;
}

export const downloadText = (
  lines: readonly LogLine[],
  nameOf: (source: LogSource) => string,
): string =>
  lines
    .map(
      ({ atMs, source, text }) =>
        `${new Date(atMs).toISOString()} ${nameOf(source)} | ${plainText(text)}\n`,
    )
    .join('');
