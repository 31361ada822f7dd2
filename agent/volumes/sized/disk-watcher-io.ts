/** Watches the mounted disks of a host: deletes snapshots before they fill one, and tells how full each is. */
import { readFileSync } from 'node:fs';
import { realpath, statfs } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '#lib';
import type { Logger, Ms } from '#lib';
import { CopyPhase, snapshotsOf } from '#proto';
import type { HeldCopy, VolumeReport } from '#proto';
import { isMounted, mountPoints } from '../../host/mounts-io.ts';
import { roomForDisks } from '../disk-space-io.ts';
import { whyNoMirrors } from '../mirror/mirror-check-io.ts';
import { whyNoShares } from '../share/share-check-io.ts';
import { namesIn } from '../volume-folder-io.ts';
import {
  filesystems,
  mountPointOf,
  mountSuffix,
  onDiskMounted,
  readDisk,
  reserveDisk,
  unsupportedFilesystems,
} from './disk-io.ts';
import { isShortOfSpace, nextToMakeWay } from './snapshot-rules.ts';
import { Subvolumes } from './subvolumes-io.ts';

/** A fast disk fills the free part of a small volume within seconds. */
const checkPeriodMs: Ms = 1_000;
/** Pause after a check that found nothing to delete in a full disk, or failed. */
const restMs: Ms = 10_000;
const listingMs: Ms = 2_000;
/** A host that has the tools for every file system is checked again after this time. */
const toolsKnownMs: Ms = 60_000;
const btrfsMagic = 0x9123_683e;

/** After an error, newer kernels leave ext4 mounted `rw`, and add one of the last two. */
const readOnlyOptions: ReadonlySet<string> = new Set(['ro', 'emergency_ro', 'shutdown']);

/** Tessera mounts every disk writable, so only an error makes one read-only. */
async function isReadOnly(root: string): Promise<boolean> {
  const point = (await realpath(root)).replaceAll(
    /[ \t\n\\]/g,
    (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`,
  );
  // It needs no disk, and would take four turns in the thread pool.
  const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n');
  const options = mounts.map((line) => line.split(' ')).findLast(([, at]) => at === point)?.[3];
  return options?.split(',').some((option) => readOnlyOptions.has(option)) === true;
}

export class DiskWatcher {
  readonly #directory: string;
  readonly #log: Logger;
  readonly #watched = new Set<string>();
  /** What was last reported, by disk. Every change of the report is a write to the cluster's store. */
  readonly #usedBytes = new Map<string, number>();
  /** By mount point. */
  readonly #listings = new Map<
    string,
    { names: readonly string[]; pending: Promise<void> | undefined }
  >();
  #free = { bytes: 0, reservedBytes: -1 };
  #toolsFoundAtMs: Ms = -Infinity;

  constructor(directory: string, log: Logger) {
    this.#directory = directory;
    this.#log = log;
    onDiskMounted((file) => this.#watch(file));
  }

  /** Watches the disks that an earlier process has mounted. */
  async start(): Promise<void> {
    const root = await realpath(this.#directory).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT')
        this.#log.error('the space of mounted volumes is not watched', { err: messageOf(error) });
    });
    for (const point of mountPoints())
      if (point.endsWith(mountSuffix) && dirname(dirname(point)) === root)
        this.#watch(join(this.#directory, basename(dirname(point)), basename(point, mountSuffix)));
  }

  /** The report with what concerns disks. */
  async complete(report: VolumeReport): Promise<VolumeReport> {
    const copies: HeldCopy[] = [];
    for (const copy of report.copies) copies.push(await this.#describe(copy));
    const reservedBytes = copies.reduce((sum, { disk }) => sum + (disk?.sizeBytes ?? 0), 0);
    const bytes = await roomForDisks(this.#directory);
    const hasMoved = Math.abs(bytes - this.#free.bytes) > Math.max(64 << 20, bytes / 50);
    if (hasMoved || reservedBytes !== this.#free.reservedBytes)
      this.#free = { bytes, reservedBytes };
    const unsupported = await this.#unsupportedFilesystems();
    const drbd = await whyNoMirrors();
    const nfs = await whyNoShares();
    return {
      ...report,
      copies,
      unsupported: { ...unsupported, ...(drbd && { drbd }), ...(nfs && { nfs }) },
      canShare: nfs === undefined,
      canMirror: drbd === undefined,
      filesystems: filesystems.filter((name) => !(name in unsupported)),
      freeBytes: this.#free.bytes,
    };
  }

  async #unsupportedFilesystems(): Promise<Record<string, string>> {
    if (performance.now() < this.#toolsFoundAtMs + toolsKnownMs) return {};
    const unsupported = await unsupportedFilesystems();
    if (Object.keys(unsupported).length === 0) this.#toolsFoundAtMs = performance.now();
    return unsupported;
  }

  async #describe(copy: HeldCopy): Promise<HeldCopy> {
    if (copy.phase === CopyPhase.STANDBY || copy.phase === CopyPhase.MIRROR) return copy;
    const file = join(this.#directory, copy.volumeId, copy.folder || '_data');
    const disk = await readDisk(file);
    const root = mountPointOf(file);
    if (disk === undefined || !(await isMounted(root))) return { ...copy, disk };
    const { bavail, bsize } = await statfs(root);
    // What the file system keeps for itself counts as used, so that a full one has 100 %.
    const bytes = Math.max(1, disk.sizeBytes - bavail * bsize);
    const last = this.#usedBytes.get(file) ?? 0;
    if (Math.abs(bytes - last) > disk.sizeBytes / 200 || last === 0)
      this.#usedBytes.set(file, bytes);
    const hasFailed = await isReadOnly(root);
    const names = await this.#namesIn(root);
    const held = snapshotsOf(names).filter(({ kind }) => kind === 'copy');
    const holders = [...new Set(held.map(({ name }) => name))].toSorted();
    const usedBytes = this.#usedBytes.get(file) ?? bytes;
    return { ...copy, disk, usedBytes, holders, isReadOnly: hasFailed };
  }

  /** A damaged or frozen disk must neither keep the node from reporting the others, nor take more than one thread. */
  async #namesIn(root: string): Promise<readonly string[]> {
    const known = this.#listings.get(root) ?? { names: [], pending: undefined };
    this.#listings.set(root, known);
    known.pending ??= namesIn(root)
      .then(
        (names) => void (known.names = names),
        () => undefined,
      )
      .finally(() => (known.pending = undefined));
    await Promise.race([known.pending, sleep(listingMs, undefined, { ref: false })]);
    return known.names;
  }

  #watch(file: string): void {
    if (this.#watched.has(file)) return;
    this.#watched.add(file);
    const check = async (isFirst: boolean): Promise<void> => {
      if (!(await isMounted(mountPointOf(file)))) {
        this.#watched.delete(file);
        this.#usedBytes.delete(file);
        this.#listings.delete(mountPointOf(file));
        // It may have been mounted again just now.
        if (await isMounted(mountPointOf(file))) this.#watch(file);
        return;
      }
      const delayMs = await this.#check(file, isFirst).catch((error: unknown) => {
        this.#log.warn('checking the space of a volume failed', { file, err: messageOf(error) });
        return restMs;
      });
      setTimeout(() => void check(false), delayMs).unref();
    };
    setTimeout(() => void check(true), checkPeriodMs).unref();
  }

  /** Returns the time until the next check. */
  async #check(file: string, isFirst: boolean): Promise<Ms> {
    await reserveDisk(file);
    const disk = new Subvolumes(mountPointOf(file));
    const { type, bavail, blocks } = await statfs(disk.root);
    if (type !== btrfsMagic || basename(file) !== '_data') return restMs;
    const freePart = bavail / blocks;
    if (!isFirst && !isShortOfSpace(freePart)) return checkPeriodMs;
    const deleted = await disk.locked(async () => {
      const { snapshots, current } = await disk.list();
      // Left by a process that was killed during a backup.
      await disk.deleteUnused(snapshots.filter(({ kind }) => kind === 'backup'));
      const candidates = snapshots.filter(({ id }) => !current.has(id) && !disk.isPinned(id));
      const next = nextToMakeWay(candidates, freePart, Date.now());
      if (next !== undefined) await disk.delete([next.id]);
      return next;
    });
    if (deleted === undefined) return isShortOfSpace(freePart) ? restMs : checkPeriodMs;
    const volumeId = basename(dirname(file));
    this.#log.warn('snapshot deleted, since its volume is nearly full', {
      volumeId,
      snapshot: deleted.name,
    });
    await disk.awaitFreedSpace();
    return 0;
  }
}
