/** Volumes move with their tasks: never two writers, never lost data, whatever fails in between. */
import test from 'ava';
import { seededRandom } from '#lib';
import { Availability, NodeSpec, NodeState, TaskSpec, VolumeLossAction } from '#proto';
import type { ProposalFate } from '#test/_support/faulty-replicator';
import { withConstraints } from '#test/_support/orchestration';
import { VolumeWorld } from '#test/_support/volume-world';

const drained = NodeSpec.create({ availability: Availability.DRAIN });
const active = NodeSpec.create();

async function writeFor(sim: VolumeWorld, seconds: number): Promise<void> {
  for (let at = 0; at < seconds * 10; at++) {
    await sim.world.clock.advance(100);
    sim.write();
  }
}

test('a drain moves the volume, and the earlier copy is deleted', async (t) => {
  const sim = new VolumeWorld(1);
  await sim.start(3);
  await writeFor(sim, 1);
  const before = sim.nodeId;
  await sim.world.changeNode(before, (node) => ({ ...node, spec: drained }));
  await writeFor(sim, 20);
  t.not(sim.nodeId, before);
  t.is(sim.nodeId, sim.volume?.nodeId ?? '');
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
  t.is(old?.stopReason, 'its volume was replaced by one on another node');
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
