import { mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import {
  ControlService,
  GetVolumeResponse,
  ListNodesResponse,
  ListVolumesResponse,
  Node,
  NodeDescription,
  NodeState,
  NodeStatus,
  Volume,
  VolumeBackup,
  VolumeBackupPolicy,
  VolumeChunk,
  VolumeReport,
  VolumeSpec,
} from '#proto';
import { readArchive, saveArchive } from '#cli/files/volume-file-io';
import { backupPolicy } from '#spec/backup-policy';
import type { BackupOptions } from '#spec/backup-policy';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { flagOf } from '#cli/flags/shared-flags';

const day = 86_400_000;
const folder = VolumeBackupPolicy.create({ periodMs: day, keep: 7, nodeId: 'h1', directory: '/b' });
const store = { backupTo: 's3://backups/shop', backupSecret: 'vault' };
const inStore = VolumeBackupPolicy.create({
  periodMs: day,
  keep: 7,
  url: store.backupTo,
  secret: 'vault',
});

/** Flags, the current policy, and the next one. */
const cases: readonly (readonly [
  BackupOptions,
  VolumeBackupPolicy | undefined,
  VolumeBackupPolicy | undefined,
])[] = [
  [{}, folder, folder],
  [{ backupEvery: 'none' }, folder, undefined],
  [{ backupEvery: '24h', backupTo: 'h1:/b' }, undefined, folder],
  [{ backupEvery: '24h', ...store }, undefined, inStore],
  [store, folder, inStore],
  [{ backupTo: 'h1:/b' }, inStore, folder],
  [{ backupKeep: '2' }, inStore, { ...inStore, keep: 2 }],
];
for (const [options, present, next] of cases)
  test(`${JSON.stringify(options)} ${present === undefined ? 'sets' : `changes ${present.url || 'a folder'}`}`, (t) => {
    t.deepEqual(backupPolicy(options, present, flagOf), next);
  });

test('an incomplete or invalid backup destination is rejected', (t) => {
  const refused = (options: BackupOptions): string | undefined =>
    t.throws(() => backupPolicy(options, undefined, flagOf))?.message;
  const every = { backupEvery: '24h' };
  t.regex(refused({ ...every, backupTo: 's3://backups' }) ?? '', /need --backup-secret/);
  t.regex(refused(every) ?? '', /need both --backup-every and --backup-to/);
  t.regex(refused({ ...every, backupTo: '/b' }) ?? '', /use NODE:\/PATH or s3:\/\/BUCKET\/FOLDER/);
});

test('volume inspect --pretty shows the backup schedule', async (t) => {
  const shown = async (backup: VolumeBackupPolicy | undefined): Promise<string> => {
    const volume = Volume.create({ id: 'v1', spec: VolumeSpec.create({ name: 'db', backup }) });
    const host = Node.create({
      id: 'h1',
      description: NodeDescription.create({ hostname: 'host1' }),
    });
    const daemon = new FakeDaemon()
      .on(ControlService.listNodes, () => ListNodesResponse.create({ nodes: [host] }))
      .on(ControlService.getVolume, () => GetVolumeResponse.create({ volume }));
    const { out } = await tsctl(daemon, ['volume', 'inspect', '--pretty', 'db']);
    return /^Backups: .*$/m.exec(out)?.[0] ?? '';
  };
  t.is(await shown(undefined), '');
  t.is(await shown(folder), 'Backups:      every 24h to host1:/b, the newest 7 are kept');
  const stored =
    'Backups:      every 24h to s3://backups/shop, secret vault, the newest 7 are kept';
  t.is(await shown(inStore), stored);
});

test('volume ls shows the last backups if there are schedules', async (t) => {
  const listed = async (
    volumes: readonly Volume[],
    ...flags: readonly string[]
  ): Promise<readonly string[]> => {
    const daemon = new FakeDaemon()
      .on(ControlService.listNodes, () => ListNodesResponse.create())
      .on(ControlService.listVolumes, () => ListVolumesResponse.create({ volumes }));
    const { out } = await tsctl(daemon, ['volume', 'ls', ...flags]);
    return out
      .trimEnd()
      .split('\n')
      .map((line) => line.split(/ {2,}/).at(-1) ?? '');
  };
  const aVolume = (name: string, lastBackup?: Partial<VolumeBackup>): Volume =>
    Volume.create({
      spec: VolumeSpec.create({ name, backup: inStore }),
      lastBackup: lastBackup && VolumeBackup.create(lastBackup),
    });
  t.deepEqual(await listed([]), ['CREATED']);
  const volumes = [
    aVolume('a'),
    aVolume('b', { atMs: 1 }),
    aVolume('c', { error: 'no bucket', triedAtMs: 1 }),
  ];
  const [header, none, done, failing] = await listed(volumes);
  t.deepEqual([header, none, failing], ['LAST BACKUP', 'None', 'None, now failing']);
  t.regex(done ?? '', / ago$/);
  const plain = Volume.create({ spec: VolumeSpec.create({ name: 'd' }) });
  t.deepEqual(await listed([plain], '--format', '{{.Name}}:{{.LastBackup}}'), ['d:']);
});

test('a backup to an object store shows its progress on a terminal', async (t) => {
  const storedUrl = 's3://backups/db.tar';
  const chunks = [
    VolumeChunk.create({ storedBytes: 16e6 }),
    VolumeChunk.create({ storedBytes: 20e6, storedUrl }),
  ];
  const printed = async (isTty: boolean): Promise<string> => {
    const daemon = new FakeDaemon().on(ControlService.backupVolume, () => chunks);
    const { out } = await tsctl(daemon, ['volume', 'backup', 'db', 's3://backups'], { isTty });
    return out;
  };
  t.is(await printed(false), `${storedUrl}: 20MB\n`);
  t.regex(await printed(true), /^uploaded: 16MB.*\n.*s3:\/\/backups\/db\.tar: 20MB/);
});

test('an archive is compressed by its name, and read by its content', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'archives-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const tar = Buffer.alloc(10_240);
  tar.write('ustar', 257);
  for (const [name, renamed] of [
    ['a.tgz', 'a.tar'],
    ['b.tar.gz', 'b'],
    ['c.tar', 'c.tgz'],
  ] as const) {
    const path = join(directory, name);
    const bytes = await saveArchive(path, Readable.from([tar]));
    const file = readFileSync(path);
    t.is(bytes, file.length);
    t.true(tar.equals(name === 'c.tar' ? file : gunzipSync(file)));
    renameSync(path, join(directory, renamed));
    t.true(tar.equals(Buffer.concat(await Array.fromAsync(readArchive(join(directory, renamed))))));
  }
});

test('volume ls and inspect show that the data is missing on its node', async (t) => {
  const volume = Volume.create({ id: 'v1', nodeId: 'h1', spec: VolumeSpec.create({ name: 'db' }) });
  const volumeReport = VolumeReport.create({ directory: '/v' });
  const host = Node.create({
    id: 'h1',
    status: NodeStatus.create({ state: NodeState.READY }),
    description: NodeDescription.create({ hostname: 'host1', volumeReport }),
  });
  const daemon = new FakeDaemon()
    .on(ControlService.listNodes, () => ListNodesResponse.create({ nodes: [host] }))
    .on(ControlService.listVolumes, () => ListVolumesResponse.create({ volumes: [volume] }))
    .on(ControlService.getVolume, () => GetVolumeResponse.create({ volume }));
  const printed = async (line: string): Promise<string> =>
    (await tsctl(daemon, line.split(' '))).out;
  t.regex(await printed('volume ls'), /db +host1 \(data missing\) /);
  t.is(await printed('volume ls --format {{.Node}}'), 'host1\n');
  t.regex(await printed('volume inspect --pretty db'), /^Data: +missing: .* put \/v\/v1 back/m);
});

test('a backup into a missing folder says so', async (t) => {
  await t.throwsAsync(saveArchive('host1:/backups/db.tar', Readable.from([])), {
    code: 'FAILED_PRECONDITION',
    message: 'host1:/backups/db.tar: its folder does not exist on this machine',
  });
});
