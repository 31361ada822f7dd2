/** What users see of volumes with two copies. The records and reports are made by hand. */
import test from 'ava';
import type { Clock } from '#lib';
import { ContainerSpec, ControlService, MirrorPhase, Mount, MountKind } from '#proto';
import { NodeState, TaskSpec, TaskState } from '#proto';
import type { Node, Volume } from '#proto';
import { udpExchange } from '#manager/monitoring/insight/diagnose/node-ports';
import { storeVersion } from '#manager/store/stored-versions';
import { hasFailoverRoom } from '#manager/volumes/failover-room';
import { chooseSecondary } from '#manager/volumes/mirror/choose-secondary';
import { aCall, makeTestControl } from '#test/_support/control';
import type { TestControl } from '#test/_support/control';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';
import { aMirrorCopy, aMirroredVolume, alone, unproven } from '#test/_support/mirror-objects';
import { aService } from '#test/_support/objects';
import { nodeOf, taskOf } from '#test/_support/placement';
import type { TaskShape } from '#test/_support/placement';
import { aSizedVolume, dataCopy, reporting } from '#test/_support/sized-objects';

const { READY, DOWN } = NodeState;
const canMirror = { canMirror: true };
const noModule = { unsupported: { drbd: 'no module' } };
const running = { nodeId: 'n1', state: TaskState.RUNNING };

/** It stands still, and never waits. */
const clock: Clock = {
  now: () => startMs,
  monotonic: () => 0,
  after: (_, fn) => {
    const timer = setImmediate(fn);
    return { cancel: () => clearImmediate(timer) };
  },
};

const pair = (first: NodeState, second: NodeState, isComplete = true): readonly Node[] => [
  reporting(nodeOf('n1', { state: first }), [dataCopy(50), aMirrorCopy()], canMirror),
  reporting(nodeOf('n2', { state: second }), [aMirrorCopy(isComplete)], canMirror),
];

/** With a service `pg`, whose task mounts the volume. */
async function worldOf(
  nodes: readonly Node[],
  volume: Volume,
  shape: TaskShape = {},
): Promise<TestControl> {
  const own = await makeTestControl({ clock });
  const mounts = [Mount.create({ kind: MountKind.CLUSTER, source: 'db', target: '/data' })];
  const task = TaskSpec.create({ containers: [ContainerSpec.create({ mounts })] });
  const service = aService('pg', 'pg', 1);
  await own.store.update((tx) => {
    for (const { description, ...node } of nodes)
      tx.create('node', { ...node, description: description && { ...description, storeVersion } });
    tx.create('volume', volume);
    tx.create('service', { ...service, spec: service.spec && { ...service.spec, task } });
    tx.create('task', { ...taskOf('pg1', { service: 'pg', ...shape }), spec: task });
  });
  return own;
}

/** The output of `tsctl`, with the real control API. */
async function say({ control }: TestControl, line: string): Promise<string> {
  const daemon = new FakeDaemon();
  const reading = [
    'explainPlacement',
    'getVolume',
    'listVolumes',
    'listNodes',
    'simulate',
  ] as const;
  for (const name of [...reading, 'getNode', 'removeNode', 'createVolume'] as const)
    daemon.on(ControlService[name] as never, (request) => control[name](request as never, aCall()));
  const { out, err } = await tsctl(daemon, line.split(' '));
  return out + err;
}

test('two copies are refused with the reason of a node, and a new volume waits for one with DRBD', async (t) => {
  const nodes = ['n1', 'n2'].map((id) => reporting(nodeOf(id), [], noModule));
  const own = await worldOf(nodes, aSizedVolume({ nodeId: '', disk: undefined }, { copies: 2 }));
  t.regex(
    await say(own, 'volume create --size 1G --copies 2 a'),
    /n1 cannot have a copy: no module; a standby/,
  );
  t.regex(await say(own, 'volume create --copies 2 a'), /need a volume with a size/);
  t.regex(await say(own, 'volume create --size 1G --copies 3 a'), /--copies/);
  t.regex(
    await say(own, 'why pg'),
    /lacked DRBD for the two copies[^]*n2 cannot have a copy: no module/,
  );
});

test('why offers a copy only when the cluster cannot go on by itself, and only a complete one', async (t) => {
  const meeting = { ...unproven, phase: MirrorPhase.MEETING };
  const cases = [
    [pair(DOWN, READY), {}, /^(?![^]*adopt)[^]*second copy on n2 has every write, and takes over/],
    [
      pair(DOWN, READY),
      { ...alone, singleSinceMs: startMs - 9_000 },
      /at least 9s \('tsctl volume adopt db n2'\)/,
    ],
    [pair(DOWN, READY, false), alone, /^(?![^]*adopt)[^]*restore a backup/],
    [pair(READY, DOWN), meeting, /waits for its other copy: .*start n2, or .*volume adopt db n1'/],
    [pair(READY, READY), { ...alone, unfitSinceMs: 1 }, /does not connect; check port 24793/],
  ] as const;
  for (const [nodes, mirror, pattern] of cases) {
    const own = await worldOf(nodes, aMirroredVolume(mirror));
    for (const line of ['why pg', 'why db']) t.regex(await say(own, line), pattern, line);
  }
});

test('lists show the second copy and its progress', async (t) => {
  const own = await worldOf(pair(READY, READY), aMirroredVolume({ ...alone, syncedPercent: 35 }));
  t.regex(await say(own, 'volume ls'), /SECOND COPY\n.* n2, catching up \(35%\)\n/);
  t.regex(
    await say(own, 'volume inspect --pretty db'),
    /^(?![^]*Old copies)[^]*Second copy: +n2, /,
  );
  t.regex(await say(own, 'node inspect --pretty n2'), /db: its second copy \(not current\)/);
});

test('a node is removed with a second copy only while the first is known to be current', async (t) => {
  const remove = async (nodes: readonly Node[], volume: Volume): Promise<string> =>
    await say(await worldOf(nodes, volume), 'node rm n2');
  t.regex(await remove(pair(READY, DOWN), aMirroredVolume(alone)), /^n2\n.*one of the two copies/);
  t.regex(await remove(pair(DOWN, DOWN), aMirroredVolume()), /may be the last copy of volume db/);
  t.regex(
    await remove(pair(READY, DOWN), aMirroredVolume({ primaryAttachment: '' })),
    /may be the last copy/,
  );
});

test('the loss of a host stops a task unless its second copy is current', async (t) => {
  const lose = async (volume: Volume): Promise<string> =>
    await say(await worldOf(pair(READY, READY), volume, running), 'simulate --lose-each');
  t.regex(await lose(aMirroredVolume()), /^n1 +1 +none\nn2 +0 +none$/m);
  t.regex(await lose(aMirroredVolume(alone)), /^n1 +0 +pg \(1\)$/m);
});

test('the second copy goes where the task fits, and says when it no longer does', async (t) => {
  const nodes = [...pair(READY, READY), reporting(nodeOf('n3'), [], canMirror)];
  const { store } = await worldOf(nodes, aMirroredVolume());
  await store.update((tx) =>
    tx.create('task', taskOf('big', { ...running, nodeId: 'n2', cpus: 3 })),
  );
  const tasks = [taskOf('db', { cpus: 2 })];
  const choose = (volume: Volume): unknown =>
    store.view((tx) =>
      chooseSecondary(volume, [volume], {
        ...{ nowMs: 0, nodes, tasks, pendingBytes: () => 0 },
        hasRoom: (node) => hasFailoverRoom(tx, node, volume, tasks, [volume]),
      }),
    );
  t.like(choose(aMirroredVolume({ ...alone, secondaryId: '' })), { nodeId: 'n3', error: '' });
  const error = "node n2 has no room for the reservations of the volume's tasks";
  t.like(choose(aMirroredVolume()), { nodeId: 'n2', isPresentFit: true, error });
});

test('doctor probes the port for volumes only between the nodes of two copies', (t) => {
  const nodes = ['n1', 'n2', 'n3']
    .map((id) => nodeOf(id))
    .map((node) => ({
      ...node,
      description: node.description && { ...node.description, dataPathAddress: '10.0.0.1' },
    }));
  const work = udpExchange(nodes, { dataPathPort: 1, hasEncrypted: false }, [aMirroredVolume()]);
  const probes = [...work].flatMap(([id, { sent }]) =>
    sent.filter(({ port }) => port === 24_793).map(({ nodeId }) => `${id}>${nodeId}`),
  );
  t.deepEqual(probes, ['n1>n2', 'n2>n1']);
});
