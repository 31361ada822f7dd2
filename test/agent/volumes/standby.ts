/** Standby copies, moves and clones between hosts with real disks. */
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { TaskVolume, VolumeSendMode, WorkRemoveVolume } from '#proto';
import type { WorkReceiveVolume } from '#proto';
import { allKinds, copy, listing, sh, volumeId } from '#test/_support/volume-copy';
import type { Tap } from '#test/_support/volume-copy';
import {
  DiskHost,
  btrfs,
  dataAt,
  ext4,
  mebibyte,
  nextId,
  signal,
} from '#test/_support/volume-disks';

const { AHEAD, FINAL, STANDBY, CLONE } = VolumeSendMode;

const read = (folder: string): string => readFileSync(join(folder, 'file'), 'utf8');

/** One update of the standby copy. Returns its snapshot and the bytes sent. */
async function update(
  from: DiskHost,
  to: DiskHost,
  base = '',
  more: Partial<WorkReceiveVolume> = {},
  tap?: Tap,
): Promise<readonly [string, number]> {
  const snapshot = nextId('copy', 'other');
  await from.take(snapshot, { base });
  return [
    snapshot,
    await copy(from.volumes, to.volumes, 1, STANDBY, tap, { disk: btrfs, snapshot, ...more }),
  ];
}

const cutAfter = (count: number): Tap => {
  let left = count;
  return () => {
    if (--left < 0) throw new Error('the link is cut');
    return undefined;
  };
};

test.serial(
  'long: a standby copy gets only the changes, survives a cut, and becomes the data',
  async (t) => {
    const [a, b] = [new DiskHost(t), new DiskHost(t)];
    const files = await a.create(btrfs);
    sh(files, `${allKinds} head -c 20M /dev/urandom >large`);
    const mine = nextId('manual', 'mine');
    await a.take(mine);
    const [first] = await update(a, b);
    const isNeeded = (base: string): Promise<boolean> =>
      a.take(nextId('copy', 'other'), { base, isOnlyIfChanged: true });
    sh(files, 'echo changed >file');
    t.true(await isNeeded(first));
    const [second, bytes] = await update(a, b, first);
    t.true(bytes < 10_000, `${bytes} bytes`);
    t.false(await isNeeded(second));
    // Neither the size nor a time shows this.
    sh(
      files,
      'touch -r file ../time; echo CHANGED | dd of=file conv=notrunc status=none; touch -r ../time file',
    );
    t.true(await isNeeded(second));
    const [third] = await update(a, b, second);
    const expected = listing(files);
    sh(files, 'head -c 20M /dev/urandom >large');
    await t.throwsAsync(update(a, b, third, {}, cutAfter(30)));
    b.reboot();
    t.deepEqual(await b.copies(), ['_standby 1']);
    await t.throwsAsync(b.open(1), { code: 'DATA_LOSS' });
    await b.volumes.sized.useStandby({ volumeId, epoch: 3, snapshot: '' });
    await b.volumes.sized.useStandby({ volumeId, epoch: 3, snapshot: '' });
    t.is(listing(await b.open(3)), expected);
    t.true((await b.snapshots()).includes(mine));
    await t.throwsAsync(update(a, b, third), { message: /outdated/ });
    t.deepEqual(await b.copies(), ['_data 3']);
  },
);

test.serial(
  'long: a move takes the snapshots along, and its last pass can be repeated',
  async (t) => {
    const [a, b] = [new DiskHost(t), new DiskHost(t)];
    const files = await a.create(btrfs);
    sh(files, 'echo old >file; for n in $(seq 2000); do echo $n >f$n; done');
    const mine = nextId('manual', 'mine');
    await a.take(mine);
    const pass = (mode: VolumeSendMode): Promise<number> =>
      copy(a.volumes, b.volumes, 1, mode, undefined, {
        disk: btrfs,
        snapshot: nextId('copy', 'b'),
      });
    await pass(AHEAD);
    sh(files, 'echo new >file');
    t.true((await pass(FINAL)) < 5_000);
    t.true((await pass(FINAL)) < 5_000);
    await t.throwsAsync(a.open(1), { code: 'FAILED_PRECONDITION' });
    const moved = await b.open(2);
    t.is(listing(moved), listing(files));
    t.is(read(join(moved, '..', mine)), 'old\n');
    await a.volumes.remove(WorkRemoveVolume.create({ volumeId, epoch: 1, isLeftover: true }));
    t.deepEqual(readdirSync(a.directory), []);
  },
);

test.serial('long: a volume with ext4 moves into a disk of its size', async (t) => {
  const [a, b] = [new DiskHost(t), new DiskHost(t)];
  const files = await a.create(ext4);
  sh(files, allKinds);
  for (const mode of [AHEAD, FINAL])
    await copy(a.volumes, b.volumes, 1, mode, undefined, { disk: ext4 });
  t.is(listing(await b.open(2)), listing(files));
  t.deepEqual((await b.volumes.report()).copies[0]?.disk, ext4);
});

test.serial('long: a clone of a snapshot is independent of its original', async (t) => {
  const host = new DiskHost(t);
  const files = await host.create(btrfs);
  sh(files, 'echo then >file');
  const snapshot = nextId('manual', 'then');
  await host.take(snapshot);
  sh(files, 'echo now >file');
  const into = { volumeId: 'v2', epoch: 2 };
  await copy(host.volumes, host.volumes, 1, CLONE, undefined, { ...into, disk: btrfs, snapshot });
  await host.volumes.sized.useStandby({ ...into, snapshot });
  await host.volumes.remove(WorkRemoveVolume.create({ volumeId, epoch: 1 }));
  t.is(read(await host.volumes.open(TaskVolume.create(into), signal)), 'then\n');
});

test.serial(
  'long: a standby copy of other data is set aside, not overwritten or deleted',
  async (t) => {
    const [a, b, empty] = [new DiskHost(t), new DiskHost(t), new DiskHost(t)];
    sh(await a.create(btrfs), 'echo precious >file');
    await update(a, b);
    await empty.create(btrfs);
    await update(empty, b, '', { lineage: 5 });
    t.deepEqual(await b.copies(), ['_data.1 1', '_standby 1']);
    t.is(
      sh(b.path, 'mkdir ../look; mount -o loop,ro _data.1 ../look; cat ../look/data/file'),
      'precious\n',
    );
    await b.volumes.sized.removeStandby({ volumeId, epoch: 1, lineage: 5 });
    t.deepEqual(await b.copies(), ['_data.1 1']);
  },
);

test.serial(
  'long: a standby copy grows with its volume, and starts again if it has nothing to build on',
  async (t) => {
    const [a, b] = [new DiskHost(t), new DiskHost(t)];
    const files = await a.create(btrfs);
    sh(files, 'head -c 150M /dev/urandom >large');
    const [first] = await update(a, b);
    await a.volumes.sized.removeSnapshots({ volume: dataAt(1), ids: [first], holders: [] });
    const [second] = await update(a, b);
    const disk = { ...btrfs, sizeBytes: 300 * mebibyte };
    await update(a, b, second, { disk });
    t.is(statSync(join(b.path, '_standby')).size, disk.sizeBytes);
    await b.volumes.sized.useStandby({ volumeId, epoch: 3, snapshot: second });
    t.is(listing(await b.open(3)), listing(files));
  },
);

test.serial('long: a standby copy stays complete while a full update arrives', async (t) => {
  const [a, b] = [new DiskHost(t), new DiskHost(t)];
  const files = await a.create(btrfs);
  sh(files, 'head -c 150M /dev/urandom >large; echo old >file');
  const [first] = await update(a, b);
  await a.volumes.sized.removeSnapshots({ volume: dataAt(1), ids: [first], holders: [] });
  sh(files, 'echo new >file');
  await t.throwsAsync(update(a, b, '', {}, cutAfter(30)));
  b.reboot();
  t.deepEqual(await b.copies(), ['_standby 1']);
  await b.volumes.sized.useStandby({ volumeId, epoch: 3, snapshot: first });
  t.is(read(await b.open(3)), 'old\n');
  t.deepEqual(readdirSync(b.path).toSorted(), ['_data', '_data.mount', 'state.json']);
});

test.serial(
  'long: another snapshot is not used in place of the one that is asked for',
  async (t) => {
    const [a, b] = [new DiskHost(t), new DiskHost(t)];
    await a.create(btrfs);
    await update(a, b);
    const request = { volumeId, epoch: 3, snapshot: nextId('copy', 'other') };
    await t.throwsAsync(b.volumes.sized.useStandby(request), { code: 'NOT_FOUND' });
    t.deepEqual(await b.copies(), ['_standby 1']);
  },
);
