/** The alerts of volumes with a size, in virtual time. */
import test from 'ava';
import { NodeState, Volume, VolumeBackup, VolumeOperation, VolumeOperationKind } from '#proto';
import { VolumeStandby } from '#proto';
import type { Alert, HeldCopy, VolumeReport, VolumeStorage } from '#proto';
import { AlertWorld } from '#test/_support/alert-world';
import { aMirror, alone } from '#test/_support/mirror-objects';
import {
  aSizedVolume,
  aStandbyCopy,
  dataCopy,
  disk,
  gibibyte,
  reporting,
} from '#test/_support/sized-objects';

const hourMs = 3_600_000;

const report = (world: AlertWorld, copy: HeldCopy, more?: Partial<VolumeReport>): Promise<void> =>
  world.changeNode('n1', (node) => reporting(node, [copy], more));

const change = (world: AlertWorld, init: Partial<Volume>): Promise<unknown> =>
  world.write((tx) => tx.update('volume', { ...Volume.create(tx.get('volume', 'v')), ...init }));

/** By default, a copy on n2 that has just been updated. */
function setStandby(world: AlertWorld, init: Partial<VolumeStandby> = {}): Promise<unknown> {
  const copy = { nodeId: 'n2', targetId: 'n2', atMs: world.clock.now() };
  return change(world, { standby: VolumeStandby.create({ ...copy, ...init }) });
}

async function worldWith(storage: Partial<VolumeStorage> = {}): Promise<AlertWorld> {
  const world = await AlertWorld.make();
  await report(world, dataCopy(10));
  await world.write((tx) => tx.create('volume', aSizedVolume({}, storage)));
  return world;
}

const alertOf = async (world: AlertWorld, kind: string): Promise<Alert | undefined> =>
  (await world.alerts()).find((alert) => alert.kind === kind);

test('a volume that fills warns once, is critical when full, and is well only with room', async (t) => {
  const world = await worldWith();
  const fill = async (...percents: readonly number[]): Promise<void> => {
    for (const percent of percents) {
      await report(world, dataCopy(percent));
      await world.minutes(6);
    }
  };
  await fill(89);
  t.deepEqual(world.received(), []);
  await fill(91, 88, 91, 0, 88, 99, 96, 99);
  t.deepEqual(world.received(), ['firing volume-filling db', 'firing volume-full db']);
  t.regex((await alertOf(world, 'volume-full'))?.remedy ?? '', /volume update --size 15G db'/);
  await fill(92, 85);
  t.deepEqual(world.received().slice(2), ['resolved volume-full db', 'resolved volume-filling db']);
});

test('a volume that is full at once is one alert, which names no size that its node lacks', async (t) => {
  const world = await worldWith();
  await report(world, dataCopy(100), { freeBytes: gibibyte });
  await world.minutes(10);
  t.deepEqual(world.received(), ['firing volume-full db']);
  t.regex((await alertOf(world, 'volume-full'))?.remedy ?? '', /^(?!.*--size).*volume move db/);
});

test('a read-only volume stays an alert until it is mounted and writable', async (t) => {
  const world = await worldWith();
  for (const copy of [dataCopy(10, { isReadOnly: true }), dataCopy(0)]) {
    await report(world, copy);
    await world.minutes(3);
  }
  t.deepEqual(world.received(), ['firing volume-read-only db']);
  await report(world, dataCopy(10));
  await world.minutes(1);
  t.deepEqual(await world.open(), []);
});

test('an idle standby copy is not behind, and one without updates is, until it keeps up', async (t) => {
  const world = await worldWith({ standbyPeriodMs: 10_000 });
  await world.request('updateAlertRule', { name: 'standby-behind', afterMs: 5_000 });
  for (let turn = 0; turn < 5; turn++) {
    await setStandby(world, { isIdle: true });
    await world.clock.advance(75_000);
  }
  t.deepEqual(world.received(), []);
  await world.request('updateAlertRule', { name: 'standby-behind' });
  await world.minutes(4);
  for (let turn = 0; turn < 5; turn++) {
    await setStandby(world);
    await world.clock.advance(45_000);
  }
  t.deepEqual(world.received(), ['firing standby-behind db']);
  for (let turn = 0; turn < 8; turn++) {
    await setStandby(world);
    await world.clock.advance(10_000);
  }
  t.deepEqual(await world.open(), []);
});

test('a first copy and a long period get their time, but a failure does not', async (t) => {
  const world = await worldWith({ standbyPeriodMs: 6 * hourMs });
  await setStandby(world, { nodeId: '', atMs: 0, sinceMs: world.clock.now() });
  await world.minutes(60);
  t.deepEqual(await world.open(), []);
  await world.minutes(10);
  t.deepEqual(await world.open(), ['firing standby-behind db']);
  await setStandby(world);
  await world.minutes(7 * 60);
  t.deepEqual(await world.open(), []);
  await setStandby(world, { targetId: '', error: 'no node can take it: node n2 is drained' });
  await world.minutes(3);
  t.regex(world.messages().at(-1)?.alerts[0]?.cause ?? '', /copy on n2 is 2m old.*n2 is drained/);
  await change(world, { spec: aSizedVolume().spec });
  await world.minutes(1);
  t.is(world.messages().at(-1)?.alerts[0]?.resolution, 'its standby copy was turned off');
});

test('a lost node is one message, which offers the standby copy; a failover says what it lost', async (t) => {
  const world = await worldWith({ standbyPeriodMs: 10_000 });
  await world.changeNode('n2', (node) => reporting(node, [aStandbyCopy()]));
  await setStandby(world);
  await world.clock.advance(7_000);
  await world.setNodeState('n1', NodeState.DOWN);
  await world.minutes(10);
  t.deepEqual(world.received(), ['firing node-down n1']);
  t.regex((await alertOf(world, 'node-down'))?.remedy ?? '', /'tsctl volume adopt db'/);
  await world.request('adoptVolume', { ref: 'db' });
  await world.minutes(1);
  t.regex((await alertOf(world, 'volume-failover'))?.cause ?? '', /on n1 .* up to [78] seconds/);
  await world.minutes(24 * 60);
  t.deepEqual(world.received().slice(1), [
    'firing volume-failover db',
    'resolved volume-failover db',
  ]);
});

test('a size that cannot be applied is one alert through its retries, until it is withdrawn', async (t) => {
  const sizeBytes = 20 * gibibyte;
  const world = await worldWith({ sizeBytes });
  const operation = VolumeOperation.create({
    kind: VolumeOperationKind.GROW,
    disk: { ...disk, sizeBytes },
  });
  const failedOperation = { ...operation, error: 'no room', failedAtMs: world.clock.now() };
  for (const init of [{ failedOperation }, { operation }, { operation: undefined }]) {
    await change(world, init);
    await world.minutes(5);
  }
  t.deepEqual(world.received(), ['firing volume-change-failed db']);
  const { remedy = '' } = (await alertOf(world, 'volume-change-failed')) ?? {};
  t.regex(remedy, /--size 20G db'; to give up, .*--size 10G db'$/);
  await change(world, { spec: aSizedVolume().spec });
  await world.minutes(1);
  t.deepEqual(await world.open(), []);
});

test('a failed clone is not reported as missing data', async (t) => {
  const world = await worldWith();
  await world.changeNode('n1', (node) => reporting(node, []));
  const kind = VolumeOperationKind.CLONE;
  await change(world, { failedOperation: VolumeOperation.create({ kind, error: 'no room' }) });
  await world.minutes(10);
  t.deepEqual(world.received(), ['firing volume-change-failed db']);
});

test('scheduled snapshots that keep failing fire, and a single failure does not', async (t) => {
  const world = await worldWith({ snapshotPeriodMs: hourMs, snapshotKeep: 2 });
  for (const [error, minutes] of [
    ['busy', 1],
    ['', 10],
    ['busy', 6],
    ['', 1],
  ] as const) {
    await change(world, { lastSnapshot: VolumeBackup.create({ error }) });
    await world.minutes(minutes);
  }
  t.deepEqual(world.received(), ['firing snapshot-failed db', 'resolved snapshot-failed db']);
});

test('one copy is an alert from before the second is begun until it is current', async (t) => {
  const world = await worldWith({ copies: 2 });
  for (const mirror of [undefined, aMirror(alone), aMirror()]) {
    await change(world, { mirror });
    await world.minutes(4);
  }
  t.deepEqual(world.received(), ['firing volume-one-copy db', 'resolved volume-one-copy db']);
  const comparison = { startedAtMs: 0, atMs: 1, sinceMs: 1, differentBytes: 4_096 };
  await change(world, { mirror: aMirror({ comparison }) });
  await world.minutes(1);
  t.deepEqual(world.received().slice(2), ['firing volume-copies-differ db']);
});
