/** The file and the metadata under a simulated DRBD device. A block holds one number. */
import type { Random } from '#lib';
import type { Generations } from './drbd-generations.ts';

export const blockCount = 4;
export const allBlocks: readonly number[] = Array.from({ length: blockCount }, (_, at) => at);

/** A file behind a volatile write cache. */
export class BlockFile {
  blocks: number[] = allBlocks.map(() => 0);
  #durable: readonly number[] = [...this.blocks];

  flush(): void {
    this.#durable = [...this.blocks];
  }

  /** Some of what was not flushed is lost. */
  cutPower(random: Random): void {
    this.blocks = this.blocks.map((value, at) =>
      random.below(3) === 0 ? value : (this.#durable[at] ?? 0),
    );
    this.flush();
  }
}

/** Durable at once. */
export interface Metadata {
  generations: Generations;
  /** The disk's state at the next attachment. */
  quality: 'inconsistent' | 'outdated' | 'consistent';
  isPeerBehind: boolean;
  wasPrimary: boolean;
  hasCrashed: boolean;
  /** Blocks in which the copies may differ. */
  readonly bitmap: Set<number>;
  /** The activity log: blocks that go into the bitmap after the crash of a primary. */
  readonly active: Set<number>;
}

/** One host's disk, with at most one copy. */
export class CopyDisk {
  file: BlockFile | undefined;
  metadata: Metadata | undefined;
  /** Every write fails. */
  isFailing = false;
}
