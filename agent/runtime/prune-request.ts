import type { Ms } from '#lib';
import type { ImageInfo } from '#proto';

/** Which images to remove; `images/pruning.ts` applies it. */
export interface PruneRequest {
  /** Digests and names that services need. */
  readonly needed: readonly string[];
  /** Images used by this host's tasks. */
  readonly inUse: readonly string[];
  readonly isAll: boolean;
  /** Only images that were last used before this; 0 = all. */
  readonly untilMs: Ms;
  readonly isDryRun: boolean;
  /** Stops when disk usage is at most this; 0 = removes all. */
  readonly diskPercent: number;
  /** For the log and metrics. */
  readonly cause: 'request' | 'disk' | 'age';
}

export interface PruneResult {
  readonly images: readonly ImageInfo[];
  readonly freedBytes: number;
}
