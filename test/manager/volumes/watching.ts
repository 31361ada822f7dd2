/** What `why`, `node inspect`, `node rm` and the metrics say about volumes with a size. */
import test from 'ava';
import { prometheusMetrics } from '#lib/metrics-io';
import { ContainerSpec, ControlService, Mount, MountKind, NodeState, TaskSpec } from '#proto';
import { TaskState, VolumeLossAction, VolumeOperation, VolumeOperationKind } from '#proto';
import { VolumeStandby } from '#proto';
import type { Node, Volume } from '#proto';
import { observeVolumes } from '#manager/volumes/index';
import { nodeDataOf } from '#manager/volumes/node-data';
import { aCall, makeTestControl } from '#test/_support/control';
import type { TestControl } from '#test/_support/control';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';
import { aService } from '#test/_support/objects';
import { nodeOf, taskOf } from '#test/_support/placement';
import type { TaskShape } from '#test/_support/placement';
import {
  aSizedVolume,
  aStandbyCopy,
  dataCopy,
  gibibyte,
  reporting,
} from '#test/_support/sized-objects';
import type { Clock } from '#lib';

/** It stands still, and never waits. */
const clock: Clock = {
  now: () => startMs,
  monotonic: () => 0,
  after: (_, fn) => {
    const timer = setImmediate(fn);
    return { cancel: () => clearImmediate(timer) };
  },
};

/** With a service `pg`, whose task mounts the volume. */
async function worldOf(
  nodes: readonly Node[],
  volume: Volume,
  shape: TaskShape = {},
  volumeLoss: VolumeLossAction = VolumeLossAction.WAIT,
): Promise<TestControl> {
  const own = await makeTestControl({ clock });
  const mounts = [Mount.create({ kind: MountKind.CLUSTER, source: 'db', target: '/data' })];
  const spec = TaskSpec.create({ containers: [ContainerSpec.create({ mounts })] });
  const service = aService('pg', 'pg', 1);
  await own.store.update((tx) => {
    for (const node of nodes) tx.create('node', node);
    tx.create('volume', volume);
    tx.create('service', { ...service, spec: service.spec && { ...service.spec, volumeLoss } });
    tx.create('task', { ...taskOf('pg1', { service: 'pg', ...shape }), spec });
  });
  return own;
}

/** The output of `tsctl`, with the real control API. */
async function say({ control }: TestControl, line: string): Promise<string> {
  const daemon = new FakeDaemon();
  const methods = [
    'explainPlacement',
    'getVolume',
    'listVolumes',
    'getNode',
    'listNodes',
    'removeNode',
  ] as const;
  for (const name of methods)
    daemon.on(ControlService[name] as never, (request) => control[name](request as never, aCall()));
  const { out, err } = await tsctl(daemon, line.split(' '));
  return out + err;
}

const standby = VolumeStandby.create({ nodeId: 'n2', targetId: 'n2', atMs: startMs - 8_000 });
const covered = aSizedVolume({ standby }, { standbyPeriodMs: 10_000 });

function pair(first: NodeState, second: NodeState = NodeState.READY): readonly Node[] {
  const home = reporting(nodeOf('n1', { state: first }), [dataCopy(50)]);
  return [
    { ...home, status: home.status && { ...home.status, changedAtMs: startMs } },
    reporting(nodeOf('n2', { state: second }), [aStandbyCopy()]),
  ];
}

test('why names the tools and the space that nodes lack for a volume', async (t) => {
  const unsupported = { btrfs: "run 'apt install btrfs-progs' there" };
  const nodes = [
    reporting(nodeOf('n1'), [], { filesystems: ['ext4'], unsupported }),
    reporting(nodeOf('n2'), [], { freeBytes: 3 * gibibyte }),
  ];
  const own = await worldOf(nodes, aSizedVolume({ nodeId: '', disk: undefined }));
  const out = await say(own, 'why pg');
  t.regex(out, /^node n1 cannot have volumes with a size: run 'apt install btrfs-progs' there$/m);
  t.regex(out, /^volume db needs 10GiB, and n2 can spare 3GiB: .*update --size SIZE db'$/m);
  t.regex(
    await say(own, 'node inspect --pretty n1'),
    /^Sized volumes: +ext4; room for 100GiB; run 'apt/m,
  );
});

test('why offers the standby copy of a lost node, and says when it is used by itself', async (t) => {
  const offer =
    /standby copy on n2, which lacks the writes of up to 8s \('tsctl volume adopt db'\)/;
  const waiting = await worldOf(pair(NodeState.DOWN), covered);
  for (const line of ['why pg', 'why db']) t.regex(await say(waiting, line), offer);
  t.regex(await say(waiting, 'why pg'), /with 'tsctl service update --on-volume-loss standby pg'/);
  const failingOver = await worldOf(pair(NodeState.DOWN), covered, {}, VolumeLossAction.STANDBY);
  t.regex(await say(failingOver, 'why pg'), /; the standby copy is used by itself once .* 1m$/m);
});

test('why offers no older copy on the node with the standby copy, since that one is adopted', async (t) => {
  const both = reporting(nodeOf('n2'), [aStandbyCopy(), dataCopy(50)]);
  const out = await say(await worldOf(pair(NodeState.DOWN).with(1, both), covered), 'why pg');
  t.regex(out, /standby copy on n2/);
  t.notRegex(out, /may be older/);
});

test('why tells of an operation that a task waits for, and of its failures', async (t) => {
  const kind = VolumeOperationKind.CLONE;
  const operation = VolumeOperation.create({ kind, isStopping: true, error: 'the source is away' });
  const nodes = [reporting(nodeOf('n1'), [])];
  const out = await say(await worldOf(nodes, aSizedVolume({ operation })), 'why pg');
  t.regex(out, /^volume db is being cloned; its tasks start afterwards$/m);
  t.regex(out, /^volume db: cloning keeps failing: the source is away/m);
  const failed = await worldOf(nodes, aSizedVolume({ failedOperation: operation }));
  for (const line of ['why pg', 'why db']) {
    t.regex(await say(failed, line), /cloning has failed: .*'tsctl volume rm db'/);
    t.notRegex(await say(failed, line), /mount its disk/);
  }
});

test('why tells of a full volume although its task runs', async (t) => {
  const shape = { nodeId: 'n1', state: TaskState.RUNNING };
  const own = await worldOf([reporting(nodeOf('n1'), [dataCopy(99)])], aSizedVolume(), shape);
  for (const line of ['why pg', 'why pg.1', 'why db', 'why --volume db --format json'])
    t.regex(await say(own, line), /olume db is full: it uses 9.9GiB of 10GiB \(99%\)/, line);
  const well = await worldOf(pair(NodeState.READY), covered, shape);
  t.is(
    await say(well, 'why db'),
    'volume db: on n1; 5GiB of 10GiB (50%); standby copy: n2, 8s old\nno problems\n',
  );
  t.regex(await say(well, 'why nothing'), /service.* not found|no .*service/);
});

test('a standby copy keeps its node only while it may be the last copy', async (t) => {
  const spare = await worldOf(pair(NodeState.READY, NodeState.DOWN), covered);
  t.regex(await say(spare, 'node rm n2'), /^n2\n.*the standby copy of volume db was on n2/);
  const last = await worldOf(pair(NodeState.DOWN, NodeState.DOWN), covered);
  t.regex(
    await say(last, 'node rm n2'),
    /has the standby copy of volume db.*volume adopt db.*--force/,
  );
  t.regex(await say(last, 'node rm n1'), /has the data of volume db.*'tsctl volume adopt db'/);
  const emptied = aSizedVolume({ nodeId: '', disk: undefined });
  for (const [epoch, names] of [
    [1, ['db']],
    [0, []],
  ] as const) {
    const own = await worldOf([reporting(nodeOf('n2'), [aStandbyCopy(epoch)])], emptied);
    t.deepEqual(own.store.view((tx) => nodeDataOf(tx, 'n2')).lastStandbys, names);
  }
});

test('node inspect lists the copies, with the path of those that the cluster does not know', async (t) => {
  const copies = [aStandbyCopy(), dataCopy(0, { volumeId: 'old' })];
  const own = await worldOf([reporting(nodeOf('n2'), copies)], covered);
  t.deepEqual((await say(own, 'node inspect --pretty n2')).trimEnd().split('\n').slice(-3), [
    'Cluster volumes:',
    ' db: a standby copy, 10GiB with btrfs',
    ' unknown to the cluster: its data, 10GiB with btrfs, in /v/old/_data',
  ]);
});

test('the leader exports the sizes and ages, without what a lost node last reported', async (t) => {
  const scrape = async (state: NodeState, isLeader: boolean): Promise<readonly string[]> => {
    const { store } = await worldOf(pair(state), covered);
    const metrics = prometheusMetrics();
    observeVolumes({ metrics, clock, store, isLeader: () => isLeader });
    return (await metrics.render()).match(/(?<=^tessera_)(?:node_)?volume.*/gm) ?? [];
  };
  t.deepEqual(await scrape(NodeState.READY, true), [
    'volume_size_bytes{volume="db"} 10737418240',
    'volume_used_bytes{volume="db"} 5368709120',
    'volume_read_only{volume="db"} 0',
    'volume_standby_age_seconds{volume="db"} 8',
    'volume_standby_period_seconds{volume="db"} 10',
    'node_volume_room_bytes{node_id="n1",hostname="n1"} 107374182400',
    'node_volume_room_bytes{node_id="n2",hostname="n2"} 107374182400',
  ]);
  t.notRegex((await scrape(NodeState.DOWN, true)).join(), /used|n1/);
  t.deepEqual(await scrape(NodeState.READY, false), []);
});
