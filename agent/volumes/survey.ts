/**
 * Finds the files whose content a pass must compare. Pure.
 *
 * rsync skips a file whose size and modification time equal those of the receiver's file. That misses rewrites that keep
 * both, and folders that have changed places; comparing all content would stop the tasks for as long as it takes to read
 * the volume. So a file is compared unless the previous pass certainly left it equal: its change time, which programs
 * cannot set, is older than that pass, and its folder has been at the same path since that pass began.
 */
import type { Ms } from '#lib';

/** What a complete pass leaves for the next one. */
export interface Baseline {
  /** Files that have changed since this time of the file system may differ. */
  readonly sinceMs: Ms;
  /** Inodes by path of the folders that stayed in their place during the pass. */
  readonly folders: ReadonlyMap<string, string>;
}

export interface Entry {
  readonly isFolder: boolean;
  readonly inode: string;
  readonly linkCount: number;
  readonly diskBytes: number;
  readonly sizeBytes: number;
  readonly changedAtMs: Ms;
  /** `.` or `./PATH`, one character for each byte. */
  readonly path: string;
}

/** One record of `listScript`. */
export function parseEntry(record: string): Entry {
  const fields = record.split(' ', 6);
  const [type, inode = '', links, blocks, size, changedAt] = fields;
  return {
    isFolder: type === 'd',
    inode,
    linkCount: Number(links),
    diskBytes: Number(blocks) * 512,
    sizeBytes: Number(size),
    changedAtMs: Number(changedAt) * 1_000,
    path: record.slice(record.indexOf(' .') + 1),
  };
}

const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')));

/** Less is not a hole: file systems keep small files in their inodes. */
const holeBytesMin = 4_096;

/** Takes the entries of a volume before a pass, each folder before its content. */
export class Survey {
  /** The space that the volume takes. */
  diskBytes = 0;
  /** The size of the files to compare, and whether any of them has holes. */
  comparedBytes = 0;
  hasHoles = false;
  readonly #baseline: Baseline | undefined;
  readonly #folders = new Map<string, string>();
  /** By inode, for files with several names: those that are not compared so far, or undefined once one is. */
  readonly #linked = new Map<string, string[] | undefined>();

  /** Without a baseline all files are compared. */
  constructor(baseline: Baseline | undefined) {
    this.#baseline = baseline;
  }

  get hasLinks(): boolean {
    return this.#linked.size > 0;
  }

  /** Returns the paths to compare. */
  add(entry: Entry): readonly string[] {
    const { isFolder, inode, linkCount, path, diskBytes, sizeBytes } = entry;
    if (!this.#linked.has(inode)) this.diskBytes += diskBytes;
    if (isFolder) {
      this.#folders.set(path, inode);
      return [];
    }
    // What the receiver got under one name, it has under all of them.
    const others = this.#linked.has(inode) ? this.#linked.get(inode) : [];
    if (others !== undefined && this.#isUnchanged(entry)) {
      others.push(path);
      if (linkCount > 1) this.#linked.set(inode, others);
      return [];
    }
    if (linkCount > 1) this.#linked.set(inode, undefined);
    this.comparedBytes += sizeBytes;
    this.hasHoles ||= sizeBytes - diskBytes >= holeBytesMin;
    return [...(others ?? []), path];
  }

  /**
   * `after`: the folders after the pass, each before its content. One that was renamed and renamed back looks as before,
   * although another may have been read in its place. A rename changes both the folder and its parent, so a folder has
   * stayed if one of the two is unchanged.
   */
  baseline(after: readonly Entry[], sinceMs: Ms): Baseline {
    const folders = new Map<string, string>();
    const changed = new Set<string>();
    for (const { path, inode, changedAtMs } of after) {
      const parent = parentOf(path);
      if (changedAtMs >= sinceMs) changed.add(path);
      const mayHaveMoved = changed.has(path) && changed.has(parent);
      const isInPlace = this.#folders.get(path) === inode && (path === '.' || folders.has(parent));
      if (isInPlace && !mayHaveMoved) folders.set(path, inode);
    }
    return { sinceMs, folders };
  }

  #isUnchanged({ path, changedAtMs }: Entry): boolean {
    if (this.#baseline === undefined || changedAtMs >= this.#baseline.sinceMs) return false;
    const folder = parentOf(path);
    const inode = this.#baseline.folders.get(folder);
    return inode !== undefined && inode === this.#folders.get(folder);
  }
}
