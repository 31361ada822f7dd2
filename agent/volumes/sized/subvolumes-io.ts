/** The subvolumes at the top of a btrfs disk: `data`, and its snapshots. */
import { access, chmod, rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, hasCode } from '#lib';
import { parseSnapshotId, snapshotsOf } from '#proto';
import type { Snapshot } from '#proto';
import { KeyedQueue } from '../keyed-queue.ts';
import { mountDisk, readDisk, runTool } from './disk-io.ts';

export interface Listing {
  /** Oldest first. */
  readonly snapshots: readonly Snapshot[];
  /** The ids of those that equal the data, as far as it has been flushed. */
  readonly current: ReadonlySet<string>;
  /** The path of a subvolume that a task has created in the data. */
  readonly nested: string | undefined;
}

/** By mount point. */
const queue = new KeyedQueue();
/** How many readers a snapshot has, by its path. */
const pins = new Map<string, number>();

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

const subvolumeLine = /^ID \d+ gen (\d+) cgen (\d+) top level (\d+) path (.*)$/gm;
const topLevel = '5';

export class Subvolumes {
  readonly root: string;
  readonly data: string;

  constructor(root: string) {
    this.root = root;
    this.data = join(root, 'data');
  }

  /** Mounts the disk. FAILED_PRECONDITION unless it has btrfs. */
  static async of(file: string): Promise<Subvolumes> {
    if ((await readDisk(file))?.filesystem !== 'btrfs')
      throw new ClusterError('FAILED_PRECONDITION', 'the volume has no btrfs on this node');
    return new Subvolumes(await mountDisk(file));
  }

  /** Whatever lists snapshots in order to change them goes through this. It must not wait for another node. */
  locked<T>(work: () => Promise<T>): Promise<T> {
    return queue.run(this.root, work);
  }

  pathOf(id: string): string {
    return join(this.root, id);
  }

  async flush(): Promise<void> {
    await runTool('writing the volume', ['sync', '-f', this.root]);
  }

  async list(): Promise<Listing> {
    const text = await runTool('listing snapshots', [
      'btrfs',
      'subvolume',
      'list',
      '-c',
      this.root,
    ]);
    const all = [...text.matchAll(subvolumeLine)].map(
      ([, changed, created, parent, path = '']) => ({
        path,
        changed: Number(changed),
        created: Number(created),
        isTop: parent === topLevel,
      }),
    );
    const top = all.filter(({ isTop }) => isTop);
    const changed = top.find(({ path }) => path === 'data')?.changed ?? Infinity;
    return {
      snapshots: snapshotsOf(top.map(({ path }) => path)),
      current: new Set(top.filter(({ created }) => created >= changed).map(({ path }) => path)),
      nested: all.find(({ path }) => path.startsWith('data/'))?.path.slice('data'.length),
    };
  }

  /** The ids of the snapshots that are complete: one that is being received is still writable. */
  async listComplete(): Promise<readonly string[]> {
    const argv = ['btrfs', 'subvolume', 'list', '-c', '-r', this.root];
    const lines = [...(await runTool('listing snapshots', argv)).matchAll(subvolumeLine)];
    return lines.flatMap(([, , , , path = '']) => parseSnapshotId(path)?.id ?? []);
  }

  /** Durable when it resolves. The id must be unused. */
  async take(id: string): Promise<void> {
    const argv = ['btrfs', 'subvolume', 'snapshot', '-r', this.data, this.pathOf(id)];
    await runTool('taking a snapshot', argv).catch((cause: unknown) => {
      if (!hasCode(cause, 'DISK_FULL')) throw cause;
      const text =
        "the volume is too full for a snapshot, which backups, restores and deployments need too: grow it with 'tsctl volume update --size', or delete files or snapshots";
      throw new ClusterError('DISK_FULL', text, { cause });
    });
  }

  /** The kernel frees their space afterwards. */
  async delete(names: readonly string[]): Promise<void> {
    const paths = names.map((name) => this.pathOf(name));
    const argv = ['btrfs', 'subvolume', 'delete', '--commit-after', ...paths];
    if (paths.length > 0) await runTool('deleting a snapshot', argv);
  }

  /** Leaves those that are being read. */
  deleteUnused(snapshots: readonly Snapshot[]): Promise<void> {
    return this.delete(snapshots.map(({ id }) => id).filter((id) => !this.isPinned(id)));
  }

  async awaitFreedSpace(): Promise<void> {
    await this.flush();
    await runTool('deleting a snapshot', ['btrfs', 'subvolume', 'sync', this.root]);
    await this.flush();
  }

  isPinned(id: string): boolean {
    return pins.has(this.pathOf(id));
  }

  /** Keeps the snapshots from being deleted. Call it while locked, after they were seen. */
  pin(...ids: readonly string[]): Disposable {
    const change = (step: number): void => {
      for (const path of ids.map((id) => this.pathOf(id))) {
        const count = (pins.get(path) ?? 0) + step;
        if (count === 0) pins.delete(path);
        else pins.set(path, count);
      }
    };
    change(1);
    return { [Symbol.dispose]: () => change(-1) };
  }

  /** Creates `data.new` as a writable copy of a snapshot, or empty. Returns its path. */
  async stage(id?: string): Promise<string> {
    await this.recover();
    const staged = `${this.data}.new`;
    const action = id === undefined ? ['create'] : ['snapshot', this.pathOf(id)];
    await runTool('restoring the volume', ['btrfs', 'subvolume', ...action, staged]);
    return staged;
  }

  /** `data.new` becomes the data, durably. */
  async useStaged(): Promise<void> {
    await this.flush();
    if (await exists(this.data)) await rename(this.data, `${this.data}.old`);
    await rename(`${this.data}.new`, this.data);
    // Makes it newer than every snapshot, so that none of them passes for equal to it.
    await chmod(this.data, (await stat(this.data)).mode);
    await this.flush();
    await this.recover();
  }

  /** Undoes a replacement of the data that was interrupted, and deletes what it has left. */
  async recover(): Promise<void> {
    const old = `${this.data}.old`;
    if (!(await exists(this.data)) && (await exists(old))) await rename(old, this.data);
    for (const name of ['data.new', 'data.old'])
      if (await exists(this.pathOf(name))) await this.delete([name]);
  }
}

/** FAILED_PRECONDITION if a snapshot would silently lack files. */
export function requireNoNested({ nested }: Listing): void {
  if (nested !== undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `a task has created the btrfs subvolume ${nested} in the volume, which snapshots and copies would leave out: replace it with a directory`,
    );
}
