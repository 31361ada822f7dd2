/** Health checks as the managers see them: valid specs, and what an unhealthy task means for networks, updates and users. */
import test from 'ava';
import {
  ContainerSpec,
  ContainerStatus,
  HealthCheck,
  HealthState,
  HealthStatus,
  LocalRestarts,
  ReplicatedMode,
  ServiceSpec,
  TaskSpec,
  TaskState,
  TaskStatus,
  UpdateConfig,
  UpdateState,
} from '#proto';
import type { Task } from '#proto';
import { mergeReport } from '#manager/leader/dispatcher/task-report';
import { describeState } from '#manager/monitoring/insight/explain/describe-state';
import type { ClusterSnapshot } from '#manager/base/objects/cluster-snapshot';
import { aCall, makeTestControl, refusal, withContainer } from '#test/_support/control';
import { makeTestDispatcher } from '#test/_support/dispatcher';
import { aNetwork, onNetworks } from '#test/_support/network-objects';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';
import { taskOf } from '#test/_support/placement';

const { STARTING, RUNNING, FAILED } = TaskState;
const http = (path: string, port = 80, headers: readonly string[] = []): HealthCheck['test'] => ({
  kind: 'http',
  http: { port, path, isHttps: false, headers, followsRedirects: false },
});
const command = (...args: readonly string[]): HealthCheck['test'] => ({
  kind: 'command',
  command: { args, isShell: true },
});

const refused: readonly (readonly [string, Partial<HealthCheck>, RegExp])[] = [
  ['an empty command', { test: command() }, /--health-cmd is empty$/],
  [
    'a long command',
    { test: command('x'.repeat(40_000)) },
    /longer than 32768 bytes: use a script/,
  ],
  ['a NUL character', { test: command('a\0') }, /--health-cmd contains a NUL character/],
  ['a path with a newline', { test: http('/a\r\nHost: b') }, /use \[PORT\]\/PATH, e.g. 8080/],
  [
    'a header with a newline',
    { test: http('/', 80, ['A: b\r\nC: d']) },
    /invalid --health-header: use/,
  ],
  ['a header without a name', { test: http('/', 80, ['secret']) }, /invalid --health-header: use/],
  ['long headers', { test: http('/', 80, [`A: ${'b'.repeat(16_384)}`]) }, /more than 16384 bytes/],
  ['a path without a slash', { test: http('a') }, /use \[PORT\]\/PATH, e.g. 8080\/healthz$/],
  ['a port above 65535', { test: http('/', 70_000) }, /--health-http port is 70000/],
  ['port 0', { test: { kind: 'tcpPort', tcpPort: 0 } }, /--health-tcp is 0: use .* 1 to 65535$/],
  ['a gRPC port 0', { test: { kind: 'grpc', grpc: { port: 0, service: '' } } }, /grpc port is 0/],
  [
    'a gRPC service with a space',
    { test: { kind: 'grpc', grpc: { port: 1, service: 'a b' } } },
    /invalid --health-grpc "a b": use PORT\[\/SERVICE\]/,
  ],
  [
    'an interval of a year',
    { intervalMs: 31e9 },
    /--health-interval is 358d19h6m40s: use a duration from 0s to 1d/,
  ],
];
for (const [title, check, message] of refused)
  test(`rejected: ${title}`, async (t) => {
    const { control } = await makeTestControl();
    const spec = withContainer({ health: HealthCheck.create(check) });
    t.regex(await refusal(control.createService({ spec }, aCall())), message);
  });

test('rejected: a readiness check without a test', async (t) => {
  const { control } = await makeTestControl();
  const spec = withContainer({ readiness: HealthCheck.create({ intervalMs: 1_000 }) });
  t.regex(await refusal(control.createService({ spec }, aCall())), /has no test: add --ready-cmd/);
});

const statusOf = (state: TaskState, health: Partial<HealthStatus>): TaskStatus =>
  TaskStatus.create({
    state,
    containers: [ContainerStatus.create({ name: 'main', health: HealthStatus.create(health) })],
  });
const healthy = statusOf(RUNNING, { state: HealthState.HEALTHY });
const unhealthy = statusOf(RUNNING, { state: HealthState.UNHEALTHY });
const unready = TaskStatus.create({
  state: RUNNING,
  error: 'not ready: refused',
  containers: [
    ContainerStatus.create({ readiness: HealthStatus.create({ state: HealthState.UNHEALTHY }) }),
  ],
});
const restarting = TaskStatus.create({
  state: RUNNING,
  localRestarts: LocalRestarts.create({
    count: 2,
    firstReason: 'a',
    lastReason: 'b',
    isStarting: true,
  }),
});

test('no node routes traffic to an unhealthy task, even before it has stopped', async (t) => {
  const own = await makeTestDispatcher();
  await own.store.update((tx) => {
    tx.create('network', aNetwork('a'));
    tx.create('task', onNetworks('t1', ['a']));
    tx.create('task', onNetworks('t2', ['a'], { nodeId: 'n2', status: healthy }));
  });
  const agent = await own.join('n1');
  t.like(agent.view.endpoints.get('a/t2'), { isServing: true });
  await own.store.update((tx) =>
    tx.update('task', { ...(tx.get('task', 't2') as Task), status: unhealthy }),
  );
  await own.clock.advance(100);
  t.like(agent.view.endpoints.get('a/t2'), { isServing: false });
  for (const [status, isServing] of [
    [healthy, true],
    [unready, false],
    [healthy, true],
    [restarting, false],
    [healthy, true],
  ] as const) {
    await own.store.update((tx) =>
      tx.update('task', { ...(tx.get('task', 't2') as Task), status }),
    );
    await own.clock.advance(100);
    t.like(agent.view.endpoints.get('a/t2'), { isServing }, 'readiness may come back');
  }
});

test('the output of a check is stored without control characters', (t) => {
  const failures = [{ atMs: 1, exitCode: 1, output: 'bad\u001B[31m\nworse' }];
  const merged = mergeReport(healthy, statusOf(RUNNING, { failures }), 5);
  const status = merged.kind === 'new' ? merged.status : undefined;
  t.is(status?.containers[0]?.health?.failures[0]?.output, 'bad [31m worse');
});

test('tsctl why reports that a task is waiting for a health check, or is unhealthy, with earlier failures', (t) => {
  const snapshot = {
    nowMs: 0,
    node: () => undefined,
    nodeName: () => 'host1',
  } as unknown as ClusterSnapshot;
  const words = (status: TaskStatus) => {
    const task = { ...taskOf('t1', { nodeId: 'n1' }), status };
    return describeState(snapshot, { task, slot: [task] });
  };
  const failures = ['no route', 'refused'].map((output) => ({ atMs: 1, output }));
  const error = 'health check failed: refused';
  const starting = words({ ...statusOf(STARTING, { failures }), error });
  t.is(starting.reason, 'waiting for a successful health check on host1');
  t.deepEqual(starting.details.slice(-2), [`error: ${error}`, 'earlier health check: no route']);
  t.is(words(restarting).reason, 'starting containers on host1');
  t.is(words(restarting).details.at(-1), 'restarted 2 times without managers: b; at first: a');
  t.is(words(healthy).reason, 'running on host1');
  t.is(words(unhealthy).reason, 'unhealthy on host1, about to be replaced');
  t.regex(words(unready).reason, /^not ready on host1: it gets no connections until/);
  t.true(words(unready).details.includes('error: not ready: refused'));
});

test('tsctl why names the init container for which a task waits', (t) => {
  const snapshot = { node: () => undefined, nodeName: () => 'host1' } as unknown as ClusterSnapshot;
  const spec = TaskSpec.create({
    initContainers: [
      ContainerSpec.create({ name: 'proxy', isSidecar: true }),
      ...['first', 'second'].map((name) => ContainerSpec.create({ name })),
    ],
  });
  const reason = (exitCode: number | undefined): string => {
    const containers = [
      { name: 'proxy' },
      { name: 'first', exitCode: 0 },
      { name: 'second', exitCode },
    ];
    const status = TaskStatus.create({
      state: STARTING,
      containers: containers.map((one) => ContainerStatus.create(one)),
    });
    const task = { ...taskOf('t1', { nodeId: 'n1' }), spec, status };
    return describeState(snapshot, { task, slot: [task] }).reason;
  };
  t.is(reason(undefined), 'waiting for the init container second to complete on host1');
  t.is(reason(0), 'starting containers on host1');
});

/** A service with tasks that take 11 minutes to start, and an update of it. */
async function updated(startPeriodMs: number): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld();
  await world.addNodes(2);
  world.lead();
  const spec = (image: string): ServiceSpec => {
    const health = HealthCheck.create({ test: command('check'), startPeriodMs });
    return ServiceSpec.create({
      name: 'web',
      mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: 1 }) },
      task: TaskSpec.create({
        containers: [ContainerSpec.create({ name: 'main', image, health })],
      }),
      update: UpdateConfig.create({ parallelism: 1, monitorMs: 1_000 }),
    });
  };
  await world.createService({ ...aServiceOf('web', { replicas: 1 }), spec: spec('v1') });
  await world.untilRunning('web', 1);
  world.agents.startMs = 11 * 60_000;
  await world.changeService('web', (service) => ({
    ...service,
    spec: spec('v2'),
    previousSpec: service.spec,
    specVersion: 2,
  }));
  const isOver = (): boolean =>
    world.service('web')?.updateStatus?.state !== UpdateState.UPDATING &&
    world.service('web')?.updateStatus !== undefined;
  await world.clock.until(isOver, 15 * 60_000, 'the end of the update');
  return world;
}

test('an update waits for the start period of a health check', async (t) => {
  const patient = await updated(5 * 60_000);
  t.is(patient.service('web')?.updateStatus?.state, UpdateState.COMPLETED);
  const strict = await updated(0);
  t.is(strict.service('web')?.updateStatus?.state, UpdateState.PAUSED);
});

test('an update pauses when the new version fails its health checks', async (t) => {
  const world = new OrchestrationWorld();
  await world.addNodes(2);
  world.lead();
  const service = aServiceOf('web', { replicas: 2 });
  await world.createService(service);
  await world.untilRunning('web', 2);
  world.agents.fate = (task) =>
    task.specVersion === 2 ? { afterMs: 90_000, state: FAILED } : undefined;
  await world.changeService('web', (present) => ({
    ...present,
    spec: ServiceSpec.create({
      ...present.spec,
      task: TaskSpec.create({ ...present.spec?.task, forceUpdate: 1 }),
    }),
    specVersion: 2,
  }));
  const state = (): UpdateState | undefined => world.service('web')?.updateStatus?.state;
  await world.clock.until(() => state() === UpdateState.PAUSED, 120_000, 'a paused update');
  t.is(world.running('web').filter(({ specVersion }) => specVersion === 1).length, 1);
});
