import { randomUUID } from 'node:crypto';
import { access, mkdir, open, readFile, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, messageOf, requireKnownFormat, silentLogger } from '#lib';
import type { Logger } from '#lib';
import { VolumeSendMode } from '#proto';
import type { TaskVolume, WorkReceiveVolume, WorkSendVolume } from '#proto';
import { pathExists } from '../host/mounts-io.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';
import {
  archiveScript,
  backupScript,
  receiveScript,
  restoreScript,
  sendScript,
} from './copy-scripts.ts';
import { boundFolder, mountStorage, unmountStorage } from './mounted-storage-io.ts';
import { isPaused, whilePaused } from './pause-io.ts';
import { feedTo, outputOf } from './pipe-io.ts';
import { closed, isRemovable, isReplacing, opened, received, receiving } from './volume-state.ts';
import type { VolumeState } from './volume-state.ts';
import { completeArchive } from './complete-archive.ts';

/** Suffix of a volume folder whose data is being deleted. */
const removedSuffix = '.removed';

/** Maximum time that tasks stay paused; after that the backup fails. */
const pauseMsMax = 30_000;

/** Under `directory`: `ID/_data` with the files, `ID/state.json`, and lists of copied files. */
export function clusterVolumes(directory: string, log: Logger = silentLogger): ClusterVolumes {
  const volumes = new VolumeFolders(directory, log);
  void volumes.removeLeftovers();
  return volumes;
}

class VolumeFolders implements ClusterVolumes {
  readonly isPaused = isPaused;
  readonly #directory: string;
  readonly #log: Logger;
  /** Volumes whose files are being read, or replaced. */
  readonly #busy = new Map<string, 'reading' | 'writing'>();
  /** Completion of the last short operation on each volume. Serializes tasks that start together. */
  readonly #queues = new Map<string, Promise<void>>();

  constructor(directory: string, log: Logger) {
    this.#directory = directory;
    this.#log = log;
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

  async open(volume: TaskVolume, signal: AbortSignal): Promise<string> {
    const { volumeId, options, name } = volume;
    if (Object.keys(options).length > 0) return this.#mounted(volume, signal);
    try {
      return await this.#brief(volumeId, async (path) => {
        const data = join(path, '_data');
        if (this.#busy.get(volumeId) !== 'reading') await removeCopies(path);
        const before = await readState(path);
        const state = opened(before, volume);
        if (before !== undefined && isReplacing(before, volume))
          await rename(data, `${data}.${before.epoch}`).catch(ignoreMissing);
        await this.#change(path, () => state);
        await mkdir(data, { recursive: true });
        return data;
      });
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      throw new ClusterError(error.code, `volume ${name}: ${error.message}`, { cause: error });
    }
  }

  close(volumeId: string, epoch: number): Promise<void> {
    return this.#brief(volumeId, (path) => this.#change(path, (state) => closed(state, epoch)));
  }

  release(volumeId: string, isUsed: () => boolean): Promise<void> {
    return this.#queuedExclusive(volumeId, async (path) => {
      // A later task has to wait, and then mounts it again.
      if (!isUsed()) await unmountStorage(path);
    });
  }

  async *send(
    request: WorkSendVolume,
    pids: readonly number[],
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const { volumeId, mode, base } = request;
    const path = this.#take(volumeId, 'reading');
    try {
      await keepData(path);
      await mkdir(join(path, '_data'), { recursive: true });
      if (mode === VolumeSendMode.ARCHIVE) yield* archive(path, pids, signal);
      else {
        const copy = randomUUID();
        const kind = mode === VolumeSendMode.FINAL ? 'final' : 'ahead';
        // The receiver takes the copy's name from this first chunk.
        yield Buffer.from(copy);
        yield* outputOf('reading the volume', sendScript, [path, copy, base, kind], signal);
      }
    } finally {
      this.#busy.delete(volumeId);
    }
  }

  prepare({ volumeId, epoch, mode }: WorkReceiveVolume): Promise<string> {
    return this.#exclusive(volumeId, async (path) => {
      // The current data stays until the archive is complete.
      if (mode === VolumeSendMode.ARCHIVE) {
        receiving(await readState(path), epoch);
        await mkdir(path, { recursive: true });
        return '';
      }
      await this.#change(path, (state) => receiving(state, epoch));
      return (await readState(path))?.copy ?? '';
    });
  }

  receive(
    { volumeId, epoch, mode }: WorkReceiveVolume,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#exclusive(volumeId, async (path) => {
      let copy = '';
      if (mode === VolumeSendMode.ARCHIVE) {
        await keepData(path);
        try {
          const whole = completeArchive(chunks);
          await feedTo('restoring the volume', restoreScript, [path], whole, signal);
        } catch (error) {
          await removeCopies(path);
          throw error;
        }
        await this.#change(path, (state) => received(receiving(state, epoch), '', true));
        return;
      }
      const stream = withoutName(chunks, (name) => (copy = name));
      await feedTo('writing the volume', receiveScript, [path], stream, signal);
      const isFinal = mode !== VolumeSendMode.AHEAD;
      await this.#change(path, (state) => {
        if (state?.phase === 'receiving') return received(state, copy, isFinal);
        throw new ClusterError('FAILED_PRECONDITION', 'the volume is not prepared for a copy');
      });
    });
  }

  async remove({ volumeId, epoch }: { volumeId: string; epoch: number }): Promise<void> {
    await this.#exclusive(volumeId, async (path) => {
      if (!isRemovable(await readState(path), epoch)) return;
      // Otherwise the files on a server would be deleted.
      await unmountStorage(path);
      // Renamed first, so that an interrupted removal leaves no partial volume under its name.
      const old = join(this.#directory, `${volumeId}${removedSuffix}`);
      await rename(path, old).catch(ignoreMissing);
      await rm(old, { recursive: true, force: true });
    });
  }

  async storeBackup(
    request: { directory: string; volumeName: string; atMs: number; keep: number },
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const { directory, volumeName, atMs, keep } = request;
    const time = new Date(atMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
    const path = join(directory, `${volumeName}-${time}.tar`);
    await mkdir(directory, { recursive: true, mode: 0o700 });
    try {
      await feedTo('writing the backup', backupScript, [path, volumeName], chunks, signal);
    } catch (error) {
      await rm(`${path}.part`, { force: true });
      throw error;
    }
    const pattern = /-\d{8}T\d{6}Z\.tar$/;
    const all = (await readdir(directory))
      .filter((name) => name.replace(pattern, '') === volumeName && pattern.test(name))
      .toSorted();
    for (const name of all.slice(0, Math.max(0, all.length - keep)))
      await rm(join(directory, name), { force: true });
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
    await mkdir(path, { recursive: true });
    const temporary = join(path, 'state.new');
    const file = await open(temporary, 'w', 0o600);
    try {
      await file.writeFile(JSON.stringify(state));
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, join(path, 'state.json'));
    const folder = await open(path, 'r');
    try {
      await folder.sync();
    } finally {
      await folder.close();
    }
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

/**
 * Files in use are copied first, and the copy is completed while the containers are paused: the archive is
 * crash-consistent, like after a power cut, which databases recover from.
 */
async function* archive(
  path: string,
  pids: readonly number[],
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const what = 'archiving the volume';
  if (pids.length === 0) {
    yield* outputOf(what, archiveScript, [join(path, '_data')], signal);
    return;
  }
  const stage = join(path, 'archive');
  const copy = (name: string, base: string, mode: string, until = signal): Promise<void> => {
    const chunks = outputOf(what, sendScript, [path, name, base, mode], until);
    return feedTo(what, receiveScript, [stage], chunks, until);
  };
  try {
    await rm(stage, { recursive: true, force: true });
    await mkdir(stage);
    await copy('archive1', '', 'ahead');
    await copy('archive2', 'archive1', 'ahead');
    await whilePaused(pids, () => {
      const until = AbortSignal.any([signal, AbortSignal.timeout(pauseMsMax)]);
      return copy('archive3', 'archive2', 'final', until);
    });
    yield* outputOf(what, archiveScript, [join(stage, '_data')], signal);
  } finally {
    await rm(stage, { recursive: true, force: true });
  }
}

/** Leftovers in a volume's folder: restored files, the files they replace, and the staging copy for an archive. */
const leftovers: readonly string[] = ['_new', '_old', 'archive'];

/** A restore interrupted between its two renames leaves no `_data`: moves the old data back. */
async function keepData(path: string): Promise<void> {
  const data = join(path, '_data');
  const isMissing = await access(data).then(
    () => false,
    () => true,
  );
  if (isMissing) await rename(join(path, '_old'), data).catch(ignoreMissing);
}

async function removeCopies(path: string): Promise<void> {
  await keepData(path);
  for (const name of leftovers) await rm(join(path, name), { recursive: true, force: true });
}

async function asRuntimeError<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError('RUNTIME_ERROR', messageOf(error), { cause: error });
  }
}

/** NEWER_FORMAT if a newer version has written it. */
async function readState(path: string): Promise<VolumeState | undefined> {
  const file = join(path, 'state.json');
  try {
    const state = JSON.parse(await readFile(file, 'utf8')) as VolumeState;
    requireKnownFormat(file, state);
    return state;
  } catch (error) {
    ignoreMissing(error);
    return undefined;
  }
}

function ignoreMissing(error: unknown): void {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
}

/** Length of the UUID at the start of a copy. */
const nameBytes = 36;

/** The stream after the copy's name. */
async function* withoutName(
  chunks: AsyncIterable<Uint8Array>,
  onName: (name: string) => void,
): AsyncGenerator<Uint8Array> {
  let head = Buffer.alloc(0);
  for await (const chunk of chunks) {
    if (head.length >= nameBytes) {
      yield chunk;
      continue;
    }
    head = Buffer.concat([head, chunk]);
    if (head.length < nameBytes) continue;
    onName(head.subarray(0, nameBytes).toString());
    if (head.length > nameBytes) yield head.subarray(nameBytes);
  }
}
