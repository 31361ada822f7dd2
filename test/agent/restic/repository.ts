/** What restic, other programs on its host and other nodes can reach of a repository. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { BackupArchive } from '#proto';
import { folderRepository } from '#agent/restic/folder-repository-io';
import { serveRest } from '#agent/restic/rest-server-io';
import { outdatedSnapshots, parseSnapshots } from '#agent/restic/restic';

const id = 'ab'.repeat(32);

test('only the files of restic can be named, and the config is never replaced', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-repository-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const repository = folderRepository(join(folder, 'db.restic'));
  for (const name of ['../x', `data/../../${id}`, `data/${id}/x`, `tmp/${id}`, 'data', ''])
    await t.throwsAsync(repository({ verb: 'write', name }), { code: 'INVALID_ARGUMENT' });
  await t.throwsAsync(repository({ verb: 'list', name: '..' }), { code: 'INVALID_ARGUMENT' });
  t.deepEqual(readdirSync(folder), []);
  await repository({ verb: 'write', name: 'config' }, Buffer.from('one'));
  await t.throwsAsync(repository({ verb: 'write', name: 'config' }), { message: /already exists/ });
  await t.throwsAsync(repository({ verb: 'remove', name: 'config' }), { code: 'INVALID_ARGUMENT' });
  await t.throwsAsync(repository({ verb: 'read', name: `data/${id}` }), { code: 'NOT_FOUND' });
});

test('the server answers only with its password', async (t) => {
  await using server = await serveRest(() => Promise.resolve(Buffer.from('content')));
  const { origin, username, password } = new URL(server.url.slice('rest:'.length));
  const statusWith = async (login: string): Promise<number> => {
    const headers = { authorization: `Basic ${Buffer.from(login).toString('base64')}` };
    return (await fetch(`${origin}/config`, { headers })).status;
  };
  t.is((await fetch(`${origin}/config`)).status, 401);
  t.is(await statusWith(`${username}:${'0'.repeat(password.length)}`), 401);
  t.is(await statusWith(`${username}:${password}`), 200);
});

test('snapshots that are not of a volume are not listed', (t) => {
  const time = '2026-01-31T04:00:00.123456789+01:00';
  const all = [
    { id: 'a', time, paths: ['/data'], tags: ['size=12', 'owner=me'] },
    { id: 'b', time, paths: ['/home'] },
  ];
  const atMs = Date.parse('2026-01-31T03:00:00.123Z');
  const expected = BackupArchive.create({ location: 'a', atMs, sizeBytes: 12, owner: 'me' });
  t.deepEqual(parseSnapshots(JSON.stringify(all)), [expected]);
});

test('retention keeps the backup that was just written, also if the clock was set back', (t) => {
  const at = (atMs: number, owner = 'me'): BackupArchive =>
    BackupArchive.create({ location: `${atMs}`, atMs, owner });
  const all = [at(1), at(2), at(3, ''), at(4, 'other'), at(5), at(6)];
  t.deepEqual(outdatedSnapshots(all, at(2), 2, 1), ['5']);
  t.deepEqual(outdatedSnapshots(all, at(6), 0, 0), []);
});
