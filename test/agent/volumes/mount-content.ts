/** Copies of local files in volumes, on a real file system. */
import { mkdir, mkdtemp, readFile, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { ContentEntry, MountContent } from '#proto';
import { copyContent } from '#agent/volumes/mount-content-io';

type Files = Readonly<Record<string, string>>;

async function aVolume(t: ExecutionContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'content-'));
  t.teardown(() => rm(path, { recursive: true }));
  return path;
}

function copy(path: string, files: Files): Promise<boolean> {
  const entries = Object.entries(files).map(([name, text]) =>
    ContentEntry.create({ path: name, data: Buffer.from(text), mode: 0o600 }),
  );
  const content = MountContent.encode({ entries });
  const owner = () => Promise.resolve(userInfo());
  return copyContent({ path, content, isWriter: true, owner }, new AbortController().signal);
}

async function filesIn(path: string): Promise<Files> {
  const entries = await readdir(path, { recursive: true, withFileTypes: true });
  const names = entries
    .filter((entry) => entry.isFile() && entry.name !== '.tessera-copied')
    .map((entry) => join(entry.parentPath, entry.name).slice(path.length + 1));
  return Object.fromEntries(
    await Promise.all(names.map(async (name) => [name, await readFile(join(path, name), 'utf8')])),
  ) as Files;
}

test('new content replaces the old while no container has written', async (t) => {
  const path = await aVolume(t);
  await Promise.all([1, 2].map(() => copy(path, { a: '1', 'b/c': '2', d: '3' })));
  t.is((await stat(join(path, 'b/c'))).mode & 0o777, 0o600);
  const { ino } = await stat(join(path, 'a'));
  await mkdir(join(path, 'mount-point'));
  const next = { a: 'new', b: 'now a file', 'd/e': 'now a folder' };
  t.true(await copy(path, next));
  t.deepEqual(await filesIn(path), next);
  t.is((await stat(join(path, 'a'))).ino, ino, 'a container that mounts the file keeps it');
});

test('nothing is copied once a container has changed anything', async (t) => {
  const changes: Readonly<Record<string, (path: string) => Promise<void>>> = {
    'same size': (path) => writeFile(join(path, 'db'), 'two'),
    emptied: (path) => writeFile(join(path, 'db'), ''),
    added: (path) => writeFile(join(path, 'db-wal'), 'rows'),
    deleted: (path) => rm(join(path, 'db')),
    linked: (path) => symlink('db', join(path, 'link')),
    'record damaged': (path) => writeFile(join(path, '.tessera-copied'), '{'),
  };
  for (const [name, change] of Object.entries(changes)) {
    const path = await aVolume(t);
    await copy(path, { db: 'one' });
    await change(path);
    const before = await filesIn(path);
    await copy(path, { db: 'one' });
    t.false(await copy(path, { db: 'newer', other: 'x' }), name);
    t.deepEqual(await filesIn(path), before, name);
  }
});

test('a volume that already has data gets no files', async (t) => {
  const path = await aVolume(t);
  await writeFile(join(path, 'db'), 'rows');
  t.false(await copy(path, { 'db-wal': 'from a laptop' }));
  t.deepEqual(await readdir(path), ['db']);
});

test('an interrupted copy is completed', async (t) => {
  const path = await aVolume(t);
  const files = { a: 'whole', b: 'cut off', c: 'not begun' };
  await copy(path, files);
  const record = join(path, '.tessera-copied');
  await writeFile(
    record,
    (await readFile(record, 'utf8')).replace(/"content":"\w+"/, '"content":""'),
  );
  await writeFile(join(path, 'b'), 'cut');
  await rm(join(path, 'c'));
  t.true(await copy(path, files));
  t.deepEqual(await filesIn(path), files);
});

test('nothing is written outside the volume', async (t) => {
  const outside = await aVolume(t);
  const [linked, empty] = [join(outside, 'linked'), join(outside, 'empty')];
  await Promise.all([mkdir(linked), mkdir(empty)]);
  await symlink('..', join(linked, 'up'));
  t.false(await copy(linked, { 'up/x': '1' }));
  await t.throwsAsync(copy(empty, { '../x': '1' }), { message: /invalid path/ });
  t.deepEqual((await readdir(outside)).toSorted(), ['empty', 'linked']);
});
