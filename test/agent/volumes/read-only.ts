/** What a node reports when the kernel has stopped a volume's file system. */
import test from 'ava';
import { sh } from '#test/_support/volume-copy';
import { DiskHost, btrfs, ext4 } from '#test/_support/volume-disks';

for (const disk of [btrfs, ext4])
  test.serial(`long: ${disk.filesystem} is reported as read-only after an error`, async (t) => {
    const host = new DiskHost(t);
    const files = await host.create(disk);
    const isReadOnly = async (): Promise<boolean | undefined> =>
      (await host.volumes.report()).copies[0]?.isReadOnly;
    t.false(await isReadOnly());
    const device = sh(host.path, 'basename $(findmnt -n -o SOURCE -M _data.mount)').trim();
    // With its file cut short, the loop device refuses every block of the trees. ext4 has a switch for such tests.
    if (disk === ext4) sh(files, `echo test >/sys/fs/ext4/${device}/trigger_fs_error`);
    else sh(host.path, `truncate -s 128K _data; losetup -c /dev/${device}`);
    sh(files, 'for n in 1 2 3; do touch $n; sync -f .; done 2>/dev/null || :');
    t.regex(sh(files, 'touch more 2>&1 || :'), /Read-only file system|Input\/output error/);
    t.true(await isReadOnly());
  });
