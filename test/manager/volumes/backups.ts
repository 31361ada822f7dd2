import test from 'ava';
import { ClusterError, seededRandom, silentLogger, silentMetrics } from '#lib';
import {
  Cluster,
  Node,
  NodeDescription,
  Volume,
  VolumeBackup,
  VolumeBackupPolicy,
  VolumeSpec,
  nodeDisconnected,
} from '#proto';
import { requireCommandAuthor } from '#manager/access/confinement/index';
import { VolumeBackups, backupDueMs } from '#manager/volumes/volume-backups';
import { adoptCopy, giveUpData, restoredVolume } from '#manager/volumes/volume-changes';
import { makeTestStore } from '#test/_support/test-store';
import { VirtualClock } from '#test/_support/virtual-clock';

const hourMs = 3_600_000;
const backup = VolumeBackupPolicy.create({
  periodMs: hourMs,
  keep: 2,
  nodeId: 'n2',
  directory: '/b',
});
const spec = VolumeSpec.create({ name: 'db', backup });
const volume = Volume.create({ id: 'v1', nodeId: 'n1', spec });

const requests = { restic: fail, runCommand: fail };
function fail(): never {
  throw new Error('not needed for tar');
}

test('a volume without data or policy has no backups', (t) => {
  t.is(backupDueMs({ ...volume, nodeId: '' }), Infinity);
  t.is(backupDueMs({ ...volume, spec: VolumeSpec.create() }), Infinity);
  t.is(backupDueMs(volume), 0);
});

test('backups run immediately, on schedule, and earlier after a failure; a new leader continues', async (t) => {
  const clock = new VirtualClock();
  const { store } = makeTestStore({ clock });
  const made: number[] = [];
  let isBroken = false;
  let busyCount = 0;
  let awayCount = 0;
  const transfers = {
    backup(_: Volume, atMs: number): Promise<number> {
      if (busyCount-- > 0) return Promise.reject(new ClusterError('UNAVAILABLE', 'a task started'));
      if (awayCount-- > 0)
        return Promise.reject(
          new ClusterError('UNAVAILABLE', 'away', { details: nodeDisconnected }),
        );
      made.push(atMs);
      return isBroken ? Promise.reject(new Error('disk full')) : Promise.resolve(7);
    },
  };
  const lead = (): VolumeBackups => {
    const basics = { store, clock, log: silentLogger, metrics: silentMetrics };
    const loop = new VolumeBackups({
      ...basics,
      random: seededRandom(1),
      transfers,
      requests,
      requireCommandAuthor,
    });
    loop.start();
    return loop;
  };
  const last = (): VolumeBackup | undefined =>
    store.view((tx) => tx.get('volume', 'v1')?.lastBackup);
  await clock.resolve(
    store.update((tx) => {
      tx.create('cluster', Cluster.create({ id: 'c1' }));
      tx.create('volume', volume);
    }),
    1_000,
  );
  const first = lead();
  await clock.advance(1_000);
  t.is(made.length, 1);
  t.like(last(), { sizeBytes: 7, error: '' });
  await clock.resolve(first.stop(), 1_000);
  lead();
  await clock.advance(hourMs / 2);
  t.is(made.length, 1);
  isBroken = true;
  await clock.advance(hourMs / 2);
  t.is(made.length, 2);
  t.like(last(), { atMs: made[0], sizeBytes: 7, error: 'disk full' });
  isBroken = false;
  await clock.advance(300_000);
  t.is(made.length, 3);
  t.like(last(), { atMs: made[2], error: '' });
  busyCount = 2;
  await clock.advance(hourMs + 10_000);
  t.is(made.length, 4, 'a busy volume is tried again at once');
  t.like(last(), { atMs: made[3], error: '' });
  awayCount = 8;
  await clock.advance(hourMs + 30_000);
  t.is(made.length, 5, 'a node that is reconnecting is waited for');
  t.like(last(), { atMs: made[4], error: '' });
});

test('a volume records when its lost data was replaced', (t) => {
  const [own, other] = [Node.create({ id: 'n1' }), Node.create({ id: 'n2' })];
  t.is(giveUpData(volume, [], 5).replacedAtMs, 5);
  t.is(adoptCopy(volume, other.id, [], 5).replacedAtMs, 5);
  t.is(restoredVolume(volume, other, [], 5).replacedAtMs, 5);
  t.is(adoptCopy(volume, own.id, [], 5).replacedAtMs, 0);
  t.is(restoredVolume(volume, own, [], 5).replacedAtMs, 0);
});

for (const [storeVersion, keep] of [
  [5, 2 ** 31],
  [6, 2],
] as const)
  test(`an agent of version ${storeVersion} keeps ${keep} backups`, async (t) => {
    const clock = new VirtualClock();
    const { store } = makeTestStore({ clock });
    const asked: Volume[] = [];
    const transfers = { backup: (one: Volume) => Promise.resolve(asked.push(one)) };
    const description = NodeDescription.create({ storeVersion });
    const stored = store.update((tx) => {
      tx.create('cluster', Cluster.create({ id: 'c1' }));
      tx.create('node', Node.create({ id: 'n2', description }));
      tx.create('volume', { ...volume, replacedAtMs: 5 });
    });
    await clock.resolve(stored, 1_000);
    const basics = { store, clock, log: silentLogger, metrics: silentMetrics };
    new VolumeBackups({
      ...basics,
      random: seededRandom(1),
      transfers,
      requests,
      requireCommandAuthor,
    }).start();
    await clock.advance(1_000);
    t.like(asked[0], { replacedAtMs: 5, spec: { backup: { keep } } });
  });
