/** Standby copies and clones when nodes are lost. The world `volumes` has the rules for their data. */
import test from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { NodeState, VolumeLossAction, VolumeSpec, VolumeStorage, snapshotId } from '#proto';
import { ContainerSpec, Mount, MountKind, Task, TaskSpec, TaskState } from '#proto';
import { TaskStatus, UpdateConfig } from '#proto';
import type { Volume } from '#proto';
import { lateAtMs } from '#manager/leader/orchestrator/update-slot';
import { applyWrite } from '#manager/leader/scheduling/scheduling-writes';
import { StandbyLoop } from '#manager/volumes/standby-loop';
import { beginClone } from '#manager/volumes/snapshot-requests';
import { createVolume } from '#manager/volumes/write-volume';
import type { WriteTransaction } from '#manager/store/types';
import { VolumeWorld } from '#test/_support/volume-world';

const storage = VolumeStorage.create({ sizeBytes: 2 ** 30, standbyPeriodMs: 10_000 });

/** A task has these volumes, whose ids are their names, and their standby copies are complete. */
async function withStandby(names: string[]) {
  const sim = new VolumeWorld(1);
  const { store, clock } = sim.world;
  const change = (work: (tx: WriteTransaction) => void): Promise<unknown> =>
    clock.resolve(store.update(work), 10_000);
  const volumeOf = (id: string): Volume => store.view((tx) => tx.get('volume', id)) as Volume;
  await change((tx) => {
    for (const name of names) createVolume(tx, name, VolumeSpec.create({ name, storage }));
  });
  await sim.start(3, { volumeLoss: VolumeLossAction.STANDBY }, names);
  const basics = { store, clock, log: silentLogger, metrics: silentMetrics };
  const startLoop = (): StandbyLoop => {
    const loop = new StandbyLoop({ ...basics, random: seededRandom(1), transfers: sim });
    loop.start();
    return loop;
  };
  const loop = startLoop();
  await clock.until(() => names.every((id) => volumeOf(id).standby?.nodeId), 60_000, 'the copies');
  const clone = (id: string, nodeId: string): Promise<unknown> =>
    change((tx) => {
      const spec = VolumeSpec.create({ name: id, storage: { ...storage, standbyPeriodMs: 0 } });
      const request = { id, spec, source: volumeOf('data'), snapshot: '' };
      beginClone(
        tx,
        { ...request, node: tx.get('node', nodeId) },
        { id, startedAtMs: clock.now() },
      );
    });
  return { sim, store, clock, change, volumeOf, loop, startLoop, clone };
}

test('the volumes of a task fail over in one commit', async (t) => {
  const { sim, store, clock } = await withStandby(['data', 'wal']);
  const counts: number[] = [];
  store.watch(({ events }) => {
    const { length } = events.filter((one) => one.table === 'volume' && one.object.failover);
    if (length > 0) counts.push(length);
  });
  await sim.world.setNodeState(sim.nodeId, NodeState.DOWN);
  await clock.advance(90_000);
  t.is(counts[0], 2);
});

test('slow clones do not hold up a failover', async (t) => {
  const { sim, clock, volumeOf, clone } = await withStandby(['data']);
  const standbyId = volumeOf('data').standby?.nodeId ?? '';
  sim.copy = () => new Promise(() => undefined);
  for (let at = 0; at < 8; at++) await clone(`clone${at}`, standbyId);
  await clock.advance(5_000);
  await sim.world.setNodeState(sim.nodeId, NodeState.DOWN);
  await clock.advance(90_000);
  t.is(sim.nodeId, standbyId);
});

test('a clone fails when its node is removed, and its snapshot is deleted', async (t) => {
  const { sim, clock, change, volumeOf, clone } = await withStandby(['data']);
  const { nodeId, standby } = volumeOf('data');
  const third = [...sim.hosts.keys()].find((id) => id !== nodeId && id !== standby?.nodeId) ?? '';
  const hasSnapshot = (): boolean =>
    Object.keys(sim.hosts.get(nodeId)?.snapshots('data') ?? {}).some((id) => id.endsWith('.twin'));
  await clone('twin', third);
  await clock.until(hasSnapshot, 10_000, 'the snapshot');
  await change((tx) => tx.remove('node', third));
  await clock.advance(30_000);
  t.regex(volumeOf('twin').failedOperation?.error ?? '', /node was removed/);
  t.false(hasSnapshot());
});

test("a standby copy is updated although the last leader's clock was ahead", async (t) => {
  const { sim, clock, change, volumeOf, loop, startLoop } = await withStandby(['data']);
  await clock.resolve(loop.stop(), 10_000);
  const volume = volumeOf('data');
  const standby = volume.standby && { ...volume.standby, atMs: clock.now() + 3_600_000 };
  await change((tx) => tx.update('volume', { ...volume, standby }));
  sim.write();
  startLoop();
  await clock.advance(30_000);
  const copy = sim.hosts.get(standby?.nodeId ?? '')?.sized.standbys.get('data');
  t.is(copy?.snapshots[copy.head], '1');
  t.true((volumeOf('data').standby?.atMs ?? Infinity) <= clock.now());
});

/** The node of the volumes is lost when the copy of `data` has a later state in place of the recorded one. */
async function withoutRecorded(names: string[]) {
  const world = await withStandby(names);
  const { sim, clock, volumeOf, loop } = world;
  await clock.resolve(loop.stop(), 10_000);
  const standbyId = volumeOf('data').standby?.nodeId ?? '';
  const standbys = sim.hosts.get(standbyId)?.sized.standbys;
  const copy = standbys?.get('data');
  const head = snapshotId(clock.now() + 1, 'copy', standbyId);
  if (copy !== undefined) standbys?.set('data', { ...copy, head, snapshots: { [head]: 'later' } });
  await sim.world.setNodeState(sim.nodeId, NodeState.DOWN);
  await clock.advance(90_000);
  return { ...world, data: () => sim.hosts.get(standbyId)?.read('data') };
}

test('volumes from different moments do not fail over by themselves', async (t) => {
  const { volumeOf, data } = await withoutRecorded(['data', 'wal']);
  t.regex(volumeOf('data').failedOperation?.error ?? '', /same moment .*volume adopt data n\d/);
  t.not(data(), 'later');
});

test("a task's only volume fails over to a later state than the recorded one", async (t) => {
  t.is((await withoutRecorded(['data'])).data(), 'later');
});

test('an update waits for an operation on a volume, however the reason is worded', async (t) => {
  const { sim, clock, change, clone } = await withStandby(['data']);
  sim.copy = () => new Promise(() => undefined);
  await clone('twin', sim.nodeId);
  const mounts = [Mount.create({ kind: MountKind.CLUSTER, source: 'twin', target: '/d' })];
  const spec = TaskSpec.create({ containers: [ContainerSpec.create({ mounts })] });
  const status = TaskStatus.create({ state: TaskState.PENDING });
  const context = { nowMs: clock.now(), decidedOn: () => undefined, random: seededRandom(1) };
  const waitMs = async (id: string, init: Partial<Task>, explanation: string): Promise<number> => {
    let task = Task.create({ id, status, desiredState: TaskState.RUNNING, ...init });
    await change((tx) => {
      tx.create('task', task);
      applyWrite(tx, { kind: 'explain', taskId: id, explanation, isUnnominated: false }, context);
      task = tx.get('task', id) ?? task;
      tx.remove('task', id);
    });
    const sinceMs = clock.now() + 1;
    return lateAtMs(task, UpdateConfig.create(), sinceMs, []) - sinceMs;
  };
  t.is(await waitMs('t1', { spec }, 'no suitable node'), 3_600_000);
  t.is(await waitMs('t2', {}, 'no node has the label "is being cloned"'), 120_000);
});
