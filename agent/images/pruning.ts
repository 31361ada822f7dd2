/** Which of a node's images may be removed, and how much disk space that frees. Pure. */
import type { Ms } from '#lib';

/** An image on the node, with all its names. */
export interface StoredImage {
  readonly digest: string;
  /** Fully qualified: host/path:tag, host/path@digest. */
  readonly names: readonly string[];
  /** When it was last pulled or loaded, ms. */
  readonly arrivedAtMs: Ms;
  /** When it was loaded from an archive; 0 = it comes from a registry. */
  readonly loadedAtMs: Ms;
  /** When a container last used it; 0 = never. */
  readonly usedAtMs: Ms;
  /** A container or task on this node uses it, or is about to. */
  readonly isInUse: boolean;
}

export interface PruneRule {
  readonly nowMs: Ms;
  /** Images in a service's current or previous spec: digests, or full names if they have none. */
  readonly needed: ReadonlySet<string>;
  /** Also remove images that still have a tag. */
  readonly isAll: boolean;
  /** Only images that arrived and were last used before this; 0 = all. */
  readonly untilMs: Ms;
  /** A user has set `untilMs`: it overrides `unusedLoadLifeMs`. */
  readonly isUntilRequested: boolean;
}

/** An image from an archive cannot be pulled again: it is kept this long while no container has used it yet. */
export const unusedLoadLifeMs: Ms = 7 * 24 * 3600_000;

const lastUse = ({ arrivedAtMs, loadedAtMs, usedAtMs }: StoredImage): Ms =>
  Math.max(arrivedAtMs, loadedAtMs, usedAtMs);

function mayRemove(image: StoredImage, rule: PruneRule): boolean {
  const { digest, names, isInUse, loadedAtMs, usedAtMs } = image;
  if (isInUse || rule.needed.has(digest) || names.some((name) => rule.needed.has(name)))
    return false;
  if (!rule.isAll && names.some((name) => !name.includes('@'))) return false;
  if (rule.untilMs > 0 && lastUse(image) >= rule.untilMs) return false;
  if (rule.isUntilRequested) return true;
  return loadedAtMs === 0 || usedAtMs > 0 || rule.nowMs - loadedAtMs >= unusedLoadLifeMs;
}

/** Unused images, least recently used first. */
export function prunable<T extends StoredImage>(
  images: readonly T[],
  rule: PruneRule,
): readonly T[] {
  return images
    .filter((image) => mayRemove(image, rule))
    .toSorted((a, b) => lastUse(a) - lastUse(b) || (a.digest < b.digest ? -1 : 1));
}

/** A blob or unpacked layer, which images may share. */
export interface Part {
  readonly id: string;
  readonly sizeBytes: number;
}

/** The size of the parts of `removed` that no other image uses. */
export function freedBytes(
  removed: readonly (readonly Part[])[],
  kept: readonly (readonly Part[])[],
): number {
  const shared = new Set(kept.flat().map(({ id }) => id));
  const parts = new Map(removed.flat().map((part) => [part.id, part.sizeBytes]));
  return [...parts].reduce((sum, [id, bytes]) => (shared.has(id) ? sum : sum + bytes), 0);
}
