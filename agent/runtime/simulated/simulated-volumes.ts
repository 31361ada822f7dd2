import { VolumeSendMode } from '#proto';
import type {
  TaskVolume,
  WorkReceiveVolume,
  WorkRemoveVolume,
  WorkSendVolume,
  WorkStoreBackup,
} from '#proto';
import type { ClusterVolumes } from '../../volumes/cluster-volumes.ts';
import {
  closed,
  isRemovable,
  isReplacing,
  opened,
  received,
  receiving,
} from '../../volumes/volume-state.ts';
import type { VolumeState } from '../../volumes/volume-state.ts';

interface Held {
  readonly state: VolumeState;
  readonly data: string;
}

/** Volumes whose data is a single string; every copy is complete. */
export class SimulatedVolumes implements ClusterVolumes {
  readonly #held = new Map<string, Held>();
  /** Ids of the volumes that the host has mounted. */
  readonly mounted = new Set<string>();
  /** Pids of the containers that a test has paused. */
  readonly pausedPids = new Set<number>();
  /** By path. */
  readonly backups = new Map<string, string>();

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

  get isEmpty(): boolean {
    return this.#held.size === 0;
  }

  isPaused(pid: number): boolean {
    return this.pausedPids.has(pid);
  }

  async open(volume: TaskVolume): Promise<string> {
    const { volumeId, options } = volume;
    if (Object.keys(options).length > 0) this.mounted.add(volumeId);
    const isEmptied = isReplacing(this.state(volumeId), volume);
    this.#change(volumeId, (state) => opened(state, volume));
    if (isEmptied) this.write(volumeId, '');
    return Promise.resolve(`/volumes/.cluster/${volumeId}/_data`);
  }

  async close(volumeId: string, epoch: number): Promise<void> {
    this.#change(volumeId, (state) => closed(state, epoch));
    return Promise.resolve();
  }

  release(volumeId: string, isUsed: () => boolean): Promise<void> {
    if (!isUsed()) this.mounted.delete(volumeId);
    return Promise.resolve();
  }

  async *send({ volumeId }: WorkSendVolume): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from(this.read(volumeId) ?? ''));
  }

  async prepare({ volumeId, epoch, mode }: WorkReceiveVolume): Promise<string> {
    if (mode === VolumeSendMode.ARCHIVE) return '';
    this.#change(volumeId, (state) => receiving(state, epoch));
    return Promise.resolve(this.state(volumeId)?.copy ?? '');
  }

  async receive(
    { volumeId, epoch, mode }: WorkReceiveVolume,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const data = await textOf(chunks);
    if (mode === VolumeSendMode.ARCHIVE) this.#change(volumeId, (state) => receiving(state, epoch));
    this.write(volumeId, data);
    this.#change(volumeId, (state) => {
      if (state?.phase !== 'receiving') throw new Error('the volume is not prepared for a copy');
      return received(state, 'copy', mode !== VolumeSendMode.AHEAD);
    });
  }

  async remove({ volumeId, epoch }: WorkRemoveVolume): Promise<void> {
    if (isRemovable(this.state(volumeId), epoch)) this.#held.delete(volumeId);
    return Promise.resolve();
  }

  async storeBackup(
    { directory, volumeName, atMs }: WorkStoreBackup,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    this.backups.set(`${directory}/${volumeName}-${atMs}`, await textOf(chunks));
  }

  #change(volumeId: string, next: (state: VolumeState | undefined) => VolumeState): void {
    const held = this.#held.get(volumeId);
    this.#held.set(volumeId, { data: held?.data ?? '', state: next(held?.state) });
  }
}

async function textOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const parts: Uint8Array[] = [];
  for await (const part of chunks) parts.push(part);
  return Buffer.concat(parts).toString();
}
