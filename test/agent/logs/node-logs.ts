/** Retention, searches and drains of a node, on real log files. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createServer as createTlsServer } from 'node:tls';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import fc from 'fast-check';
import { ClusterError, seededRandom, silentLogger, silentMetrics } from '#lib';
import type { Clock } from '#lib';
import { systemClock } from '#lib/clock-io';
import { KeptLog, LogDrain, LogOptions, LogOrigin, LogRetention, LogSettings } from '#proto';
import { LogStream, SessionInfo, TaskState, WorkLogs } from '#proto';
import type { WorkUp } from '#proto';
import { jsonLine, syslogMessages } from '#agent/logs/drain-formats';
import type { ShippedLine } from '#agent/logs/drain-formats';
import { sendToDrain } from '#agent/logs/drain-io';
import type { SendToDrain } from '#agent/logs/drain-port';
import { NodeLogs } from '#agent/logs/node-logs';
import { diskBytesOf, planRetention } from '#agent/logs/plan-retention';
import type { ContainerLog } from '#agent/logs/plan-retention';
import { streamLogs } from '#agent/requests/logs';
import type { RequestContext } from '#agent/requests/request-context';
import { ContainerLogs } from '#agent/runtime/containerd/logs/logs-io';
import { AgentWorld, assigned } from '#test/_support/agent-world';
import { makeCertificate } from '#test/_support/certificates';
import { poll } from '#test/_support/poll';

const mib = 1 << 20;
const dayMs = 86_400_000;
const noAbort = new AbortController().signal;

function aLog(id: string, serviceId: string, bytes: number, endedAtMs?: number): ContainerLog {
  const isLive = endedAtMs === undefined;
  const sizes = { begin: 0, end: bytes, diskBytes: bytes };
  const files = [{ name: id, containerId: id, ...sizes, lastAtMs: 0, isLive }];
  return { id, serviceId, isKept: !isLive, endedAtMs, files };
}

const limits = { ageMaxMs: 7 * dayMs, bytesMax: 100 * mib };

test('a log expires by the end of its task, but not while the task is in the history', (t) => {
  const logs = [
    aLog('old', 'web', 10, dayMs),
    aLog('recent', 'web', 10, dayMs + 1),
    { ...aLog('listed', 'web', 10, 0), isKept: false },
    aLog('running', 'web', 10),
  ];
  t.deepEqual(planRetention(logs, limits, 8 * dayMs).removed, [{ id: 'old', reason: 'age' }]);
});

test('space is taken from the service that uses the most, its oldest logs first', (t) => {
  const logs = [
    aLog('crash', 'quiet', mib, 1),
    aLog('second', 'loud', 30 * mib, 3),
    aLog('first', 'loud', 30 * mib, 2),
    aLog('running', 'loud', 30 * mib),
  ];
  const { removed, shortened } = planRetention(logs, limits, 10);
  t.deepEqual(removed, [{ id: 'first', reason: 'size' }]);
  t.deepEqual(
    shortened.map(({ name, bytes }) => [name, Math.round(bytes / mib)]),
    [['second', 29]],
  );
});

test('the number of kept logs is bounded, also for a crash loop with little output', (t) => {
  const loop = Array.from({ length: 6_000 }, (_, at) => aLog(`t${at}`, 'loop', 10, 100 + at));
  const large = { ...limits, bytesMax: 1 << 30 };
  const { removed } = planRetention([aLog('other', 'web', 10, 1), ...loop], large, 10_000);
  t.true(removed.length > 2_000 && removed.length < 4_000, String(removed.length));
  t.is(removed[0]?.id, 't0');
  t.false(removed.some(({ id }) => id === 'other'));
});

test('after any plan the logs are within the limit, and only kept logs are removed', (t) => {
  const one = fc.tuple(fc.nat(3), fc.nat(40 * mib), fc.option(fc.nat(9)), fc.boolean());
  fc.assert(
    fc.property(fc.array(one, { maxLength: 30 }), (all) => {
      const logs = all.map(([service, bytes, ended, isKept], at) => ({
        ...aLog(`t${at}`, `s${service}`, bytes, ended ?? undefined),
        isKept: ended !== null && isKept,
      }));
      const { removed, shortened } = planRetention(logs, limits, 10);
      const left = logs.filter((log) => !log.isKept || !removed.some(({ id }) => id === log.id));
      const bytes = left.map(
        (log) => shortened.find(({ name }) => name === log.id)?.bytes ?? diskBytesOf(log),
      );
      const sum = bytes.reduce((a, b) => a + b, 0);
      return left.length + removed.length === logs.length && sum <= 0.8 * limits.bytesMax;
    }),
  );
  t.pass();
});

/** A node whose timers run 50 times as fast, and whose time of day is set by the test. */
class TestNode {
  nowMs = 1_000_000;
  readonly folder = mkdtempSync(join(tmpdir(), 'tessera-logs-'));
  readonly clock: Clock;
  files!: ContainerLogs;
  logs!: NodeLogs;
  send: SendToDrain = () => Promise.resolve();

  constructor(t: ExecutionContext) {
    const real = systemClock();
    this.clock = { ...real, now: () => this.nowMs, after: (ms, fn) => real.after(ms / 50, fn) };
    this.#boot();
    t.teardown(async () => {
      this.logs.abandon();
      await this.files.stop();
      rmSync(this.folder, { recursive: true });
    });
  }

  async restart(): Promise<void> {
    this.logs.stop();
    await this.files.stop();
    this.#boot();
  }

  set(retention: Partial<LogRetention>, drains: readonly LogDrain[] = []): void {
    const logs = LogSettings.create({ retention: LogRetention.create(retention), drains });
    this.logs.setSession(SessionInfo.create({ logs }));
  }

  /** A second later, the task's container writes this. */
  async write(taskId: string, output: string): Promise<void> {
    const { stdout } = await this.files.open(`${taskId}.main`, false);
    this.nowMs += 1_000;
    appendFileSync(stdout, output);
    this.files.offsetSince(`${taskId}.main.out`, 0);
  }

  async end(taskId: string, serviceId = 'web'): Promise<void> {
    const origin = LogOrigin.create({ serviceId, serviceName: serviceId });
    this.files.setLive(`${taskId}.main`, false);
    await this.files.keep(`${taskId}.main`, KeptLog.create({ origin, endedAtMs: this.nowMs }));
    this.logs.noteForgotten();
  }

  /** The answer to a request of the leader. */
  async read(options: Partial<LogOptions>, request: Partial<WorkLogs> = {}): Promise<string[]> {
    const lines: string[] = [];
    const send = ({ body }: WorkUp): void => {
      if (body?.kind === 'log' && body.log.taskId !== '')
        lines.push(Buffer.from(body.log.line).toString());
    };
    const runtime = { logStore: this.files, logs: this.files.read.bind(this.files) };
    const context = { runtime, clock: this.clock, tasks: [], stream: { send }, signal: noAbort };
    const work = { serviceId: 'web', options: LogOptions.create(options), ...request };
    await streamLogs(WorkLogs.create(work), context as unknown as RequestContext);
    return lines;
  }

  diskBytes(): number {
    const sizes = readdirSync(this.folder, { recursive: true, encoding: 'utf8' }).map(
      (name) => statSync(join(this.folder, name), { throwIfNoEntry: false })?.blocks ?? 0,
    );
    return 512 * sizes.reduce((a, b) => a + b, 0);
  }

  #boot(): void {
    const basics = { clock: this.clock, log: silentLogger };
    const files = new ContainerLogs({ ...basics, folder: this.folder });
    files.start();
    this.files = files;
    this.logs = new NodeLogs({
      ...basics,
      random: seededRandom(1),
      metrics: silentMetrics,
      store: files,
      runtime: { removeLogs: (id) => files.remove(id) },
      sendToDrain: (...args) => this.send(...args),
      task: () => undefined,
      tasks: () => [],
      onReport: () => true,
    });
    this.logs.start();
  }
}

test('kept logs are found by service after a restart, and searched by text and time', async (t) => {
  const node = new TestNode(t);
  const times: number[] = [];
  for (const id of ['c', 'b', 'a']) {
    await node.write(id, `${id} start\n${id} panic 1\n`);
    await node.write(id, `${id} panic 2\n${id} end`);
    times.push(node.nowMs);
    await node.end(id);
  }
  await node.write('x', 'x panic 1\n');
  await node.end('x', 'other');
  await node.restart();
  t.deepEqual(
    node.logs.hello().services.map(({ id }) => id),
    ['other', 'web'],
  );
  t.deepEqual(await node.read({ grep: 'start' }), ['c start', 'b start', 'a start']);
  t.deepEqual(await node.read({ grep: '(?i)^C PANIC \\d$' }), ['c panic 1', 'c panic 2']);
  t.deepEqual(await node.read({ tail: 5 }), [
    'b end',
    'a start',
    'a panic 1',
    'a panic 2',
    'a end',
  ]);
  t.deepEqual(await node.read({ tail: 3, grep: 'panic' }), ['b panic 2', 'a panic 1', 'a panic 2']);
  t.deepEqual(await node.read({ tail: 0 }), []);
  const [sinceMs = 0, untilMs = 0] = times;
  t.deepEqual(await node.read({ sinceMs, untilMs }), [
    'c panic 2',
    'c end',
    'b start',
    'b panic 1',
  ]);
  t.deepEqual(await node.read({ untilMs, tail: 1 }), ['b panic 1']);
  const named = { serviceId: '', taskIds: ['b'] };
  t.deepEqual(await node.read({ grep: 'end' }, named), ['b end']);
});

test('the limits survive a restart, and no log is removed before they are known', async (t) => {
  const node = new TestNode(t);
  await node.write('a', 'a\n');
  await node.end('a');
  node.nowMs += 20 * dayMs;
  await node.write('b', 'b\n');
  await node.end('b');
  await node.restart();
  t.deepEqual(await node.read({}), ['a', 'b']);
  node.set({ ageMaxMs: 30 * dayMs });
  node.nowMs += 15 * dayMs;
  await node.restart();
  await poll('the older log has expired', () => node.files.kept.size < 2);
  t.deepEqual(await node.read({}), ['b']);
  await node.logs.clear();
  t.deepEqual(node.files.files(), []);
});

test('the log of a task that an older agent started is kept when the task is removed', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  const labels = { 'com.docker.stack.namespace': 'shop' };
  world.manager.assign([assigned('t1', { serviceId: 's1', serviceName: 'web', slot: 3, labels })]);
  await world.reaches('t1', TaskState.RUNNING);
  const folder = mkdtempSync(join(tmpdir(), 'tessera-logs-'));
  writeFileSync(join(folder, 't1.main.out'), 'old\n');
  const logStore = new ContainerLogs({ folder, clock: world.clock, log: silentLogger });
  logStore.start();
  t.teardown(() => logStore.stop().then(() => rmSync(folder, { recursive: true })));
  Object.assign(world.runtime, { logStore });
  await world.crash();
  world.manager.assign([], ['t1']);
  await world.until('the task is forgotten', () => world.agent.tasks().length === 0);
  t.like(logStore.kept.get('t1.main'), {
    origin: { serviceId: 's1', serviceName: 'web', stack: 'shop', slot: 3 },
  });
  t.truthy(logStore.loadState()?.retention, 'managers without settings mean the defaults');
});

const flood = `${'x'.repeat(1_023)}\n`.repeat(512);

test('running tasks that flood stay within the limit, and other services keep their logs', async (t) => {
  const node = new TestNode(t);
  node.set({ bytesMax: 2 * mib });
  await node.write('crash', 'panic\n');
  await node.end('crash');
  for (let round = 0; round < 3; round++) {
    for (const id of ['f1', 'f2', 'f3', 'f4']) await node.write(id, flood);
    await poll('the logs are within the limit', () => node.diskBytes() < 2 * mib);
  }
  t.deepEqual(await node.read({}), ['panic']);
  let lines = 0;
  for await (const { line } of node.files.read('f4.main', LogOptions.create(), noAbort))
    lines += line.length === 1_023 && !line.includes(0) ? 1 : NaN;
  t.true(lines > 100, String(lines));
});

const aDrain = (init: Partial<LogDrain> = {}): LogDrain =>
  LogDrain.create({ name: 'central', createdAtMs: 1_001_500, ...init });

function receiverOf(node: TestNode): { lines: string[]; error?: ClusterError | undefined } {
  const receiver: ReturnType<typeof receiverOf> = { lines: [] };
  node.send = (_drain, lines) => {
    if (receiver.error !== undefined) return Promise.reject(receiver.error);
    receiver.lines.push(...lines.map(({ line }) => Buffer.from(line).toString()));
    return Promise.resolve();
  };
  return receiver;
}

test('a drain gets each line since its creation once, across an outage and a restart', async (t) => {
  const node = new TestNode(t);
  const receiver = receiverOf(node);
  await node.write('a', 'before\n');
  node.set({}, [aDrain()]);
  await node.write('a', 'one\ntw');
  await poll('the first line', () => receiver.lines.length > 0);
  receiver.error = new ClusterError('UNAVAILABLE', 'connection refused');
  await node.write('a', 'o\nno newline');
  await poll('the failure', () => node.logs.hello().drains[0]?.error === 'connection refused');
  await node.end('a');
  await node.restart();
  await node.write('b', 'three\n');
  receiver.error = undefined;
  node.set({}, [aDrain()]);
  await poll('all lines', () => receiver.lines.length >= 4);
  t.deepEqual(receiver.lines.toSorted(), ['no newline', 'one', 'three', 'two']);
  await node.write('b', 'four\n');
  await poll('the next line', () => receiver.lines.length > 4);
  await node.restart();
  node.set({}, [aDrain()]);
  await node.write('b', 'five\n');
  await poll('the last line', () => receiver.lines.includes('five'));
  t.deepEqual(receiver.lines.slice(4), ['four', 'five']);
  t.like(node.logs.hello().drains[0], { error: '', droppedBytes: 0 });
});

test('each byte that a dead drain misses is counted, and a rejected batch is skipped', async (t) => {
  const node = new TestNode(t);
  const receiver = receiverOf(node);
  const dropped = (): number => node.logs.hello().drains[0]?.droppedBytes ?? 0;
  receiver.error = new ClusterError('UNAVAILABLE', 'connection refused');
  node.set({ bytesMax: 2 * mib }, [aDrain({ createdAtMs: 0 })]);
  for (let at = 0; at < 6; at++) {
    await node.write('running', flood);
    await node.write(`t${at}`, flood);
    await node.end(`t${at}`);
  }
  await poll('the logs are within the limit', () => node.diskBytes() < 1.6 * mib);
  receiver.error = undefined;
  const accounted = (): number => receiver.lines.length * 1_024 + dropped();
  await poll('all bytes are accounted for', () => accounted() >= 12 * flood.length);
  t.is(accounted(), 12 * flood.length);
  const before = dropped();
  t.true(before > 3 * mib);
  receiver.error = new ClusterError('INVALID_ARGUMENT', 'HTTP status 400');
  await node.write('running', 'bad\n');
  await poll('the rejection', () => dropped() === before + 4);
  receiver.error = undefined;
  await node.write('running', 'good\n');
  await poll('the next line', () => receiver.lines.at(-1) === 'good');
});

test('a drain whose sender fails unexpectedly reports it', async (t) => {
  const node = new TestNode(t);
  node.set({}, [aDrain({ createdAtMs: 0 })]);
  node.files.readFrom = () => {
    throw new RangeError('out of range');
  };
  await node.write('running', 'line\n');
  const error = await poll('the error', () => node.logs.hello().drains[0]?.error || false);
  t.is(error, 'sending has stopped, restart tesserad: out of range');
});

const aLine = (
  message: string | Uint8Array,
  stream: LogStream = LogStream.STDOUT,
): ShippedLine => ({
  ...{ stream, atMs: Date.UTC(2026, 0, 31, 10), isContinued: false, hasNoNewline: false },
  ...{ line: Buffer.from(message), node: 'host 1', taskId: 't1', containerName: 'main' },
  position: 0,
  origin: LogOrigin.create({ serviceId: 's1', serviceName: 'shop_web', stack: 'shop', slot: 2 }),
});
const head = '2026-01-31T10:00:00.000Z host_1 shop_web t1 main -';

test('output stays text in JSON and in syslog', (t) => {
  t.deepEqual(JSON.parse(jsonLine(aLine(Uint8Array.of(0x22, 0x0d, 0xff, 0x7d)))), {
    ...{ time: '2026-01-31T10:00:00.000Z', message: '"\r\ufffd}', stream: 'stdout' },
    ...{ service: 'shop_web', service_id: 's1', stack: 'shop', slot: 2 },
    ...{ task_id: 't1', container: 'main', node: 'host 1' },
  });
  t.deepEqual(syslogMessages(aLine('a\tb\r\0<0>1 c', LogStream.STDERR)), [
    `<27>1 ${head} a\tb  <0>1 c`,
  ]);
});

test('a long line becomes syslog messages that receivers accept, with whole characters', (t) => {
  for (const line of [Buffer.from('💥'.repeat(16 << 10)), Buffer.alloc(64 << 10, 0xff)]) {
    const messages = syslogMessages(aLine(line));
    t.true(messages.every((one) => one.isWellFormed() && Buffer.byteLength(one) <= 65_000));
    t.is(messages.map((one) => one.replace(`<30>1 ${head} `, '')).join(''), String(line));
  }
});

async function listening(t: ExecutionContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  return (server.address() as AddressInfo).port;
}

test('lines are posted with the headers, and errors contain nothing of the address', async (t) => {
  const seen: unknown[] = [];
  let status = 204;
  const server = createHttpServer((request, response) => {
    void text(request).then((body) => {
      seen.push([request.url, request.headers['x-key'], body.split('\n').length]);
      response.writeHead(status, { location: '/other' }).end('hunter2');
    });
  });
  const url = `http://127.0.0.1:${await listening(t, server)}/in?key=hunter2`;
  const send = (): Promise<void> =>
    sendToDrain(aDrain({ url, headers: { 'x-key': 'k' } }), [aLine('a'), aLine('b')], noAbort);
  await send();
  t.deepEqual(seen, [['/in?key=hunter2', 'k', 3]]);
  status = 307;
  await t.throwsAsync(send, { code: 'UNAVAILABLE', message: 'HTTP status 307' });
  status = 400;
  await t.throwsAsync(send, { code: 'INVALID_ARGUMENT', message: 'HTTP status 400' });
  await once(server.close(), 'close');
  await t.throwsAsync(send, { code: 'UNAVAILABLE', message: 'connection refused' });
});

test('syslog is framed by its length in bytes over TCP and TLS, and by datagram over UDP', async (t) => {
  const { key, cert, ca } = makeCertificate('IP:127.0.0.1');
  const seen: string[] = [];
  const take = (socket: Socket): void => void socket.on('data', (data) => seen.push(String(data)));
  const tcp = `syslog+tcp://127.0.0.1:${await listening(t, createServer(take))}`;
  const tls = `syslog+tls://127.0.0.1:${await listening(t, createTlsServer({ key, cert }, take))}`;
  const lines = [aLine('é'), aLine('')];
  for (const drain of [aDrain({ url: tcp }), aDrain({ url: tls, caPem: ca })]) {
    await sendToDrain(drain, lines, noAbort);
    t.is(seen.splice(0).join(''), `59 <30>1 ${head} é57 <30>1 ${head} `);
  }
  await t.throwsAsync(sendToDrain(aDrain({ url: tls }), lines, noAbort), {
    message: 'connection failed: UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  });
  const socket = createSocket('udp4', (data) => seen.push(String(data)));
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  t.teardown(() => void socket.close());
  await sendToDrain(
    aDrain({ url: `syslog+udp://127.0.0.1:${socket.address().port}` }),
    lines,
    noAbort,
  );
  await poll('both datagrams', () => seen.length === 2);
  t.deepEqual(seen, [`<30>1 ${head} é`, `<30>1 ${head} `]);
});

test('Loki gets a stream for each output, in which equal lines have rising times', async (t) => {
  type Push = { streams: { stream: object; values: [string, string][] }[] };
  const streams: Push['streams'] = [];
  const server = createHttpServer((request, response) => {
    void text(request).then((body) => {
      // Loki reads any other type as protobuf.
      if (request.headers['content-type'] === 'application/json')
        streams.push(...(JSON.parse(body) as Push).streams);
      response.writeHead(204).end();
    });
  });
  const drain = aDrain({ url: `http://127.0.0.1:${await listening(t, server)}`, format: 'loki' });
  await sendToDrain(drain, [aLine('a'), aLine('"b', LogStream.STDERR)], noAbort);
  const labels = {
    service_name: 'shop_web',
    stack: 'shop',
    task_id: 't1',
    container: 'main',
    node: 'host 1',
  };
  t.deepEqual(streams.splice(0), [
    { stream: { ...labels, stream: 'stdout' }, values: [['1769853600000000000', 'a']] },
    { stream: { ...labels, stream: 'stderr' }, values: [['1769853600000000000', '"b']] },
  ]);
  const node = new TestNode(t);
  node.send = sendToDrain;
  const logs = LogSettings.create({ formattedDrains: [{ ...drain, createdAtMs: 0 }] });
  node.logs.setSession(SessionInfo.create({ logs }));
  await node.write('running', 'same\n'.repeat(5_000));
  const times = (): string[] => streams.flatMap(({ values }) => values.map(([time]) => time));
  await poll('all lines', () => times().length === 5_000);
  t.deepEqual(times(), [...new Set(times())].toSorted());
});
