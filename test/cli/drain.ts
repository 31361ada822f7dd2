import test from 'ava';
import { Availability, ControlService, GetNodeResponse, GetServiceResponse } from '#proto';
import {
  ListNodesResponse,
  ListTasksResponse,
  ListVolumesResponse,
  Mount,
  MountKind,
} from '#proto';
import { CopyPhase, HeldCopy, NodeDescription, VolumeReport } from '#proto';
import { ContainerSpec, TaskSpec, TaskStatus, Volume, VolumeSpec, VolumeStandby } from '#proto';
import { NodeSpec, NodeState, TaskState, UpdateNodeResponse, VolumeMove } from '#proto';
import type { Node, Task } from '#proto';
import { whyLeft } from '#cli/node/drain';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { aServiceOf } from '#test/_support/orchestration';
import { nodeOf, taskOf } from '#test/_support/placement';

const { ACTIVE, DRAIN, PAUSE } = Availability;
const { PENDING, RUNNING, SHUTDOWN } = TaskState;

/** A cluster of one node. `tasksAt` returns its tasks for the first, second ... query. */
class Cluster {
  node: Node;
  /** The drain looks once before it begins. */
  looks = -1;
  volumesAt: (look: number) => readonly Volume[] = () => [];
  readonly daemon: FakeDaemon;

  constructor(
    availability: Availability,
    tasksAt: (look: number) => readonly Task[] = () => [],
    ofService: () => readonly Task[] = () => [],
  ) {
    this.node = nodeOf('host2', { availability });
    this.daemon = new FakeDaemon()
      .on(ControlService.getNode, () => GetNodeResponse.create({ node: this.node }))
      .on(ControlService.updateNode, ({ spec }) => {
        this.node = { ...this.node, spec };
        return UpdateNodeResponse.create({ node: this.node });
      })
      .on(ControlService.listNodes, () => ListNodesResponse.create({ nodes: [this.node] }))
      .on(ControlService.listVolumes, () =>
        ListVolumesResponse.create({ volumes: this.volumesAt(this.looks) }),
      )
      .on(ControlService.getService, () =>
        GetServiceResponse.create({ service: aServiceOf('web') }),
      )
      .on(ControlService.listTasks, ({ nodeRef }) => {
        const tasks = nodeRef === '' ? ofService() : tasksAt(this.looks++);
        return ListTasksResponse.create({ tasks: [...tasks] });
      });
  }

  get availability(): Availability | undefined {
    return this.node.spec?.availability;
  }
}

const web = (slot: number, more: Parameters<typeof taskOf>[1] = {}): Task =>
  taskOf(`web-${slot}`, { service: 'web', slot, nodeId: 'host2', state: RUNNING, ...more });

test('cordon and uncordon change the availability, and report a node that is already cordoned', async (t) => {
  const cluster = new Cluster(ACTIVE);
  const say = async (...args: readonly string[]): Promise<string> =>
    (await tsctl(cluster.daemon, ['node', ...args, 'host2'])).out;
  t.is(await say('cordon'), 'Node host2 cordoned: it accepts no new tasks.\n');
  t.is(cluster.availability, PAUSE);
  t.is(await say('cordon'), 'Node host2 is already cordoned.\n');
  t.is(await say('uncordon'), 'Node host2 uncordoned: it accepts new tasks.\n');
  t.is(cluster.availability, ACTIVE);
});

test('cordon keeps labels and taints', async (t) => {
  const cluster = new Cluster(ACTIVE);
  const { taints } = nodeOf('x', { taints: ['disk=slow:NoSchedule'] }).spec ?? NodeSpec.create();
  cluster.node = { ...cluster.node, spec: NodeSpec.create({ labels: { zone: 'a' }, taints }) };
  await tsctl(cluster.daemon, ['node', 'cordon', 'host2']);
  t.deepEqual(
    cluster.node.spec,
    NodeSpec.create({ labels: { zone: 'a' }, taints, availability: PAUSE }),
  );
});

test('drain --wait shows progress and returns when the node is empty', async (t) => {
  const cluster = new Cluster(ACTIVE, (look) =>
    look < 2 ? [web(1), web(2)] : look < 4 ? [web(2)] : [],
  );
  const { code, out, err } = await tsctl(cluster.daemon, ['node', 'drain', 'host2', '--wait']);
  t.is(code, 0);
  t.is(err, '');
  t.is(cluster.availability, DRAIN);
  t.deepEqual(out.split('\n'), [
    'Node host2 is draining: its tasks are being moved to other nodes.',
    'host2: 2 tasks left (web.1, web.2)',
    'host2: 1 task left (web.2)',
    'host2: empty',
    '',
  ]);
});

test('drain --wait lists tasks that could not be placed on another node', async (t) => {
  const stuck = taskOf('web-9', { service: 'web', slot: 1, state: PENDING });
  const error = '0/2 nodes are available: 2 Insufficient cpu.';
  const replacement: Task = {
    ...stuck,
    status: { ...web(1).status, state: PENDING, error } as Task['status'],
  };
  const cluster = new Cluster(
    ACTIVE,
    (look) => (look < 2 ? [web(1)] : []),
    () => [replacement],
  );
  const { code, err } = await tsctl(cluster.daemon, ['node', 'drain', 'host2', '--wait']);
  t.is(code, 0);
  t.is(err, `tsctl: warning: web.1 is pending: ${error}\n`);
});

test('after the timeout, drain --wait lists the remaining tasks with reasons and exits with 1', async (t) => {
  const error = '0/2 nodes are available: 2 Insufficient cpu.';
  const moved: Task = {
    ...taskOf('web-3', { service: 'web', slot: 3 }),
    status: { ...web(3).status, state: PENDING, error } as Task['status'],
  };
  const cluster = new Cluster(
    ACTIVE,
    () => [web(1), web(2, { desired: SHUTDOWN })],
    () => [web(1), web(2, { desired: SHUTDOWN }), moved],
  );
  const args = ['node', 'drain', 'host2', '--wait', '--timeout', '3s'];
  const { code, err } = await tsctl(cluster.daemon, args);
  t.is(code, 1);
  t.deepEqual(err.split('\n'), [
    'tsctl: warning: web.1 is still on host2: blocked by the disruption budget of its service' +
      ` while web.3 is not running: ${error}`,
    'tsctl: warning: web.2 is still on host2: it is stopping',
    'tsctl: timed out after 3s: tasks left on host2; the drain continues in the background',
    '',
  ]);
});

test('tasks on a node that is down stay until it reconnects', (t) => {
  const node = nodeOf('host2', { state: NodeState.DOWN });
  const context = { service: undefined, siblings: [], lost: new Map() };
  t.is(
    whyLeft(web(1), node, context),
    'the node is down and will stop its tasks when it reconnects',
  );
});

test('--timeout without --wait is a usage error', async (t) => {
  const { code, err } = await tsctl(new FakeDaemon(), ['node', 'drain', 'a', '--timeout', '3s']);
  t.is(code, 2);
  t.regex(err, /--timeout requires --wait/);
});

test('the drain continues after Ctrl-C', async (t) => {
  const stop = new AbortController();
  const cluster = new Cluster(ACTIVE, (look) => {
    if (look === 2) stop.abort();
    return [web(1)];
  });
  const args = ['node', 'drain', 'host2', '--wait'];
  const { code, out } = await tsctl(cluster.daemon, args, { signal: stop.signal });
  t.is(code, 0);
  t.regex(out, /The drain continues in the background\.\nUse 'tsctl node ps host2'/);
  t.is(cluster.availability, DRAIN);
});

const budget = (count: number) =>
  GetServiceResponse.create({
    service: aServiceOf('web', {
      spec: { disruption: { maxUnavailable: { kind: 'count', count } } },
    }),
  });

test('drain warns about a disruption budget of 0 and says what to do', async (t) => {
  const cluster = new Cluster(ACTIVE, () => [web(1), web(2)]);
  cluster.daemon.on(ControlService.getService, () => budget(0));
  const { code, out, err } = await tsctl(cluster.daemon, ['node', 'drain', 'host2']);
  t.is(code, 0);
  t.is(out, 'Node host2 is draining: its tasks are being moved to other nodes.\n');
  t.is(
    err,
    'tsctl: warning: service web has a disruption budget of 0 (--max-unavailable 0): 2 tasks stay on host2:' +
      " raise the budget ('tsctl service update --max-unavailable 1 web') or ignore it" +
      " ('tsctl node drain --ignore-budgets host2')\n",
  );
});

test('drain --ignore-budgets also applies to a drain in progress, and prints no warnings', async (t) => {
  const cluster = new Cluster(ACTIVE, (look) => (look < 1 ? [web(1)] : []));
  cluster.daemon.on(ControlService.getService, () => budget(0));
  const say = async (...args: readonly string[]): Promise<string> => {
    const { out, err } = await tsctl(cluster.daemon, ['node', ...args, 'host2']);
    return `${out}${err}`;
  };
  await say('drain');
  t.is(cluster.node.spec?.drainIgnoresBudgets, false);
  const text =
    'Node host2 is draining: all tasks are moved at once, regardless of disruption budgets.\n';
  t.is(await say('drain', '--ignore-budgets'), text);
  t.is(cluster.node.spec?.drainIgnoresBudgets, true);
  t.is(
    await say('drain', '--ignore-budgets'),
    'Node host2 is already draining regardless of disruption budgets.\n',
  );
  t.is(await say('drain'), 'Node host2 is already draining.\n');
  t.is(cluster.node.spec?.drainIgnoresBudgets, true);
  await say('uncordon');
  t.is(cluster.node.spec?.drainIgnoresBudgets, false);
});

test('the reason for a remaining task names the disruption budget and the unavailable task', (t) => {
  const node = nodeOf('host2');
  const context = (count: number, ...siblings: readonly Task[]) => ({
    service: budget(count).service,
    siblings,
    lost: new Map([['host9', 'far']]),
  });
  t.regex(
    whyLeft(web(1), node, context(0, web(1))),
    /^its service has a disruption budget of 0 \(--max-unavailable 0\): raise the budget/,
  );
  t.is(
    whyLeft(web(1), node, context(1, web(1), web(2, { nodeId: 'host9' }))),
    'blocked by the disruption budget of its service (--max-unavailable 1) while web.2 is not running:' +
      ' its node far is down',
  );
  t.is(
    whyLeft(web(1), node, context(1, web(1), web(2))),
    'blocked by the disruption budget of its service (--max-unavailable 1)',
  );
});

const volumeOn = (nodeId: string): Volume =>
  Volume.create({ id: 'v1', nodeId, spec: VolumeSpec.create({ name: 'db' }) });

test('drain --wait succeeds only when the data has left too', async (t) => {
  const cluster = new Cluster(ACTIVE, (look) => (look < 2 ? [web(1)] : []));
  cluster.volumesAt = (look) => [volumeOn(look < 5 ? 'host2' : 'host3')];
  const args = ['node', 'drain', 'host2', '--wait', '--timeout', '10s'];
  const { code, out } = await tsctl(cluster.daemon, args);
  t.is(code, 0);
  t.deepEqual(out.split('\n').slice(1, -1), [
    'host2: 1 task left (web.1), 1 volume left (db)',
    'host2: 1 volume left (db)',
    'host2: empty',
  ]);
  cluster.volumesAt = () => [volumeOn('host2')];
  const stuck = await tsctl(cluster.daemon, args);
  t.is(stuck.code, 1);
  t.regex(stuck.err, /volume db is still on host2: no other node .*\n.*volumes left on host2/);
  const stop = new AbortController();
  cluster.volumesAt = () => {
    stop.abort();
    return [volumeOn('host2')];
  };
  t.is((await tsctl(cluster.daemon, args, { signal: stop.signal })).code, 1);
});

test('drain --wait says once why a move fails', async (t) => {
  const cluster = new Cluster(ACTIVE);
  const move = VolumeMove.create({ nodeId: 'host3', error: 'too full' });
  cluster.volumesAt = (look) => [look < 5 ? { ...volumeOn('host2'), move } : volumeOn('host3')];
  t.like(await tsctl(cluster.daemon, ['node', 'drain', 'host2', '--wait']), {
    code: 0,
    err: 'tsctl: warning: volume db has not moved yet: too full\n',
  });
});

test('a drain counts the copies that only the node knows of', async (t) => {
  const cluster = new Cluster(ACTIVE);
  const copies = [HeldCopy.create({ volumeId: 'v1', phase: CopyPhase.SET_ASIDE })];
  const description = NodeDescription.create({
    hostname: 'host2',
    volumeReport: VolumeReport.create({ copies }),
  });
  cluster.node = { ...cluster.node, description };
  const args = ['node', 'drain', 'host2', '--wait', '--timeout', '2s'];
  cluster.volumesAt = () => [volumeOn('host3')];
  t.regex(
    (await tsctl(cluster.daemon, args)).err,
    /volume db had before a loss or a restore stays on host2/,
  );
});

test('a drain names a standby copy that no other node can take, and does not wait for it', async (t) => {
  const cluster = new Cluster(ACTIVE);
  const standby = VolumeStandby.create({ nodeId: 'host2', error: 'no node can take it' });
  cluster.volumesAt = () => [{ ...volumeOn('host3'), standby }];
  const { code, err } = await tsctl(cluster.daemon, ['node', 'drain', 'host2', '--wait']);
  t.is(code, 0);
  t.regex(err, /standby copy of volume db is still on host2, and no node can take it/);
});

test('a drain waits until another node has the standby copy', async (t) => {
  const drain = async (movedAt: number) => {
    const cluster = new Cluster(ACTIVE);
    cluster.volumesAt = (look) => {
      const nodeId = look < movedAt ? 'host2' : 'host1';
      const standby = VolumeStandby.create({ nodeId, targetId: 'host1' });
      return [{ ...volumeOn('host3'), standby }];
    };
    return tsctl(cluster.daemon, ['node', 'drain', 'host2', '--wait', '--timeout', '10s']);
  };
  t.like(await drain(3), { code: 0, err: '' });
  const { code, out, err } = await drain(Infinity);
  t.not(code, 0);
  t.regex(out, /host2: 1 standby copy left \(db\)/);
  t.regex(err, /standby copy of volume db is still on host2[^]*standby copies left on host2/);
});

test('a drain names the data that does not follow its task', async (t) => {
  const mounts = [
    Mount.create({ kind: MountKind.VOLUME, source: 'files' }),
    Mount.create({ kind: MountKind.BIND, source: '/srv/pg' }),
    Mount.create({ kind: MountKind.BIND, source: '/etc/ssl', isReadOnly: true }),
    Mount.create({ kind: MountKind.CLUSTER, source: 'db' }),
  ];
  const spec = TaskSpec.create({ containers: [ContainerSpec.create({ mounts })] });
  const status = TaskStatus.create({ state: RUNNING, imageVolumes: ['/data'] });
  const cluster = new Cluster(ACTIVE, () =>
    [1, 0].map((slot) => ({ ...web(1), slot, spec, status })),
  );
  const { err } = await tsctl(cluster.daemon, ['node', 'drain', 'host2']);
  t.deepEqual(err.replaceAll('tsctl: warning: ', '').split('\n'), [
    "web.1 leaves its data in local volume files behind on host2: 'tsctl volume convert --node host2 files' makes it follow",
    'web.1 leaves its data in /srv/pg behind on host2',
    'web.1 loses its data in /data, a VOLUME of its image with nothing mounted on it',
    '',
  ]);
});
