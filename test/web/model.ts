/** What the dashboard derives from the cluster's objects: states, slots, problems, maps, addresses and texts. */
import { execFileSync } from 'node:child_process';
import test from 'ava';
import fc from 'fast-check';
import { Alert, AlertSeverity, AlertState, Availability, CanaryState } from '#proto';
import { GetUsageHistoryResponse, Meta, Node, NodeDescription, NodeSpec } from '#proto';
import { NodeState, NodeStatus, NodeSummary, Resources, Service, ServiceSpec } from '#proto';
import { ServiceSummary, Stack, StackState, StackStatus, Task, TaskState } from '#proto';
import { TaskStatus, UpdateState, UpdateStatus, UsageSeries } from '#proto';
import { AutoscaleSpec, DependencyStatus, ReplicatedJobMode } from '#proto';
import { stackLabel } from '#spec/stack-label';
import { nodeRows, serviceRows, stackRows } from '../../web/model/cluster.ts';
import { fieldOf, rangedSpec, scaledSpec, withAvailability } from '../../web/model/edits.ts';
import { memoryText, relativeText, splitCommands, tsctl } from '../../web/model/format.ts';
import { matchPath, paths } from '../../web/model/paths.ts';
import { problemsOf } from '../../web/model/problems.ts';
import { matches, sortedBy } from '../../web/model/rows.ts';
import { search } from '../../web/model/search.ts';
import { slotCountText, slotsOf, whyNoSlots } from '../../web/model/slots.ts';
import { layOut } from '../../web/model/stack-map.ts';
import { deploymentPhase, nodeState, serviceState } from '../../web/model/states.ts';
import { latestUse, loadsOf, loneSamples } from '../../web/model/usage.ts';

const service = (name: string, fields: Partial<Service> = {}): Service =>
  Service.create({
    id: `id-${name}`,
    meta: Meta.create({ updatedAtMs: 1000 }),
    specVersion: 2,
    spec: ServiceSpec.create({ name, labels: { [stackLabel]: 'shop' } }),
    ...fields,
  });

const task = (
  state: TaskState,
  fields: Partial<Task> = {},
  status: Partial<TaskStatus> = {},
): Task =>
  Task.create({
    desiredState: TaskState.RUNNING,
    specVersion: 2,
    status: TaskStatus.create({ state, ...status }),
    ...fields,
  });

const node = (id: string, hostname: string, state: NodeState = NodeState.READY): Node =>
  Node.create({
    id,
    status: NodeStatus.create({ state }),
    description: NodeDescription.create({
      hostname,
      resources: Resources.create({ cpuNano: 4e9 }),
    }),
  });

const update = (state: UpdateState, more: Partial<UpdateStatus> = {}): Partial<Service> => ({
  updateStatus: UpdateStatus.create({ state, specVersion: 2, ...more }),
});

const failedAt = (changedAtMs: number): Partial<ServiceSummary> => ({
  failedTask: task(TaskState.FAILED, {}, { changedAtMs, error: 'exit code 1' }),
});

test('missing tasks are a problem only if some have failed since the last change, are lost or fit nowhere', (t) => {
  const stateOf = (counts: Partial<ServiceSummary>, fields: Partial<Service> = {}): string => {
    const summary = ServiceSummary.create({ desired: 3, ...counts });
    const { tone, text } = serviceState(service('web', fields), summary);
    return `${tone} ${text}`;
  };
  const pendingTask = task(TaskState.PENDING, {}, { error: '0/3 nodes are available' });
  t.is(stateOf({ running: 3, ...failedAt(2000) }), 'ok Running');
  t.is(stateOf({ running: 1 }), 'busy Starting');
  t.is(stateOf({ running: 1, ...failedAt(500) }), 'busy Starting');
  t.is(stateOf({ running: 1, ...failedAt(2000) }), 'warn Degraded');
  t.is(stateOf({ running: 2, lost: 1 }), 'warn Degraded');
  t.is(stateOf({ running: 0, pendingTask }), 'bad Down');
  t.not(stateOf({ running: 0, completed: 5 }), 'ok Completed', 'it should run forever');
  t.is(stateOf({ desired: 0 }), 'idle Scaled to 0');
  t.is(stateOf({ desired: 0 }, { isStopped: true }), 'idle Stopped');

  t.is(stateOf({ running: 2 }, update(UpdateState.UPDATING)), 'busy Updating');
  t.is(stateOf({ running: 0, pendingTask }, update(UpdateState.UPDATING)), 'bad Down');
  t.is(stateOf({ running: 3 }, update(UpdateState.PAUSED)), 'warn Update paused');
  t.is(stateOf({ running: 3 }, update(UpdateState.PAUSED, { specVersion: 1 })), 'ok Running');
  t.is(
    stateOf({ running: 3 }, update(UpdateState.PAUSED, { canary: CanaryState.WAITING })),
    'busy Awaits promotion',
  );
});

test('a deployed stack is as well as its worst service', (t) => {
  const stack = Stack.create({
    name: 'shop',
    status: StackStatus.create({ state: StackState.DEPLOYED }),
  });
  const stateWith = (running: number) => {
    const summaries = new Map([
      ['id-db', ServiceSummary.create({ desired: 1, running: 1 })],
      ['id-web', ServiceSummary.create({ desired: 2, running, ...failedAt(2000) })],
    ]);
    return stackRows([stack], serviceRows([service('web'), service('db')], summaries))[0]?.state;
  };
  t.deepEqual(stateWith(2), { tone: 'ok', text: 'Running' });
  t.deepEqual(stateWith(1), { tone: 'warn', text: 'Degraded' });
  t.deepEqual(stateWith(0), { tone: 'bad', text: 'Degraded' });
});

test('a node is drained once it has no tasks, and namesakes are addressed by id', (t) => {
  const draining = {
    ...node('a', 'host1'),
    spec: NodeSpec.create({ availability: Availability.DRAIN }),
  };
  t.is(nodeState(draining, NodeSummary.create({ tasks: 1 })).text, 'Draining');
  t.is(nodeState(draining, NodeSummary.create()).text, 'Drained');
  const rows = nodeRows([node('a', 'host10'), node('b', 'host2'), node('c', 'host2')], new Map());
  t.deepEqual(
    rows.map(({ ref }) => ref),
    ['b', 'c', 'host10'],
  );
});

test('a slot shows its newest wanted task, and during a rollout which spec that has', (t) => {
  const at = (createdAtMs: number) => ({ meta: Meta.create({ createdAtMs }) });
  const stopped = { desiredState: TaskState.SHUTDOWN };
  const tasks = [
    task(TaskState.RUNNING, { slot: 10, specVersion: 1, nodeId: 'n' }),
    task(TaskState.RUNNING, { slot: 1, specVersion: 1, ...at(1) }),
    task(TaskState.STARTING, { slot: 1, ...at(2) }),
    task(TaskState.RUNNING, { slot: 2, specVersion: 1, ...at(1) }),
    task(TaskState.FAILED, { slot: 2, ...stopped, ...at(2) }),
    task(TaskState.FAILED, { slot: 3, ...stopped }),
    task(TaskState.SHUTDOWN, { slot: 4, ...stopped }),
    task(TaskState.RUNNING, { slot: 5, desiredState: TaskState.REMOVE }),
  ];
  const nodes = new Map([['n', node('n', 'host1', NodeState.DOWN)]]);
  const slots = slotsOf(service('web', update(UpdateState.UPDATING)), tasks, nodes);
  t.deepEqual(
    slots.map(({ key, state, version }) => `${key} ${state.text} ${version}`),
    ['1 Starting new', '2 Running old', '3 Failed new', '10 Lost old'],
  );
  t.true(slotsOf(service('web'), tasks, nodes).every(({ version }) => version === undefined));
});

test('problems are the alerts, worst first, and what is unwell without an alert', (t) => {
  const alert = (summary: string, id: string, fields: Partial<Alert> = {}): Alert =>
    Alert.create({
      summary,
      state: AlertState.FIRING,
      object: { type: 'service', id, name: id },
      ...fields,
    });
  const critical = { severity: AlertSeverity.CRITICAL };
  const alerts = [
    alert('silenced', 'a', { ...critical, silencedUntilMs: 1 }),
    alert('consequence', 'b', { ...critical, state: AlertState.INHIBITED }),
    alert('warning', 'id-web'),
    alert('repetition', 'id-web', { state: AlertState.INHIBITED }),
    alert('only starting', 'c', { kind: 'too-few-replicas', state: AlertState.PENDING }),
    alert('over', 'id-db', { state: AlertState.RESOLVED }),
  ];
  const degraded = ServiceSummary.create({ desired: 2, running: 1, ...failedAt(2000) });
  const services = serviceRows(
    [service('web'), service('db')],
    new Map([
      ['id-web', degraded],
      ['id-db', degraded],
    ]),
  );
  const nodes = nodeRows([node('n1', 'host1'), node('n2', 'host2', NodeState.DOWN)], new Map());
  const problems = problemsOf(alerts, services, nodes);
  t.deepEqual(
    problems.map(({ summary }) => summary),
    ['node host2 is down', 'consequence', 'warning', 'service db is degraded', 'silenced'],
  );
  t.is(problems[3]?.cause, 'exit code 1');
});

test('use is unknown, not 0, for nodes without a sample', (t) => {
  const series = [
    UsageSeries.create({ id: 'a', cpus: [1, 2, -1], memoryBytes: [5, 6, -1] }),
    UsageSeries.create({ id: 'b', cpus: [-1], memoryBytes: [-1] }),
  ];
  const use = latestUse(GetUsageHistoryResponse.create({ series }));
  const rows = nodeRows(
    [node('a', 'a'), node('b', 'b')],
    new Map([['b', NodeSummary.create({ reservedCpuNano: 1e9 })]]),
  );
  t.deepEqual(loadsOf(rows, use).cpu, { capacity: 8e9, reserved: 1e9, used: 2e9 });
  t.is(loadsOf(rows.slice(1), use).cpu.used, undefined);
});

test('in any map, boxes do not overlap, and edges go right and pass behind no box', (t) => {
  const box = fc.record({
    height: fc.integer({ min: 30, max: 150 }),
    targets: fc.array(fc.nat(12).map(String), { maxLength: 3 }),
  });
  const property = fc.property(fc.array(box, { maxLength: 12 }), fc.nat(3), (shapes, entries) => {
    const boxes = shapes.map((shape, at) => ({ ...shape, key: String(at) }));
    const routes = boxes
      .slice(0, entries)
      .map(({ key }) => ({ key: `to ${key}`, height: 30, targets: [key], isEntry: true }));
    const map = layOut([...routes, ...boxes]);
    const placed = [...routes, ...boxes].map(({ key, height }) => {
      const { column = -1, top = -1 } = map.places.get(key) ?? {};
      return { key, column, top, bottom: top + height };
    });
    const boxesAt = (column: number, y: number): string[] =>
      placed
        .filter((one) => one.column === column && one.top <= y && y <= one.bottom)
        .map(({ key }) => key);
    for (const { key, column, top, bottom } of placed) {
      t.true(column >= 0 && column < map.columns && top >= 0 && bottom <= map.height);
      t.deepEqual(boxesAt(column, top), [key]);
    }
    for (const { key } of routes) t.is(map.places.get(key)?.column, 0);
    for (const { from, to, points } of map.edges) {
      t.true(points.length >= 2);
      t.deepEqual(
        points.flatMap(({ column, y }) => boxesAt(column, y)),
        [from, to],
      );
    }
  });
  fc.assert(property, { numRuns: 100 });
});

test('a map has every dependency, with a worker beside what it needs', (t) => {
  const box = (key: string, ...targets: string[]) => ({ key, targets, height: 80 });
  const { places, edges } = layOut([
    box('web', 'api'),
    box('api', 'db'),
    box('worker', 'db'),
    box('db', 'gone'),
  ]);
  t.deepEqual(
    ['web', 'api', 'worker', 'db'].map((key) => places.get(key)?.column),
    [0, 1, 1, 2],
  );
  t.deepEqual(edges.map(({ from, to }) => `${from} ${to}`).sort(), [
    'api db',
    'web api',
    'worker db',
  ]);
});

test('search prefers whole names, then the beginnings of words, and finds ids and kinds', (t) => {
  const items = ['cobweb', 'shop_web', 'web', 'warehouse_db', 'api'].map((name) => ({
    name,
    kind: 'service',
    id: `k7${name}`,
  }));
  const all = [...items, { name: 'web1', kind: 'node', id: 'n1' }];
  const names = (text: string): string[] => search(all, text, 9).map(({ name }) => name);
  t.deepEqual(names('WEB'), ['web', 'web1', 'shop_web', 'cobweb', 'warehouse_db']);
  t.deepEqual(names('node web'), ['web1']);
  t.deepEqual(names('k7ap'), ['api']);
  t.deepEqual(names('xyz'), []);
});

test('tables filter by every word, and sort names as people do', (t) => {
  t.true(matches(' WEB  shop', 'shop_web Running'));
  t.false(matches('web down', 'shop_web Running'));
  t.deepEqual(sortedBy(['web.10', 'web.2'], String), ['web.2', 'web.10']);
  t.deepEqual(sortedBy([-2, -10, 1], Number, true), [1, -2, -10]);
});

const awkward = ['a b', "it's", '$(id)', '`id`', '<b>&"', 'a/b?c#d', '%zz', '*', 'a\nb', '~'];

test('any name survives its address', (t) => {
  for (const name of awkward) {
    const { pathname } = new URL(paths.service(name, 'spec'), 'https://example.com');
    t.deepEqual(matchPath('/services/:name/:tab?', pathname), { name, tab: 'spec' });
  }
  t.deepEqual(matchPath('/services/:name/:tab?', '/services/%zz/'), { name: '%zz' });
  t.is(matchPath('/services/:name/:tab?', '/services'), undefined);
  t.is(matchPath('/', '/services'), undefined);
});

test('a shell reads a shown command as the words that it was made of', (t) => {
  const script = `tsctl() { printf '%s\\0' "$@"; }; ${tsctl(...awkward)}`;
  t.deepEqual(
    execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1),
    awkward,
  );
  t.is(tsctl('service', 'scale', 'shop_web=3'), 'tsctl service scale shop_web=3');
});

test('amounts, times and the commands in messages', (t) => {
  t.deepEqual([0, 1023, 1536, 2 ** 29].map(memoryText), ['0 B', '1023 B', '1.5 KiB', '512 MiB']);
  t.deepEqual(
    [-2000, 90_000, -7_200_000].map((agoMs) => relativeText(1e9, 1e9 - agoMs)),
    ['just now', '1m ago', 'in 2h'],
  );
  t.deepEqual(splitCommands("it's 'web': see 'tsctl why web'"), [
    { text: "it's 'web': see ", isCommand: false },
    { text: 'tsctl why web', isCommand: true },
  ]);
});

const replicated = (replicas: number): ServiceSpec =>
  ServiceSpec.create({ name: 'web', mode: { kind: 'replicated', replicated: { replicas } } });

test('a dialog does not undo a change that was made while it was open', (t) => {
  t.deepEqual(fieldOf(3, { base: 3, value: 4 }), { value: 4, isReset: false });
  t.deepEqual(fieldOf(6, { base: 3, value: 4 }), { value: 6, isReset: true });
  const spec = replicated(6);
  t.throws(() => scaledSpec(spec, service('web', { spec }), 3, 4), { message: /6 replicas now/ });
  t.deepEqual(scaledSpec(spec, service('web', { spec }), 6, 4), replicated(4));

  const shown = AutoscaleSpec.create({ min: 1, max: 4 });
  const raised = { ...spec, autoscale: { ...shown, max: 9 } };
  t.like(rangedSpec(raised, shown, { min: '2', max: '4' }).autoscale, { min: 2, max: 9 });
  t.throws(() => rangedSpec(raised, shown, { min: '1', max: '5' }), { message: /1 and 9 now/ });
  t.throws(() => rangedSpec(spec, shown, { min: '2', max: '4' }), { message: /no longer/ });

  const { ACTIVE, PAUSE, DRAIN } = Availability;
  const drained = NodeSpec.create({ availability: DRAIN, drainIgnoresBudgets: true });
  t.throws(() => withAvailability(drained, ACTIVE, PAUSE, false), { message: /drained/ });
  t.is(withAvailability(drained, ACTIVE, DRAIN, false), undefined);
  t.like(withAvailability(drained, DRAIN, ACTIVE, false), { availability: ACTIVE });
});

test('only the deployment that is in progress is said to roll out or back', (t) => {
  const stack = (state: StackState, revision: number): Stack =>
    Stack.create({ revision, status: StackStatus.create({ state, failedRevision: 3 }) });
  t.is(deploymentPhase(stack(StackState.DEPLOYING, 3), 3), 'deploying');
  t.is(deploymentPhase(stack(StackState.ROLLING_BACK, 4), 3), 'rolling-back');
  t.is(deploymentPhase(stack(StackState.ROLLED_BACK, 4), 3), undefined);
  t.is(deploymentPhase(stack(StackState.DEPLOYING, 5), 3), undefined);
});

test('a service without slots says why', (t) => {
  const dependencyStatus = DependencyStatus.create({ waitingFor: ['db'] });
  t.regex(whyNoSlots(service('web', { spec: replicated(2), dependencyStatus })), /waits for db/);
  t.is(whyNoSlots(service('web', { spec: replicated(0) })), 'It is scaled to 0.');
  const mode = { kind: 'replicatedJob', replicatedJob: ReplicatedJobMode.create() } as const;
  const job = service('job', { spec: ServiceSpec.create({ mode }) });
  t.deepEqual(
    [slotCountText(job, undefined), whyNoSlots(job)],
    ['no run yet', 'The job has not run yet.'],
  );
});

test('a sample without neighbours gets a point', (t) => {
  t.deepEqual(loneSamples([0, null, 1, 2, null, 3, null, 4]), [0, 5, 7]);
});
