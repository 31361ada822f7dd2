import { join } from 'node:path';
import { ClusterError, hasCode, humanMemory } from '#lib';
import type { Ms } from '#lib';
import {
  TakeSnapshots,
  VolumeData,
  VolumeSendMode,
  deploymentSnapshotsKept,
  needsAnotherPass,
} from '#proto';
import type {
  ChangeDisk,
  RemoveSnapshots,
  RemoveStandby,
  ReturnToSnapshot,
  TaskVolume,
  UseStandby,
  WorkReceiveVolume,
  WorkSendVolume,
} from '#proto';
import { KeyedQueue } from '../keyed-queue.ts';
import { whilePaused } from '../pause-io.ts';
import { RsyncSender, copyLocally } from '../rsync-io.ts';
import { exists, readState, replaceData } from '../volume-folder-io.ts';
import { missingData, requireCurrent } from '../volume-state.ts';
import type { VolumeLocks } from '../volume-state.ts';
import { createDataDisk, growDisk, mountDisk, readDisk, removeDisk } from './disk-io.ts';
import type { SizedVolumes } from './sized-volumes.ts';
import {
  isPromised,
  missingSnapshot,
  outdatedSnapshots,
  requireNotClosed,
  requireRoomFor,
  requireSnapshot,
} from './snapshot-rules.ts';
import { sendSnapshots } from './snapshot-stream-io.ts';
import {
  describeStandby,
  prepareStandby,
  receiveStandby,
  removeStandby,
  useStandby,
} from './standby-io.ts';
import { Subvolumes, requireNoNested } from './subvolumes-io.ts';

/** A pass of a conversion that is not worth another one while the tasks run. */
const shortPassMs: Ms = 2_000;

export class SizedVolumeDisks implements SizedVolumes {
  readonly #locks: VolumeLocks;
  readonly #settleMs: Ms;
  /** Requests for several volumes take several locks, so they take turns. */
  readonly #groups = new KeyedQueue();
  /** Volumes whose standby copy has all deletions of snapshots, as far as this process knows. */
  readonly #settled = new Set<string>();
  /** By volume id. */
  readonly #conversions = new Map<string, RsyncSender>();
  readonly #standbyQueue = new KeyedQueue();
  /** Ends the present work on a standby copy, by volume id. */
  readonly #standbyWork = new Map<string, AbortController>();

  /** `settleMs`: see `RsyncSender`. */
  constructor(locks: VolumeLocks, settleMs: Ms) {
    this.#locks = locks;
    this.#settleMs = settleMs;
  }

  async hasSnapshots(volumeId: string): Promise<boolean> {
    return (await readDisk(join(this.#locks.pathOf(volumeId), '_data')))?.filesystem === 'btrfs';
  }

  /** Takes no lock of the volume: its snapshots can be used while it is backed up or copied. */
  async #dataOf({ volumeId, sinceEpoch }: VolumeData): Promise<string> {
    const path = this.#locks.pathOf(volumeId);
    const file = join(path, '_data');
    if (!(await exists(file))) throw missingData(file);
    requireCurrent(await readState(path), sinceEpoch);
    return file;
  }

  async subvolumesOf(volume: VolumeData): Promise<Subvolumes> {
    return Subvolumes.of(await this.#dataOf(volume));
  }

  /** With the volume's lock, before a task gets its files. */
  async beforeTask(volume: TaskVolume): Promise<void> {
    if (!(await this.hasSnapshots(volume.volumeId))) return;
    const disk = await this.subvolumesOf(volume);
    await disk.locked(() => disk.recover());
    const { snapshot } = volume;
    const request = { volumes: [volume], snapshot, keep: deploymentSnapshotsKept };
    if (snapshot !== '') await this.takeSnapshots(TakeSnapshots.create(request), []);
  }

  async takeSnapshots(request: TakeSnapshots, pids: readonly number[]): Promise<boolean> {
    const { volumes } = request;
    const disks = await Promise.all(volumes.map((volume) => this.subvolumesOf(volume)));
    const isSettled = volumes.every(({ volumeId }) => this.#settled.has(volumeId));
    const take = async (): Promise<boolean> => {
      if (isPromised(request.snapshot))
        for (const volume of volumes) await this.#requireNotClosed(volume);
      return takeAll(disks, isSettled ? request : { ...request, isOnlyIfChanged: false }, pids);
    };
    const locked = [...new Map(disks.map((disk) => [disk.root, disk])).values()].reduce(
      (inner, disk) => () => disk.locked(inner),
      take,
    );
    if (request.isOnlyIfChanged) for (const { volumeId } of volumes) this.#settled.add(volumeId);
    const isTaken = await (disks.length > 1 ? this.#groups.run('', locked) : locked());
    // The holders are part of the report.
    if (isTaken && request.base === '') this.#locks.changed();
    return isTaken;
  }

  /** With the lock of the disk, which a move takes after it has closed the volume. */
  async #requireNotClosed({ volumeId, epoch }: VolumeData): Promise<void> {
    requireNotClosed(await readState(this.#locks.pathOf(volumeId)), epoch);
  }

  async listSnapshots(volume: VolumeData): Promise<readonly string[]> {
    return (await (await this.subvolumesOf(volume)).list()).snapshots.map(({ id }) => id);
  }

  async removeSnapshots({ volume, ids, holders }: RemoveSnapshots): Promise<void> {
    const data = VolumeData.create(volume);
    const disk = await this.subvolumesOf(data);
    await disk.locked(async () => {
      if (ids.length > 0) await this.#requireNotClosed(data);
      const found = (await disk.list()).snapshots.filter(
        ({ id, kind, name }) => ids.includes(id) || (kind === 'copy' && holders.includes(name)),
      );
      const read = found.find(({ id }) => disk.isPinned(id));
      if (read !== undefined)
        throw new ClusterError(
          'UNAVAILABLE',
          `snapshot ${read.name} is being copied to another node or volume: try again later`,
        );
      await disk.delete(found.map(({ id }) => id));
    });
    this.#settled.delete(data.volumeId);
    this.#locks.changed();
  }

  async restoreSnapshot({ volume, snapshot, replaced }: ReturnToSnapshot): Promise<void> {
    const data = VolumeData.create(volume);
    const wanted = requireSnapshot(snapshot);
    await this.#locks.write(data.volumeId, async (path) => {
      await requireClosed(path, data);
      const disk = await this.subvolumesOf(data);
      await disk.locked(async () => {
        await disk.recover();
        const listing = await disk.list();
        const ids = listing.snapshots.map(({ id }) => id);
        if (!ids.includes(snapshot)) throw missingSnapshot(wanted);
        requireNoNested(listing);
        // After an earlier attempt it exists, and the data may be the restored one.
        if (!ids.includes(replaced)) await disk.take(requireSnapshot(replaced).id);
        await disk.stage(snapshot);
        await disk.useStaged();
      });
    });
  }

  async grow({ volume, disk }: ChangeDisk): Promise<void> {
    await growDisk(await this.#dataOf(VolumeData.create(volume)), disk?.sizeBytes ?? 0);
    this.#locks.changed();
  }

  async convert(request: ChangeDisk, signal: AbortSignal): Promise<void> {
    const data = VolumeData.create(request.volume);
    if (request.isFinal)
      await this.#locks.write(data.volumeId, async (path) => {
        await requireClosed(path, data);
        await this.#convert(path, request, signal);
      });
    else {
      using lock = this.#locks.read(data.volumeId);
      await this.#convert(lock.path, request, signal);
    }
    this.#locks.changed();
  }

  async #convert(path: string, request: ChangeDisk, signal: AbortSignal): Promise<void> {
    const { disk = { sizeBytes: 0, filesystem: '' }, isFinal } = request;
    const data = VolumeData.create(request.volume);
    const folder = await this.#dataOf(data);
    if ((await readDisk(folder)) !== undefined) return;
    const file = join(path, '_new');
    const earlier = (await exists(file)) ? this.#conversions.get(data.volumeId) : undefined;
    const sender = earlier ?? new RsyncSender(folder, this.#settleMs);
    this.#conversions.delete(data.volumeId);
    try {
      const target =
        earlier === undefined
          ? await createDataDisk(file, disk)
          : join(await mountDisk(file), 'data');
      const tookMs: Ms[] = [];
      do {
        const startedAtMs = performance.now();
        await copyLocally(sender, target, isFinal, signal).catch((error: unknown) => {
          if (!hasCode(error, 'DISK_FULL')) throw error;
          const text = `its files do not fit into ${humanMemory(disk.sizeBytes)}: choose a larger size`;
          throw new ClusterError('DISK_FULL', text, { cause: error });
        });
        tookMs.push(performance.now() - startedAtMs);
      } while (!isFinal && needsAnotherPass(tookMs, shortPassMs));
    } catch (error) {
      await removeDisk(file);
      throw error;
    }
    if (isFinal) await replaceData(path, '_old');
    else this.#conversions.set(data.volumeId, sender);
  }

  async *send(request: WorkSendVolume, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    try {
      yield* sendSnapshots(await this.subvolumesOf(request), request, signal);
    } finally {
      if (request.mode === VolumeSendMode.AHEAD) this.#locks.changed();
    }
  }

  prepare(request: WorkReceiveVolume): Promise<string> {
    return this.onStandby(request.volumeId, (path) => prepareStandby(path, request));
  }

  receive(
    request: WorkReceiveVolume,
    chunks: AsyncIterable<Uint8Array>,
    outer: AbortSignal,
  ): Promise<void> {
    const { volumeId, epoch, mode } = request;
    return this.onStandby(volumeId, async (path, signal) => {
      await receiveStandby(path, request, chunks, AbortSignal.any([outer, signal]));
      if (mode === VolumeSendMode.FINAL)
        await this.#locks.write(volumeId, () => useStandby(path, { epoch, snapshot: '' }));
    });
  }

  useStandby(request: UseStandby): Promise<void> {
    const { volumeId } = request;
    return this.onStandby(volumeId, (path) =>
      this.#locks.write(volumeId, () => useStandby(path, request)),
    );
  }

  removeStandby(request: RemoveStandby): Promise<void> {
    return this.onStandby(request.volumeId, (path) => removeStandby(path, request));
  }

  /** Ends the earlier work on the standby copy first: its sender may have lost power, which takes long to notice. */
  async onStandby<T>(
    volumeId: string,
    work: (path: string, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const path = this.#locks.pathOf(volumeId);
    const abort = new AbortController();
    const reason = new ClusterError('UNAVAILABLE', 'a later request for the copy has arrived');
    this.#standbyWork.get(volumeId)?.abort(reason);
    this.#standbyWork.set(volumeId, abort);
    const described = (): Promise<string> => standbySummary(path, volumeId);
    try {
      return await this.#standbyQueue.run(volumeId, async () => {
        const before = await described();
        try {
          return await work(path, abort.signal);
        } finally {
          if ((await described()) !== before) this.#locks.changed();
        }
      });
    } finally {
      if (this.#standbyWork.get(volumeId) === abort) this.#standbyWork.delete(volumeId);
    }
  }
}

const standbySummary = async (path: string, volumeId: string): Promise<string> =>
  JSON.stringify((await describeStandby(path, volumeId)) ?? '');

/** A task with a later epoch may have opened it since it was closed for this request. */
async function requireClosed(path: string, { epoch }: VolumeData): Promise<void> {
  const state = await readState(path);
  if (state?.phase !== 'closed' || state.epoch !== epoch)
    throw new ClusterError('FAILED_PRECONDITION', 'the request is outdated');
}

/** With the locks of all disks. */
async function takeAll(
  disks: readonly Subvolumes[],
  request: TakeSnapshots,
  pids: readonly number[],
): Promise<boolean> {
  const { base, isOnlyIfChanged } = request;
  const added = requireSnapshot(request.snapshot);
  // A snapshot flushes too, but the tasks would be paused for that long.
  if (isOnlyIfChanged || disks.length > 1) await Promise.all(disks.map((disk) => disk.flush()));
  const all = await Promise.all(disks.map(async (disk) => ({ disk, ...(await disk.list()) })));
  const having = all.filter(({ snapshots }) => snapshots.some(({ id }) => id === added.id));
  if (having.length === all.length) return true;
  const isNeeded = !isOnlyIfChanged || all.some(({ current }) => !current.has(base));
  if (isNeeded) {
    for (const listing of all) {
      requireNoNested(listing);
      requireRoomFor(added, listing.snapshots);
    }
    // An interrupted attempt has left these, from another moment.
    for (const { disk } of having) await disk.delete([added.id]);
    const results = await whilePaused(disks.length > 1 ? pids : [], () =>
      Promise.allSettled(disks.map((disk) => disk.take(added.id))),
    );
    const failed = results.find((result) => result.status === 'rejected');
    if (failed !== undefined) {
      for (const [at, disk] of disks.entries())
        if (results[at]?.status === 'fulfilled') await disk.delete([added.id]);
      throw failed.reason;
    }
  }
  for (const { disk, snapshots } of all)
    await disk.deleteUnused(outdatedSnapshots(request, snapshots));
  return isNeeded;
}
