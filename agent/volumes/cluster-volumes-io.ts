import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, messageOf, silentLogger } from '#lib';
import type { Logger, Ms } from '#lib';
import type { TaskVolume, VolumeReport, WorkRemoveVolume } from '#proto';
import { pathExists } from '../host/mounts-io.ts';
import { listBackups, readBackup, storeBackup } from './backup-folder-io.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';
import { ignoreMissing, leftovers, removeCopies } from './leftovers-io.ts';
import { boundFolder, mountStorage, unmountStorage } from './mounted-storage-io.ts';
import { isPaused } from './pause-io.ts';
import { VolumeCopier } from './volume-copier-io.ts';
import {
  readState,
  removeData,
  reportOf,
  requireData,
  setAside,
  writeState,
} from './volume-folder-io.ts';
import { closed, isCreating, isInTheWay, isRemovable, opened } from './volume-state.ts';
import type { VolumeState } from './volume-state.ts';

/** Suffix of a volume folder whose data is being deleted. */
const removedSuffix = '.removed';

/**
 * Under `directory`: `ID/_data` with the files, `ID/state.json`, and `ID/_data.EPOCH` with files that were set aside.
 * `settleMs`: see `RsyncSender`.
 */
export function clusterVolumes(
  directory: string,
  log: Logger = silentLogger,
  settleMs?: Ms,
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
  readonly #directory: string;
  readonly #log: Logger;
  /** Volumes whose files are being read, or replaced. */
  readonly #busy = new Map<string, 'reading' | 'writing'>();
  /** Completion of the last short operation on each volume. Serializes tasks that start together. */
  readonly #queues = new Map<string, Promise<void>>();
  #onChange: (() => void) | undefined;

  constructor(directory: string, log: Logger, settleMs: Ms | undefined) {
    this.#directory = directory;
    this.#log = log;
    const copier = new VolumeCopier(
      {
        read: (volumeId) => ({
          path: this.#take(volumeId, 'reading'),
          release: () => void this.#busy.delete(volumeId),
        }),
        write: (volumeId, work) => this.#exclusive(volumeId, work),
        state: readState,
        change: (path, next) => this.#change(path, next),
      },
      settleMs,
    );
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

  report(): Promise<VolumeReport> {
    return reportOf(this.#directory);
  }

  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  async open(volume: TaskVolume, signal: AbortSignal): Promise<string> {
    const { volumeId, options, name } = volume;
    if (Object.keys(options).length > 0) return this.#mounted(volume, signal);
    try {
      return await this.#brief(volumeId, async (path) => {
        const data = join(path, '_data');
        if (this.#busy.get(volumeId) !== 'reading') await removeCopies(path);
        const before = await readState(path);
        const state = opened(before, volume);
        if (isCreating(before, volume)) {
          await setAside(path);
          await mkdir(this.#directory, { recursive: true, mode: 0o700 });
          await mkdir(data, { recursive: true });
        } else await requireData(path);
        await this.#change(path, () => state);
        return data;
      });
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      throw new ClusterError(error.code, `volume ${name}: ${error.message}`, { cause: error });
    } finally {
      // The folder may have vanished, or come back.
      this.#onChange?.();
    }
  }

  close(volumeId: string, epoch: number, sinceEpoch = 0): Promise<void> {
    return this.#brief(volumeId, async (path) => {
      await requireData(path);
      await this.#change(path, (state) => closed(state, epoch, sinceEpoch));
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
    await this.#exclusive(volumeId, async (path) => {
      if (!isRemovable(await readState(path), request)) return;
      if (request.isLeftover) return removeData(path);
      // Otherwise the files on a server would be deleted.
      await unmountStorage(path);
      // Renamed first, so that an interrupted removal leaves no partial volume under its name.
      const old = join(this.#directory, `${volumeId}${removedSuffix}`);
      await rename(path, old).catch(ignoreMissing);
      await rm(old, { recursive: true, force: true });
    });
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
    return this.#queued(volumeId, () =>
      this.#busy.get(volumeId) === 'reading'
        ? asRuntimeError(() => work(this.#pathOf(volumeId)))
        : this.#exclusive(volumeId, work),
    );
  }

  #queuedExclusive<T>(volumeId: string, work: (path: string) => Promise<T>): Promise<T> {
    return this.#queued(volumeId, () => this.#exclusive(volumeId, work));
  }

  async #queued<T>(volumeId: string, act: () => Promise<T>): Promise<T> {
    const before = this.#queues.get(volumeId);
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#queues.set(volumeId, promise);
    try {
      await before;
      return await act();
    } finally {
      if (this.#queues.get(volumeId) === promise) this.#queues.delete(volumeId);
      resolve();
    }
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

export async function asRuntimeError<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError('RUNTIME_ERROR', messageOf(error), { cause: error });
  }
}

/** Backups in a folder of this host. */
