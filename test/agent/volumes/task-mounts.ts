/** Subpaths and groups of volumes, on a real file system. test/e2e/task-mounts.ts has containers use them. */
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, lstatSync, mkdirSync, mkdtempSync, readdirSync } from 'node:fs';
import { renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { openInVolume, pathOf } from '#agent/volumes/subpath-io';
import { taskMounts } from '#agent/volumes/task-mounts-io';

const noAbort = new AbortController().signal;

/** A volume, and next to it a folder of the host with one file. */
function aHost(t: ExecutionContext) {
  const folder = mkdtempSync(join(tmpdir(), 'task-mounts-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const [root, outside] = [join(folder, 'volume'), join(folder, 'outside')];
  for (const path of [root, outside]) mkdirSync(path, 0o755);
  writeFileSync(join(outside, 'file'), '', { mode: 0o600 });
  const mounts = taskMounts((id) => join(folder, id), join(folder, 'pins'));
  return { root, outside, mounts };
}

/** `MODE UID:GID`. */
function attributesOf(...parts: readonly string[]): string {
  const { mode, uid, gid } = lstatSync(join(...parts));
  return `${(mode & 0o7777).toString(8)} ${uid}:${gid}`;
}

test('a missing subpath gets the owner and mode of the volume, also after an interruption', async (t) => {
  const { root } = aHost(t);
  chownSync(root, 7, 8);
  chmodSync(root, 0o2770);
  mkdirSync(join(root, 'unfinished'), 0);
  mkdirSync(join(root, 'own'), 0o700);
  for (const path of ['a/b', 'unfinished', 'own'])
    await (await openInVolume({ root, path })).close();
  for (const path of ['a', 'a/b', 'unfinished']) t.is(attributesOf(root, path), '2770 7:8', path);
  t.is(attributesOf(root, 'own'), '2700 0:8');
});

test('a subpath never leads out of its volume', async (t) => {
  const { root, outside } = aHost(t);
  mkdirSync(join(root, 'a'));
  symlinkSync(outside, join(root, 'a/link'));
  symlinkSync(join(outside, 'new'), join(root, 'dangling'));
  for (const path of ['a/link', 'a/link/file', 'a/link/new', 'dangling', '../outside', '/a', 'a/'])
    for (const isFile of [false, true])
      await t.throwsAsync(openInVolume({ root, path }, isFile), { code: 'INVALID_SPEC' }, path);
  t.deepEqual(readdirSync(outside), ['file']);

  const handle = await openInVolume({ root, path: 'a' });
  t.teardown(() => handle.close());
  renameSync(join(root, 'a'), join(root, 'moved'));
  symlinkSync(outside, join(root, 'a'));
  t.is(statSync(pathOf(handle)).ino, statSync(join(root, 'moved')).ino, 'swapped after the check');
});

test('a named pipe as a subpath is not opened', async (t) => {
  const { root } = aHost(t);
  execFileSync('mkfifo', [join(root, 'pipe')]);
  await (await openInVolume({ root, path: 'pipe' })).close();
  await t.throwsAsync(openInVolume({ root, path: 'pipe/a' }), { message: /not a directory/ });
});

test('a volume is given to a group once, without following links or opening up PostgreSQL', async (t) => {
  const { root, outside, mounts } = aHost(t);
  for (const path of ['a', 'pg', 'pg/data', 'pg/data/base']) mkdirSync(join(root, path), 0o700);
  for (const path of ['a/file', 'pg/data/PG_VERSION', 'pg/data/server.key'])
    writeFileSync(join(root, path), '', { mode: 0o600 });
  symlinkSync(outside, join(root, 'folder-link'));
  symlinkSync(join(outside, 'file'), join(root, 'file-link'));
  // As an interrupted run leaves it.
  chownSync(join(root, 'a'), 5, 2000);
  await mounts.giveToGroup(root, 2000, noAbort);
  const expected = {
    '.': '2775 0:2000',
    a: '2770 5:2000',
    'a/file': '660 0:2000',
    pg: '2770 0:2000',
    'pg/data': '700 0:2000',
    'pg/data/base': '700 0:2000',
    'pg/data/server.key': '600 0:2000',
    '../outside': '755 0:0',
    '../outside/file': '600 0:0',
  };
  for (const [path, attributes] of Object.entries(expected))
    t.is(attributesOf(root, path), attributes, path);

  chmodSync(join(root, 'a/file'), 0o600);
  await mounts.giveToGroup(root, 2000, noAbort);
  t.is(attributesOf(root, 'a/file'), '600 0:2000', 'the volume was not read again');

  await mounts.giveToGroup(join(root, 'pg/data'), 3000, noAbort);
  t.is(attributesOf(root, 'pg/data'), '700 0:3000', 'PostgreSQL at the top of a volume');
  t.is(attributesOf(root, 'pg/data/server.key'), '600 0:3000');
});
