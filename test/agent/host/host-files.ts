/** The agent's files on the host's disk. */
import test from 'ava';
import { mkdtemp, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterError, silentLogger } from '#lib';
import { AgentState, TaskVolume } from '#proto';
import { fileStorage, hostFiles, requireKnownFormats } from '#agent';
import { fileKeyStore } from '#agent/network/wireguard/index';
import { FileKey } from '#manager/trust/keys/keyring-io';
import { assigned } from '#test/_support/agent-world';
import { testCipher } from '#test/_support/file-cipher';
import { poll } from '#test/_support/poll';

async function directory(t: { teardown(fn: () => Promise<void>): void }): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'agent-test-'));
  t.teardown(() => rm(path, { recursive: true, force: true }));
  return path;
}

test('saved state can be loaded; only its owner can read the file', async (t) => {
  const path = join(await directory(t), 'agent');
  const storage = fileStorage(path, testCipher, silentLogger);
  t.is(await storage.load(), undefined);
  const state = AgentState.create({ nodeId: 'n', tasks: [assigned('t1')] });
  await storage.save(state);
  await storage.save(state);
  t.deepEqual(await fileStorage(path, testCipher, silentLogger).load(), state);
  const [name = ''] = await readdir(path);
  t.is((await stat(join(path, name))).mode & 0o777, 0o600);
  await storage.clear();
  t.is(await storage.load(), undefined);
});

test('assignments and keys stored in plain text are read, and encrypted', async (t) => {
  const path = await directory(t);
  const file = join(path, 'assignments.pb');
  const state = AgentState.create({ nodeId: 'n', tasks: [assigned('t-secret')] });
  await writeFile(file, AgentState.encode(state));
  t.deepEqual(await fileStorage(path, testCipher, silentLogger).load(), state);
  t.false((await readFile(file)).includes('t-secret'), 'the file is encrypted now');
  t.deepEqual(await fileStorage(path, testCipher, silentLogger).load(), state);
  const other = new FileKey(new Uint8Array(32).fill(8));
  t.is(
    await fileStorage(path, other, silentLogger).load(),
    undefined,
    'another key cannot decrypt it',
  );

  const keys = fileKeyStore(path, testCipher, silentLogger);
  const own = { used: keys.make(0, 7), other: undefined };
  const keyFile = join(path, 'wireguard.json');
  await writeFile(keyFile, JSON.stringify(own));
  t.deepEqual(await keys.load(), own);
  t.false((await readFile(keyFile)).includes(own.used.privateKey));
  t.deepEqual(await keys.load(), own);
});

test('files of a newer version are rejected and not changed', async (t) => {
  const path = await directory(t);
  const newer = { code: 'NEWER_FORMAT', message: /written by a newer version of Tessera/ };
  const bytes = Buffer.from('TSSEALED\u0002...');
  for (const name of ['networks.pb', 'wireguard.json']) await writeFile(join(path, name), bytes);
  await t.throwsAsync(requireKnownFormats(path), newer);
  await t.throwsAsync(fileKeyStore(path, testCipher, silentLogger).load(), newer);
  t.deepEqual(await readFile(join(path, 'wireguard.json')), bytes);
});

test('damaged assignments are ignored', async (t) => {
  const path = await directory(t);
  await writeFile(join(path, 'assignments.pb'), Buffer.from([0xff, 0xff, 0xff]));
  t.is(await fileStorage(path, testCipher, silentLogger).load(), undefined);
});

test('a disk error is reported with its reason', async (t) => {
  const path = join(await directory(t), 'file');
  await writeFile(path, '');
  const error = await t.throwsAsync(
    fileStorage(path, testCipher, silentLogger).save(AgentState.create()),
    {
      instanceOf: ClusterError,
    },
  );
  t.is(error?.code, 'RUNTIME_ERROR');
});

test("a task's files contain its name and are removed with it", async (t) => {
  const files = hostFiles(await directory(t), await directory(t));
  const paths = await files.prepareTask({
    taskId: 't1',
    hostname: 'web',
    addresses: ['10.0.0.9'],
    gateways: [],
    dns: undefined,
    hosts: [],
    payloads: [],
  });
  t.regex(await readFile(paths.hostsPath, 'utf8'), /^127\.0\.0\.1\tlocalhost$/m);
  t.regex(await readFile(paths.hostsPath, 'utf8'), /^10\.0\.0\.9\tweb$/m);
  t.is(await readFile(paths.hostnamePath, 'utf8'), 'web\n');
  t.notRegex(await readFile(paths.resolverPath, 'utf8'), /nameserver 127\./);
  const anonymous = await files.anonymousVolume('t1', 'main//data');
  t.true(await files.exists(anonymous));
  t.deepEqual(await files.listTasks(), ['t1']);
  t.deepEqual(await files.listVolumes(), []);
  await files.volume('logs');
  await files.volume('data');
  t.deepEqual(await files.listVolumes(), ['data', 'logs']);
  await files.removeTask('t1');
  await files.removeTask('t1');
  t.false(await files.exists(anonymous));
  t.deepEqual(await files.listTasks(), []);
});

test('a named volume outlives tasks, and its name cannot contain a path', async (t) => {
  const files = hostFiles(await directory(t), await directory(t));
  const path = await files.volume('data');
  await writeFile(join(path, 'kept'), 'yes');
  t.is(await files.volume('data'), path);
  t.true(await files.exists(join(path, 'kept')));
  for (const name of ['../x', '/etc', '', 'a/b', '.hidden'])
    await t.throwsAsync(files.volume(name), { instanceOf: ClusterError });
});

test('other host users cannot read volumes and task files', async (t) => {
  const path = await directory(t);
  const files = hostFiles(path, join(path, 'secrets'));
  await files.volume('data');
  await files.anonymousVolume('t1', 'main//data');
  await files.prepareTask({
    taskId: 't2',
    hostname: 'web',
    addresses: [],
    gateways: [],
    dns: undefined,
    hosts: [],
    payloads: [],
  });
  for (const name of ['volumes', 'tasks'])
    t.is((await stat(join(path, name))).mode & 0o077, 0, name);
});

test('a local volume becomes a cluster volume with its files, and never replaces one', async (t) => {
  const path = await directory(t);
  const files = hostFiles(path, join(path, 'secrets'));
  const fill = async (text: string): Promise<void> =>
    writeFile(join(await files.volume('db'), 'rows'), text);
  const volume = TaskVolume.create({ name: 'db', volumeId: 'v1', epoch: 1 });
  const read = async (): Promise<string> =>
    readFile(
      join(await files.clusterVolumes.open(volume, new AbortController().signal), 'rows'),
      'utf8',
    );
  await t.throwsAsync(files.checkConversion('db'), { code: 'NOT_FOUND' });
  await fill('first');
  await t.throwsAsync(read(), { code: 'DATA_LOSS' }, 'a task that comes too early waits');
  await files.convertVolume('db', volume);
  t.is(await read(), 'first');
  t.deepEqual(await files.listVolumes(), []);
  await fill('second');
  await t.throwsAsync(files.convertVolume('db', volume));
  t.is(await readFile(join(await files.volume('db'), 'rows'), 'utf8'), 'second');
  await t.throwsAsync(files.removeVolume('.cluster'), { code: 'INVALID_SPEC' });
  await files.removeVolume('db');
  t.deepEqual(await files.listVolumes(), []);
  await poll(
    'the data is deleted',
    async () => (await readdir(join(path, 'volumes'))).length === 1,
  );
  t.is(await read(), 'first');
});
