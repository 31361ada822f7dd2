/** Hosts whose volumes are real disks, on loop devices. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { silentLogger } from '#lib';
import { TakeSnapshots, TaskVolume, VolumeData, snapshotId } from '#proto';
import type { SnapshotKind, VolumeDisk } from '#proto';
import { mountPoints } from '#agent/host/mounts-io';
import { clusterVolumes } from '#agent/volumes/cluster-volumes-io';
import type { ClusterVolumes } from '#agent/volumes/cluster-volumes';
import { volumeId } from './volume-copy.ts';

export const mebibyte = 2 ** 20;
export const btrfs: VolumeDisk = { filesystem: 'btrfs', sizeBytes: 256 * mebibyte };
export const ext4: VolumeDisk = { filesystem: 'ext4', sizeBytes: 256 * mebibyte };
export const { signal } = new AbortController();

export const dataAt = (epoch: number, id = volumeId): VolumeData =>
  VolumeData.create({ volumeId: id, epoch });

let clockMs = 1_000;

/** Each is later than the one before. */
export const nextId = (kind: SnapshotKind, name: string): string =>
  snapshotId(++clockMs, kind, name);

export class DiskHost {
  readonly directory = mkdtempSync('/var/tmp/tessera-disks-');
  /** The folder of the volume that `volume-copy.ts` copies. */
  readonly path = join(this.directory, volumeId);
  volumes: ClusterVolumes = clusterVolumes(this.directory, silentLogger, 0);

  constructor(t: ExecutionContext) {
    t.teardown(() => {
      this.unmount();
      rmSync(this.directory, { recursive: true, force: true });
    });
  }

  unmount(): void {
    const points = mountPoints().filter((point) => point.startsWith(`${this.directory}/`));
    for (const point of points.toReversed()) execFileSync('umount', ['--lazy', point]);
  }

  reboot(): void {
    this.unmount();
    this.volumes = clusterVolumes(this.directory, silentLogger, 0);
  }

  /** Returns the folder with its files. */
  create(disk: VolumeDisk | undefined, id = volumeId): Promise<string> {
    return this.volumes.open(
      TaskVolume.create({ volumeId: id, epoch: 1, isNew: true, disk }),
      signal,
    );
  }

  open(epoch: number): Promise<string> {
    return this.volumes.open(TaskVolume.create({ name: 'db', volumeId, epoch }), signal);
  }

  take(snapshot: string, more: Partial<TakeSnapshots> = {}): Promise<boolean> {
    const request = TakeSnapshots.create({ volumes: [dataAt(1)], snapshot, ...more });
    return this.volumes.sized.takeSnapshots(request, []);
  }

  snapshots(id = volumeId): Promise<readonly string[]> {
    return this.volumes.sized.listSnapshots(dataAt(1, id));
  }

  /** The folder and the epoch of each, e.g. "_data 1". */
  async copies(): Promise<readonly string[]> {
    const { copies } = await this.volumes.report();
    return copies.map(({ epoch, folder }) => `${folder || '_data'} ${epoch}`);
  }
}
