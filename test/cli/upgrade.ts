import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { ClusterError } from '#lib';
import {
  Cluster,
  ContainerStatus,
  ControlService,
  GetClusterResponse,
  GetClusterStatusResponse,
  ListNodesResponse,
  ListTasksResponse,
  ManagerStatus,
  Node,
  NodeDescription,
  NodeRole,
  NodeState,
  NodeStatus,
  Platform,
  Task,
  TaskState,
  TaskStatus,
  UpgradeMethod,
  UpgradeNodeProgress,
} from '#proto';
import type { UpgradeNodeRequest } from '#proto';
import { nextStep, planUpgrade } from '#cli/upgrade/plan';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { fastClock } from '#test/_support/fast-clock';

const oldVersion = '0.1.0+9.gaaa';
const newVersion = '0.1.0+10.gbbb';

interface Shape {
  readonly version?: string;
  readonly role?: 'leader' | 'follower';
  readonly isDown?: boolean;
  readonly method?: UpgradeMethod;
  readonly architecture?: string;
}

function aNode(hostname: string, shape: Shape = {}): Node {
  const { version = oldVersion, role, method = UpgradeMethod.PACKAGE, isDown = false } = shape;
  return Node.create({
    id: `id-${hostname}`,
    role: role === undefined ? NodeRole.WORKER : NodeRole.MANAGER,
    managerStatus:
      role === undefined ? undefined : ManagerStatus.create({ isLeader: role === 'leader' }),
    status: NodeStatus.create({ state: isDown ? NodeState.DOWN : NodeState.READY }),
    description: NodeDescription.create({
      hostname,
      tesseraVersion: version,
      upgradeMethod: method,
      platform: Platform.create({ architecture: shape.architecture ?? 'amd64' }),
    }),
  });
}

const target = { version: newVersion, architecture: 'amd64' };

/** The next step, as `install host4`, `blocked host1 host2` or `done`. */
function stepOf(nodes: readonly Node[]): string {
  const step = nextStep(planUpgrade(nodes, target));
  if (step.kind === 'install') return `install ${step.node.hostname}`;
  const named = step.kind === 'blocked' ? step.nodes : step.down;
  return [step.kind, ...named.map(({ hostname }) => hostname)].join(' ');
}

test('workers come first, then followers, and the leader last', (t) => {
  let nodes = [
    aNode('host1', { role: 'follower' }),
    aNode('host2', { role: 'leader' }),
    aNode('host3', { role: 'follower' }),
    aNode('host10'),
    aNode('host4'),
  ];
  const steps: string[] = [];
  for (let step = stepOf(nodes); step !== 'done'; step = stepOf(nodes)) {
    steps.push(step.replace('install ', ''));
    nodes = nodes.map((node) => {
      const { description } = node;
      if (description === undefined || step !== `install ${description.hostname}`) return node;
      return { ...node, description: { ...description, tesseraVersion: newVersion } };
    });
  }
  t.deepEqual(steps, ['host4', 'host10', 'host1', 'host3', 'host2']);
});

test('a plan continues with the nodes that do not have the new version', (t) => {
  const done = { version: newVersion };
  const leader = aNode('host1', { role: 'leader' });
  t.is(stepOf([leader, aNode('host2', done), aNode('host3')]), 'install host3');
  t.is(stepOf([leader, aNode('host2', done)]), 'install host1');
  t.is(stepOf([aNode('host1', { role: 'leader', ...done }), aNode('host2', done)]), 'done');
});

test('managers wait for workers that are upgraded by hand, but not for those that are down', (t) => {
  const leader = aNode('host1', { role: 'leader' });
  t.is(stepOf([leader, aNode('host2', { method: UpgradeMethod.UNKNOWN })]), 'blocked host2');
  t.is(stepOf([leader, aNode('host2', { architecture: 'arm64' })]), 'blocked host2');
  t.is(stepOf([leader, aNode('host2', { isDown: true })]), 'install host1');
  const done = aNode('host1', { role: 'leader', version: newVersion });
  t.is(stepOf([done, aNode('host2', { isDown: true })]), 'done host2');
});

test('no manager is restarted while another one is down', (t) => {
  const leader = aNode('host1', { role: 'leader' });
  const followers = [
    aNode('host2', { role: 'follower', isDown: true }),
    aNode('host3', { role: 'follower' }),
  ];
  t.is(stepOf([leader, ...followers]), 'blocked host2');
});

test('upgrade plan: the next step of each node', async (t) => {
  const nodes = [
    aNode('host1', { role: 'leader', version: newVersion }),
    aNode('host2'),
    aNode('host3', { method: UpgradeMethod.UNKNOWN }),
    aNode('host4', { isDown: true }),
  ];
  const daemon = new FakeDaemon().on(ControlService.listNodes, () =>
    ListNodesResponse.create({ nodes }),
  );
  const { out } = await tsctl(daemon, ['upgrade', 'plan']);
  t.regex(out, /^host2 +Worker +0\.1\.0\+9\.gaaa +tsctl upgrade FILE\.deb$/m);
  t.regex(
    out,
    /^host3 .* 'apt install --no-install-recommends \.\/tessera_0\.1\.0\+10\.gbbb_amd64\.deb'$/m,
  );
  t.regex(out, /^host4 .* down: start it, then upgrade it$/m);
  t.regex(out, /^1 of 4 nodes run 0\.1\.0\+10\.gbbb\. Down: host4\.$/m);
  const json = await tsctl(daemon, ['upgrade', 'plan', '--format', 'json']);
  const plan = JSON.parse(json.out) as readonly Readonly<Record<string, string>>[];
  t.deepEqual(
    plan.map(({ hostname, role, action }) => [hostname, role, action]),
    [
      ['host2', 'worker', 'install'],
      ['host3', 'worker', 'manual'],
      ['host4', 'worker', 'start'],
      ['host1', 'leader', 'none'],
    ],
  );
  const same = new FakeDaemon().on(ControlService.listNodes, () =>
    ListNodesResponse.create({ nodes: nodes.slice(0, 1) }),
  );
  t.regex((await tsctl(same, ['upgrade', 'plan'])).out, /^All nodes run 0\.1\.0\+10\.gbbb\.$/m);
});

/** A package without content. */
function makePackage(name: string, version: string, storeVersion = 1): string {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-upgrade-'));
  mkdirSync(join(folder, 'root/DEBIAN'), { recursive: true });
  const fields = [
    `Package: ${name}`,
    `Version: ${version}`,
    'Architecture: amd64',
    'Maintainer: x <x@y>',
    'Description: x',
    `Tessera-Store-Version: ${storeVersion}`,
  ];
  writeFileSync(join(folder, 'root/DEBIAN/control'), `${fields.join('\n')}\n`);
  const file = join(folder, 'x.deb');
  execFileSync('dpkg-deb', ['--build', '-Znone', join(folder, 'root'), file]);
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  return file;
}

/** A cluster whose nodes restart with the new version when they get the package. */
class FakeCluster {
  nodes: Node[] = [
    aNode('host1', { role: 'leader' }),
    aNode('host2', { role: 'follower' }),
    aNode('host3'),
  ];
  /** Installs nothing on this host. */
  broken = '';
  /** The container on this host is started again. */
  disturbed = '';
  readonly upgraded: string[] = [];
  sending = (): void => undefined;
  /** The next calls fail with these errors. */
  readonly errors: ClusterError[] = [];
  readonly #pids = new Map<string, number>();

  readonly daemon = new FakeDaemon()
    .on(ControlService.listNodes, () => ListNodesResponse.create({ nodes: this.nodes }))
    .on(ControlService.getClusterStatus, () =>
      GetClusterStatusResponse.create({ voters: 2, votersReached: 2, leaderNodeId: 'id-host1' }),
    )
    .on(ControlService.listTasks, ({ nodeRef }) =>
      ListTasksResponse.create({ tasks: [this.#task(nodeRef)] }),
    )
    .on(ControlService.upgradeNode, (requests) =>
      this.#upgrade(requests as unknown as readonly UpgradeNodeRequest[]),
    );

  #task(nodeId: string): Task {
    const pid = this.#pids.get(nodeId) ?? 7;
    const containers = [ContainerStatus.create({ containerId: 'c', pid })];
    const status = TaskStatus.create({ state: TaskState.RUNNING, containers });
    const own = { id: `t-${nodeId}`, serviceName: 'web', slot: 1, nodeId, status };
    return Task.create({ ...own, desiredState: TaskState.RUNNING });
  }

  *#upgrade([first]: readonly UpgradeNodeRequest[]): Generator<UpgradeNodeProgress> {
    const header = first?.part?.kind === 'header' ? first.part.header : undefined;
    const id = header?.nodeRef ?? '';
    const version = header?.package?.version ?? '';
    this.sending();
    const error = this.errors.shift();
    if (error !== undefined) throw error;
    if (id === `id-${this.broken}`) throw new ClusterError('FAILED_PRECONDITION', 'disk full');
    yield UpgradeNodeProgress.create({ status: 'installing', isInstalling: true });
    this.upgraded.push(id);
    if (id === `id-${this.disturbed}`) this.#pids.set(id, 8);
    this.nodes = this.nodes.map((node) =>
      node.id === id && node.description !== undefined
        ? { ...node, description: { ...node.description, tesseraVersion: version } }
        : node,
    );
    throw new ClusterError('UNAVAILABLE', 'the connection was closed');
  }
}

test('upgrade FILE: all nodes get the package, in order', async (t) => {
  const cluster = new FakeCluster();
  const { code, out } = await tsctl(cluster.daemon, [
    'upgrade',
    makePackage('tessera', newVersion),
  ]);
  t.is(code, 0);
  t.deepEqual(cluster.upgraded, ['id-host3', 'id-host2', 'id-host1']);
  t.regex(out, /^3 of 3 nodes run 0\.1\.0\+10\.gbbb$/m);
});

test('upgrade FILE stops at the first failure, and resumes there when it is run again', async (t) => {
  const cluster = new FakeCluster();
  const file = makePackage('tessera', newVersion);
  cluster.broken = 'host2';
  const failed = await tsctl(cluster.daemon, ['upgrade', file]);
  t.is(failed.code, 1);
  t.regex(failed.err, /^tsctl: host2 was not upgraded: disk full\. .* run this command again/);
  t.deepEqual(cluster.upgraded, ['id-host3']);
  cluster.broken = '';
  t.is((await tsctl(cluster.daemon, ['upgrade', file])).code, 0);
  t.deepEqual(cluster.upgraded, ['id-host3', 'id-host2', 'id-host1']);
});

test('upgrade FILE waits until the node has connected to a new leader', async (t) => {
  const cluster = new FakeCluster();
  cluster.errors.push(
    new ClusterError('NOT_LEADER', 'leadership was handed over'),
    new ClusterError('UNAVAILABLE', 'the node is not connected'),
  );
  t.is((await tsctl(cluster.daemon, ['upgrade', makePackage('tessera', newVersion)])).code, 0);
  t.deepEqual(cluster.upgraded, ['id-host3', 'id-host2', 'id-host1']);
});

test('upgrade FILE sends the package again if the leader is lost after minutes of upload', async (t) => {
  const cluster = new FakeCluster();
  const clock = fastClock();
  let uploadMs = 0;
  cluster.sending = () => {
    uploadMs = 120_000;
  };
  cluster.errors.push(
    new ClusterError('OUTCOME_UNKNOWN', 'the connection to the leader was lost'),
    new ClusterError('FAILED_PRECONDITION', 'another package is already being installed'),
  );
  const parts = { clock: { ...clock, monotonic: () => clock.monotonic() + uploadMs } };
  const file = makePackage('tessera', newVersion);
  const { code, err } = await tsctl(cluster.daemon, ['upgrade', file], { parts });
  t.is(code, 0, err);
  t.deepEqual(cluster.upgraded, ['id-host3', 'id-host2', 'id-host1']);
});

test('upgrade FILE stops when containers did not keep running', async (t) => {
  const cluster = new FakeCluster();
  cluster.disturbed = 'host3';
  const { code, err } = await tsctl(cluster.daemon, [
    'upgrade',
    makePackage('tessera', newVersion),
  ]);
  t.is(code, 1);
  t.regex(err, /tasks were interrupted: web\.1/);
  t.deepEqual(cluster.upgraded, ['id-host3']);
});

test('upgrade --force installs an older package that supports the state of the cluster', async (t) => {
  const cluster = new FakeCluster();
  cluster.daemon.on(ControlService.getCluster, () =>
    GetClusterResponse.create({ cluster: Cluster.create({ storeVersion: 2 }) }),
  );
  const tooOld = await tsctl(cluster.daemon, [
    'upgrade',
    '--force',
    makePackage('tessera', '0.0.8'),
  ]);
  t.regex(tooOld.err, /does not support the state of this cluster/);
  t.deepEqual(cluster.upgraded, []);
  const file = makePackage('tessera', '0.0.9', 2);
  t.is((await tsctl(cluster.daemon, ['upgrade', '--force', file])).code, 0);
  t.deepEqual(cluster.upgraded, ['id-host3', 'id-host2', 'id-host1']);
});

test('upgrade FILE rejects anything but a newer Tessera package', async (t) => {
  const cluster = new FakeCluster();
  const cases: readonly (readonly [string, RegExp])[] = [
    [makePackage('bash', newVersion), /is not a Tessera package: its name is 'bash'/],
    [makePackage('tessera', '0.0.9'), /is older than 0\.1\.0\+9\.gaaa/],
    [import.meta.filename, /is not a Debian package/],
    ['/nonexistent.deb', /cannot read package .*: no such file/],
  ];
  for (const [file, message] of cases) {
    const { code, err } = await tsctl(cluster.daemon, ['upgrade', file]);
    t.is(code, 1);
    t.regex(err, message);
  }
  t.deepEqual(cluster.upgraded, []);
});
