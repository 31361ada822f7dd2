/** The leader with real samplers on its nodes. */
import test from 'ava';
import { recentUsage } from '#manager/monitoring/usage/index';
import { GetUsageHistoryRequest, NodeState, NodeStatus, UsageKind, UsageSeries } from '#proto';
import { aCall, aReadyNode, aSpec, makeTestControl, refusal } from '#test/_support/control';
import { FakeWorker } from '#test/_support/fake-worker';
import { aTask } from '#test/_support/objects';
import { UsageHost, tidy } from '#test/_support/usage-host';
import { VirtualClock, settle } from '#test/_support/virtual-clock';

const startAt = 1_800_000_000_000;
const hourMs = 3_600_000;

/** Service web, whose only task in the store is t1 on n1. The clock of n2 is wrong. */
async function make(skewMs = 7 * hourMs) {
  const clock = new VirtualClock({ startAt });
  const own = await makeTestControl({ clock });
  const { service } = await own.control.createService({ spec: aSpec() }, aCall());
  const web = service?.id ?? '';
  await own.store.update((tx) => {
    for (const number of [1, 2]) tx.create('node', aReadyNode(`n${number}`, `host${number}`));
    tx.create(
      'task',
      aTask({ id: 't1', slot: 1, nodeId: 'n1', serviceId: web, serviceName: 'web' }),
    );
  });
  const connect = (nodeId: string, host: UsageHost) =>
    new FakeWorker(own.work, nodeId, (stream) => {
      const { kind } = stream.request;
      if (kind?.kind === 'readUsage')
        stream.say({ kind: 'nodeUsage', nodeUsage: host.sampler.read(kind.readUsage) });
      if (kind?.kind === 'readRecentUsage')
        stream.say({
          kind: 'recentUsage',
          recentUsage: host.sampler.recent(kind.readRecentUsage.taskIds),
        });
      stream.done();
    });
  const [one, two] = [new UsageHost(clock), new UsageHost(clock, skewMs)];
  const workers = [connect('n1', one), connect('n2', two)];
  await settle();
  const read = (init: Partial<GetUsageHistoryRequest>) =>
    clock.resolve(
      own.control.getUsageHistory(GetUsageHistoryRequest.create(init), aCall()),
      20_000,
    );
  return { ...own, clock, web, one, two, workers, read };
}

test('a service is summed over all nodes, also those whose tasks the store has forgotten', async (t) => {
  const { clock, web, one, two, workers, read } = await make();
  one.run('t1', web, 1);
  two.run('gone', web, 0.5);
  two.run('foreign', 'other', 4);
  one.requests.set(web, { requests: 30, errors: 0, durationMs: 300 });
  two.requests.set(web, { requests: 10, errors: 10, durationMs: 500 });
  await clock.advance(20_000);
  two.end('gone');
  await clock.advance(13_000);
  t.deepEqual(
    workers.flatMap(({ requests }) => requests),
    [],
    'nothing is sent unasked',
  );
  const response = await read({ refs: ['web', web], durationMs: 40_000, includesTasks: true });
  t.like(response, {
    startMs: startAt - 10_000,
    stepMs: 10_000,
    steps: 4,
    errors: {},
    isPartial: false,
  });
  const [service, ...tasks] = response.series;
  t.like(service, {
    name: 'web',
    cpus: [-1, 1.5, 1.5, 1],
    peakCpus: [-1, 1, 1, 1],
    tasks: [-1, 2, 2, 1],
    requestsPerSecond: [-1, 4, 0, 0],
    errorsPerSecond: [-1, 1, 0, 0],
    latencyMs: [-1, 20, -1, -1],
  });
  t.deepEqual(
    tasks.map(({ id, name, nodeHostname, cpus }) => [id, name, nodeHostname, cpus]),
    [
      ['t1', 'web', 'host1', [-1, 1, 1, 1]],
      ['gone', 'web', 'host2', [-1, 0.5, 0.5, -1]],
    ],
  );
});

test('a task that moves during a coarse step is counted once', async (t) => {
  const { clock, web, one, two, read } = await make();
  one.run('t1', web, 2);
  await clock.advance(100_000);
  one.end('t1');
  two.run('t2', web, 2);
  await clock.advance(240_000);
  const { series, stepMs, steps } = await read({ refs: ['web'], durationMs: 24 * hourMs });
  t.deepEqual([stepMs, steps], [300_000, 288]);
  t.deepEqual(tidy(series[0]?.cpus.slice(-3)), [-1, 2, 2]);
  t.deepEqual(series[0]?.requestsPerSecond, [], 'it has no route');
});

for (const skewMs of [-4_000, 4_000, -140_000, 140_000])
  test(`the latest step does not drop when a node's clock is off by ${skewMs} ms`, async (t) => {
    const { clock, web, two, read } = await make(skewMs);
    two.run('t2', web, 1);
    await clock.advance(290_000);
    for (let second = 0; second < 30; second++) {
      for (const durationMs of [0, 2 * hourMs])
        t.deepEqual(
          tidy((await read({ refs: ['web'], durationMs })).series[0]?.cpus.slice(-1)),
          [1],
        );
      await clock.advance(1_000);
    }
  });

test('for tasks and nodes only their nodes are asked', async (t) => {
  const { clock, web, one, workers, read } = await make();
  one.run('t1', web, 1);
  await clock.advance(15_000);
  t.like((await read({ refs: ['web.1'], nodeRefs: ['host1'] })).series, [
    { kind: UsageKind.TASK, id: 't1', name: 'web', slot: 1, nodeHostname: 'host1', cpus: [1] },
    {
      kind: UsageKind.NODE,
      id: 'n1',
      name: 'host1',
      cpus: [1.5],
      memoryBytes: [5_000],
      tasks: [1],
    },
  ]);
  t.deepEqual(
    workers.map(({ requests }) => requests.length),
    [1, 0],
  );
  t.like((await read({ isAllNodes: true })).series, [{ tasks: [1] }, { tasks: [0] }]);
});

test('nodes that are silent, too old or down are named, and their tasks do not look idle', async (t) => {
  const { clock, store, work, read } = await make();
  const down = (changedAtMs: number) => ({
    status: NodeStatus.create({ state: NodeState.DOWN, changedAtMs }),
  });
  await store.update((tx) => {
    tx.create('node', aReadyNode('n3', 'old'));
    tx.create('node', aReadyNode('n4', 'lost', down(startAt + 15_000)));
    tx.create('node', aReadyNode('n5', 'retired', down(startAt - hourMs)));
  });
  new FakeWorker(work, 'n1');
  new FakeWorker(work, 'n3', (stream) => stream.done('update its tesserad', 'UNIMPLEMENTED'));
  await clock.advance(25_000);
  const { series, errors } = await read({ refs: ['web'], nodeRefs: ['lost'], durationMs: 20_000 });
  t.deepEqual(Object.keys(errors).toSorted(), ['host1', 'lost', 'old']);
  t.like(errors, { lost: 'the node is down', old: 'update its tesserad' });
  t.like(series, [{ cpus: [-1, -1] }, { name: 'lost', cpus: [-1, -1] }]);
});

test('series that a node was not asked for, or of another length, are ignored', async (t) => {
  const { clock, web, work, one, read } = await make();
  one.run('t1', web, 1);
  const series = [
    UsageSeries.create({ id: web, cpus: [9, 9] }),
    UsageSeries.create({ kind: UsageKind.TASK, id: 't1', serviceId: web, cpus: [9] }),
    UsageSeries.create({ kind: UsageKind.NODE, id: 'n1', cpus: [9] }),
  ];
  new FakeWorker(work, 'n2', (stream) =>
    stream.say({ kind: 'nodeUsage', nodeUsage: { series, isSampled: [] } }).done(),
  );
  await clock.advance(15_000);
  const response = await read({ refs: ['web', 't1'], nodeRefs: ['n1'] });
  t.deepEqual(
    response.series.map(({ cpus }) => cpus),
    [[1], [1], [1.5]],
  );
});

test('a large cluster asks only the nodes of known tasks, and requests have limits', async (t) => {
  const { store, workers, read } = await make();
  await store.batch(
    Array.from({ length: 255 }, (_, at) => `x${at}`),
    (tx, id) => tx.create('node', aReadyNode(id, id)),
  );
  t.like(await read({ refs: ['web'] }), { isPartial: true });
  t.deepEqual(
    workers.map(({ requests }) => requests.length),
    [1, 0],
  );
  t.regex(
    await refusal(read({ isAllNodes: true, durationMs: hourMs })),
    /^LIMIT_EXCEEDED: 257 .* at most 111/,
  );
  t.regex(await refusal(read({ durationMs: 25 * hourMs })), /^INVALID_ARGUMENT: .* for 24 hours/);
  t.regex(await refusal(read({ refs: ['none'] })), /^NOT_FOUND/);
});

test('only the 100 tasks that ran last are added', async (t) => {
  const { clock, web, one, two, read } = await make();
  one.run('early', web, 1);
  await clock.advance(10_000);
  one.end('early');
  for (let at = 0; at < 100; at++) (at % 2 === 0 ? one : two).run(`late${at}`, web, 1);
  await clock.advance(15_000);
  const { series, hasMoreTasks } = await read({
    refs: ['web'],
    durationMs: 60_000,
    includesTasks: true,
  });
  t.deepEqual(
    [series.length, hasMoreTasks, series.some(({ id }) => id === 'early')],
    [101, true, false],
  );
});

test("recent usage has the leader's time, and omits tasks without a fresh sample", async (t) => {
  const { clock, work, web, one, two, workers } = await make();
  one.run('stale', web, 1);
  for (const id of ['a', 'b']) two.run(id, web, 0.25, 64);
  await clock.advance(20_000);
  one.sampler.abandon();
  await clock.advance(34_000);
  const tasks = Object.entries({
    stale: 'n1',
    a: 'n2',
    b: 'n2',
    fresh: 'n2',
    away: 'n9',
    pending: '',
  });
  const reading = recentUsage(
    { work, clock },
    tasks.map(([id, nodeId]) => ({ id, nodeId })),
    aCall().signal,
  );
  const usage = { cpuNano: 25e7, memoryBytes: 64, windowMs: 20_000, sampledAtMs: startAt + 50_000 };
  t.deepEqual(Object.fromEntries(await clock.resolve(reading, 10_000)), { a: usage, b: usage });
  t.deepEqual(
    workers.map(({ requests }) => requests.length),
    [1, 1],
  );
});
