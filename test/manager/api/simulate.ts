import test from 'ava';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemRandom } from '#lib/random-io';
import { ClusterSpec, ContainerSpec, ControlService, GlobalMode, NodeRole } from '#proto';
import {
  PreemptionPolicy,
  SchedulingSpec,
  SchedulingStrategy,
  ServiceSpec,
  TaskSpec,
  TaskState,
} from '#proto';
import {
  Mount,
  MountKind,
  NodeDescription,
  NodeState,
  Volume,
  VolumeLossAction,
  VolumeSpec,
} from '#proto';
import { CopyPhase, HeldCopy, VolumeReport, VolumeStandby } from '#proto';
import type { Node, Service, Task } from '#proto';
import { parseToleration } from '#spec/placement/taint';
import { ImageIndex } from '#scheduler';
import { aCall, makeTestControl } from '#test/_support/control';
import type { TestControl } from '#test/_support/control';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import type { Outcome } from '#test/_support/fake-cli';
import { aServiceOf } from '#test/_support/orchestration';
import { nodeOf, taskOf } from '#test/_support/placement';
import type { TaskShape } from '#test/_support/placement';

async function worldOf(
  nodes: readonly Node[],
  services: readonly Service[],
  tasks: readonly Task[],
  images = new ImageIndex(),
  options: Parameters<typeof makeTestControl>[0] = {},
): Promise<TestControl> {
  const own = await makeTestControl({ images, ...options });
  await own.store.update((tx) => {
    for (const node of nodes) tx.create('node', node);
    for (const service of services) tx.create('service', service);
    for (const task of tasks) tx.create('task', task);
  });
  return own;
}

/** `tsctl simulate` with the real control API. */
async function simulate(own: TestControl, ...args: readonly string[]): Promise<Outcome> {
  const daemon = new FakeDaemon().on(
    ControlService.simulate,
    (request) => own.control.simulate(request, aCall()) as never,
  );
  return tsctl(daemon, ['simulate', ...args]);
}

/** A service with one running task on each of these nodes. */
function running(name: string, nodeIds: readonly string[], shape: TaskShape = {}): readonly Task[] {
  return nodeIds.map((nodeId, at) =>
    taskOf(`${name}${at}`, {
      service: name,
      slot: at + 1,
      nodeId,
      state: TaskState.RUNNING,
      ...shape,
    }),
  );
}

function serviceOf(name: string, tasks: readonly Task[]): Service {
  return aServiceOf(name, { replicas: tasks.length, task: tasks[0]?.spec ?? {} });
}

const zone = (id: string, value: string): Node => nodeOf(id, { labels: { zone: value } });

test('simulating a drain shows the moves and the resulting usage of nodes', async (t) => {
  const tasks = running('web', ['host1', 'host2', 'host2'], { cpus: 1 });
  const own = await worldOf(
    [nodeOf('host1'), nodeOf('host2'), nodeOf('host3')],
    [serviceOf('web', tasks)],
    tasks,
  );
  const { out, err } = await simulate(own, '--drain', 'host2');
  t.is(err, '');
  t.is(
    out,
    `Simulated: drain host2. The cluster is not changed.

2 tasks move.

TASK    FROM    TO
web.2   host2   host3
web.3   host2   host1

NODE    TASKS    CPU RESERVED   MEMORY RESERVED
host1   1 -> 2   1 -> 2 of 4    0B of 8GiB
host2   2 -> 0   2 -> 0 of 4    0B of 8GiB        drained
host3   0 -> 1   0 -> 1 of 4    0B of 8GiB
`,
  );
});

test('simulating a lost zone explains unschedulable tasks, and a new node helps', async (t) => {
  const tasks = running('web', ['a1', 'b1', 'b2'], { cpus: 3 });
  const nodes = [zone('a1', 'a'), zone('b1', 'b'), zone('b2', 'b'), nodeOf('c1', { cpus: 2 })];
  const own = await worldOf(nodes, [serviceOf('web', tasks)], tasks);
  const lost = (await simulate(own, '--lose', 'zone=a')).out;
  t.regex(lost, /^Simulated: lose zone=a \(1 node\)\. The cluster is not changed\.$/m);
  t.regex(
    lost,
    /^1 task would be pending:\n {2}web \(1 task\): 0\/4 nodes are available: 1 node\(s\) were not ready, 3 Insufficient cpu\.$/m,
  );
  const helped = (await simulate(own, '--lose', 'zone=a', '--add-nodes', '1,cpu=8,label=zone=a'))
    .out;
  t.regex(helped, /^Simulated: lose zone=a \(1 node\), then add 1 node\./);
  t.regex(helped, /^web\.1 +a1 +new-5$/m);
  t.notRegex(helped, /would be pending/);
});

test('tasks that tolerate a lost node move after the given time, or stay', async (t) => {
  const nodes = [zone('a1', 'a'), zone('b1', 'b'), zone('b2', 'b')];
  const lost = async (toleration: string): Promise<string> => {
    const tolerations = [parseToleration('t', toleration)];
    const tasks = running('web', ['a1', 'b1'], { tolerations });
    const own = await worldOf(nodes, [serviceOf('web', tasks)], tasks);
    return (await simulate(own, '--lose', 'zone=a')).out;
  };
  t.regex(await lost('node.tessera.io/unreachable:NoExecute:7200'), /^web\.1 +a1 +b2$/m);
  const staying = await lost('node.tessera.io/unreachable:NoExecute');
  t.regex(
    staying,
    /^Note: 1 task stays on nodes that are down, until the nodes are back or removed/m,
  );
  t.regex(staying, /^Nothing moves\.$/m);
});

test('when most nodes are lost at once, tasks are not replaced, and a note says so', async (t) => {
  const tasks = running('web', ['a1', 'a2', 'b1']);
  const nodes = [zone('a1', 'a'), { ...zone('a2', 'a'), role: NodeRole.MANAGER }, zone('b1', 'b')];
  const own = await worldOf(nodes, [serviceOf('web', tasks)], tasks);
  const { out } = await simulate(own, '--lose', 'zone=a');
  t.regex(out, /^Note: 2 of 3 nodes go down at once, more than half/m);
  t.regex(out, /^Note: 1 of 1 managers are lost: without a majority no tasks are moved\.$/m);
  t.regex(out, /^Nothing moves\.$/m);
  const removed = (await simulate(own, '--remove', 'a1', '--remove', 'a2')).out;
  t.regex(removed, /^2 tasks move\.$/m);
});

test('tasks wait for a lost node that has their data, but data on a drained node is moved', async (t) => {
  const mount = Mount.create({ kind: MountKind.CLUSTER, source: 'data', target: '/data' });
  const tasks = running('db', ['a1']).map((task) => {
    const containers = [ContainerSpec.create({ image: 'db', mounts: [mount] })];
    return { ...task, spec: TaskSpec.create({ ...task.spec, containers }) };
  });
  const volume = Volume.create({
    id: 'data',
    nodeId: 'a1',
    spec: VolumeSpec.create({ name: 'data', driver: 'local' }),
  });
  const withVolumes = (node: Node): Node => ({
    ...node,
    description: NodeDescription.create({ ...node.description, storeVersion: 100 }),
  });
  const nodes = ['a1', 'b1', 'c1'].map((id) => zone(id, id.charAt(0)));
  const worldWith = async (service: Service, lost = ''): Promise<TestControl> => {
    const own = await worldOf(
      nodes
        .map((node) => (node.id === lost ? nodeOf(lost, { state: NodeState.DOWN }) : node))
        .map(withVolumes),
      [service],
      tasks,
    );
    await own.store.update((tx) => tx.create('volume', volume));
    return own;
  };
  const db = serviceOf('db', tasks);
  const waits = /^ {2}db \(1 task\): .*2 node\(s\) lacked volume data, which is on a1/m;
  t.regex((await simulate(await worldWith(db), '--lose', 'zone=a')).out, waits);
  t.regex((await simulate(await worldWith(db, 'a1'), '--scale', 'db=1')).out, waits);
  const own = await worldWith(db);
  t.regex((await simulate(own, '--drain', 'a1')).out, /^db\.1 +a1 +[bc]1$/m);
  const twice = (await simulate(own, '--drain', 'a1', '--drain', 'b1')).out;
  t.regex(twice, /^db\.1 +a1 +c1$/m);
  const spec = ServiceSpec.create({ ...db.spec, volumeLoss: VolumeLossAction.EMPTY });
  const empty = await worldWith({ ...db, spec });
  t.regex((await simulate(empty, '--lose', 'zone=a')).out, /^db\.1 +a1 +[bc]1$/m);
  const following = await worldWith({
    ...db,
    spec: { ...spec, volumeLoss: VolumeLossAction.STANDBY },
  });
  t.regex((await simulate(following, '--lose', 'zone=a')).out, waits);
  await following.store.update((tx) => {
    const [data, node] = [tx.get('volume', 'data'), tx.get('node', 'c1')];
    const copies = [HeldCopy.create({ volumeId: 'data', epoch: 1, phase: CopyPhase.STANDBY })];
    const volumeReport = VolumeReport.create({ copies });
    const description = NodeDescription.create({ ...node?.description, volumeReport });
    if (node) tx.update('node', { ...node, description });
    if (data) tx.update('volume', { ...data, standby: VolumeStandby.create({ nodeId: 'c1' }) });
  });
  const { out } = await simulate(following, '--lose', 'zone=a');
  t.regex(out, /volume data continues from its standby copy on c1[^]*^db\.1 +a1 +c1$/m);
});

test('with state in etcd, one manager is enough to replace tasks', async (t) => {
  const manager = (id: string): Node => ({ ...zone(id, id), role: NodeRole.MANAGER });
  const nodes = [manager('m1'), manager('m2'), zone('w1', 'w'), zone('w2', 'w')];
  const note = async (needsQuorum: boolean): Promise<boolean> => {
    const own = await worldOf(nodes, [], [], undefined, { needsQuorum: () => needsQuorum });
    return (await simulate(own, '--lose', 'zone=m1')).out.includes('1 of 2 managers are lost');
  };
  t.true(await note(true));
  t.false(await note(false));
});

test('scaling and global services on new nodes are simulated', async (t) => {
  const web = running('web', ['host1']);
  const agents = running('agent', ['host1'], { slot: 0 });
  const mode = { kind: 'global', global: GlobalMode.create() } as const;
  const global = aServiceOf('agent', { task: agents[0]?.spec ?? {} });
  const own = await worldOf(
    [nodeOf('host1')],
    [serviceOf('web', web), { ...global, spec: ServiceSpec.create({ ...global.spec, mode }) }],
    [...web, ...agents],
  );
  const { out } = await simulate(own, '--add-nodes', '1', '--scale', 'web=3');
  t.regex(out, /^Nothing moves, 3 more would run\.$/m);
  t.regex(out, /^host1 +2 -> 3 [^]*^new-2 +0 -> 2 |^host1 +2 [^]*^new-2 +0 -> 3 /m);
  t.regex((await simulate(own, '--scale', 'web=0')).out, /^Nothing moves, 1 fewer would run\.$/m);
});

test('a simulation does not change the store', async (t) => {
  const tasks = running('web', ['host1', 'host2']);
  const own = await worldOf([nodeOf('host1'), nodeOf('host2')], [serviceOf('web', tasks)], tasks);
  const before = own.store.view((tx) => [tx.version, [...tx.list('node')], [...tx.list('task')]]);
  await simulate(own, '--drain', 'host1', '--scale', 'web=9', '--remove', 'host1');
  t.deepEqual(
    own.store.view((tx) => [tx.version, [...tx.list('node')], [...tx.list('task')]]),
    before,
  );
});

test('a cluster described in a file is simulated', async (t) => {
  const own = await makeTestControl();
  const folder = mkdtempSync(join(tmpdir(), 'tessera-simulate-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'plan.yaml');
  writeFileSync(
    path,
    `strategy: binpack
score-weight: balance=0
nodes:
  - {name: a, count: 2, cpu: 4, memory: 8GiB, labels: {zone: a}}
  - {name: b, cpu: 2, memory: 4GiB, taints: ["disk=slow:NoSchedule"]}
services:
  - {name: web, replicas: 4, reserve-cpu: 0.5, reserve-memory: 64MiB}
  - name: db
    reserve-cpu: 2
    constraint: [node.labels.zone==b]
  - {name: agent, mode: global}
`,
  );
  const { out, err } = await simulate(own, '--from', path);
  t.is(err, '');
  t.regex(out, /^ {2}db \(1 task\): 0\/3 nodes are available: /m);
  t.regex(out, /^a-[12] +5 +2 of 4 +256MiB of 8GiB$/m);
  t.regex(out, /^a-[12] +1 +0 of 4 +0B of 8GiB$/m);
  t.regex(out, /^b +0 +0 of 2/m, 'the agent does not tolerate its taint');
  const more = (await simulate(own, '--from', path, '--scale', 'web=20')).out;
  t.regex(more, /^Nothing moves, 12 more would run\.$/m);
  t.regex(more, /^ {2}web \(4 tasks\): 0\/3 nodes are available: .*2 Insufficient cpu/m);
});

test('the same file gives the same result every time', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-simulate-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'plan.yaml');
  writeFileSync(path, 'nodes: [{count: 5}]\nservices: [{name: web, replicas: 7}]\n');
  const results = new Set<string>();
  for (let i = 0; i < 5; i++) {
    const own = await makeTestControl({ random: systemRandom() });
    results.add((await simulate(own, '--from', path, '--scale', 'web=12')).out);
  }
  t.is(results.size, 1);
});

test('errors in steps and files say what is wrong and where', async (t) => {
  const own = await worldOf([nodeOf('host1')], [], []);
  const error = async (...args: readonly string[]): Promise<string> =>
    (await simulate(own, ...args)).err.trim();
  t.is(await error('--drain', 'nope'), 'tsctl: node nope not found in the simulation');
  t.is(await error('--lose', 'zone=q'), 'tsctl: --lose zone=q: no node has this label');
  t.is(await error('--scale', 'web=2'), 'tsctl: service web not found in the simulation');
  t.regex(await error('--add-nodes', '1,disk=2'), /--add-nodes '1,disk=2': use N\[,cpu/);
  t.regex(await error(), /nothing to simulate: use --drain/);
  const folder = mkdtempSync(join(tmpdir(), 'tessera-simulate-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const file = (text: string): readonly string[] => {
    const path = join(folder, 'x.yaml');
    writeFileSync(path, text);
    return ['--from', path];
  };
  t.regex(await error(...file('nodes: []')), /nodes missing/);
  t.regex(
    await error(...file('nodes: [{cpus: 4}]')),
    /nodes\[0\]: unknown field 'cpus': use name,/,
  );
  t.regex(
    await error(...file('nodes: [{}]\nservices: [{name: w, replicas: x}]')),
    /x\.yaml:2:32: replicas 'x': use an integer/,
  );
  t.regex(
    await error(...file('nodes: [{}]\nservices: [{name: w, constraint: [zone=a]}]')),
    /constraint "zone=a": has neither == nor !=/,
  );
});

const pushedOut = (shape: TaskShape, nodes: number): Promise<TestControl> => {
  const low = running('batch', ['host1', 'host1', 'host2', 'host2'].slice(0, nodes * 2), {
    cpus: 2,
  });
  const high = running('shop', ['host3'], { cpus: 3, priority: 100, ...shape });
  const hosts = ['host1', 'host2', 'host3'].filter((id) => nodes === 2 || id !== 'host2');
  return worldOf(
    hosts.map((id) => nodeOf(id)),
    [serviceOf('batch', low), serviceOf('shop', high)],
    [...low, ...high],
  );
};

test('a simulation preempts tasks of lower priority', async (t) => {
  const { out } = await simulate(await pushedOut({}, 2), '--lose', 'node.hostname=host3');
  t.regex(out, /^Note: 2 tasks of batch are preempted for shop\.$/m);
  t.regex(out, /^shop\.1 +host3 +host[12]$/m);
  t.regex(
    out,
    /^2 tasks would be pending:\n {2}batch \(2 tasks\): 0\/3 nodes are available: 1 node\(s\) were not ready, 2 Insufficient cpu\.$/m,
  );
});

test('a task that may not preempt stays pending in a simulation, with the reason', async (t) => {
  const placement = { priority: 100, preemptionPolicy: PreemptionPolicy.NEVER };
  const own = await pushedOut({ placement }, 2);
  const { out } = await simulate(own, '--lose', 'node.hostname=host3');
  t.notRegex(out, /preempted for/);
  t.regex(out, /shop \(1 task\): .* preemption: not eligible due to preemptionPolicy=Never\.$/m);
});

test('preempted tasks move to nodes with free resources', async (t) => {
  const own = await pushedOut({}, 2);
  const { out } = await simulate(own, '--lose', 'node.hostname=host3', '--add-nodes', '1,cpu=4');
  t.regex(out, /^batch\.\d +host[12] +new-4$/m);
  t.notRegex(out, /would be pending/);
});

test('a nominated task is placed on its nominated node in a simulation', async (t) => {
  const own = await pushedOut({}, 1);
  await own.store.update((tx) => {
    const [shop] = tx.tasksOfService('shop');
    if (shop === undefined) return;
    const status = { ...shop.status, state: TaskState.PENDING } as typeof shop.status;
    tx.update('task', { ...shop, nodeId: '', nominatedNodeId: 'host3', status });
    // Both nodes are free, and the first one would be chosen.
    for (const { id } of tx.tasksOfService('batch')) tx.remove('task', id);
  });
  const { out } = await simulate(own, '--scale', 'batch=0');
  t.regex(out, /^host3 +1 /m);
});

test('a simulation prefers nodes that have the image', async (t) => {
  const images = new ImageIndex();
  images.set('host3', [{ names: ['registry/app:1'], sizeBytes: 2 * 2 ** 30 }]);
  const tasks = running('web', ['host1'], { cpus: 1 });
  const spec = {
    ...tasks[0]?.spec,
    containers: [ContainerSpec.create({ image: 'registry/app:1' })],
  };
  const own = await worldOf(
    ['host1', 'host2', 'host3', 'host4'].map((id) => nodeOf(id)),
    [aServiceOf('web', { task: spec })],
    tasks.map((task) => ({ ...task, spec: TaskSpec.create(spec) })),
    images,
  );
  await own.store.update((tx) => {
    for (const cluster of tx.list('cluster'))
      tx.update('cluster', {
        ...cluster,
        spec: ClusterSpec.create({
          ...cluster.spec,
          scheduling: SchedulingSpec.create({ strategy: SchedulingStrategy.SPREAD }),
        }),
      });
  });
  t.regex((await simulate(own, '--drain', 'host1')).out, /^web\.1 +host1 +host3$/m);
});
