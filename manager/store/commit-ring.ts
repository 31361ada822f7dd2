import { assert, ClusterError } from '#lib';
import type { Commit } from './types.ts';

/** Default number of commits kept for resuming watches; the oldest are dropped first. */
export const commitsKeptMax = 10_000;
/** Default total size of the kept commits, in encoded bytes. */
export const commitBytesKeptMax = 16 << 20;

/** The array is compacted once this many commits have been dropped. */
const trimAt = 4_096;

interface Kept {
  readonly commit: Commit;
  readonly bytes: number;
}

export interface CommitRingLimits {
  readonly commits: number;
  readonly bytes: number;
}

const defaults: CommitRingLimits = { commits: commitsKeptMax, bytes: commitBytesKeptMax };

/**
 * A ring buffer of recent commits, in order and without gaps, so that a disconnected watcher can
 * resume. Contains every commit after `oldestVersion`.
 */
export class CommitRing {
  readonly #limits: CommitRingLimits;
  /** Dropped elements are undefined until the array is compacted. */
  readonly #kept: (Kept | undefined)[] = [];
  #head = 0;
  #bytes = 0;
  #oldestVersion = 0;
  #newestVersion = 0;
  #keptSinceMs = 0;

  constructor(limits: CommitRingLimits = defaults) {
    this.#limits = limits;
  }

  /** The oldest version a watch can resume from. */
  get oldestVersion(): number {
    return this.#oldestVersion;
  }

  /** All commits since this time are kept; 0 = all, Infinity = none yet since a restart. */
  get keptSinceMs(): number {
    return this.#keptSinceMs;
  }

  get count(): number {
    return this.#kept.length - this.#head;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Appends a commit; `bytes` is the size of its entry. */
  add(commit: Commit, bytes: number): void {
    assert(commit.version > this.#newestVersion, 'commits are added in order');
    this.#newestVersion = commit.version;
    if (this.#keptSinceMs === Infinity) this.#keptSinceMs = commit.atMs ?? Infinity;
    this.#kept.push({ commit, bytes });
    this.#bytes += bytes;
    while (this.count > this.#limits.commits || this.#bytes > this.#limits.bytes) this.#drop();
  }

  /** Clears the ring: the state jumped to `version`, and the commits in between are unknown. */
  restart(version: number): void {
    this.#keptSinceMs = Infinity;
    this.#kept.length = 0;
    this.#head = 0;
    this.#bytes = 0;
    this.#oldestVersion = version;
    this.#newestVersion = version;
  }

  /**
   * The commits after `version`, in order. VERSION_COMPACTED if some are no longer kept,
   * VERSION_UNKNOWN if `version` is newer than the state here; the details contain `oldest` and
   * `newest`.
   */
  after(version: number): readonly Commit[] {
    if (version < this.#oldestVersion)
      throw this.#versionError(
        'VERSION_COMPACTED',
        `the changes after version ${version} have been compacted ` +
          `(the oldest available version is ${this.#oldestVersion})`,
      );
    if (version > this.#newestVersion)
      throw this.#versionError(
        'VERSION_UNKNOWN',
        `version ${version} does not exist here yet (the newest is ${this.#newestVersion})`,
      );
    return this.#kept.slice(this.#indexAfter(version)).map((kept) => {
      assert(kept !== undefined, 'commits after the head are kept');
      return kept.commit;
    });
  }

  /** The version just before the first kept commit at or after `sinceMs`. */
  before(sinceMs: number): number {
    let version = this.#oldestVersion;
    for (let at = this.#head; at < this.#kept.length; at++) {
      const commit = this.#kept[at]?.commit;
      if (commit === undefined || (commit.atMs ?? 0) >= sinceMs) break;
      ({ version } = commit);
    }
    return version;
  }

  #versionError(code: 'VERSION_COMPACTED' | 'VERSION_UNKNOWN', what: string): ClusterError {
    return new ClusterError(code, `${what}: start again from the current state`, {
      details: { oldest: String(this.#oldestVersion), newest: String(this.#newestVersion) },
    });
  }

  /** Index of the first commit after `version`. */
  #indexAfter(version: number): number {
    let low = this.#head;
    let high = this.#kept.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const kept = this.#kept[middle];
      assert(kept !== undefined, 'the middle of a range is in it');
      if (kept.commit.version <= version) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #drop(): void {
    const oldest = this.#kept[this.#head];
    assert(oldest !== undefined, 'a full ring is not empty');
    this.#bytes -= oldest.bytes;
    this.#oldestVersion = oldest.commit.version;
    this.#keptSinceMs = oldest.commit.atMs ?? this.#keptSinceMs;
    this.#kept[this.#head] = undefined;
    this.#head++;
    if (this.#head < trimAt && this.#head < this.#kept.length) return;
    this.#kept.splice(0, this.#head);
    this.#head = 0;
  }
}
