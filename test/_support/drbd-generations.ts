/** The generation identifiers of DRBD 8.4, and what two copies conclude from them when they connect. Pure. */

export interface Generations {
  readonly current: number;
  /** The generation since which the bitmap lists changes; 0 = none. */
  readonly bitmap: number;
  /** The newer one first. */
  readonly history: readonly [number, number];
}

/** The current generation of metadata that has never had data. */
export const justCreated = -1;
/** A resynchronization is named after the bitmap's generation, so that a start that the target has missed is recognized. */
const syncOffset = 2 ** 32;

export const firstGenerations = (current: number): Generations => ({
  current,
  bitmap: 0,
  history: [0, 0],
});

/** The bitmap's former generation goes into the history. */
export const withBitmap = (own: Generations, bitmap: number): Generations => ({
  current: own.current,
  bitmap,
  history: own.bitmap === 0 ? own.history : [own.bitmap, own.history[0]],
});

export const beginSync = (own: Generations, fresh: number): Generations =>
  withBitmap(own, own.bitmap > 0 ? own.bitmap + syncOffset : fresh);

const missedStart = (source: Generations, target: Generations): boolean =>
  target.current === source.history[0] && target.current + syncOffset === source.bitmap;

/** What a source corrects before it compares: an end or a start of a resynchronization that only one side has seen. */
export function corrected(own: Generations, peer: Generations): Generations {
  const missedEnd =
    own.current === peer.current &&
    peer.bitmap === 0 &&
    own.bitmap === peer.history[0] &&
    own.history[0] === peer.history[1];
  if (missedEnd) return withBitmap(own, 0);
  if (!missedStart(own, peer)) return own;
  return { ...own, bitmap: own.history[0], history: [own.history[1], own.history[1]] };
}

export interface Side {
  readonly generations: Generations;
  readonly isPrimary: boolean;
  /** It was a primary when it last stopped, and has not been in sync since. */
  readonly hasCrashed: boolean;
  readonly isInconsistent: boolean;
  readonly discards: boolean;
  /** True on exactly one side. */
  readonly winsTies: boolean;
}

/** 1: this side sends the blocks of both bitmaps; 2: all blocks; negative: it receives them; 0: the copies are equal. */
export type Direction = -2 | -1 | 0 | 1 | 2;

/** `split`: both have changed since a generation that both bitmaps start from. `old split`: since an earlier one. */
function compare(own: Side, peer: Side): Direction | 'split' | 'old split' | 'unrelated' {
  const [a, b] = [own.generations, peer.generations];
  if (a.current === justCreated) return b.current === justCreated ? 0 : -2;
  if (b.current === justCreated) return 2;
  if (a.current === b.current) {
    if ((a.bitmap === 0) !== (b.bitmap === 0)) return a.bitmap === 0 ? -1 : 1;
    if (!own.hasCrashed && !peer.hasCrashed) return 0;
    if (own.isPrimary && peer.isPrimary) return 'old split';
    if (own.isPrimary || peer.isPrimary) return own.isPrimary ? 1 : -1;
    return (own.hasCrashed === peer.hasCrashed ? own.winsTies : own.hasCrashed) ? 1 : -1;
  }
  if (a.current === b.bitmap || missedStart(b, a)) return -1;
  if (b.history.includes(a.current)) return -2;
  if (b.current === a.bitmap || missedStart(a, b)) return 1;
  if (a.history.includes(b.current)) return 2;
  if (a.bitmap !== 0 && a.bitmap === b.bitmap) return 'split';
  // The kernel takes two empty places in the histories for a common ancestor too.
  return a.history.some((one) => b.history.includes(one)) ? 'old split' : 'unrelated';
}

/** Undefined if this side refuses the connection. */
export function directionOf(own: Side, peer: Side): Direction | undefined {
  const found = compare(own, peer);
  if (found === 'unrelated') return undefined;
  if (own.isInconsistent !== peer.isInconsistent) {
    const isFull = found === 'old split' || found === 2 || found === -2;
    if (own.isInconsistent) return isFull ? -2 : -1;
    return isFull ? 2 : 1;
  }
  if (typeof found === 'number') return found;
  if (own.discards === peer.discards) return undefined;
  return own.discards ? -1 : 1;
}
