/** Volumes move with their tasks: never two writers, never lost data, whatever fails in between. */
import test from 'ava';
import { ClusterError, seededRandom } from '#lib';
import {
  Availability,
  NodePressure,
  NodeSpec,
  NodeState,
  PressureKind,
  TaskSpec,
  TaskState,
  TaskStatus,
  VolumeLossAction,
  VolumeSendMode,
} from '#proto';
import type { Volume } from '#proto';
import { adoptCopy, cancelMove } from '#manager/volumes/volume-changes';
import type { ProposalFate } from '#test/_support/faulty-replicator';
import { withConstraints } from '#test/_support/orchestration';
import { VolumeWorld } from '#test/_support/volume-world';

const drained = NodeSpec.create({ availability: Availability.DRAIN });
const active = NodeSpec.create();
const hourMs = 3_600_000;

async function writeFor(sim: VolumeWorld, seconds: number): Promise<void> {
  for (let at = 0; at < seconds * 10; at++) {
    await sim.world.clock.advance(100);
    sim.write();
  }
}

test('a drain moves the volume, and the earlier copy is deleted after a day', async (t) => {
  const sim = new VolumeWorld(1);
  await sim.start(3);
  await writeFor(sim, 1);
  const before = sim.nodeId;
  await sim.world.changeNode(before, (node) => ({ ...node, spec: drained }));
  await writeFor(sim, 20);
  t.not(sim.nodeId, before);
  t.is(sim.nodeId, sim.volume?.nodeId ?? '');
  await sim.world.clock.advance(23 * hourMs);
  t.is(sim.hosts.get(before)?.copies().length, 1);
  await sim.world.clock.advance(hourMs + 10_000);
  t.deepEqual(sim.volume?.oldCopies, []);
  t.is(sim.hosts.get(before)?.read(sim.volume?.id ?? ''), undefined);
  t.true(sim.written > 100);
  t.deepEqual(sim.faults, []);
});

for (const how of ['scaled to 0', 'removed'])
  test(`a drain moves the volume of a service that was ${how}`, async (t) => {
    const sim = new VolumeWorld(5);
    await sim.start(3);
    await writeFor(sim, 1);
    const before = sim.nodeId;
    const [excluded, allowed = ''] = [...sim.hosts.keys()].filter((id) => id !== before);
    await sim.world.changeService('db', (service) => ({
      ...service,
      isRemoving: how === 'removed',
      spec: service.spec && {
        ...service.spec,
        mode: { kind: 'replicated', replicated: { replicas: 0 } },
        task: TaskSpec.create({ ...service.spec.task, ...withConstraints(`node.id!=${excluded}`) }),
      },
    }));
    await sim.world.clock.advance(5_000);
    await sim.world.changeNode(before, (node) => ({ ...node, spec: drained }));
    await sim.world.clock.advance(10_000);
    const { id = '', nodeId = '' } = sim.volume ?? {};
    t.true((how === 'removed' ? [allowed, excluded] : [allowed]).includes(nodeId));
    t.is(sim.hosts.get(nodeId)?.read(id), String(sim.written));
  });

test('a copy that fails while nothing can be written is tried again', async (t) => {
  let fate: ProposalFate = 'commit';
  const sim = new VolumeWorld(4, () => fate);
  await sim.start(3);
  const before = sim.nodeId;
  sim.hazard = 1;
  await sim.world.changeNode(before, (node) => ({ ...node, spec: drained }));
  await sim.world.clock.until(() => sim.copies > 0, 10_000, 'the first copy');
  fate = 'lose';
  const { copies } = sim;
  await sim.world.clock.until(() => sim.copies > copies + 1, 60_000, 'another copy');
  fate = 'commit';
  sim.hazard = 0;
  await writeFor(sim, 30);
  t.not(sim.nodeId, before);
  t.deepEqual(sim.faults, []);
});

test('a task on a lost node runs on when the node returns', async (t) => {
  const sim = new VolumeWorld(2);
  await sim.start(3);
  await writeFor(sim, 1);
  const before = sim.nodeId;
  const ids = sim.world.tasks('db').map(({ id }) => id);
  await sim.world.setNodeState(before, NodeState.DOWN);
  await sim.world.clock.advance(300_000);
  t.is(sim.world.tasks('db').filter(({ nodeId }) => nodeId === '').length, 1);
  await sim.world.setNodeState(before, NodeState.READY);
  await writeFor(sim, 5);
  t.deepEqual(
    sim.world.tasks('db').map(({ id }) => id),
    ids,
  );
  t.is(sim.world.running('db').length, 1);
  t.deepEqual(sim.faults, []);
  t.is(sim.nodeId, before);
});

test('with --on-volume-loss empty the task starts elsewhere after a minute', async (t) => {
  const sim = new VolumeWorld(3);
  await sim.start(3, { volumeLoss: VolumeLossAction.EMPTY });
  await writeFor(sim, 1);
  const before = sim.nodeId;
  await sim.world.loseNode(before);
  await sim.world.clock.advance(50_000);
  t.like(sim.world.running('db'), [{ nodeId: before, isLost: true }]);
  await sim.world.clock.advance(11_000);
  t.like(sim.world.running('db'), [{ nodeId: sim.nodeId, isLost: false }]);
  t.not(sim.nodeId, before);
  t.is(sim.hosts.get(sim.nodeId)?.read(sim.volume?.id ?? ''), '');
  t.like(sim.volume?.oldCopies[0], { nodeId: before, isKept: true });
});

test('a lost task does not run on once its volume was restored on another node', async (t) => {
  const sim = new VolumeWorld(4);
  await sim.start(3);
  const before = sim.nodeId;
  const nodeId = before === 'n1' ? 'n2' : 'n1';
  await sim.world.loseNode(before);
  await sim.world.clock.advance(5_000);
  await sim.world.resign();
  await sim.world.write((tx) => {
    for (const volume of tx.list('volume')) tx.update('volume', { ...volume, nodeId });
  });
  await sim.world.setNodeState(before, NodeState.READY);
  sim.world.lead();
  await sim.world.clock.advance(1_000);
  const old = sim.world.tasks('db').find((task) => task.nodeId === before);
  t.is(old?.stopReason, 'the data of its volume was replaced');
});

const drain = (sim: VolumeWorld, id: string): Promise<void> =>
  sim.world.changeNode(id, (node) => ({ ...node, spec: drained }));

async function changeVolume(sim: VolumeWorld, change: (volume: Volume) => Volume): Promise<void> {
  await sim.world.write((tx) => {
    const volume = tx.byName('volume', 'data');
    if (volume !== undefined) tx.update('volume', change(volume));
  });
}

/** A world whose task has written for a second. `first`: its node. */
async function written(nodeCount: number, spec = {}, volumes = ['data']) {
  const sim = new VolumeWorld(7);
  await sim.start(nodeCount, spec, volumes);
  await writeFor(sim, 1);
  return { sim, first: sim.nodeId, id: sim.volume?.id ?? '' };
}

/** As `written`, and the volume has moved to the other of two nodes. */
async function moved() {
  const { sim, first, id } = await written(2);
  await drain(sim, first);
  await writeFor(sim, 10);
  await sim.world.changeNode(first, (node) => ({ ...node, spec: active }));
  return { sim, first, id, second: sim.nodeId };
}

const full = new ClusterError('DISK_FULL', 'no space left');
const isFinal = ({ mode }: { readonly mode: VolumeSendMode }): boolean =>
  mode === VolumeSendMode.FINAL;

const shortOfDisk = (sim: VolumeWorld, id: string): Promise<void> =>
  sim.world.changeNode(id, (node) => ({
    ...node,
    description: node.description && {
      ...node.description,
      pressures: [NodePressure.create({ kind: PressureKind.DISK })],
    },
  }));

test('the earlier copy is deleted when its disk is short, but not while it may be the last one', async (t) => {
  const { sim, first, second, id } = await moved();
  const putBack = sim.hosts.get(second)?.hide(id);
  await sim.world.clock.advance(100);
  await shortOfDisk(sim, first);
  await sim.world.clock.advance(30_000);
  await sim.world.loseNode(second);
  putBack?.();
  await sim.world.clock.advance(30_000);
  t.is(sim.hosts.get(first)?.copies().length, 1);
  await sim.world.setNodeState(second, NodeState.READY);
  await sim.world.clock.advance(10_000);
  t.deepEqual(sim.hosts.get(first)?.copies(), []);
});

test('a move back replaces the earlier copy', async (t) => {
  const { sim, first, second } = await moved();
  await drain(sim, second);
  await writeFor(sim, 10);
  t.is(sim.nodeId, first);
  t.deepEqual(sim.hosts.get(first)?.copies(), [String(sim.written)]);
  t.deepEqual(sim.faults, []);
});

test('the earlier copy can be adopted when the new node is lost', async (t) => {
  const { sim, first, second } = await moved();
  await sim.world.loseNode(second);
  const nodes = sim.world.store.view((tx) => [...tx.list('node')]);
  await changeVolume(sim, (volume) => adoptCopy(volume, first, nodes, 1));
  await sim.world.clock.advance(10_000);
  t.is(sim.nodeId, first);
  t.true(Number(sim.hosts.get(first)?.copies()[0]) >= 10);
  t.like(sim.volume?.oldCopies, [{ nodeId: second, isKept: true }]);
  t.deepEqual(sim.faults, []);
});

for (const outcome of ['completes', 'fails'])
  test(`lost data that was kept survives a later move to its node that ${outcome}`, async (t) => {
    const { sim, first } = await written(2, { volumeLoss: VolumeLossAction.EMPTY });
    const lost = String(sim.written);
    await sim.world.loseNode(first);
    await sim.world.clock.advance(70_000);
    sim.world.silent.clear();
    await sim.world.setNodeState(first, NodeState.READY);
    sim.world.nudge();
    if (outcome === 'fails') sim.obstacle = () => full;
    await drain(sim, sim.nodeId);
    await sim.world.clock.advance(30_000);
    t.is(sim.nodeId === first, outcome === 'completes');
    t.true(sim.hosts.get(first)?.copies().includes(lost));
    t.true(sim.volume?.oldCopies.some(({ nodeId, isKept }) => nodeId === first && isKept));
    await sim.world.changeService('db', (service) => ({ ...service, isRemoving: true }));
    await sim.world.clock.advance(5_000);
    await changeVolume(sim, (volume) => ({ ...volume, isRemoving: true }));
    await sim.world.clock.advance(20_000);
    t.deepEqual(
      [...sim.hosts.values()].flatMap((host) => host.copies()),
      [],
    );
  });

for (const error of [full, new ClusterError('UNAVAILABLE', 'the connection was lost')])
  test(`after a last pass with ${error.code} the task runs on the drained source, and is stopped three times at most`, async (t) => {
    const { sim, first } = await written(2);
    const stopped = new Set<number>();
    sim.obstacle = (transfer) => {
      if (!isFinal(transfer)) return undefined;
      stopped.add(transfer.epoch);
      return error;
    };
    await drain(sim, first);
    await writeFor(sim, 10);
    await sim.changeLeader();
    await writeFor(sim, 25);
    t.is(sim.nodeId, first);
    t.like(sim.volume?.failedMoves, [{ error: error.message, stopCount: 1 }]);
    await sim.world.clock.advance(hourMs / 2);
    await writeFor(sim, 1);
    t.is(stopped.size, 3);
    t.is(sim.nodeId, first);
    t.deepEqual(
      [...sim.hosts.values()].flatMap((host) => host.copies()),
      [String(sim.written)],
    );
    t.deepEqual(sim.faults, []);
  });

test('a drain whose target is full goes on to another node, with all volumes of the task', async (t) => {
  const { sim, first, id } = await written(3, {}, ['data', 'logs']);
  let fullNodeId = '';
  sim.obstacle = (transfer) => {
    fullNodeId ||= transfer.toNodeId;
    const isFull = transfer.toNodeId === fullNodeId && transfer.volumeId === id;
    return isFull && isFinal(transfer) ? full : undefined;
  };
  await drain(sim, first);
  await writeFor(sim, 60);
  t.false([first, fullNodeId, ''].includes(sim.nodeId));
  t.deepEqual(sim.faults, []);
});

test('a task runs on the source again when the target is lost during the last pass', async (t) => {
  const { sim, first } = await written(2);
  sim.obstacle = (transfer) =>
    isFinal(transfer) ? new ClusterError('UNAVAILABLE', 'cut') : undefined;
  await drain(sim, first);
  await sim.world.clock.until(() => (sim.volume?.move?.error ?? '') !== '', 10_000, 'an error');
  await sim.world.loseNode(sim.volume?.move?.nodeId ?? '');
  await writeFor(sim, 2);
  t.is(sim.nodeId, first);
  t.deepEqual(sim.faults, []);
});

test('a cancelled move is not started again until the next drain', async (t) => {
  const { sim, first } = await written(3);
  await drain(sim, first);
  await sim.world.clock.until(() => sim.nodeId === '', 10_000, 'the task is stopped');
  await changeVolume(sim, (volume) => cancelMove(volume, sim.world.clock.now()));
  await sim.world.clock.advance(900_000);
  t.is(sim.nodeId, first);
  await sim.world.changeNode(first, (node) => ({ ...node, spec: active }));
  await writeFor(sim, 1);
  await drain(sim, first);
  await writeFor(sim, 10);
  t.false([first, ''].includes(sim.nodeId));
  t.deepEqual(sim.faults, []);
});

for (const [hostname, isFound] of [
  ['the same', true],
  ['another', false],
] as const)
  test(`the data of a node that is down is ${isFound ? '' : 'not '}taken from a new node with ${hostname} host name`, async (t) => {
    const { sim, first } = await written(2);
    const other = first === 'n1' ? 'n2' : 'n1';
    const disk = sim.hosts.get(first);
    await sim.world.loseNode(first);
    if (isFound)
      await sim.world.changeNode(other, (node) => ({
        ...node,
        description: node.description && { ...node.description, hostname: first },
      }));
    if (disk !== undefined) await sim.attach(other, disk);
    await sim.world.clock.advance(10_000);
    t.is(sim.volume?.nodeId, isFound ? other : first);
    await sim.world.write((tx) => tx.remove('node', first));
    await sim.world.clock.advance(10_000);
    t.is(sim.nodeId, other);
    t.deepEqual(disk?.copies(), [String(sim.written)]);
    t.deepEqual(sim.faults, []);
  });

/** The record is as before the move, and as a cluster restore leaves it. `away`: has not reported. */
async function restored(away: 'first' | 'second') {
  const { sim, first } = await written(2);
  const backup = sim.volume;
  await drain(sim, first);
  await writeFor(sim, 10);
  const second = sim.nodeId;
  const awayId = { first, second }[away];
  await sim.world.changeNode(first, (node) => ({ ...node, spec: active }));
  await sim.world.changeNode(awayId, (node) => ({
    ...node,
    description: node.description && { ...node.description, volumeReport: undefined },
  }));
  const search = { startedAtMs: sim.world.clock.now(), formerManagers: ['gone'] };
  await changeVolume(sim, ({ meta }) => ({ ...(backup as Volume), meta, search }));
  await sim.world.clock.advance(600_000);
  return { sim, first, second, awayId };
}

for (const away of ['first', 'second'] as const)
  test(`after a cluster restore the newest copy is adopted once the ${away} node has reported`, async (t) => {
    const { sim, first, second, awayId } = await restored(away);
    t.is(sim.nodeId, '');
    const disk = sim.hosts.get(awayId);
    if (disk !== undefined) await sim.attach(awayId, disk);
    await writeFor(sim, 5);
    t.is(sim.nodeId, second);
    t.like(sim.volume?.oldCopies, [{ nodeId: first, isKept: true }]);
    t.deepEqual(sim.faults, []);
  });

test('after a cluster restore a copy that was handed over is not used, even if no other is left', async (t) => {
  const { sim, awayId } = await restored('second');
  await sim.world.write((tx) => tx.remove('node', awayId));
  await sim.world.clock.advance(600_000);
  t.is(sim.nodeId, '');
});

test('a state that has lost a move follows the data, instead of falling back to the source', async (t) => {
  const { sim, first } = await written(2);
  await drain(sim, first);
  await sim.world.clock.until(() => sim.nodeId === '', 10_000, 'the task is stopped');
  const behind = sim.volume as Volume;
  await writeFor(sim, 10);
  const second = sim.nodeId;
  await changeVolume(sim, ({ meta }) => ({ ...behind, meta }));
  await writeFor(sim, 40);
  t.is(sim.nodeId, second);
  t.deepEqual(sim.faults, []);
});

test('a new volume is created by a later task if the first one failed before it opened it', async (t) => {
  const sim = new VolumeWorld(8);
  const { store, agents } = sim.world;
  agents.prepareMs = 1_000;
  const rejected: string[] = [];
  store.watch(({ events }) => {
    for (const event of events) {
      if (event.table !== 'task' || event.object.nodeId === '' || rejected.length > 0) continue;
      rejected.push(event.object.id);
      const status = TaskStatus.create({ state: TaskState.REJECTED });
      void store.update((tx) => tx.update('task', { ...event.object, status }));
    }
  });
  await sim.start(2);
  await writeFor(sim, 1);
  t.like(
    sim.world.tasks('db').filter(({ id }) => rejected.includes(id)),
    [{ status: { state: TaskState.REJECTED } }],
  );
  t.like(sim.volume, { isFresh: false });
  t.deepEqual(sim.faults, []);
});

test('with --on-volume-loss empty a missing folder is given up after a minute', async (t) => {
  const { sim, first, id } = await written(2, { volumeLoss: VolumeLossAction.EMPTY });
  const { epoch = 0 } = sim.volume ?? {};
  sim.world.agents.prepareMs = 100_000;
  sim.hosts.get(first)?.hide(id);
  await sim.world.endTask(sim.world.running('db')[0]?.id ?? '', TaskState.FAILED);
  await sim.world.clock.advance(55_000);
  t.is(sim.volume?.epoch, epoch);
  sim.world.agents.prepareMs = 5;
  await sim.world.clock.advance(20_000);
  t.is(sim.hosts.get(sim.nodeId)?.read(id), '');
  t.deepEqual(sim.faults, []);
});

for (let seed = 1; seed <= 40; seed++)
  test(`drains, lost nodes, failed copies and new leaders lose no data, seed ${seed}`, async (t) => {
    const random = seededRandom(seed);
    const sim = new VolumeWorld(seed);
    await sim.start(4);
    sim.hazard = 0.15;
    for (let round = 0; round < 12; round++) {
      const id = `n${1 + random.below(4)}`;
      const what = random.below(5);
      if (what <= 1) await sim.world.changeNode(id, (node) => ({ ...node, spec: drained }));
      else if (what === 2) await sim.changeLeader();
      else if (id !== sim.nodeId) {
        await sim.world.setNodeState(id, NodeState.DOWN);
        await writeFor(sim, random.below(4));
        await sim.world.setNodeState(id, NodeState.READY);
      }
      await writeFor(sim, random.below(4));
      await sim.world.changeNode(`n${1 + random.below(4)}`, (node) => ({ ...node, spec: active }));
    }
    for (const id of sim.hosts.keys())
      await sim.world.changeNode(id, (node) => ({ ...node, spec: active }));
    sim.hazard = 0;
    await sim.world.untilRunning('db', 1, 120_000).catch(() => t.log(sim.describe()));
    t.is(sim.world.running('db').length, 1);
    await writeFor(sim, 1);
    t.deepEqual(sim.faults, []);
    t.true(sim.written > 0);
  });
