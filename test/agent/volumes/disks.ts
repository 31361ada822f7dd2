/** Volumes with a size on one host, with the kernel's btrfs and ext4. */
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import test from 'ava';
import { VolumeSendMode, WorkReceiveVolume, WorkRemoveVolume, snapshotsOf } from '#proto';
import type { VolumeDisk } from '#proto';
import { poll } from '#test/_support/poll';
import { allKinds, backup, listing, sh, volumeId } from '#test/_support/volume-copy';
import {
  DiskHost,
  btrfs,
  dataAt,
  ext4,
  mebibyte,
  nextId,
  signal,
} from '#test/_support/volume-disks';

const read = (folder: string, name = 'file'): string => readFileSync(join(folder, name), 'utf8');

async function restoreArchive(host: DiskHost, archive: Buffer, disk: VolumeDisk): Promise<void> {
  const request = WorkReceiveVolume.create({
    volumeId,
    epoch: 3,
    mode: VolumeSendMode.ARCHIVE,
    disk,
  });
  await host.volumes.prepare(request);
  await host.volumes.receive(request, Readable.from([archive]), signal);
}

for (const disk of [btrfs, ext4]) {
  const { filesystem, sizeBytes } = disk;

  test.serial(
    `long: a volume with ${filesystem} is reserved, limited, and back after a reboot`,
    async (t) => {
      const host = new DiskHost(t);
      const files = await host.create(disk);
      t.deepEqual(readdirSync(files), []);
      t.is(sh(files, 'findmnt -n -o FSTYPE -T .').trim(), filesystem);
      t.true(statSync(join(host.path, '_data')).blocks * 512 >= sizeBytes);
      sh(files, 'echo kept >file; sync -f .');
      t.regex(sh(files, 'head -c 300M /dev/zero 2>&1 >large || :; sync -f .'), /No space left/);
      const [copy] = (await host.volumes.report()).copies;
      t.deepEqual(copy?.disk, disk);
      t.true((copy?.usedBytes ?? 0) > sizeBytes * 0.95);
      host.reboot();
      t.is(read(await host.open(1)), 'kept\n');
      await host.volumes.remove(WorkRemoveVolume.create({ volumeId, epoch: 1 }));
      t.deepEqual(readdirSync(host.directory), []);
      await poll(
        'the loop device is free',
        () => !sh('/', 'losetup --list').includes(host.directory),
      );
    },
  );

  test.serial(
    `long: a folder becomes a volume with ${filesystem}, with every kind of file`,
    async (t) => {
      const host = new DiskHost(t);
      const folder = await host.create(undefined);
      sh(folder, allKinds);
      const request = { volume: dataAt(1), disk };
      await host.volumes.sized.convert({ ...request, isFinal: false }, signal);
      sh(folder, 'echo late >file; rm ./-dash');
      const expected = listing(folder);
      const finish = (): Promise<void> =>
        host.volumes.sized.convert({ ...request, isFinal: true }, signal);
      await t.throwsAsync(finish(), { message: /outdated/ });
      await host.volumes.close(volumeId, 1);
      await finish();
      await finish();
      t.is(listing(await host.open(2)), expected);
      t.deepEqual(readdirSync(host.path).toSorted(), ['_data', '_data.mount', 'state.json']);
    },
  );

  test.serial(
    `long: an archive replaces the files on ${filesystem}, unless it is cut off`,
    async (t) => {
      const host = new DiskHost(t);
      const files = await host.create(disk);
      sh(files, 'echo first >file; head -c 100k /dev/urandom >more');
      const archive = await backup(host.volumes, []);
      sh(files, 'echo second >file');
      await t.throwsAsync(restoreArchive(host, archive.subarray(0, 30_720), disk));
      t.is(read(await host.open(1)), 'second\n');
      await restoreArchive(host, archive, disk);
      t.is(read(await host.open(4)), 'first\n');
      if (filesystem === 'ext4') return;
      const [replaced, ...others] = snapshotsOf(await host.snapshots());
      t.deepEqual([replaced?.kind, others], ['restore', []]);
      t.is(read(join(host.path, '_data.mount', replaced?.id ?? '')), 'second\n');
    },
  );
}

test.serial(
  'long: a folder that does not fit stays as it is, and so does a volume that cannot grow',
  async (t) => {
    const host = new DiskHost(t);
    const folder = await host.create(undefined);
    sh(folder, 'fallocate -l 300M large');
    await t.throwsAsync(
      host.volumes.sized.convert({ volume: dataAt(1), disk: btrfs, isFinal: false }, signal),
      { code: 'DISK_FULL', message: /do not fit into 256MiB/ },
    );
    t.deepEqual(readdirSync(host.path).toSorted(), ['_data', 'state.json']);
    const files = await host.create(btrfs, 'v2');
    const grow = (sizeBytes: number): Promise<void> =>
      host.volumes.sized.grow({
        volume: dataAt(1, 'v2'),
        disk: { ...btrfs, sizeBytes },
        isFinal: false,
      });
    await t.throwsAsync(grow(2 ** 43), { code: 'DISK_FULL' });
    t.is(statSync(join(host.directory, 'v2/_data')).size, btrfs.sizeBytes);
    // As after a power cut between the two steps.
    sh(host.directory, 'fallocate -l 400M v2/_data');
    await grow(400 * mebibyte);
    sh(files, 'fallocate -l 300M large');
    t.is((await host.volumes.report()).copies[1]?.disk?.sizeBytes, 400 * mebibyte);
  },
);

test.serial(
  'long: a restore keeps what it replaces, also when it is repeated or interrupted',
  async (t) => {
    const host = new DiskHost(t);
    const files = await host.create(btrfs);
    sh(files, allKinds);
    const expected = listing(files);
    const [snapshot, replaced] = [nextId('manual', 'one'), nextId('restore', 'before')];
    await host.take(snapshot);
    await t.throwsAsync(host.take(nextId('manual', 'one')), { code: 'ALREADY_EXISTS' });
    sh(files, 'rm -r ./*; echo later >file');
    // An earlier attempt was cut off between its renames.
    sh(join(files, '..'), `btrfs subvolume snapshot ${snapshot} data.new; mv data data.old`);
    t.is(read(await host.open(1)), 'later\n');
    await host.volumes.close(volumeId, 1);
    const restore = (id: string): Promise<void> =>
      host.volumes.sized.restoreSnapshot({ volume: dataAt(1), snapshot: id, replaced });
    await t.throwsAsync(restore(nextId('manual', 'other')), { code: 'NOT_FOUND' });
    await t.throwsAsync(restore('../data'), { code: 'INVALID_ARGUMENT' });
    await restore(snapshot);
    await restore(snapshot);
    t.is(listing(await host.open(2)), expected);
    t.is(read(join(files, '..', replaced)), 'later\n');
    await t.throwsAsync(restore(snapshot), { message: /outdated/ });
  },
);

test.serial(
  'long: a volume that is too full for a snapshot says so, and has one once it has grown',
  async (t) => {
    const host = new DiskHost(t);
    const files = await host.create(btrfs);
    sh(
      files,
      'for name in a b c; do head -c 300M /dev/zero 2>/dev/null >$name || :; sync -f .; done',
    );
    await t.throwsAsync(host.take(nextId('manual', 'one')), {
      code: 'DISK_FULL',
      message: /grow it/,
    });
    const disk = { ...btrfs, sizeBytes: 400 * mebibyte };
    await host.volumes.sized.grow({ volume: dataAt(1), disk, isFinal: false });
    await t.notThrowsAsync(host.take(nextId('manual', 'one')));
  },
);

test.serial('long: a snapshot is refused while a subvolume would be left out', async (t) => {
  const host = new DiskHost(t);
  sh(await host.create(btrfs), 'mkdir a; btrfs subvolume create a/inner');
  const refusal = { message: /btrfs subvolume \/a\/inner/ };
  await t.throwsAsync(host.take(nextId('manual', 'one')), refusal);
  await t.throwsAsync(backup(host.volumes, []), refusal);
});

test.serial(
  "long: scheduled snapshots make way before the volume is full, and a user's does not",
  async (t) => {
    const host = new DiskHost(t);
    const files = await host.create(btrfs);
    const ids = [nextId('manual', 'mine'), nextId('scheduled', 'a'), nextId('scheduled', 'b')];
    for (const id of ids) {
      sh(files, 'rm -f large; head -c 55M /dev/urandom >large');
      await host.take(id);
    }
    sh(files, 'rm large; head -c 60M /dev/urandom >large; sync -f .');
    await poll('the oldest is gone', () => !existsSync(join(files, '..', ids[1] ?? '')));
    await poll(
      'its space is free',
      () => Number(sh(files, 'stat -f -c %a .')) * 4_096 > 60 * mebibyte,
      { deadlineMs: 60_000 },
    );
    t.deepEqual(await host.snapshots(), [ids[0], ids[2]]);
  },
);

test.serial(
  'long: the base of a standby copy makes way at once when it has filled the volume',
  async (t) => {
    const host = new DiskHost(t);
    const files = await host.create(btrfs);
    sh(files, 'head -c 150M /dev/zero >first');
    const base = nextId('copy', 'b').replace(/^\d+/, String(Date.now()));
    await host.take(base);
    sh(files, 'rm first; head -c 150M /dev/zero 2>/dev/null >second || :; sync -f .');
    await poll(
      'its space is free',
      () => Number(sh(files, 'stat -f -c %a .')) * 4_096 > 60 * mebibyte,
    );
    t.deepEqual(await host.snapshots(), []);
  },
);
