/** The schedule of restic backups and their checks, and who may use passwords and commands. */
import test from 'ava';
import { ClusterError, seededRandom, silentLogger, silentMetrics } from '#lib';
import { BackupArchive, BackupCheck, Cluster, MountKind, Node, NodeDescription } from '#proto';
import { Role, Secret, SecretSpec, Volume, VolumeBackup, VolumeBackupPolicy } from '#proto';
import { TaskVolume, VolumeSpec, redactedText } from '#proto';
import { judgeVolume } from '#manager/monitoring/alerts/rules/backups';
import { requireCommandAuthor } from '#manager/access/confinement/index';
import type { BackupRequests } from '#manager/volumes/backup-requests';
import { recordsAfter } from '#manager/volumes/restic-repositories';
import { VolumeBackups } from '#manager/volumes/volume-backups';
import { aGrant } from '#test/_support/callers';
import { poll } from '#test/_support/poll';
import { makeTestStore } from '#test/_support/test-store';
import { TwoStacks, aStackService, labelsOf, mounting } from '#test/_support/two-stacks';
import { privileged, root } from '#test/_support/two-stacks';
import { VirtualClock } from '#test/_support/virtual-clock';

const hourMs = 3_600_000;
const policy = VolumeBackupPolicy.create({
  ...{ periodMs: 10 * hourMs, keep: 2, nodeId: 'w1', directory: '/b' },
  ...{ format: 'restic', passwordSecret: 'a_password', checkPeriodMs: 4 * hourMs },
});
const data = Buffer.from('word\n');

const unused = (): never => {
  throw new Error('not needed');
};

const basics = {
  ...{ log: silentLogger, metrics: silentMetrics, random: seededRandom(1) },
  ...{ transfers: { backup: unused }, requireCommandAuthor },
};

test('a failed check is repeated, raises the alert and suspends retention', async (t) => {
  const clock = new VirtualClock();
  await clock.advance(hourMs);
  const { store } = makeTestStore({ clock });
  const asked: string[] = [];
  let isDamaged = false;
  const requests: BackupRequests = {
    runCommand: unused,
    async *restic({ action }) {
      if (action?.kind === 'backup') asked.push(`keep ${action.backup.keep}`);
      if (action?.kind === 'check') asked.push(`part ${action.check.part}`);
      if (action?.kind === 'check' && isDamaged) throw new ClusterError('RUNTIME_ERROR', 'damaged');
      yield await Promise.resolve([BackupArchive.create({ sizeBytes: 7 })]);
    },
  };
  const stored = store.update((tx) => {
    tx.create('cluster', Cluster.create({ id: 'c1' }));
    const description = NodeDescription.create({ storeVersion: 7 });
    tx.create('node', Node.create({ id: 'w1', description }));
    const spec = SecretSpec.create({ name: 'a_password' });
    tx.create('secret', Secret.create({ id: 's1', spec, data }));
    const db = VolumeSpec.create({ name: 'db', backup: policy });
    tx.create('volume', Volume.create({ id: 'v1', nodeId: 'w1', spec: db }));
  });
  await clock.resolve(stored, 1_000);
  new VolumeBackups({ ...basics, store, clock, requests }).start();
  const alert = (): string | undefined =>
    store.view((tx) => {
      const verdicts = judgeVolume(tx, Volume.create(tx.get('volume', 'v1')), clock.now());
      return verdicts['backup-failed']?.condition?.cause;
    });
  await clock.advance(7.5 * hourMs);
  t.deepEqual(asked.splice(0), ['keep 2', 'part 1', 'part 2']);
  t.is(alert(), undefined);
  isDamaged = true;
  await clock.advance(3 * hourMs);
  t.deepEqual(asked.splice(0).toSorted(), ['keep 0', 'part 3', 'part 3', 'part 3']);
  t.is(alert(), 'damaged');
  isDamaged = false;
  await clock.advance(hourMs);
  t.deepEqual(asked, ['part 3']);
  t.is(alert(), undefined);
});

test('a new repository is written and checked at once', (t) => {
  const [lastBackup, lastCheck] = [
    VolumeBackup.create({ atMs: 1 }),
    BackupCheck.create({ atMs: 2 }),
  ];
  const volume = Volume.create({
    spec: VolumeSpec.create({ backup: policy }),
    lastBackup,
    lastCheck,
  });
  const none = { lastBackup: undefined, lastCheck: undefined };
  t.deepEqual(recordsAfter(volume, { ...policy, directory: '/b/' }), { lastBackup, lastCheck });
  t.deepEqual(recordsAfter(volume, { ...policy, directory: '/c' }), none);
  t.deepEqual(recordsAfter(volume, { ...policy, checkPeriodMs: 0 }), { ...none, lastBackup });
});

async function withPasswords(): Promise<TwoStacks> {
  const world = await TwoStacks.make();
  await world.deployed(world.ann);
  for (const stack of ['a', 'b']) {
    const spec = SecretSpec.create({ name: `${stack}_password`, labels: labelsOf(stack) });
    await world.must(root, 'createSecret', { spec, data });
  }
  return world;
}

const updateTo = (more: Partial<VolumeBackupPolicy>): object => ({
  ref: 'a_data',
  spec: VolumeSpec.create({
    name: 'a_data',
    labels: labelsOf('a'),
    backup: { ...policy, ...more },
  }),
});

test("a deployer cannot open a repository with another stack's secret", async (t) => {
  const world = await withPasswords();
  const denied = /^(?:PERMISSION_DENIED|NOT_FOUND)/;
  t.is(await world.ask(world.hank, 'updateVolume', updateTo({})), 'accepted');
  await world.place('a_data');
  const other = { passwordSecret: 'b_password' };
  const restore = (url: string, more = {}): Promise<string> =>
    world.ask(world.ann, 'restoreVolume', {
      part: {
        kind: 'header',
        header: { ref: 'a_data', nodeRef: '', secret: '', passwordSecret: '', url, ...more },
      },
    });
  t.regex(await restore('w1:/b/a_data.restic@12345678', other), denied);
  t.regex(await restore('w1:/b/b_data.restic@12345678'), denied);
  const backup = { ref: 'a_data', format: 'restic' };
  t.regex(await world.ask(world.ann, 'backupVolume', { ...backup, ...other }), denied);
  t.regex(await world.ask(world.ann, 'backupVolume', { ...backup, url: 'w1:/c' }), denied);
  t.regex(await world.ask(root, 'removeSecret', { ref: 'a_password' }), /in use by the backups/);
});

test('a command needs the rights of exec, and viewers see neither it nor its output', async (t) => {
  const world = await withPasswords();
  const shared = { ...labelsOf('b'), 'tessera.io/shared-with': 'a' };
  const keys = Buffer.from('aws_access_key_id=1\naws_secret_access_key=2');
  const spec = SecretSpec.create({ name: 'b_vault', labels: shared });
  await world.must(root, 'createSecret', { spec, data: keys });
  const set = (command: string, more = {}): Promise<string> => {
    const place = { url: 's3://bucket', secret: 'b_vault' };
    const request = updateTo({ ...place, command, commandTimeoutMs: hourMs, ...more });
    return world.ask(world.ann, 'updateVolume', request);
  };
  t.is(await set('dump hunter2'), 'accepted');
  t.regex(await set('', { passwordSecret: 'b_password' }), /^NOT_FOUND/);
  const service = aStackService('a_db', mounting(MountKind.CLUSTER, 'a_data'));
  const containers = service.task?.containers.map((one) => ({ ...one, ...privileged.container }));
  await world.must(root, 'createService', {
    spec: { ...service, task: { ...service.task, containers } },
  });
  t.regex(await set('id'), /^PERMISSION_DENIED.*a backup command for volume a_data/);

  await world.store.update((tx) => {
    const lastBackup = VolumeBackup.create({ error: 'exited', commandOutput: 'hunter2' });
    tx.update('volume', { ...Volume.create(tx.byName('volume', 'a_data')), lastBackup });
  });
  const seenBy = async (role: Role): Promise<string> =>
    JSON.stringify(
      await world.must(await world.caller(aGrant(role, 'a')), 'getVolume', { ref: 'a_data' }),
    );
  t.regex(await seenBy(Role.DEPLOYER), /hunter2.*hunter2/);
  t.notRegex(await seenBy(Role.OPERATOR), /hunter2/);
  t.regex(await set(redactedText), /^INVALID_SPEC/);
});

test('a command never runs in a task that its author could not enter', async (t) => {
  const world = await withPasswords();
  const shared = { ...labelsOf('b'), 'tessera.io/shared-with': 'a' };
  const keys = Buffer.from('aws_access_key_id=1\naws_secret_access_key=2');
  const spec = SecretSpec.create({ name: 'b_vault', labels: shared });
  await world.must(root, 'createSecret', { spec, data: keys });
  const set = (caller: typeof root, command: string): Promise<unknown> => {
    const more = { url: 's3://bucket', secret: 'b_vault', command, commandTimeoutMs: hourMs };
    return world.must(caller, 'updateVolume', updateTo(more));
  };
  await set(world.ann, 'by ann');
  await world.create(root, 'a_db', mounting(MountKind.CLUSTER, 'a_data'), privileged);
  await world.place('a_data');
  await world.run('a_db');
  const [{ store }, clock, ran] = [world, new VirtualClock(), [] as string[]];
  const volume = (): Volume => Volume.create(store.view((tx) => tx.byName('volume', 'a_data')));
  await store.update((tx) => {
    const volumes = [TaskVolume.create({ volumeId: volume().id, epoch: 1 })];
    for (const task of tx.list('task')) tx.update('task', { ...task, volumes });
  });
  const requests: BackupRequests = {
    restic: unused,
    runCommand: (one) => Promise.resolve(void ran.push(one.spec?.backup?.command ?? '')),
  };
  const backUp = async (): Promise<string> => {
    await store.update((tx) => tx.update('volume', { ...volume(), lastBackup: undefined }));
    const loop = new VolumeBackups({ ...basics, store, clock, requests });
    loop.start();
    const error = await poll('the backup has ended', async () => {
      await clock.advance(100);
      return volume().lastBackup?.error;
    });
    await clock.resolve(loop.stop(), 10_000);
    return error;
  };
  t.regex(await backUp(), /a_db has more rights than the author/);
  for (const [caller, command] of [
    [world.hank, 'by hank'],
    [root, 'by root'],
  ] as const) {
    await set(caller, command);
    await backUp();
  }
  t.deepEqual(ran, ['by hank', 'by root']);
});
