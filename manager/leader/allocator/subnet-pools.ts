import BTreeModule from 'sorted-btree';
import { assert, bitsOf, cidrEnd, cidrSize, doCidrsOverlap } from '#lib';
import type { Cidr } from '#lib';

type Ranges = InstanceType<typeof BTreeModule.default<bigint, Cidr>>;

function byValue(a: bigint, b: bigint): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** A set of non-overlapping subnets, so that one lookup finds any conflict. */
export class TakenSubnets {
  readonly #v4: Ranges = new BTreeModule.default<bigint, Cidr>(undefined, byValue);
  readonly #v6: Ranges = new BTreeModule.default<bigint, Cidr>(undefined, byValue);

  add(cidr: Cidr): void {
    this.#of(cidr).set(cidr.base, cidr);
  }

  remove(cidr: Cidr): void {
    this.#of(cidr).delete(cidr.base);
  }

  /** The last subnet that overlaps it. */
  overlapping(cidr: Cidr): Cidr | undefined {
    const found = this.#of(cidr).getPairOrNextLower(cidrEnd(cidr))?.[1];
    return found !== undefined && doCidrsOverlap(found, cidr) ? found : undefined;
  }

  #of({ family }: Cidr): Ranges {
    return family === 4 ? this.#v4 : this.#v6;
  }
}

/** Allocates subnets of one length from pools, always the next free one after the last. */
export class SubnetPool {
  readonly #pools: readonly Cidr[];
  readonly #length: number;
  /** Current position: a pool, and a base in it. */
  #at = 0;
  #base: bigint;

  constructor(pools: readonly Cidr[], length: number) {
    const [first] = pools;
    assert(first !== undefined, 'there are no address pools');
    this.#pools = pools;
    this.#length = length;
    this.#base = first.base;
  }

  /**
   * The next free subnet according to `conflictWith`; undefined if there is none. Conflicting
   * ranges are skipped in one step, however large.
   */
  next(conflictWith: (cidr: Cidr) => Cidr | undefined): Cidr | undefined {
    // One full round: the rest of the current pool, the others, the start of the current one.
    for (let round = 0; round <= this.#pools.length; round++) {
      const pool = this.#pools[this.#at];
      assert(pool !== undefined, 'the cursor is outside the pools');
      const found = this.#search(pool, conflictWith);
      if (found !== undefined) {
        this.#base = cidrEnd(found) + 1n;
        return found;
      }
      this.#at = (this.#at + 1) % this.#pools.length;
      this.#base = this.#pools[this.#at]?.base ?? 0n;
    }
    return undefined;
  }

  /** Continues after this subnet, if it belongs to these pools. */
  continueAfter(cidr: Cidr): void {
    const at = this.#pools.findIndex((pool) => doCidrsOverlap(pool, cidr));
    if (at < 0) return;
    this.#at = at;
    this.#base = cidrEnd(cidr) + 1n;
  }

  #search(pool: Cidr, conflictWith: (cidr: Cidr) => Cidr | undefined): Cidr | undefined {
    const { family } = pool;
    const length = Math.max(pool.length, this.#length);
    const size = 1n << BigInt(bitsOf(family) - length);
    const end = pool.base + cidrSize(pool);
    for (let base = alignUp(this.#base, size); base < end; ) {
      const cidr: Cidr = { family, base, length };
      const other = conflictWith(cidr);
      if (other === undefined) return cidr;
      base = alignUp(cidrEnd(other) + 1n, size);
    }
    return undefined;
  }
}

function alignUp(value: bigint, size: bigint): bigint {
  return ((value + size - 1n) / size) * size;
}
