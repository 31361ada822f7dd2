import test from 'ava';
import { LogOptions, ServiceLogsRequest, Task, TaskState, TaskStatus, WorkRequest } from '#proto';
import {
  CreateLogDrainRequest,
  LogChunk,
  LogOrigin,
  LogReport,
  NodeDescription,
  Role,
} from '#proto';
import type { Caller } from '#proto';
import { aCaller, aGrant } from '../../_support/callers.ts';
import { aCall, aReadyNode, aSpec, makeTestControl, refusal } from '../../_support/control.ts';
import type { TestControl } from '../../_support/control.ts';
import { FakeWorker } from '../../_support/fake-worker.ts';
import type { FakeWorkStream } from '../../_support/fake-worker.ts';
import { aTask } from '../../_support/objects.ts';
import { VirtualClock } from '../../_support/virtual-clock.ts';

interface Own extends TestControl {
  readonly clock: VirtualClock;
  readonly serviceId: string;
}

function aRunningTask(id: string, serviceId: string, nodeId: string): Task {
  const status = TaskStatus.create({ state: TaskState.RUNNING });
  return aTask({ id, serviceId, nodeId, desiredState: TaskState.RUNNING, status });
}

async function make(): Promise<Own> {
  const clock = new VirtualClock();
  const own = await makeTestControl({ clock });
  const { service } = await own.control.createService({ spec: aSpec() }, aCall());
  const serviceId = service?.id ?? '';
  await own.store.update((tx) => {
    for (const n of [1, 2]) {
      tx.create('node', aReadyNode(`n${n}`, `host${n}`));
      tx.create('task', aRunningTask(`t${n}`, serviceId, `n${n}`));
    }
  });
  return { ...own, clock, serviceId };
}

/** Reads the response stream in the background. */
function open(own: Own, ref: string, options: Partial<LogOptions> = {}, caller?: Caller) {
  const lines: string[] = [];
  const abort = new AbortController();
  const request = ServiceLogsRequest.create({ ref, options: LogOptions.create(options) });
  const ended = refusal(
    (async () => {
      for await (const chunk of own.control.serviceLogs(request, aCall(caller, abort.signal))) {
        const text = chunk.error === '' ? new TextDecoder().decode(chunk.line) : chunk.error;
        lines.push(`${chunk.nodeId}/${chunk.taskId}: ${text}`);
      }
    })(),
  );
  return { lines, ended, abort };
}

function tasksOf(request: WorkRequest | undefined): readonly string[] {
  return request?.kind?.kind === 'logs' ? request.kind.logs.taskIds : [];
}

test('lines of all nodes are merged, and the stream ends after the last node', async (t) => {
  const own = await make();
  for (const nodeId of ['n1', 'n2'])
    new FakeWorker(own.work, nodeId, (stream) => {
      for (const taskId of tasksOf(stream.request)) stream.line(taskId, 'hello');
      stream.done();
    });
  const logs = open(own, 'web', { tail: 10 });
  t.is(await own.clock.resolve(logs.ended, 1000), 'accepted');
  t.deepEqual(logs.lines.toSorted(), ['n1/t1: hello', 'n2/t2: hello']);
});

test('an unavailable or interrupted node adds one error line', async (t) => {
  const own = await make();
  new FakeWorker(own.work, 'n1', (stream) => {
    stream.line('t1', 'hello').done('the file is gone', 'DATA_LOSS');
  });
  const logs = open(own, 'web');
  t.is(await own.clock.resolve(logs.ended, 4000), 'accepted');
  t.deepEqual(logs.lines.toSorted(), [
    'n1/: log stream from node host1 was interrupted: the file is gone',
    'n1/t1: hello',
    'n2/: log stream from node host2 was interrupted: node host2 is not connected',
  ]);
});

test('a stalled node does not block a call indefinitely', async (t) => {
  const own = await make();
  new FakeWorker(own.work, 'n1', (stream) => stream.line('t1', 'hello'));
  new FakeWorker(own.work, 'n2', (stream) => stream.done());
  const logs = open(own, 'web');
  t.is(await own.clock.resolve(logs.ended, 31_000), 'accepted');
  t.deepEqual(logs.lines, [
    'n1/t1: hello',
    'n1/: log stream from node host1 was interrupted: waiting for the next line took longer than 30000 ms',
  ]);
});

test('the logs of one task contain no lines of other tasks', async (t) => {
  const own = await make();
  new FakeWorker(own.work, 'n1', (stream) => stream.line('t1', 'mine').line('t2', 'forged').done());
  const other = new FakeWorker(own.work, 'n2');
  const logs = open(own, 't1');
  t.is(await own.clock.resolve(logs.ended, 1000), 'accepted');
  t.deepEqual(logs.lines, ['n1/t1: mine']);
  t.is(other.requests.length, 0);
});

test('following includes tasks that start later, until the client disconnects', async (t) => {
  const own = await make();
  const streams: FakeWorkStream[] = [];
  const workers = ['n1', 'n2'].map(
    (nodeId) => new FakeWorker(own.work, nodeId, (stream) => streams.push(stream)),
  );
  const logs = open(own, 'web', { follow: true });
  await own.clock.until(() => streams.length === 2, 1000);
  for (const stream of streams) stream.line(tasksOf(stream.request)[0] ?? '', 'early');
  await own.clock.until(() => logs.lines.length === 2, 1000);
  await own.store.update((tx) => tx.create('task', aRunningTask('t3', own.serviceId, 'n1')));
  await own.clock.until(() => streams.length === 3, 1000);
  t.deepEqual(tasksOf(streams[2]?.request), ['t3']);
  streams[2]?.line('t3', 'late');
  await own.clock.until(() => logs.lines.length === 3, 1000);
  await own.clock.advance(120_000);
  t.is(logs.lines.at(-1), 'n1/t3: late');
  logs.abort.abort();
  await own.clock.resolve(logs.ended, 1000);
  t.is(
    workers.flatMap((worker) => worker.cancelled).length,
    3,
    'the requests on the nodes are cancelled',
  );
});

test('following resumes at the same position when a node reconnects', async (t) => {
  const own = await make();
  await own.store.update((tx) => tx.remove('task', 't2'));
  const first = new FakeWorker(own.work, 'n1', (stream) => stream.line('t1', 'before', 5000));
  const logs = open(own, 'web', { follow: true, tail: 3 });
  await own.clock.until(() => logs.lines.length === 1, 1000);
  own.work.nodeDisconnected('n1', first.send);
  first.streams[0]?.breakOff();
  await own.clock.advance(3000);
  const second = new FakeWorker(own.work, 'n1', (stream) =>
    stream.line('t1', 'before', 5000).line('t1', 'just after', 5000).line('t1', 'after', 6000),
  );
  await own.clock.until(() => logs.lines.length === 4, 3000);
  t.deepEqual(logs.lines, [
    'n1/t1: before',
    'n1/: log stream from node host1 was interrupted: node host1 disconnected',
    'n1/t1: just after',
    'n1/t1: after',
  ]);
  const kind = second.requests[0]?.kind;
  const asked = kind?.kind === 'logs' ? kind.logs.options : undefined;
  t.deepEqual([asked?.sinceMs, asked?.tail], [5000, undefined]);
  t.deepEqual(
    asked?.positions.map(({ taskId, atMs, chunks }) => [taskId, atMs, chunks]),
    [['t1', 5000, 1]],
  );
  logs.abort.abort();
  await own.clock.resolve(logs.ended, 1000);
});

test('the log of a task that should keep running is reopened after it ends', async (t) => {
  const own = await make();
  await own.store.update((tx) => tx.remove('task', 't2'));
  let calls = 0;
  new FakeWorker(own.work, 'n1', (stream) => {
    // An agent that has not started the container yet has no log.
    if (++calls === 1) stream.done();
    else stream.line('t1', 'first words', 1000);
  });
  const logs = open(own, 'web', { follow: true });
  await own.clock.until(() => logs.lines.length === 1, 5000);
  t.deepEqual(logs.lines, ['n1/t1: first words']);
  logs.abort.abort();
  await own.clock.resolve(logs.ended, 1000);
});

test('the logs of a removed node are omitted silently', async (t) => {
  const own = await make();
  new FakeWorker(own.work, 'n1', (stream) => stream.line('t1', 'here').done());
  await own.store.update((tx) => tx.remove('node', 'n2'));
  const logs = open(own, 'web');
  t.is(await own.clock.resolve(logs.ended, 1000), 'accepted');
  t.deepEqual(logs.lines, ['n1/t1: here']);
});

test('following ends when the service is removed and its last lines are read', async (t) => {
  const own = await make();
  const workers = ['n1', 'n2'].map((nodeId) => new FakeWorker(own.work, nodeId, () => undefined));
  const logs = open(own, 'web', { follow: true });
  await own.clock.until(() => workers.every((worker) => worker.streams.length === 1), 1000);
  await own.store.update((tx) => {
    for (const id of ['t1', 't2']) tx.remove('task', id);
    tx.remove('service', own.serviceId);
  });
  workers[0]?.streams[0]?.line('t1', 'bye').done();
  await own.clock.advance(1000);
  t.deepEqual(logs.lines, ['n1/t1: bye']);
  workers[1]?.streams[0]?.done();
  t.is(await own.clock.resolve(logs.ended, 1000), 'accepted');
});

test('following ends with NOT_LEADER when the manager loses leadership', async (t) => {
  const own = await make();
  const worker = new FakeWorker(own.work, 'n1', () => undefined);
  const logs = open(own, 't1', { follow: true });
  await own.clock.until(() => worker.streams.length === 1, 1000);
  own.work.stop();
  t.is(
    await own.clock.resolve(logs.ended, 1000),
    'NOT_LEADER: this manager is no longer the leader: try again',
  );
});

test('following ends with NOT_LEADER when leadership is lost while a node is disconnected', async (t) => {
  const own = await make();
  const worker = new FakeWorker(own.work, 'n1', () => undefined);
  const logs = open(own, 't1', { follow: true });
  await own.clock.until(() => worker.streams.length === 1, 1000);
  own.work.nodeDisconnected('n1', worker.send);
  worker.streams[0]?.breakOff();
  await own.clock.advance(5000);
  own.work.stop();
  t.regex(await own.clock.resolve(logs.ended, 2000), /^NOT_LEADER/);
});

test('following does not wait for a lost node once its tasks are replaced', async (t) => {
  const own = await make();
  const worker = new FakeWorker(own.work, 'n1', () => undefined);
  const logs = open(own, 't1', { follow: true });
  await own.clock.until(() => worker.streams.length === 1, 1000);
  own.work.nodeDisconnected('n1', worker.send);
  own.work.nodeLost('n1');
  await own.clock.advance(5000);
  t.deepEqual(logs.lines, ['n1/: log stream from node host1 was interrupted: node host1 is down']);
  await own.store.update((tx) => {
    const task = tx.get('task', 't1') as Task;
    tx.update('task', { ...task, desiredState: TaskState.SHUTDOWN });
  });
  t.is(await own.clock.resolve(logs.ended, 2000), 'accepted');
});

test('logs of an unknown service are refused with one line', async (t) => {
  const own = await make();
  const { ended } = open(own, 'db');
  t.is(await ended, 'NOT_FOUND: service or task "db" not found: see \'tsctl service ls\'');
  t.is(await open(own, '').ended, 'INVALID_ARGUMENT: no service specified: use a name or ID');
});

test('the log stream of a service without tasks ends immediately', async (t) => {
  const own = await make();
  await own.control.createService({ spec: aSpec({ name: 'idle' }) }, aCall());
  const logs = open(own, 'idle');
  t.is(await own.clock.resolve(logs.ended, 1000), 'accepted');
  t.deepEqual(logs.lines, []);
});

test('a slow reader loses no lines', async (t) => {
  const own = await make();
  let sent = 0;
  const feed = async (stream: FakeWorkStream): Promise<void> => {
    for (; sent < 900; sent++) stream.line('t1', `line ${sent}`);
    stream.done();
    await Promise.resolve();
  };
  new FakeWorker(own.work, 'n1', (stream) => void feed(stream));
  const call = aCall({ kind: 'local' });
  const iterator = own.control
    .serviceLogs(ServiceLogsRequest.create({ ref: 't1' }), call)
    [Symbol.asyncIterator]();
  let count = 0;
  for (;;) {
    const { done } = await iterator.next();
    if (done === true) break;
    count++;
  }
  t.is(count, 900, 'nothing is lost on the way');
});

/** A node that has logs of earlier tasks, which it sends for any request with a service. */
function keeping(
  own: Own,
  nodeId: string,
  kept: readonly (readonly [string, Partial<LogOrigin>])[],
) {
  const services = kept.map(([, { serviceId = '' }]) => ({ id: serviceId, name: 'web' }));
  own.work.logs.set(nodeId, LogReport.create({ services }));
  return new FakeWorker(own.work, nodeId, (stream) => {
    for (const [taskId, origin] of kept) {
      const chunk = { taskId, line: Buffer.from('old'), origin: LogOrigin.create(origin) };
      stream.say({ kind: 'log', log: LogChunk.create(chunk) });
    }
    stream.done();
  });
}

async function removeTasks({ store }: Own): Promise<void> {
  await store.update((tx) => ['t1', 't2'].forEach((id) => tx.remove('task', id)));
}

test('without tasks, only the nodes that have logs of the service are asked', async (t) => {
  const own = await make();
  await removeTasks(own);
  const { serviceId } = own;
  const holder = keeping(own, 'n1', [
    ['k1', { serviceId }],
    ['k2', { serviceId: 'earlier-web' }],
  ]);
  const other = keeping(own, 'n2', [['k3', { serviceId: 'earlier-web' }]]);
  const logs = open(own, 'web', { grep: 'o.d' });
  t.is(await logs.ended, 'accepted');
  t.deepEqual(logs.lines, ['n1/k1: old']);
  t.like(holder.requests[0]?.kind, { logs: { serviceId, options: { grep: 'o.d' } } });
  t.is(other.requests.length, 0);
});

test('a node cannot send lines as those of a task on another node', async (t) => {
  const own = await make();
  keeping(own, 'n1', [['t2', { serviceId: own.serviceId }]]);
  keeping(own, 'n2', []);
  const logs = open(own, 'web');
  t.is(await logs.ended, 'accepted');
  t.deepEqual(logs.lines, []);
});

test('a role in one stack reads neither earlier tasks of another stack nor removed services', async (t) => {
  const own = await make();
  await removeTasks(own);
  const spec = aSpec({ name: 'shop_web', labels: { 'com.docker.stack.namespace': 'shop' } });
  const serviceId = (await own.control.createService({ spec }, aCall())).service?.id ?? '';
  keeping(own, 'n1', [
    ['k1', { serviceId, stack: 'shop' }],
    ['k2', { serviceId, stack: 'bank' }],
    ['k3', { serviceId: 'removed-service', stack: 'shop' }],
  ]);
  const { caller } = await aCaller(own.store, [aGrant(Role.OPERATOR, 'shop')]);
  const logs = open(own, 'shop_web', {}, caller);
  t.is(await logs.ended, 'accepted');
  t.deepEqual(logs.lines, ['n1/k1: old']);
  t.regex(await open(own, 'removed-service', {}, caller).ended, /^NOT_FOUND.*service ls'$/);
});

test('a removed service is read by its id, which the error for its name gives', async (t) => {
  const own = await make();
  await removeTasks(own);
  await own.store.update((tx) => tx.remove('service', own.serviceId));
  keeping(own, 'n1', [['k1', { serviceId: own.serviceId }]]);
  const [, id = ''] =
    /it was removed.*'tsctl service logs (\w+)'$/.exec(await open(own, 'web').ended) ?? [];
  const logs = open(own, id, { follow: true });
  t.is(await logs.ended, 'accepted');
  t.deepEqual(logs.lines, ['n1/k1: old']);
});

test('after an election the call waits for nodes, and names one that stays away', async (t) => {
  const own = await make();
  await removeTasks(own);
  const description = NodeDescription.create({ storeVersion: 5 });
  await own.store.update((tx) => {
    for (const node of tx.list('node')) tx.update('node', { ...node, description });
  });
  const logs = open(own, 'web');
  await own.clock.advance(1000);
  keeping(own, 'n1', [['k1', { serviceId: own.serviceId }]]);
  t.is(await own.clock.resolve(logs.ended, 4000), 'accepted');
  t.deepEqual(logs.lines, [
    'n2/: the node is not connected: logs of earlier tasks may be missing',
    'n1/k1: old',
  ]);
});

test('an older agent, which would ignore a filter, is not asked', async (t) => {
  const own = await make();
  const old = new FakeWorker(own.work, 'n1', (stream) => stream.line('t1', 'unfiltered').done());
  for (const options of [{ grep: 'x', follow: true }, { untilMs: 5 }]) {
    const logs = open(own, 't1', options);
    t.is(await logs.ended, 'accepted');
    t.deepEqual(logs.lines, [
      'n1/: this node cannot search its logs: update its tesserad, or omit --grep and --until',
    ]);
  }
  t.is(old.requests.length, 0);
});

test('filters that cannot be used are refused', async (t) => {
  const own = await make();
  for (const [options, reason] of [
    [{ grep: '(a' }, /not a valid RE2 expression \(missing closing \)/],
    [{ grep: '(a)\\1' }, /not a valid RE2 expression/],
    [{ grep: 'a'.repeat(513) }, /longer than 512/],
    [{ grep: '[ab]{900}' }, /too complex/],
    [{ untilMs: 5, follow: true }, /cannot be used with --follow/],
    [{ untilMs: 5, sinceMs: 5 }, /later than --since/],
  ] as const)
    t.regex(await open(own, 'web', options).ended, reason);
});

test('drains are checked without repeating their secrets, and listed with their failures', async (t) => {
  const own = await make();
  const create = (init: Partial<CreateLogDrainRequest>): Promise<string> => {
    const request = { name: 'central', url: 'https://hunter2.example/', ...init };
    return refusal(own.control.createLogDrain(CreateLogDrainRequest.create(request), aCall()));
  };
  for (const init of [
    { name: 'https://hunter2.example' },
    { url: 'hunter2' },
    { url: 'ftp://hunter2.example' },
    { url: 'syslog+tcp://logs.example/hunter2' },
    { url: 'syslog+udp://logs.example', headers: { key: 'hunter2' } },
    { headers: { key: 'hunter2\r\nother: 1' } },
    { headers: { 'Content-Length': '1' } },
    { headers: { key: 'hunter2'.repeat(3_000) } },
    { caPem: 'hunter2' },
    { format: 'hunter2' },
    { format: 'syslog-lines' },
    { url: 'syslog+udp://logs.example', format: 'syslog-lines' },
  ])
    t.regex(await create(init), /^INVALID_SPEC: (?!.*hunter2)/s);
  t.is(await create({}), 'accepted');
  t.regex(await create({}), /^ALREADY_EXISTS/);
  const createdAtMs = own.clock.now();
  await own.clock.advance(1000);
  t.is(await create({ url: 'syslog+tls://[::1]', replace: true }), 'accepted');
  keeping(own, 'n1', []);
  const drains = [{ name: 'central', error: 'connection refused', droppedBytes: 7 }];
  own.work.logs.set('n1', LogReport.create({ drains }));
  new FakeWorker(own.work, 'n2');
  const [listed] = (await own.control.listLogDrains({}, aCall())).drains;
  t.like(listed, { type: 'syslog+tls', createdAtMs, droppedBytes: 7, failingNodes: 2 });
  t.deepEqual(
    listed?.failures.map(({ error }) => error),
    ['connection refused', 'its tesserad is too old: update it'],
  );
});

test('a replaced drain keeps its headers, but never for another receiver', async (t) => {
  const own = await make();
  const replace = (init: Partial<CreateLogDrainRequest>): Promise<string> => {
    const request = CreateLogDrainRequest.create({ name: 'central', replace: true, ...init });
    return refusal(own.control.createLogDrain(request, aCall()));
  };
  const stored = () => own.store.view((tx) => [...tx.list('cluster')][0]?.logDrains[0]);
  t.regex(await replace({ url: 'https://a.example/' }), /^NOT_FOUND/);
  await replace({ url: 'https://a.example/', headers: { key: '1' }, replace: false });
  await replace({ url: 'https://a.example/new' });
  t.like(stored(), { url: 'https://a.example/new', headers: { key: '1' } });
  await replace({ headers: { key: '2' } });
  t.like(stored(), { url: 'https://a.example/new', headers: { key: '2' } });
  for (const url of ['https://b.example/', 'http://a.example/', 'https://a.example:8443/'])
    t.regex(await replace({ url }), /^FAILED_PRECONDITION: .*--reset/);
  t.is(await replace({ url: 'https://b.example/', reset: true }), 'accepted');
  t.deepEqual(stored()?.headers, {});
});

test("a drain's format follows from its address and stays, and an older node says that it lacks it", async (t) => {
  const own = await make();
  keeping(own, 'n1', []);
  const store = async (init: Partial<CreateLogDrainRequest>) => {
    const request = CreateLogDrainRequest.create({ name: 'central', replace: true, ...init });
    const { drain } = await own.control.createLogDrain(request, aCall());
    return [drain?.format, drain?.failures[0]?.error];
  };
  const old = 'its tesserad is too old: update it';
  const url = 'https://a.example/loki/api/v1/push';
  t.deepEqual(await store({ url, replace: false }), ['loki', old]);
  t.deepEqual(await store({ format: 'json' }), ['json', undefined]);
  t.deepEqual(await store({ reset: true }), ['json', undefined]);
  t.deepEqual(await store({ url: 'syslog+tcp://a', format: 'syslog-lines' }), [
    'syslog-lines',
    old,
  ]);
  t.deepEqual(await store({ url: 'syslog+tls://b' }), ['syslog-lines', old]);
  t.deepEqual(await store({ url: 'syslog+udp://b' }), ['syslog', undefined]);
});
