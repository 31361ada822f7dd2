import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterError, messageOf, silentLogger } from '#lib';
import type { Logger, Ms } from '#lib';
import type { TaskVolume, VolumeDisk, VolumeReport, WorkRemoveVolume } from '#proto';
import { pathExists } from '../host/mounts-io.ts';
import { hostRestic } from '../restic/restic-io.ts';
import type { Restic } from '../restic/restic.ts';
import { listBackups, readBackup, storeBackup } from './backup-folder-io.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';
import { KeyedQueue } from './keyed-queue.ts';
import { ignoreMissing, leftovers, removeCopies } from './leftovers-io.ts';
import { notOpen, openDevice, readRecord } from './mirror/copy-record-io.ts';
import { boundFolder, mountStorage, unmountStorage } from './mounted-storage-io.ts';
import { isPaused } from './pause-io.ts';
import { asRuntimeError } from './runtime-error.ts';
import { openShare, stopServer } from './share/share-files-io.ts';
import { createDataDisk, whileUnmounted } from './sized/disk-io.ts';
import { DiskWatcher } from './sized/disk-watcher-io.ts';
import { SizedVolumeDisks } from './sized/sized-volumes-io.ts';
import { describeStandby } from './sized/standby-io.ts';
import { VolumeCopier } from './volume-copier-io.ts';
import { filesOf } from './volume-files-io.ts';
import {
  exists,
  readState,
  removeData,
  replaceData,
  reportOf,
  requireData,
  setAside,
  nextStandbyFile,
  standbyFile,
  writeState,
} from './volume-folder-io.ts';
import { closed, isCreating, isInTheWay, isRemovable, opened } from './volume-state.ts';
import type { VolumeLocks, VolumeState } from './volume-state.ts';

/** Suffix of a volume folder whose data is being deleted. */
const removedSuffix = '.removed';

/**
 * Under `directory`: `ID/_data` with the files, `ID/state.json`, and `ID/_data.EPOCH` with files that were set aside.
 * For a volume with a size, see `sized/sized-volumes.ts`. `settleMs`: see `RsyncSender`.
 */
export function clusterVolumes(
  directory: string,
  log: Logger = silentLogger,
  settleMs: Ms = 2_000,
): ClusterVolumes {
  const volumes = new VolumeFolders(directory, log, settleMs);
  void volumes.removeLeftovers();
  return volumes;
}

class VolumeFolders implements ClusterVolumes {
  readonly isPaused = isPaused;
  readonly storeBackup = storeBackup;
  readonly listBackups = listBackups;
  readonly readBackup = readBackup;
  readonly send: ClusterVolumes['send'];
  readonly prepare: ClusterVolumes['prepare'];
  readonly receive: ClusterVolumes['receive'];
  readonly sized: SizedVolumeDisks;
  readonly restic: Restic;
  readonly #watcher: DiskWatcher;
  readonly #directory: string;
  readonly #log: Logger;
  /** Volumes whose files are being read, or replaced. */
  readonly #busy = new Map<string, 'reading' | 'writing'>();
  /** Short operations, by volume id. Serializes tasks that start together. */
  readonly #queue = new KeyedQueue();
  #onChange: (() => void) | undefined;

  constructor(directory: string, log: Logger, settleMs: Ms) {
    this.#directory = directory;
    this.#log = log;
    const locks: VolumeLocks = {
      pathOf: (volumeId) => this.#pathOf(volumeId),
      read: (volumeId) => ({
        path: this.#take(volumeId, 'reading'),
        [Symbol.dispose]: () => void this.#busy.delete(volumeId),
      }),
      write: (volumeId, work) => this.#exclusive(volumeId, work),
      change: (path, next) => this.#change(path, next),
      changed: () => this.#onChange?.(),
    };
    this.#watcher = new DiskWatcher(directory, log);
    void this.#watcher.start();
    this.sized = new SizedVolumeDisks(locks, settleMs);
    const copier = new VolumeCopier(locks, this.sized, settleMs);
    this.restic = hostRestic(`${directory}.restic`, copier);
    this.send = copier.send.bind(copier);
    this.prepare = copier.prepare.bind(copier);
    this.receive = copier.receive.bind(copier);
  }

  /** Cleans up copies and removals that an agent exit interrupted: they may be as large as the volumes. */
  async removeLeftovers(): Promise<void> {
    for (const name of await readdir(this.#directory).catch(() => [])) {
      const path = join(this.#directory, name);
      const parts = await readdir(path).catch(() => []);
      const isRemoved = name.endsWith(removedSuffix);
      if (!isRemoved && !parts.some((part) => leftovers.includes(part))) continue;
      const remove = isRemoved ? () => rm(path, { recursive: true, force: true }) : removeCopies;
      await this.#exclusive(name.replace(removedSuffix, ''), remove).catch((error: unknown) =>
        this.#log.warn('old copies of a volume were not removed', { path, err: messageOf(error) }),
      );
    }
  }

  async report(): Promise<VolumeReport> {
    return this.#watcher.complete(await reportOf(this.#directory, describeStandby));
  }

  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  async open(volume: TaskVolume, signal: AbortSignal): Promise<string> {
    const { volumeId, options, name } = volume;
    if (volume.isServed) return openShare(volume, signal);
    if (Object.keys(options).length > 0) return this.#mounted(volume, signal);
    try {
      if (volume.isMirrored) await untilOpen(this.#pathOf(volumeId), volume, signal);
      return await this.#brief(volumeId, async (path) => {
        if (this.#busy.get(volumeId) !== 'reading') await removeCopies(path);
        const before = await readState(path);
        const state = opened(before, volume);
        if (isCreating(before, volume)) {
          await setAside(path);
          await mkdir(this.#directory, { recursive: true, mode: 0o700 });
          await createData(path, volume.disk);
        } else await requireData(path);
        await this.#change(path, () => state);
        await this.sized.beforeTask(volume);
        return filesOf(path);
      });
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      throw new ClusterError(error.code, `volume ${name}: ${error.message}`, { cause: error });
    } finally {
      // The folder may have vanished, or come back.
      this.#onChange?.();
    }
  }

  close(volumeId: string, epoch: number, sinceEpoch = 0, isStaying = false): Promise<void> {
    return this.#brief(volumeId, async (path) => {
      await requireData(path);
      await this.#change(path, (state) => closed(state, epoch, sinceEpoch, isStaying));
    });
  }

  release(volumeId: string, isUsed: () => boolean): Promise<void> {
    return this.#queuedExclusive(volumeId, async (path) => {
      // A later task has to wait, and then mounts it again.
      if (!isUsed()) await unmountStorage(path);
    });
  }

  async remove(request: WorkRemoveVolume): Promise<void> {
    const { volumeId } = request;
    const remove = (): Promise<void> =>
      this.#exclusive(volumeId, async (path) => {
        if (!isRemovable(await readState(path), request)) return;
        if (request.isLeftover) return removeData(path);
        // Otherwise the files on a server would be deleted.
        await unmountStorage(path);
        // Renamed first, so that an interrupted removal leaves no partial volume under its name.
        const old = join(this.#directory, `${volumeId}${removedSuffix}`);
        const disks = ['_data', '_new', standbyFile, nextStandbyFile].map((name) =>
          join(path, name),
        );
        await whileUnmounted(disks, () => rename(path, old).catch(ignoreMissing));
        await rm(old, { recursive: true, force: true });
      });
    await (request.isLeftover ? remove() : this.sized.onStandby(volumeId, remove));
    this.#onChange?.();
  }

  #take(volumeId: string, how: 'reading' | 'writing'): string {
    const path = this.#pathOf(volumeId);
    const present = this.#busy.get(volumeId);
    if (present !== undefined) {
      const work = present === 'reading' ? 'a backup or move' : 'a restore or move';
      throw new ClusterError(
        'UNAVAILABLE',
        `${work} of the volume is in progress: try again later`,
      );
    }
    this.#busy.set(volumeId, how);
    return path;
  }

  #pathOf(volumeId: string): string {
    if (/^[a-z0-9]{1,64}$/.test(volumeId)) return join(this.#directory, volumeId);
    throw new ClusterError('INVALID_ARGUMENT', 'invalid volume id');
  }

  /** Changes the state only: possible while the files are being read. */
  #brief<T>(volumeId: string, work: (path: string) => Promise<T>): Promise<T> {
    return this.#queue.run(volumeId, () =>
      this.#busy.get(volumeId) === 'reading'
        ? asRuntimeError(() => work(this.#pathOf(volumeId)))
        : this.#exclusive(volumeId, work),
    );
  }

  #queuedExclusive<T>(volumeId: string, work: (path: string) => Promise<T>): Promise<T> {
    return this.#queue.run(volumeId, () => this.#exclusive(volumeId, work));
  }

  async #exclusive<T>(volumeId: string, work: (path: string) => Promise<T>): Promise<T> {
    const path = this.#take(volumeId, 'writing');
    try {
      return await asRuntimeError(() => work(path));
    } finally {
      this.#busy.delete(volumeId);
    }
  }

  /** The new state is durable before it takes effect. */
  async #change(
    path: string,
    next: (state: VolumeState | undefined) => VolumeState,
  ): Promise<void> {
    const before = await readState(path);
    const state = next(before);
    // Also for a state that it has already: an earlier attempt may have failed here.
    if (state.phase !== 'open') await stopServer(basename(path));
    if (JSON.stringify(before) === JSON.stringify(state)) return;
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    if (state.phase === 'receiving' && isInTheWay(before, state.epoch)) await setAside(path);
    await writeState(path, state);
    this.#onChange?.();
  }

  async #mounted(volume: TaskVolume, signal: AbortSignal): Promise<string> {
    const bound = await boundFolder(volume);
    if (bound !== undefined) return bound;
    const target = await this.#queuedExclusive(volume.volumeId, (path) =>
      mountStorage(path, volume, signal),
    );
    // Outside the volume's queue, so that a dead server delays only the tasks that need it.
    await pathExists(target);
    return target;
  }
}

/** Its node may be about to become the primary. UNAVAILABLE if that takes longer. */
async function untilOpen(
  path: string,
  { sinceEpoch }: TaskVolume,
  signal: AbortSignal,
): Promise<void> {
  for (let tries = 0; tries < 200; tries++) {
    const isPlain = (await readRecord(path)) === undefined && (await exists(join(path, '_data')));
    const isUsable = isPlain || (await openDevice(path)) !== undefined;
    const epoch = isUsable ? (await readState(path))?.epoch : undefined;
    if (epoch === 0 || (epoch ?? -1) >= sinceEpoch) return;
    await sleep(100, undefined, { signal });
  }
  throw notOpen();
}

async function createData(path: string, disk: VolumeDisk | undefined): Promise<void> {
  if (disk === undefined) return void (await mkdir(join(path, '_data'), { recursive: true }));
  await createDataDisk(join(path, '_new'), disk);
  await replaceData(path, '_old');
}
