/** The latest rows of one time series at one resolution. */
import { assert } from '#lib';
import type { Ms } from '#lib';
import type { SavedRing, UsageResolution } from '#proto';

/** How the samples of one step are combined. */
export type Fold = 'sum' | 'max';

/** A request lags behind the latest sample, and the clocks of its steps need not agree with the node's. */
const spareRows = 4;

/**
 * A row holds the number of samples in its step, followed by one value for each column. The memory grows with the time
 * that the series covers, so that a task which ran for a minute takes little; once full, the oldest rows are overwritten.
 */
export class Ring {
  readonly stepMs: Ms;
  readonly #folds: readonly Fold[];
  readonly #width: number;
  readonly #rowsMax: number;
  #values = new Float32Array(0);
  /** The ring has the steps from `#first` up to, but not including, `#end`. */
  #first = 0;
  #end = 0;

  constructor({ stepMs, durationMs }: UsageResolution, folds: readonly Fold[]) {
    this.stepMs = stepMs;
    this.#folds = folds;
    this.#width = folds.length + 1;
    this.#rowsMax = durationMs / stepMs + spareRows;
  }

  get byteLength(): number {
    return this.#values.byteLength;
  }

  /** The end of the latest step that has a row; 0 if there is none. */
  get endMs(): Ms {
    return this.#end * this.stepMs;
  }

  /** A time before the latest step counts for that step. */
  add(atMs: Ms, sample: readonly number[]): void {
    assert(sample.length === this.#folds.length, 'a sample has one value for each column');
    const step = Math.max(Math.floor(atMs / this.stepMs), this.#end - 1);
    if (step >= this.#end) this.#advance(step);
    const values = this.#values;
    let at = this.#offsetOf(step);
    values[at] = (values[at] ?? 0) + 1;
    for (const [column, value] of sample.entries()) {
      const before = values[++at] ?? 0;
      values[at] = this.#folds[column] === 'sum' ? before + value : Math.max(before, value);
    }
  }

  /** The number of samples in a step. */
  count(step: number): number {
    return this.value(step, -1);
  }

  /** The sum or maximum of a column's samples in a step; 0 if it has none. */
  value(step: number, column: number): number {
    if (step < this.#first || step >= this.#end) return 0;
    return this.#values[this.#offsetOf(step) + 1 + column] ?? 0;
  }

  /** Frees the memory if all rows are too old to be asked for. */
  expire(nowMs: Ms): void {
    if (this.#end === 0 || nowMs - this.endMs < this.#rowsMax * this.stepMs) return;
    this.#values = new Float32Array(0);
    this.#first = 0;
    this.#end = 0;
  }

  save(): SavedRing {
    return {
      stepMs: this.stepMs,
      firstStep: this.#first,
      rows: new Uint8Array(this.#rows().buffer),
    };
  }

  /** Ignores rows that do not fit this ring, or are damaged. */
  restore({ firstStep, rows }: SavedRing): void {
    const count = rows.length / Float32Array.BYTES_PER_ELEMENT / this.#width;
    if (!Number.isInteger(count) || count === 0 || count > this.#rowsMax) return;
    const values = new Float32Array(count * this.#width);
    const bytes = new Uint8Array(values.buffer);
    const olderBytes = (count - (firstStep % count)) * this.#width * values.BYTES_PER_ELEMENT;
    bytes.set(rows.subarray(0, olderBytes), bytes.length - olderBytes);
    bytes.set(rows.subarray(olderBytes));
    if (!values.every((value) => value >= 0 && value < Infinity)) return;
    this.#values = values;
    this.#first = firstStep;
    this.#end = firstStep + count;
  }

  #offsetOf(step: number): number {
    return (step * this.#width) % this.#values.length;
  }

  #advance(step: number): void {
    const oldest = step + 1 - this.#rowsMax;
    if (this.#end <= Math.max(0, oldest)) [this.#first, this.#end] = [step, step];
    else this.#first = Math.max(this.#first, oldest);
    const needed = step + 1 - this.#first;
    if (needed * this.#width > this.#values.length)
      this.#layOut(this.#rows(), Math.min(2 * needed, this.#rowsMax));
    for (; this.#end <= step; this.#end++) {
      const at = this.#offsetOf(this.#end);
      this.#values.fill(0, at, at + this.#width);
    }
  }

  /** A copy of the rows, oldest first. */
  #rows(): Float32Array {
    const rows = new Float32Array((this.#end - this.#first) * this.#width);
    if (rows.length === 0) return rows;
    const start = this.#offsetOf(this.#first);
    const older = this.#values.subarray(start, start + rows.length);
    rows.set(older);
    rows.set(this.#values.subarray(0, rows.length - older.length), older.length);
    return rows;
  }

  /** Moves the rows, oldest first, into new memory with room for `capacity` of them. */
  #layOut(rows: Float32Array, capacity: number): void {
    this.#values = new Float32Array(capacity * this.#width);
    const start = this.#offsetOf(this.#first);
    const older = rows.subarray(0, this.#values.length - start);
    this.#values.set(older, start);
    this.#values.set(rows.subarray(older.length));
  }
}
