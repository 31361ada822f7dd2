import { ClusterError } from '#lib';
import { CopyPhase, HeldCopy, TakeSnapshots, VolumeReport, VolumeSendMode } from '#proto';
import { backupName, deploymentSnapshotsKept, hasSnapshots, timedSnapshotId } from '#proto';
import type {
  TaskVolume,
  WorkReceiveVolume,
  WorkRemoveVolume,
  WorkSendVolume,
  WorkStoreBackup,
} from '#proto';
import type { ListedFile } from '../../object-store/object-store.ts';
import type { ClusterVolumes } from '../../volumes/cluster-volumes.ts';
import {
  closed,
  reportedPhase,
  isCreating,
  isInTheWay,
  isRemovable,
  missingData,
  opened,
  received,
  receiving,
  requireCurrent,
} from '../../volumes/volume-state.ts';
import type { VolumeState } from '../../volumes/volume-state.ts';
import { SimulatedDisks, holdersOf } from './simulated-disks.ts';
import type { Held } from './simulated-disks.ts';

const directory = '/volumes/.cluster';

/** Volumes whose data is a single string; every copy is complete. */
export class SimulatedVolumes implements ClusterVolumes {
  readonly #held = new Map<string, Held>();
  /** What was set aside, by volume id. */
  readonly #aside = new Map<string, readonly Held[]>();
  #onChange: (() => void) | undefined;
  /** Ids of the volumes that the host has mounted. */
  readonly mounted = new Set<string>();
  /** Pids of the containers that a test has paused. */
  readonly pausedPids = new Set<number>();
  /** By path. */
  readonly backups = new Map<string, string>();
  /** What volumes with a size may reserve, and their file systems. */
  diskBytes = 2 ** 40;
  filesystems: readonly string[] = ['btrfs', 'ext4'];
  readonly sized = new SimulatedDisks({
    get: (volumeId) => this.#held.get(volumeId),
    require: (volumeId) => this.#require(volumeId),
    set: (volumeId, held) => {
      this.#held.set(volumeId, held);
      this.#onChange?.();
    },
    setAside: (volumeId, held) => this.#setAside(volumeId, held),
    requireRoom: (sizeBytes) => this.#requireRoom(sizeBytes),
    changed: () => this.#onChange?.(),
  });
  #restoreCount = 0;

  /** The data of the volume's snapshots, by their ids. */
  snapshots(volumeId: string): Readonly<Record<string, string>> {
    return this.#held.get(volumeId)?.snapshots ?? {};
  }

  state(volumeId: string): VolumeState | undefined {
    return this.#held.get(volumeId)?.state;
  }

  /** Undefined if the host does not have the volume. */
  read(volumeId: string): string | undefined {
    return this.#held.get(volumeId)?.data;
  }

  write(volumeId: string, data: string): void {
    const held = this.#held.get(volumeId);
    if (held !== undefined) this.#held.set(volumeId, { ...held, data });
  }

  /** The data of every copy on the host, or of those of one volume: current, partial or set aside. */
  copies(volumeId?: string): readonly string[] {
    const all = [...[...this.#held].map(([id, held]) => [id, [held]] as const), ...this.#aside];
    return all.flatMap(([id, held]) =>
      id === (volumeId ?? id) ? held.map(({ data }) => data) : [],
    );
  }

  /** Every copy on the host with its volume's id, also those that were set aside. */
  protected *held(): Generator<readonly [string, Held]> {
    yield* this.#held;
    for (const [id, all] of this.#aside) for (const held of all) yield [id, held];
  }

  /** Other files take or free space. */
  resize(diskBytes: number): void {
    this.diskBytes = diskBytes;
    this.#onChange?.();
  }

  /** Takes the volume's data away, like a disk that is not mounted. Returns a function that puts it back. */
  hide(volumeId: string): () => void {
    const held = this.#held.get(volumeId);
    this.#held.delete(volumeId);
    this.#onChange?.();
    return () => {
      if (held === undefined) return;
      this.#setAside(volumeId);
      this.#held.set(volumeId, held);
      this.#onChange?.();
    };
  }

  report(): Promise<VolumeReport> {
    const current = [...this.#held].map(([volumeId, held]) => {
      const { state, disk, data } = held;
      const sized = disk && { disk, usedBytes: data.length, holders: holdersOf(held) };
      return HeldCopy.create({
        volumeId,
        epoch: state.epoch,
        phase: reportedPhase(state),
        ...sized,
      });
    });
    const aside = [...this.#aside].flatMap(([volumeId, all]) =>
      all.map(({ state: { epoch } }) =>
        HeldCopy.create({ volumeId, epoch, phase: CopyPhase.SET_ASIDE, folder: `_data.${epoch}` }),
      ),
    );
    const copies = [...current, ...aside, ...this.sized.report()];
    const { filesystems } = this;
    const freeBytes = this.#freeBytes();
    return Promise.resolve(VolumeReport.create({ directory, copies, filesystems, freeBytes }));
  }

  #freeBytes(): number {
    const all = [
      ...this.#held.values(),
      ...[...this.#aside.values()].flat(),
      ...this.sized.standbys.values(),
    ];
    return Math.max(
      0,
      all.reduce((free, { disk }) => free - (disk?.sizeBytes ?? 0), this.diskBytes),
    );
  }

  #requireRoom(sizeBytes: number): void {
    if (sizeBytes > this.#freeBytes())
      throw new ClusterError(
        'DISK_FULL',
        "the volume needs more of the node's disk than it can spare",
      );
  }

  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  isPaused(pid: number): boolean {
    return this.pausedPids.has(pid);
  }

  async open(volume: TaskVolume): Promise<string> {
    const { volumeId, options } = volume;
    if (Object.keys(options).length > 0) this.mounted.add(volumeId);
    else {
      const state = opened(this.state(volumeId), volume);
      const isNew = isCreating(this.state(volumeId), volume);
      if (isNew) this.#setAside(volumeId);
      else this.#require(volumeId);
      if (isNew) this.#requireRoom(volume.disk?.sizeBytes ?? 0);
      this.#change(volumeId, () => state, isNew ? { disk: volume.disk } : {});
      const request = {
        volumes: [volume],
        snapshot: volume.snapshot,
        keep: deploymentSnapshotsKept,
      };
      if (volume.snapshot !== '') await this.sized.takeSnapshots(TakeSnapshots.create(request));
    }
    return Promise.resolve(`${directory}/${volumeId}/_data`);
  }

  async close(volumeId: string, epoch: number, sinceEpoch = 0, isStaying = false): Promise<void> {
    this.#require(volumeId);
    this.#change(volumeId, (state) => closed(state, epoch, sinceEpoch, isStaying));
    return Promise.resolve();
  }

  release(volumeId: string, isUsed: () => boolean): Promise<void> {
    if (!isUsed()) this.mounted.delete(volumeId);
    return Promise.resolve();
  }

  async *send(request: WorkSendVolume): AsyncGenerator<Uint8Array> {
    const { volumeId, sinceEpoch, base } = request;
    if (base === 'btrfs:') return yield Buffer.from(this.sized.send(request));
    requireCurrent(this.state(volumeId), sinceEpoch);
    yield await Promise.resolve(Buffer.from(this.#require(volumeId).data));
  }

  async prepare(request: WorkReceiveVolume): Promise<string> {
    const { volumeId, epoch, mode, disk } = request;
    if (mode === VolumeSendMode.ARCHIVE) return '';
    if (hasSnapshots(request)) return this.sized.prepare(request);
    const state = receiving(this.state(volumeId), epoch);
    if (isInTheWay(this.state(volumeId), epoch)) this.#setAside(volumeId);
    this.#change(volumeId, () => state, { disk });
    return Promise.resolve(this.state(volumeId)?.copy ?? '');
  }

  async receive(request: WorkReceiveVolume, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { volumeId, epoch, mode, keepsData, disk } = request;
    const data = await textOf(chunks);
    const isArchive = mode === VolumeSendMode.ARCHIVE;
    if (!isArchive && hasSnapshots(request)) return this.sized.receive(request, data);
    const state = isArchive ? receiving(this.state(volumeId), epoch) : this.state(volumeId);
    if (state?.phase !== 'receiving' || state.epoch !== epoch)
      throw new Error('the volume is not prepared for a copy');
    if (keepsData) this.#setAside(volumeId);
    const before = this.#held.get(volumeId);
    const replaced = timedSnapshotId(++this.#restoreCount, 'restore', 'before-restore');
    const kept =
      before !== undefined && hasSnapshots(before)
        ? { snapshots: { ...before.snapshots, [replaced]: before.data } }
        : { disk };
    this.#change(volumeId, () => received(state, 'copy', mode !== VolumeSendMode.AHEAD), kept);
    this.write(volumeId, data);
  }

  async remove(request: WorkRemoveVolume): Promise<void> {
    const { volumeId, isLeftover } = request;
    if (!isRemovable(this.state(volumeId), request)) return;
    this.#held.delete(volumeId);
    if (!isLeftover) this.#aside.delete(volumeId);
    if (!isLeftover) this.sized.standbys.delete(volumeId);
    this.#onChange?.();
    return Promise.resolve();
  }

  async storeBackup(
    { directory, volumeName, atMs, owner }: WorkStoreBackup,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    this.backups.set(`${directory}/${backupName(volumeName, atMs, owner)}`, await textOf(chunks));
  }

  listBackups(folder: string, prefix: string): Promise<readonly ListedFile[]> {
    const files = [...this.backups]
      .filter(([path]) => path.startsWith(`${folder}/${prefix}`))
      .map(([path, data]) => ({ name: path.slice(folder.length + 1), sizeBytes: data.length }));
    return Promise.resolve(files);
  }

  async *readBackup(path: string): AsyncGenerator<Uint8Array> {
    const data = await Promise.resolve(this.backups.get(path));
    if (data === undefined) throw new ClusterError('NOT_FOUND', `${path} is not a file`);
    yield Buffer.from(data);
  }

  #change(
    volumeId: string,
    next: (state: VolumeState | undefined) => VolumeState,
    more: Partial<Held> = {},
  ): void {
    const held = this.#held.get(volumeId);
    this.#held.set(volumeId, { data: '', ...held, ...more, state: next(held?.state) });
    this.#onChange?.();
  }

  #require(volumeId: string): Held {
    const held = this.#held.get(volumeId);
    if (held === undefined) throw missingData(`${directory}/${volumeId}/_data`);
    return held;
  }

  #setAside(volumeId: string, other?: Held): void {
    const held = other ?? this.#held.get(volumeId);
    if (other === undefined) this.#held.delete(volumeId);
    if (held !== undefined && held.data !== '')
      this.#aside.set(volumeId, [...(this.#aside.get(volumeId) ?? []), held]);
  }
}

async function textOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const parts: Uint8Array[] = [];
  for await (const part of chunks) parts.push(part);
  return Buffer.concat(parts).toString();
}
