/** What the tasks have been told about their writes. It knows nothing of phases and epochs. */
import { allBlocks } from '#test/_support/drbd-disk';
import { SimFailure } from './sim-failure.ts';

export class Ledger {
  failure: SimFailure | undefined;
  acknowledgedCount = 0;
  /** By value: what its block held when it was written. */
  readonly #replaced: number[] = [0];
  /** By block: the last acknowledged value. */
  #promised = allBlocks.map(() => 0);
  /** The same without the writes that a primary with a failed disk has left only in the cache of `#throughId`. */
  #solid = [...this.#promised];
  #throughId = '';
  #lastWriter = { nodeId: '', start: 0 };
  #startCount = 0;

  fail(message: string): void {
    this.failure ??= new SimFailure('checker', message);
  }

  /** Tasks are numbered in the order of their starts. */
  start(): number {
    return ++this.#startCount;
  }

  nextValue(replaced: number): number {
    return this.#replaced.push(replaced) - 1;
  }

  /** An acknowledged write that these blocks neither hold nor build on; undefined if there is none. */
  missingIn(blocks: readonly number[]): string | undefined {
    for (const [block, promised] of this.#promised.entries()) {
      let value = blocks[block] ?? 0;
      while (value > promised) value = this.#replaced[value] ?? 0;
      if (value !== promised) return `write ${promised} to block ${block}`;
    }
    return undefined;
  }

  /** `throughId`: the only node that has the write, if the writer's disk has failed. */
  acknowledge(
    writer: { readonly nodeId: string; readonly start: number },
    { block, value }: { readonly block: number; readonly value: number },
    throughId: string | undefined,
  ): void {
    const last = this.#lastWriter;
    if (writer.start < last.start)
      this.fail(`${writer.nodeId} and ${last.nodeId} both acknowledge writes`);
    this.#lastWriter = writer;
    this.acknowledgedCount++;
    this.#promised[block] = value;
    if (throughId === undefined) this.#solid = [...this.#promised];
    else this.#throughId = throughId;
  }

  /** The writes that only this node has are no longer promised: the other disk had failed before. */
  excuse(nodeId: string): void {
    if (nodeId === this.#throughId) this.#promised = [...this.#solid];
  }
}
