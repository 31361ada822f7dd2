/** Initial content of volumes, tested with a real runtime; registered by test/e2e/runtime.ts. */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { TestFn } from 'ava';
import { ClusterError } from '#lib';
import type { RunningRuntime } from '#agent/runtime/containerd/index';
import { busyboxImage } from '../../scripts/busybox-image.ts';
import { buildImage, ociArchive } from '../../scripts/image-archive.ts';
import type { LayerEntry } from '../../scripts/image-archive.ts';
import { noAbort, runToEnd, shellPlan } from './own-runtime.ts';
import type { OwnRuntime } from './own-runtime.ts';

const image = 'store:latest';
const owner = { uid: 1000, gid: 1001 };

/** A database-like image: runs as a normal user, with its data directory behind a link. */
const store: readonly LayerEntry[] = [
  { kind: 'directory', path: 'srv' },
  { kind: 'directory', path: 'srv/store', mode: 0o1770, ...owner },
  { kind: 'file', path: 'srv/store/a', content: 'first\n', mode: 0o640, ...owner },
  { kind: 'link', path: 'srv/store/b', target: 'srv/store/a', mode: 0o640, ...owner },
  { kind: 'file', path: 'srv/store/.hidden', content: 'x', attributes: { 'user.colour': 'blue' } },
  { kind: 'file', path: 'srv/store/gone', content: 'of a lower layer' },
  { kind: 'character-device', path: 'srv/store/null', major: 1, minor: 3 },
  { kind: 'symlink', path: 'srv/store/out', target: '/etc/passwd' },
  { kind: 'directory', path: 'srv/store/sub', mode: 0o700, ...owner },
  { kind: 'file', path: 'srv/store/sub/deep', content: 'deep\n', ...owner },
  { kind: 'symlink', path: 'var/lib', target: '/srv' },
  { kind: 'symlink', path: 'var/far', target: '../../../../../../srv/store' },
];

const names = ['.hidden', 'a', 'b', 'null', 'out', 'sub'];

export function volumeTests(
  test: TestFn,
  opened: Promise<OwnRuntime>,
  agentOpened: Promise<RunningRuntime>,
): void {
  const loaded = (async () => {
    const { runtime } = await agentOpened;
    const { layers, config } = busyboxImage([], { User: 'app', Volumes: { '/var/lib/store': {} } });
    const upper: LayerEntry = { kind: 'file', path: 'srv/store/.wh.gone', content: '' };
    const built = await buildImage({ names: [image], config, layers: [...layers, store, [upper]] });
    await runtime.images.load(Readable.from([await ociArchive([built])]), '', noAbort);
    return runtime;
  })();
  loaded.catch(() => undefined);
  const volume = async (name: string): Promise<string> => {
    const path = join((await opened).containerd.folder, 'volumes', name, '_data');
    mkdirSync(path, { recursive: true });
    return path;
  };
  const mountOf = (source: string, target: string) =>
    ({ kind: 'bind', source, target, isReadOnly: false, sizeBytes: 0, mode: 0 }) as const;

  test('a new volume gets the content of the image, with owners, modes and links', async (t) => {
    const runtime = await loaded;
    const path = await volume('new');
    await runtime.fillVolume({ image, target: '/var/lib/store', path }, noAbort);
    t.deepEqual(readdirSync(path).toSorted(), names);
    const { uid, gid, mode } = lstatSync(path);
    t.deepEqual([uid, gid, (mode & 0o7777).toString(8)], [1000, 1001, '1770']);
    const file = lstatSync(join(path, 'a'));
    t.deepEqual([file.uid, file.gid, file.mode & 0o777, file.nlink], [1000, 1001, 0o640, 2]);
    t.is(lstatSync(join(path, 'b')).ino, file.ino);
    t.is(lstatSync(join(path, 'null')).rdev, 0x103);
    t.is(readlinkSync(join(path, 'out')), '/etc/passwd');
    t.is(readFileSync(join(path, 'sub/deep'), 'utf8'), 'deep\n');
    const archived = execFileSync('tar', ['--xattrs', '--format=pax', '-c', '.hidden'], {
      cwd: path,
      encoding: 'latin1',
    });
    t.true(archived.includes('SCHILY.xattr.user.colour=blue'));
    const script = 'id -u; echo more > /var/lib/store/c && cat /var/lib/store/a';
    const plan = shellPlan(script, {
      image,
      user: 'app',
      mounts: [mountOf(path, '/var/lib/store')],
    });
    t.deepEqual((await runToEnd(await agentOpened, plan)).lines, ['1000', 'first']);
  });

  test('a mount target that is a link in the image is resolved, even if the link is dangling', async (t) => {
    await loaded;
    const source = await volume('linked');
    writeFileSync(join(source, 'file'), 'through the link\n');
    const mounts = [
      mountOf(source, '/var/lib/new/folder'),
      mountOf(join(source, 'file'), '/var/lib/new-file'),
      mountOf(join(source, 'file'), '/var/far/new-file'),
    ];
    const script = 'cat /srv/new/folder/file /srv/new-file /srv/store/new-file';
    const { lines } = await runToEnd(await agentOpened, shellPlan(script, { image, mounts }));
    t.deepEqual(lines, Array(3).fill('through the link'));
  });

  test('a volume that is not empty is not changed', async (t) => {
    const runtime = await loaded;
    const path = await volume('used');
    writeFileSync(join(path, 'mine'), 'x');
    await runtime.fillVolume({ image, target: '/var/lib/store', path }, noAbort);
    t.deepEqual(readdirSync(path), ['mine']);
    t.is(lstatSync(path).uid, 0);
  });

  test('an interrupted copy into a volume is repeated completely', async (t) => {
    const runtime = await loaded;
    const part = await volume('part');
    mkdirSync(join(part, '.tessera-part'));
    writeFileSync(join(part, '.tessera-part/a'), 'fir');
    await runtime.fillVolume({ image, target: '/var/lib/store', path: part }, noAbort);
    t.deepEqual(readdirSync(part).toSorted(), names);
    t.is(readFileSync(join(part, 'a'), 'utf8'), 'first\n');
    // Interrupted while the complete copy was moved into place.
    const moving = await volume('moving');
    mkdirSync(join(moving, '.tessera-whole'));
    writeFileSync(join(moving, '.tessera-whole/late'), '2');
    writeFileSync(join(moving, 'early'), '1');
    await runtime.fillVolume({ image, target: '/var/lib/store', path: moving }, noAbort);
    t.deepEqual(readdirSync(moving).toSorted(), ['early', 'late']);
  });

  test('an aborted copy does not affect the next one', async (t) => {
    const runtime = await loaded;
    const path = await volume('given-up');
    const content = { image, target: '/var/lib/store', path };
    for (const afterMs of [1, 20, 40, 60]) {
      const given = runtime.fillVolume(content, AbortSignal.timeout(afterMs));
      await given.catch(() => undefined);
    }
    await runtime.fillVolume(content, noAbort);
    t.deepEqual(readdirSync(path).toSorted(), names);
  });

  test('tasks that share a new volume copy its content only once', async (t) => {
    const runtime = await loaded;
    const path = await volume('shared');
    const fill = () => runtime.fillVolume({ image, target: '/var/lib/store', path }, noAbort);
    await Promise.all([fill(), fill(), fill()]);
    t.deepEqual(readdirSync(path).toSorted(), names);
  });

  test('a full disk fails the copy, and the next attempt copies everything', async (t) => {
    const runtime = await loaded;
    const path = await volume('full');
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'nr_inodes=5', 'small', path]);
    try {
      const volumeContent = { image, target: '/var/lib/store', path };
      const error = await t.throwsAsync(runtime.fillVolume(volumeContent, noAbort), {
        instanceOf: ClusterError,
      });
      t.regex(
        error?.message ?? '',
        /from image store:latest into the volume failed: .*No space left/,
      );
      t.deepEqual(readdirSync(path), []);
      execFileSync('mount', ['-o', 'remount,nr_inodes=100', path]);
      await runtime.fillVolume(volumeContent, noAbort);
      t.deepEqual(readdirSync(path).toSorted(), names);
    } finally {
      execFileSync('umount', [path]);
    }
  });

  test('a link in an image cannot make a copy read outside the image', async (t) => {
    const runtime = await loaded;
    const path = await volume('far');
    await runtime.fillVolume({ image, target: '/var/far', path }, noAbort);
    t.deepEqual(readdirSync(path).toSorted(), names);
    const none = await volume('none');
    for (const target of ['/srv/store/out', '/srv/store/missing', '/srv/store/a'])
      await runtime.fillVolume({ image, target, path: none }, noAbort);
    t.deepEqual(readdirSync(none), []);
    t.false(existsSync(join((await opened).dataDir, 'image/srv')), 'everything is unmounted');
  });
}
