/** Volumes on real folders: what a copy keeps, and when tasks are rejected. Runs as root, as the agent does. */
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { Readable } from 'node:stream';
import test from 'ava';
import { silentLogger } from '#lib';
import { CopyPhase, TaskVolume, VolumeSendMode, WorkReceiveVolume, WorkSendVolume } from '#proto';
import type { ClusterVolumes } from '#agent/volumes/cluster-volumes';
import { clusterVolumes } from '#agent/volumes/cluster-volumes-io';
import { poll } from '#test/_support/poll';
import { reportTime } from '#test/_support/time-target';
import { allKinds, listing, sh, volumeId } from '#test/_support/volume-copy';

const { AHEAD, FINAL, ARCHIVE } = VolumeSendMode;
const { signal } = new AbortController();
/** Above the highest possible pid: the volume is in use, and there is nothing to pause. */
const endedPid = 4_194_305;
const root = mkdtempSync(join(tmpdir(), 'tessera-volumes-'));
test.after.always(() => rmSync(root, { recursive: true, force: true }));

let count = 0;
const newHost = (): ClusterVolumes => clusterVolumes(join(root, `host${++count}`));
/** The files of the volume on the last new host. */
const lastData = (): string => join(root, `host${count}`, volumeId, '_data');
const open = (host: ClusterVolumes, epoch: number, isNew = false): Promise<string> =>
  host.open(TaskVolume.create({ name: 'data', volumeId, epoch, isNew }), signal);

/** A copy through a manager that opens no streams, which is a tar archive. */
async function copy(
  from: ClusterVolumes,
  to: ClusterVolumes,
  epoch: number,
  mode: VolumeSendMode,
): Promise<void> {
  const receive = WorkReceiveVolume.create({ volumeId, epoch: epoch + 1, mode });
  const base = await to.prepare(receive);
  const send = WorkSendVolume.create({ volumeId, epoch, mode, base });
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield* from.send(send, [], signal);
    // The end of a stream over the network comes later than its last bytes.
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  if (mode === FINAL) await from.close(volumeId, epoch);
  await to.receive(receive, chunks(), signal);
}

/** Mounts a folder on which every access blocks, until the returned file is closed. */
function deadServer(folder: string): number {
  const server = openSync('/dev/fuse', 'r+');
  const options = 'fd=3,rootmode=40000,user_id=0,group_id=0';
  const script = `umount '${folder}'; exec mount -i -t fuse -o ${options} dead '${folder}'`;
  execFileSync('sh', ['-c', script], { stdio: ['ignore', 'ignore', 'ignore', server] });
  return server;
}

test('tasks that start together all get the volume', async (t) => {
  const host = newHost();
  const folders = await Promise.all([open(host, 1, true), open(host, 1, true), open(host, 1)]);
  t.is(new Set(folders).size, 1);
});

test('a node that handed the data over rejects its earlier tasks', async (t) => {
  const [from, to] = [newHost(), newHost()];
  await open(from, 1, true);
  await copy(from, to, 1, AHEAD);
  await t.throwsAsync(open(to, 2), { message: /volume data: its data is not complete/ });
  await copy(from, to, 1, FINAL);
  await t.throwsAsync(open(from, 1), { message: /has moved to another node/ });
  await open(to, 2);
  await open(from, 3);
});

test('an interrupted copy is repeated, and the failed attempt’s files are replaced', async (t) => {
  const [from, to] = [newHost(), newHost()];
  const source = await open(from, 1, true);
  sh(source, 'head -c 3000000 /dev/urandom >big; echo x >small');
  const receive = WorkReceiveVolume.create({ volumeId, epoch: 2, mode: FINAL });
  await to.prepare(receive);
  const send = WorkSendVolume.create({ volumeId, epoch: 1, mode: FINAL });
  async function* cut(): AsyncGenerator<Uint8Array> {
    let left = 20;
    for await (const chunk of from.send(send, [], signal)) {
      if (left-- === 0) throw new Error('cut off');
      yield chunk;
    }
  }
  await t.throwsAsync(to.receive(receive, cut(), signal), { message: 'cut off' });
  sh(source, 'rm small');
  await copy(from, to, 1, FINAL);
  t.is(listing(await open(to, 2)), listing(source));
});

test('a copy changes no files outside of the volume', async (t) => {
  const [from, to] = [newHost(), newHost()];
  const target = lastData();
  const outside = mkdtempSync(join(root, 'outside'));
  sh(outside, 'echo kept >file');
  sh(await open(from, 1, true), `ln -s '${outside}' a`);
  await copy(from, to, 1, FINAL);
  const receive = WorkReceiveVolume.create({ volumeId, epoch: 2, mode: AHEAD });
  await to.prepare(receive);
  const part = (text: string): string => `${text.length}\n${text}`;
  const up = relative(target, outside);
  async function* made(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(`${'0'.repeat(36)}${part('\td\0a\tl\0')}`);
    yield Buffer.from(part(`700 0 0 0 a/file\0` + `700 0 0 0 ${up}/file\0`));
    yield Buffer.alloc(10_240);
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  await to.receive(receive, made(), signal);
  t.is(sh(outside, 'cat file'), 'kept\n');
});

test('a volume that starts empty moves older data aside, and a stale removal is harmless', async (t) => {
  const host = newHost();
  const folder = await open(host, 1, true);
  writeFileSync(join(folder, 'old'), '');
  t.is(sh(await open(host, 3, true), 'ls; ls ..'), '_data\n_data.1\nstate.json\n');
  await host.remove({ volumeId, epoch: 2, isLeftover: false });
  t.is(sh(folder, 'ls ..'), '_data\n_data.1\nstate.json\n');
  await host.remove({ volumeId, epoch: 3, isLeftover: false });
  t.throws(() => sh(folder, 'ls'));
});

test('missing data is never replaced by an empty folder, and is used again when it is back', async (t) => {
  const host = newHost();
  const folder = await open(host, 1, true);
  writeFileSync(join(folder, 'rows'), 'kept');
  const missing = { code: 'DATA_LOSS' };
  for (const path of [folder, join(folder, '..')]) {
    sh('/', `mv '${path}' '${path}-aside'`);
    await t.throwsAsync(open(host, 1), missing);
    await t.throwsAsync(host.close(volumeId, 1), missing);
    for (const mode of [AHEAD, ARCHIVE]) {
      const request = WorkSendVolume.create({ volumeId, epoch: 1, mode });
      await t.throwsAsync(Array.fromAsync(host.send(request, [], signal)), missing);
    }
    t.deepEqual((await host.report()).copies, []);
    sh('/', `test ! -e '${path}'; mv '${path}-aside' '${path}'`);
    t.is(sh(await open(host, 1), 'cat rows'), 'kept');
  }
  const later = TaskVolume.create({ volumeId, epoch: 5, sinceEpoch: 4 });
  await t.throwsAsync(host.open(later, signal), { ...missing, message: /outdated copy/ });
  await t.throwsAsync(host.close(volumeId, 5, 4), missing);
  const backUp = (sinceEpoch: number): Promise<unknown> => {
    const request = WorkSendVolume.create({ volumeId, epoch: 5, sinceEpoch, mode: ARCHIVE });
    return Array.fromAsync(host.send(request, [], signal));
  };
  await t.throwsAsync(backUp(4), missing);
  writeFileSync(join(folder, '../state.json'), '{"epoch":5,"phase":"receiving","copy":""}');
  await t.throwsAsync(backUp(0), { ...missing, message: /not complete/ });
  sh(folder, 'rm ../state.json');
  t.is(sh(await host.open(later, signal), 'cat rows'), 'kept');
});

test('a move or restore sets complete data aside, and only removing the volume deletes it', async (t) => {
  const host = newHost();
  const folder = await open(host, 1, true);
  writeFileSync(join(folder, 'rows'), 'lost');
  const rows = (): string => sh(join(folder, '..'), 'grep -r . _data*');
  for (const epoch of [1, 4]) await host.remove({ volumeId, epoch, isLeftover: true });
  t.is(rows(), '_data/rows:lost\n');
  await host.prepare(WorkReceiveVolume.create({ volumeId, epoch: 4, mode: AHEAD }));
  await host.remove({ volumeId, epoch: 4, isLeftover: true });
  t.is(rows(), '_data.1/rows:lost\n');
  writeFileSync(join(await open(host, 5, true), 'rows'), 'backup');
  const send = WorkSendVolume.create({ volumeId, epoch: 5, mode: ARCHIVE });
  const archive = await Array.fromAsync(host.send(send, [], signal));
  writeFileSync(join(folder, 'rows'), 'later');
  const restore = WorkReceiveVolume.create({ volumeId, epoch: 7, mode: ARCHIVE, keepsData: true });
  await host.receive(restore, Readable.from(archive), signal);
  t.is(rows(), '_data/rows:backup\n_data.1/rows:lost\n_data.5/rows:later\n');
  t.like((await host.report()).copies, [
    { epoch: 7, phase: CopyPhase.RECEIVED },
    { epoch: 1, folder: '_data.1' },
    { epoch: 5, folder: '_data.5' },
  ]);
  await host.remove({ volumeId, epoch: 7, isLeftover: false });
  t.deepEqual((await host.report()).copies, []);
});

test('a volume is not removed while other storage is still mounted in it', async (t) => {
  const host = newHost();
  const folder = await open(host, 1, true);
  const mounted = join(folder, '../_mount');
  t.teardown(() => sh('/', `while umount '${mounted}'; do :; done 2>/dev/null; true`));
  const mount = `mount -t tmpfs test '${mounted}'`;
  sh('/', `mkdir '${mounted}'; ${mount}; echo kept >'${mounted}/remote'; ${mount}`);
  await t.throwsAsync(host.remove({ volumeId, epoch: 1, isLeftover: false }), {
    message: /still mounted/,
  });
  t.is(sh(mounted, 'cat remote'), 'kept\n');
});

test('storage that the host mounts is unmounted when no task uses it, and leaves nothing', async (t) => {
  const host = newHost();
  const volume = TaskVolume.create({
    name: 'cache',
    volumeId,
    options: { type: 'tmpfs', o: 'size=1m' },
  });
  const folder = await host.open(volume, signal);
  t.teardown(() => sh('/', `umount '${folder}' 2>/dev/null || true`));
  writeFileSync(join(folder, 'file'), 'x');
  await host.release(volumeId, () => true);
  t.is(sh(folder, 'cat file; stat -f -c %T .'), 'xtmpfs\n');
  await host.release(volumeId, () => false);
  t.throws(() => sh(folder, 'true'));
  t.throws(() => sh(join(folder, '..'), 'true'));
  t.is(await host.open(volume, signal), folder);
  t.is(sh(folder, 'ls; stat -f -c %T .'), 'tmpfs\n');
  await host.release(volumeId, () => false);
  const [local, own] = [newHost(), 'rows'];
  writeFileSync(join(await open(local, 1, true), own), 'kept');
  await local.release(volumeId, () => false);
  t.is(sh(await open(local, 1), `cat ${own}`), 'kept');
});

test('storage whose server is down blocks nothing else, and is unmounted without the server', async (t) => {
  const host = newHost();
  const volume = TaskVolume.create({ name: 'nfs', volumeId, options: { type: 'tmpfs' } });
  const folder = await host.open(volume, signal);
  const server = deadServer(folder);
  t.teardown(() => {
    closeSync(server);
    sh('/', `umount --lazy '${folder}' 2>/dev/null || true`);
  });
  const bound = TaskVolume.create({ name: 'b', volumeId: 'v2', options: { device: folder } });
  const waiting = [volume, volume, volume, volume, bound].map((one) => host.open(one, signal));
  const ended = Promise.allSettled(waiting);
  const beganMs = performance.now();
  t.deepEqual(await readdir(join(folder, '../..')), [volumeId]);
  await host.release(volumeId, () => false);
  const tookMs = performance.now() - beganMs;
  reportTime(t, { name: 'unmount storage whose server is down', tookMs, targetMs: 8_000 });
  t.false(readFileSync('/proc/self/mountinfo', 'utf8').includes(folder));
  for (const one of await ended) t.like(one, { reason: { code: 'UNAVAILABLE' } });
});

test('a volume whose state a newer version has written is left as it is', async (t) => {
  const host = newHost();
  const folder = await open(host, 1, true);
  writeFileSync(join(folder, 'rows'), 'kept');
  const newer = '{"format":2,"epoch":1,"phase":"open","copy":""}';
  writeFileSync(join(folder, '../state.json'), newer);
  await t.throwsAsync(open(host, 2, true), { code: 'NEWER_FORMAT' });
  await t.throwsAsync(host.remove({ volumeId, epoch: 9, isLeftover: false }), {
    code: 'NEWER_FORMAT',
  });
  t.is(sh(folder, 'cat rows ../state.json'), `kept${newer}`);
});

test('an archive restores the files; a broken one changes nothing', async (t) => {
  const host = newHost();
  const folder = await open(host, 1, true);
  sh(folder, allKinds);
  const before = listing(folder).replace(/^socket.*\n/m, '');
  const parts: Uint8Array[] = [];
  const request = WorkSendVolume.create({ volumeId, epoch: 1, mode: ARCHIVE });
  for await (const part of host.send(request, [endedPid], signal)) parts.push(part);
  const restore = async (epoch: number, bytes: Uint8Array): Promise<void> => {
    const receive = WorkReceiveVolume.create({ volumeId, epoch, mode: ARCHIVE });
    await host.prepare(receive);
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield await Promise.resolve(bytes);
    }
    await host.receive(receive, chunks(), signal);
  };
  const archive = Buffer.concat(parts);
  writeFileSync(join(folder, 'later'), '');
  await t.throwsAsync(restore(2, archive.subarray(0, archive.length / 2)), {
    message: /restoring the volume failed/,
  });
  // Cut off between two files, as tar accepts it: without the blocks of zeros at the end.
  const { length } = archive.toString('latin1').replace(/\0+$/, '');
  await t.throwsAsync(restore(2, archive.subarray(0, Math.ceil(length / 512) * 512)), {
    message: /restoring the volume failed: the archive is incomplete/,
  });
  // The same after a file that ends in zeros, which look like the end mark.
  const cut = sh(root, 'head -c 2048 /dev/zero >page; tar -c --format=ustar page | head -c 2560');
  await t.throwsAsync(restore(2, Buffer.from(cut, 'latin1')), { message: /archive is incomplete/ });
  t.regex(sh(await open(host, 1), 'ls'), /later/);
  t.is(sh(folder, 'ls ..'), '_data\nstate.json\n', 'the disk may be full');
  await restore(3, archive);
  t.is(listing(await open(host, 3)), before);
});

test('a crash during a restore or backup loses no data and leaves no copies', async (t) => {
  const folder = await open(newHost(), 1, true);
  writeFileSync(join(folder, 'rows'), 'kept');
  // Between the two renames of a restore.
  sh(
    join(folder, '..'),
    'mv _data _old; mkdir _new archive; echo x >_new/rows; echo x >archive/rows',
  );
  const host = clusterVolumes(join(folder, '../..'));
  t.is(sh(await open(host, 1), 'cat rows'), 'kept');
  await poll('only the data', () => readdirSync(join(folder, '..')).join() === '_data,state.json');
});

test("a removed volume's leftovers after a crash are deleted; failures to delete them are logged", async (t) => {
  const folder = join(root, `host${++count}`);
  sh('/', `mkdir -p '${folder}/v1.removed/_data' '${folder}/v2/_new'`);
  // Root can delete everything else.
  sh(folder, 'mount -t tmpfs test v2/_new');
  t.teardown(() => sh(folder, 'umount v2/_new'));
  const warnings: unknown[] = [];
  const warn = (text: string, fields: unknown): unknown => warnings.push([text, fields]);
  clusterVolumes(folder, { ...silentLogger, warn });
  await poll('a warning', () => warnings.length === 1);
  t.like(warnings, [
    ['old copies of a volume were not removed', { path: join(folder, 'v2') }],
  ] as const);
  await poll('only the other', () => readdirSync(folder).join() === 'v2');
});

test('an interrupted backup leaves no partial file', async (t) => {
  const host = newHost();
  const directory = join(root, 'backups');
  const request = {
    directory,
    volumeName: 'db',
    atMs: Date.UTC(2026, 0, 2),
    keep: 2,
    replacedAtMs: 0,
    owner: '',
  };
  async function* chunks(isCut: boolean): AsyncGenerator<Uint8Array> {
    yield Buffer.from('rows');
    if (!isCut) return;
    await poll('a part', () => readdirSync(directory).length > 0);
    throw new Error('cut off');
  }
  await t.throwsAsync(host.storeBackup(request, chunks(true), signal), { message: 'cut off' });
  t.deepEqual(readdirSync(directory), []);
  const old = 'db-20260101T000000Z.tar.part';
  const others = ['db-2-20260101T000000Z.tar.part', 'db-20260101T230000Z.tar.part'];
  sh(directory, `touch -d '2 hours ago' ${old} ${others[0]}; touch ${others[1]}`);
  await host.storeBackup(request, chunks(false), signal);
  t.deepEqual(readdirSync(directory).toSorted(), ['db-20260102T000000Z.tar', ...others].toSorted());

  for (const day of [3, 4, 5]) {
    const later = { ...request, atMs: Date.UTC(2026, 0, day), replacedAtMs: request.atMs + 500 };
    await host.storeBackup(later, chunks(false), signal);
  }
  t.deepEqual(
    readdirSync(directory)
      .filter((name) => name.endsWith('.tar'))
      .toSorted(),
    [2, 4, 5].map((day) => `db-2026010${day}T000000Z.tar`),
    'retention leaves the backup from before a loss',
  );
});
