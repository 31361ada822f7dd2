/** How often a volume is copied while its tasks run, for a move or a backup. */
import type { Ms } from '#lib';

const passesMax = 5;
/** A pass has shrunk if it took at most this share of the time of the one before. */
const shrunkShare = 0.7;

/**
 * `tookMs`: the passes so far. The last of them is about as long as the tasks would have to stop now, so passes end
 * when one takes at most `shortMs`, or when they no longer shrink.
 */
export function needsAnotherPass(tookMs: readonly Ms[], shortMs: Ms): boolean {
  const [last = Infinity, before = Infinity] = tookMs.toReversed();
  return tookMs.length < passesMax && last > shortMs && last <= before * shrunkShare;
}
