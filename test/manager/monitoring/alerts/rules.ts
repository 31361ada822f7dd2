/** What stops an application raises an alert, and the alert stays until the danger is over. In virtual time. */
import test from 'ava';
import {
  ConcurrencyPolicy,
  ContainerStatus,
  HostProblem,
  HostProblemImpact,
  JobConfig,
  JobSchedule,
  LocalRestarts,
  LogDrain,
  ManagerStatus,
  NodeDescription,
  NodeRole,
  NodeSpec,
  NodeState,
  PortState,
  ProxyReport,
  RootCa,
  Route,
  TaskSpec,
  TaskState,
  TaskStatus,
  Volume,
  VolumeBackupPolicy,
  VolumeReport,
  VolumeSpec,
} from '#proto';
import type { Alert, Cluster, ServiceSpec } from '#proto';
import { storeVersion } from '#manager/store/stored-versions';
import { AlertWorld, members } from '#test/_support/alert-world';
import { aNetwork } from '#test/_support/network-objects';
import { onNetworks } from '#test/_support/network-objects';
import { withConstraints } from '#test/_support/orchestration';
import { stackService } from '#test/_support/stack-world';

const dayMs = 86_400_000;

async function create(world: AlertWorld, spec: ServiceSpec): Promise<string> {
  await world.request('createService', { spec, isImageUnresolved: true });
  return world.named(spec.name)?.id ?? '';
}

const alertOf = async (world: AlertWorld, kind: string): Promise<Alert | undefined> =>
  (await world.alerts()).find((alert) => alert.kind === kind);

const describe = (world: AlertWorld, id: string, init: Partial<NodeDescription>): Promise<void> =>
  world.changeNode(id, (node) => ({
    ...node,
    description: NodeDescription.create({ ...node.description, ...init }),
  }));

const changeCluster = (world: AlertWorld, init: Partial<Cluster>): Promise<unknown> =>
  world.write((tx) => {
    for (const cluster of tx.list('cluster')) tx.update('cluster', { ...cluster, ...init });
  });

async function setManagers(world: AlertWorld, ...reachable: readonly boolean[]): Promise<void> {
  world.managers = { members: members(...reachable), needsQuorum: true };
  await world.changeLeader();
}

test('the quorum stays at risk while a manager comes and goes, and after it is demoted', async (t) => {
  const world = await AlertWorld.make();
  await setManagers(world, true, true, false);
  await world.minutes(2);
  for (let turn = 0; turn < 20; turn++) {
    world.managers = { members: members(true, true, turn % 2 === 0), needsQuorum: true };
    await world.clock.advance(20_000);
  }
  for (const left of [[true, true], [true]]) {
    await setManagers(world, ...left);
    await world.minutes(10);
  }
  t.deepEqual(world.received(), ['firing quorum-at-risk default']);
  await setManagers(world, true, true, true);
  await world.minutes(2);
  t.deepEqual(world.received().slice(1), ['resolved quorum-at-risk default']);
});

test('a manager that stops on a running node fires, with the disk that its node reports', async (t) => {
  const world = await AlertWorld.make(5);
  const problems = [HostProblem.create({ code: 'disk', what: 'the disk of /data is full' })];
  await describe(world, 'n5', { problems });
  await setManagers(world, true, true, true, true, false);
  await world.minutes(6);
  t.deepEqual(world.received(), ['firing disk-filling n5', 'firing manager-down default']);
  await world.loseNode('n5');
  await world.minutes(5);
  t.deepEqual(world.received().slice(2), ['firing node-down n5']);
  for (const kind of ['manager-down', 'node-down'])
    t.regex((await alertOf(world, kind))?.cause ?? '', /n5 last reported that the disk of/);
});

test('the remedy for a lost node works for a manager that has the only copy of a volume', async (t) => {
  const world = await AlertWorld.make();
  const spec = NodeSpec.create({ role: NodeRole.MANAGER });
  await world.changeNode('n1', (node) => ({
    ...node,
    spec,
    managerStatus: ManagerStatus.create(),
  }));
  const volume = Volume.create({ id: 'v', spec: VolumeSpec.create({ name: 'db' }), nodeId: 'n1' });
  await world.write((tx) => tx.create('volume', volume));
  await world.loseNode('n1');
  await world.minutes(10);
  t.regex(
    (await alertOf(world, 'node-down'))?.remedy ?? '',
    /run 'tsctl node demote n1', then 'tsctl node rm --force n1', which gives up the data of volume db$/,
  );
  await world.write((tx) => tx.remove('node', 'n1'));
  await world.minutes(6);
  t.deepEqual(await world.open(), ['firing volume-missing db']);
});

test('a volume that its node no longer has stays missing while the node is away', async (t) => {
  const world = await AlertWorld.make();
  const volume = Volume.create({ id: 'v', spec: VolumeSpec.create({ name: 'db' }), nodeId: 'n1' });
  await world.write((tx) => tx.create('volume', volume));
  await world.minutes(1);
  await describe(world, 'n1', { volumeReport: VolumeReport.create() });
  await world.minutes(6);
  await world.setNodeState('n1', NodeState.UNKNOWN);
  await world.minutes(6);
  t.deepEqual(world.received(), ['firing volume-missing db']);
});

test('a change to a volume that has never had a backup does not resolve its alert', async (t) => {
  const world = await AlertWorld.make();
  const backup = VolumeBackupPolicy.create({ periodMs: 3_600_000, nodeId: 'n2' });
  const spec = VolumeSpec.create({ name: 'db', backup });
  await world.write((tx) => tx.create('volume', Volume.create({ id: 'v', spec, nodeId: 'n1' })));
  await world.minutes(200);
  await world.write((tx) =>
    tx.update('volume', { ...Volume.create(tx.get('volume', 'v')), epoch: 2 }),
  );
  await world.minutes(10);
  t.deepEqual(world.received(), ['firing backup-overdue db']);
});

test('host problems that stop tasks or routes fire, and mere warnings do not', async (t) => {
  const world = await AlertWorld.make();
  const problem = (code: string, impact: HostProblemImpact) => ({
    problems: [HostProblem.create({ code, what: code, impact })],
  });
  await describe(world, 'n1', problem('containerd', HostProblemImpact.ALL_TASKS));
  await describe(world, 'n2', problem('proxy', HostProblemImpact.WARNING));
  await describe(world, 'n3', problem('rsync', HostProblemImpact.WARNING));
  await world.minutes(3);
  t.deepEqual(await world.open(), ['firing node-problem n1', 'firing node-problem n2']);
});

test('a kind that an older leader would resolve stays pending until all managers know it', async (t) => {
  const world = await AlertWorld.make(3, 5);
  await describe(world, 'n1', { problems: [HostProblem.create({ code: 'clock' })] });
  await world.minutes(10);
  t.deepEqual(await world.open(), ['pending node-problem n1']);
  await changeCluster(world, { storeVersion });
  await world.minutes(1);
  t.deepEqual(await world.open(), ['firing node-problem n1']);
});

test('a root certificate fires 30 days before its end', async (t) => {
  const world = await AlertWorld.make();
  world.rootEndMs = world.clock.now() + 30 * dayMs + 600_000;
  await changeCluster(world, { rootCa: RootCa.create() });
  await world.minutes(9);
  t.deepEqual(world.received(), []);
  await world.minutes(2);
  t.deepEqual(world.received(), ['firing root-expiring default']);
});

async function crash(world: AlertWorld, id: string, times: number, afterMs: number): Promise<void> {
  for (let count = 0; count < times; count++) {
    await world.untilRunning(id, 1, 120_000);
    await world.clock.advance(afterMs);
    await world.endTask(world.running(id)[0]?.id ?? '', TaskState.FAILED);
  }
}

for (const [afterMs, historyLimit] of [
  [65_000, 5],
  [65_000, 0],
  [600_000, 5],
] as const)
  test(`a task that crashes after ${afterMs} ms is one alert, with ${historyLimit} old tasks kept`, async (t) => {
    const world = await AlertWorld.make();
    await world.write((tx) => {
      for (const { spec, ...rest } of tx.list('cluster'))
        tx.update('cluster', {
          ...rest,
          spec: spec && { ...spec, taskHistoryLimit: historyLimit },
        });
    });
    const id = await create(world, stackService('web'));
    await crash(world, id, 6, afterMs);
    if (historyLimit > 0) await world.changeLeader();
    await crash(world, id, 3, afterMs);
    t.deepEqual(world.received(), ['firing crash-loop web']);
    await world.clock.advance(4 * afterMs);
    t.deepEqual(world.received().slice(1), ['resolved crash-loop web']);
  });

test('a few crashes while a task waits for its database raise no alert', async (t) => {
  const world = await AlertWorld.make();
  await crash(world, await create(world, stackService('web')), 4, 1_000);
  await world.minutes(30);
  t.deepEqual(world.received(), []);
});

test('restarts inside a task count as crashes', async (t) => {
  const world = await AlertWorld.make();
  const id = await create(world, stackService('web'));
  const endedAtMs: number[] = [];
  for (let count = 1; count <= 8; count++) {
    await world.clock.advance(65_000);
    endedAtMs.push(world.clock.now());
    const [task] = world.running(id);
    const init = { count, streak: 1, endedAtMs: [...endedAtMs], lastReason: 'non-zero exit (3)' };
    const status = TaskStatus.create({
      ...task?.status,
      localRestarts: LocalRestarts.create(init),
    });
    await world.write((tx) => task && tx.update('task', { ...task, status }));
  }
  t.deepEqual(world.received(), ['firing crash-loop web']);
  t.is(
    (await alertOf(world, 'crash-loop'))?.cause,
    'task web.1 has failed 3 times within 3m: non-zero exit (3)',
  );
});

test('a container that ran out of memory and was restarted in its task fires for an hour', async (t) => {
  const world = await AlertWorld.make();
  const id = await create(world, stackService('web'));
  await world.minutes(120);
  const localRestarts = LocalRestarts.create({ count: 1, endedAtMs: [world.clock.now()] });
  for (const isPending of [true, false]) {
    const [task] = world.running(id);
    const restarts = { count: 1, streak: 1, isPending };
    const containers = [ContainerStatus.create({ isOutOfMemory: isPending, restarts })];
    const status = TaskStatus.create({ ...task?.status, containers, localRestarts });
    await world.write((tx) => task && tx.update('task', { ...task, status }));
  }
  await world.minutes(59);
  t.deepEqual(world.received(), ['firing out-of-memory web']);
  await world.minutes(2);
  t.deepEqual(await world.open(), []);
});

test('a crash loop is not over when its task is lost, and says so when its stack is stopped', async (t) => {
  const world = await AlertWorld.make(1);
  const id = await create(world, stackService('web'));
  await crash(world, id, 9, 20_000);
  await world.untilRunning(id, 1, 120_000);
  await world.loseNode('n1');
  await world.minutes(20);
  t.deepEqual(world.received(), ['firing crash-loop web', 'firing node-down n1']);
  await world.changeService(id, (service) => ({ ...service, isStopped: true }));
  await world.minutes(1);
  t.is((await alertOf(world, 'crash-loop'))?.resolution, 'its stack was stopped');
});

function scheduled(cron: string, concurrency: ConcurrencyPolicy, host?: string): ServiceSpec {
  const job = JobConfig.create({ schedule: JobSchedule.create({ cron, concurrency }) });
  const spec = stackService('dump', { isJob: true, spec: { job } });
  const placement = host === undefined ? {} : withConstraints(`node.hostname==${host}`);
  return { ...spec, task: TaskSpec.create({ ...spec.task, ...placement }) };
}

for (const [name, concurrency] of Object.entries(ConcurrencyPolicy))
  test(`a scheduled job that gets no node fires until it runs: ${name}`, async (t) => {
    const world = await AlertWorld.make();
    await create(world, scheduled('*/5 * * * *', concurrency, 'n4'));
    await world.minutes(20);
    await world.changeLeader();
    await world.minutes(20);
    t.deepEqual(world.received(), ['firing job-stuck dump']);
    t.regex((await alertOf(world, 'job-stuck'))?.cause ?? '', /pending: .*constraint/);
    await describe(world, 'n1', { hostname: 'n4' });
    await world.minutes(2);
    t.deepEqual(world.received().slice(1), ['resolved job-stuck dump']);
  });

test('a run that holds up its schedule fires after an hour', async (t) => {
  const world = await AlertWorld.make();
  await create(world, scheduled('*/5 * * * *', ConcurrencyPolicy.FORBID));
  await world.minutes(60);
  t.deepEqual(world.received(), []);
  await world.minutes(25);
  t.deepEqual(world.received(), ['firing job-stuck dump']);
});

test('a failing log drain is not resolved by a leader without reports, or a lost node', async (t) => {
  const world = await AlertWorld.make();
  await changeCluster(world, { logDrains: [LogDrain.create({ name: 'loki' })] });
  const report = () => world.drainErrors.set('n1', '').set('n2', 'connection refused');
  report();
  await world.minutes(6);
  t.is(
    (await alertOf(world, 'log-drain-failing'))?.cause,
    'n2 cannot send to it: connection refused',
  );
  world.drainErrors.clear();
  await world.changeLeader();
  await world.minutes(3);
  report();
  await world.loseNode('n2');
  await world.minutes(3);
  t.deepEqual(world.received(), ['firing log-drain-failing loki', 'firing node-down n2']);
  world.drainErrors.set('n2', '');
  await world.minutes(2);
  t.deepEqual(world.received().slice(2), ['resolved log-drain-failing loki']);
});

/** One ready task behind a route. `proxy` decides what the ingress node finds at each check. */
async function routed() {
  const world = await AlertWorld.make(1);
  await describe(world, 'n1', { storeVersion });
  const proxy = { port: PortState.OPEN as PortState, requests: 0, good: 0, isSilent: false };
  let [requests, answered] = [0, 0];
  world.proxy = ({ probes, taskIds }) => {
    if (proxy.isSilent) return undefined;
    [requests, answered] = [requests + proxy.requests, answered + proxy.good];
    const tasks = taskIds.map((taskId) => ({ taskId, requests, answered, errors: 0 }));
    return ProxyReport.create({ probes: probes.map(() => proxy.port), tasks });
  };
  const routes = [Route.create({ host: 'a.test', targetPort: 8080, isPlainHttp: true })];
  const id = await create(world, stackService('web', { spec: { routes } }));
  await world.untilRunning(id, 1);
  await world.write((tx) => {
    tx.create('network', aNetwork('in', { isIngress: true }));
    const { networks } = onNetworks('t', ['in']);
    for (const task of tx.tasksOfService(id)) tx.update('task', { ...task, networks });
  });
  await world.minutes(5);
  return { world, proxy };
}

test('a route whose task stops listening fires, and missing answers do not resolve it', async (t) => {
  const { world, proxy } = await routed();
  t.deepEqual(await world.open(), []);
  proxy.port = PortState.REFUSED;
  await world.minutes(3);
  t.is((await alertOf(world, 'route-failing'))?.cause, 'nothing listens on port 8080 in web.1');
  proxy.isSilent = true;
  await world.changeLeader();
  await world.minutes(30);
  t.deepEqual(world.received(), ['firing route-failing web']);
  Object.assign(proxy, { isSilent: false, port: PortState.OPEN });
  await world.minutes(2);
  t.deepEqual(world.received().slice(1), ['resolved route-failing web']);
});

test('a route whose task accepts requests fires only if it answers none well', async (t) => {
  const { world, proxy } = await routed();
  Object.assign(proxy, { requests: 100, good: 1 });
  await world.minutes(10);
  t.deepEqual(await world.open(), []);
  Object.assign(proxy, { requests: 2, good: 0 });
  await world.minutes(5);
  proxy.requests = 0;
  await world.changeLeader();
  await world.minutes(10);
  t.deepEqual(world.received(), ['firing route-failing web']);
  Object.assign(proxy, { requests: 1, good: 1 });
  await world.minutes(2);
  t.deepEqual(world.received().slice(1), ['resolved route-failing web']);
});
