/** A volume's files, whether it is a folder or a disk: where they are, reading them at one moment, and replacing them. */
import { randomUUID } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, hasCode } from '#lib';
import type { Ms } from '#lib';
import { needsAnotherPass, snapshotId, timedSnapshotId } from '#proto';
import type { WorkReceiveVolume } from '#proto';
import { missingTool } from '../host/problems/tools.ts';
import { writingTo } from './disk-space-io.ts';
import { keepData, removeCopies } from './leftovers-io.ts';
import { whilePaused } from './pause-io.ts';
import { RsyncSender, copyLocally, rsyncVersion } from './rsync-io.ts';
import { createDataDisk, mountDisk, readDisk } from './sized/disk-io.ts';
import { Subvolumes, requireNoNested } from './sized/subvolumes-io.ts';
import { asideName, replaceData } from './volume-folder-io.ts';

/** The folder with the files. `path`, here and below: the volume's folder. Mounts a disk. */
export async function filesOf(path: string): Promise<string> {
  const data = join(path, '_data');
  return (await readDisk(data)) === undefined ? data : join(await mountDisk(data), 'data');
}

/** Maximum time that tasks stay paused; after that the backup fails. */
const pauseMsMax: Ms = 30_000;
/** A pause that is not worth another pass. */
const shortPauseMs: Ms = 500;

export interface StillFiles extends AsyncDisposable {
  readonly folder: string;
  /** It does not depend on the volume's lock. */
  readonly isSnapshot?: true;
}

/**
 * The files as they are at one moment: crash-consistent, like after a power cut, which databases recover from. On btrfs
 * that is a snapshot. Other files in use are copied first, and the copy is completed while the containers are paused.
 */
export async function stillFiles(
  path: string,
  pids: readonly number[],
  settleMs: Ms,
  signal: AbortSignal,
): Promise<StillFiles> {
  if ((await readDisk(join(path, '_data')))?.filesystem === 'btrfs') return snapshotFiles(path);
  const data = await filesOf(path);
  if (pids.length === 0) return { folder: data, [Symbol.asyncDispose]: () => Promise.resolve() };
  if ((await rsyncVersion()) === undefined) throw missingTool('rsync');
  const folder = join(path, 'archive');
  const remove = (): Promise<void> => rm(folder, { recursive: true, force: true });
  try {
    await remove();
    await writingTo(path, () => mkdir(folder));
    await copyStill(new RsyncSender(data, settleMs), folder, pids, signal);
  } catch (error) {
    await remove();
    throw error;
  }
  return { folder, [Symbol.asyncDispose]: remove };
}

async function snapshotFiles(path: string): Promise<StillFiles> {
  const disk = await Subvolumes.of(join(path, '_data'));
  const id = snapshotId(Date.now(), 'backup', randomUUID());
  const pin = await disk.locked(async () => {
    requireNoNested(await disk.list());
    await disk.take(id);
    return disk.pin(id);
  });
  const remove = (): Promise<void> =>
    disk.locked(() => {
      pin[Symbol.dispose]();
      return disk.delete([id]);
    });
  return { folder: disk.pathOf(id), isSnapshot: true, [Symbol.asyncDispose]: remove };
}

async function copyStill(
  sender: RsyncSender,
  folder: string,
  pids: readonly number[],
  signal: AbortSignal,
): Promise<void> {
  const tookMs: Ms[] = [];
  while (needsAnotherPass(tookMs, shortPauseMs)) {
    const startedAtMs = performance.now();
    await copyLocally(sender, folder, false, signal);
    tookMs.push(performance.now() - startedAtMs);
  }
  await whilePaused(pids, async () => {
    const limit = AbortSignal.timeout(pauseMsMax);
    try {
      await copyLocally(sender, folder, true, AbortSignal.any([signal, limit]));
    } catch (error) {
      if (!limit.aborted) throw error;
      const text = `archiving the volume failed: its last changes were not copied within a pause of ${pauseMsMax / 1_000} s; back it up when it is less busy, or stop its tasks`;
      throw new ClusterError('DEADLINE_EXCEEDED', text, { cause: error });
    }
  });
}

/**
 * Replaces all files with those that `fill` writes into an empty folder, once it has succeeded. On btrfs the files that
 * are replaced become a snapshot. Needs the volume's write lock.
 */
export async function replaceFiles(
  path: string,
  { disk, keepsData }: Pick<WorkReceiveVolume, 'disk' | 'keepsData'>,
  fill: (folder: string) => Promise<void>,
): Promise<void> {
  await keepData(path);
  if (!keepsData && (await readDisk(join(path, '_data')))?.filesystem === 'btrfs')
    return replaceSubvolume(await Subvolumes.of(join(path, '_data')), fill);
  const staged = join(path, '_new');
  try {
    await removeCopies(path);
    if (disk === undefined) await writingTo(path, () => mkdir(staged));
    const folder = disk === undefined ? staged : await createDataDisk(staged, disk);
    await writingTo(folder, () => fill(folder));
    await replaceData(path, keepsData ? await asideName(path) : '_old');
  } catch (error) {
    await removeCopies(path);
    throw error;
  }
}

async function replaceSubvolume(
  disk: Subvolumes,
  fill: (folder: string) => Promise<void>,
): Promise<void> {
  try {
    await fill(await disk.stage());
    await disk.locked(async () => {
      requireNoNested(await disk.list());
      await disk.take(timedSnapshotId(Date.now(), 'restore', 'before-restore'));
      await disk.useStaged();
    });
  } catch (error) {
    await disk.recover();
    if (!hasCode(error, 'DISK_FULL')) throw error;
    const text = `the volume is unchanged, since it has no room for the backup beside its present data: give it a larger size, or restore into a new volume`;
    throw new ClusterError('DISK_FULL', text, { cause: error });
  }
}
