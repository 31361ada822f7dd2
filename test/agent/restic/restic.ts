/** Backups of real volumes with the host's restic. */
import { existsSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { ClusterError } from '#lib';
import { ResticBackup, ResticRepository, VolumeSendMode, WorkReceiveVolume } from '#proto';
import { WorkRestic, WorkSendVolume } from '#proto';
import type { BackupArchive, VolumeDisk } from '#proto';
import { folderRepository } from '#agent/restic/folder-repository-io';
import type { Repository } from '#agent/restic/repository';
import { allKinds, listing, sh, volumeId } from '#test/_support/volume-copy';
import { DiskHost, btrfs, signal } from '#test/_support/volume-disks';

const dayMs = 86_400_000;

class Backups extends DiskHost {
  readonly folder = `${this.directory}.repository`;
  readonly stored = folderRepository(this.folder);
  files: Repository = this.stored;
  password = 'pass word $x';
  requireSame = (): void => undefined;
  #epoch = 1;

  constructor(t: ExecutionContext) {
    super(t);
    t.timeout(300_000);
    t.teardown(() => {
      for (const path of [this.folder, `${this.directory}.restic`])
        rmSync(path, { recursive: true, force: true });
    });
  }

  async run(action: WorkRestic['action']): Promise<readonly BackupArchive[]> {
    const repository = ResticRepository.create({ name: 'h:/db.restic', password: this.password });
    const users = { pids: [], requireSame: () => this.requireSame() };
    const request = WorkRestic.create({ repository, action });
    return (await this.volumes.restic?.run(request, this.files, () => users, signal)) ?? [];
  }

  async backUp(day: number, more: Partial<ResticBackup> = {}): Promise<string> {
    const volume = WorkSendVolume.create({ volumeId });
    const given = { volume, atMs: day * dayMs, owner: 'own', isScheduled: true, ...more };
    const [written] = await this.run({ kind: 'backup', backup: ResticBackup.create(given) });
    return written?.location ?? '';
  }

  async restore(snapshot: string, disk?: VolumeDisk): Promise<string> {
    const request = { volumeId, epoch: ++this.#epoch, mode: VolumeSendMode.ARCHIVE, disk };
    const volume = WorkReceiveVolume.create(request);
    await this.run({ kind: 'restore', restore: { volume, snapshot } });
    return this.open(this.#epoch);
  }

  async days(): Promise<readonly number[]> {
    return (await this.run({ kind: 'list', list: true })).map(({ atMs }) => atMs / dayMs);
  }

  /** Runs restic without Tessera. */
  plain(args: string): string {
    return sh(
      '/',
      `RESTIC_PASSWORD='${this.password}' restic --no-cache -r ${this.folder} ${args}`,
    );
  }
}

/** u::rw,u:5:r,g::r,m::r,o::r */
const acl =
  '0200000001000600ffffffff020004000500000004000400ffffffff10000400ffffffff20000400ffffffff';
/** Without the socket, which restic does not keep. */
const kept = `${allKinds} rm socket; chown 70:70 .; chmod 700 .
  python3 -c 'import os; os.setxattr("big", "user.a", b"1"); os.setxattr("big", "system.posix_acl_access", bytes.fromhex("${acl}"))'`;

test.serial('long: files come back as they were, also with restic alone', async (t) => {
  const host = new Backups(t);
  const files = await host.create(undefined);
  sh(files, kept);
  const before = listing(files);
  const id = await host.backUp(1);
  sh(files, 'rm big; echo later >later');
  t.is(listing(await host.restore(id.slice(0, 8))), before);
  if (host.plain('help restore').includes('--sparse'))
    t.true(statSync(join(files, 'sparse')).blocks < 100);
  host.plain(`restore latest --target ${host.directory}.restic/plain`);
  t.is(listing(`${host.directory}.restic/plain/data`), before);
  t.regex(host.plain('check --read-data'), /no errors/);
  t.is(statSync(host.folder).mode & 0o777, 0o700);

  await t.throwsAsync(host.restore('0'.repeat(8)), { code: 'NOT_FOUND' });
  const config = readFileSync(join(host.folder, 'config'));
  host.password = 'other';
  await t.throwsAsync(host.backUp(2), { message: /password does not open .* h:\/db\.restic/ });
  t.deepEqual(readFileSync(join(host.folder, 'config')), config);
  rmSync(join(host.folder, 'config'));
  await t.throwsAsync(host.backUp(2), { message: /has lost its file config/ });
  t.false(existsSync(join(host.folder, 'config')));
});

test.serial('long: retention deletes only the own scheduled backups, and their data', async (t) => {
  const host = new Backups(t);
  const files = await host.create(undefined);
  await host.backUp(1);
  await host.backUp(2, { owner: 'other' });
  await host.backUp(3, { isScheduled: false });
  sh(files, 'head -c 3M /dev/urandom >big');
  await host.backUp(4);
  sh(files, 'rm big');
  await host.backUp(5, { keep: 1, replacedAtMs: dayMs });
  t.deepEqual(await host.days(), [1, 2, 3, 5]);
  t.true(Number.parseInt(sh(host.folder, 'du -sk'), 10) < 1_000);
});

test.serial('long: a backup that fails leaves neither a snapshot nor a lock', async (t) => {
  const host = new Backups(t);
  sh(await host.create(undefined), 'echo one >file');
  await host.backUp(1);
  let count = 0;
  host.requireSame = (): void => {
    if (++count > 1) throw new ClusterError('UNAVAILABLE', 'a task started');
  };
  await t.throwsAsync(host.backUp(2), { message: 'a task started' });
  t.deepEqual(readdirSync(join(host.folder, 'locks')), []);
  host.requireSame = (): void => undefined;

  // The repository goes away while restic has the exclusive lock of a prune, as if the agent were killed.
  let isCut = false;
  host.files = (call, body) => {
    isCut ||= call.verb === 'remove' && call.name.startsWith('snapshots/');
    return isCut ? Promise.reject(new ClusterError('UNAVAILABLE', 'cut')) : host.stored(call, body);
  };
  await t.throwsAsync(host.backUp(3, { keep: 1 }), { message: 'the backup was written, but cut' });
  t.is(readdirSync(join(host.folder, 'locks')).length, 1);
  host.files = host.stored;
  t.deepEqual(await host.days(), [1, 3]);
  host.reboot();
  await host.backUp(4, { keep: 1 });
  t.deepEqual(await host.days(), [4]);
});

test.serial('long: damage fails the check and the restore, which changes nothing', async (t) => {
  const host = new Backups(t);
  const files = await host.create(undefined);
  sh(files, 'head -c 1M /dev/urandom >big');
  const id = await host.backUp(1);
  const check = { kind: 'check', check: { part: 1, partCount: 1 } } as const;
  await host.run(check);
  const damage = 'dd if=/dev/zero of=$(find data -size +500k) bs=1 seek=99 count=9 conv=notrunc';
  sh(host.folder, `${damage} status=none`);
  t.log((await t.throwsAsync(host.run(check), { message: /^the check failed: / })).message);
  sh(files, 'echo later >later');
  const before = listing(files);
  t.log((await t.throwsAsync(host.restore(id), { message: /^restoring .*\/data\/big/ })).message);
  t.is(listing(files), before);
});

test.serial('long: a file that cannot be read fails the backup', async (t) => {
  const host = new Backups(t);
  const files = await host.create(undefined);
  // The path is too long for restic, which saves a snapshot without the file and exits with 3.
  sh(files, 'echo one >file; mkdir -p deep/$(printf "%0200d/" $(seq 25))');
  t.teardown(() => void sh(files, 'rm -r deep'));
  await t.throwsAsync(host.backUp(1), { message: /^the backup failed: .*\/data\/deep/ });
  t.deepEqual(await host.days(), []);
});

test.serial('long: unchanged files of a volume with btrfs are not read again', async (t) => {
  const host = new Backups(t);
  const files = await host.create(btrfs);
  sh(files, 'head -c 100M /dev/zero | tr "\\0" x >big; echo one >rows');
  const first = await host.backUp(1);
  // It keeps the size and the modification time.
  sh(files, 'touch -r rows /dev/shm/$$; echo two >rows; touch -r /dev/shm/$$ rows; rm /dev/shm/$$');
  const before = listing(files);
  const device = sh(files, 'findmnt -n -v -o SOURCE -T .').trim().slice('/dev/'.length);
  const readSectors = (): number =>
    Number(readFileSync(`/sys/block/${device}/stat`, 'utf8').trim().split(/\s+/)[2]);
  const sectors = readSectors();
  const second = await host.backUp(2);
  t.true(readSectors() - sectors < 20_000);
  t.true(sectors > 0);
  t.like(JSON.parse(host.plain(`cat snapshot ${second}`)), { parent: first });
  sh(files, 'rm big rows');
  t.deepEqual(await host.snapshots(), []);
  t.is(listing(await host.restore(second, btrfs)), before);
});
