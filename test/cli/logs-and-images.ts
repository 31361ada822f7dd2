import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { ClusterError } from '#lib';
import {
  Cluster,
  ControlService,
  GetClusterResponse,
  GetTaskResponse,
  ImageProgress,
  ListNodesResponse,
  ListTasksResponse,
  LogChunk,
  LogOrigin,
  LogStream,
  Node,
  NodeDescription,
  Task,
} from '#proto';
import type { LoadImageRequest, LogOptions, ServiceLogsRequest } from '#proto';
import { notReached } from '#client/reconnect';
import { LogPrinter } from '#cli/service/logs/log-lines';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const chunk = (taskId: string, line: string, more: Partial<LogChunk> = {}): LogChunk =>
  LogChunk.create({ taskId, nodeId: 'n1', atMs: startMs, line: bytes(line), ...more });

function logDaemon(chunks: readonly LogChunk[]): FakeDaemon {
  const description = NodeDescription.create({ hostname: 'host2' });
  return new FakeDaemon()
    .on(ControlService.listNodes, () =>
      ListNodesResponse.create({ nodes: [Node.create({ id: 'n1', description })] }),
    )
    .on(ControlService.listTasks, () =>
      ListTasksResponse.create({
        tasks: [
          Task.create({ id: 'aaaaaaaaaaaaaaaaaaaaaaaaa', serviceName: 'web', slot: 1 }),
          Task.create({ id: 'bbbbbbbbbbbbbbbbbbbbbbbbb', serviceName: 'web', slot: 12 }),
        ],
      }),
    )
    .on(ControlService.serviceLogs, () => chunks);
}

test('each line names its task, and standard output and error stay separate', async (t) => {
  const daemon = logDaemon([
    chunk('aaaaaaaaaaaaaaaaaaaaaaaaa', 'one'),
    chunk('bbbbbbbbbbbbbbbbbbbbbbbbb', 'two', { stream: LogStream.STDERR }),
    chunk('aaaaaaaaaaaaaaaaaaaaaaaaa', ''),
  ]);
  const { code, out, err } = await tsctl(daemon, ['service', 'logs', 'web']);
  t.is(code, 0, err);
  t.is(out, 'web.1.aaaaaaaaaaaa@host2 | one\nweb.1.aaaaaaaaaaaa@host2  | \n');
  t.is(err, 'web.12.bbbbbbbbbbbb@host2 | two\n');
});

test("an unknown name gets the managers' error, since nodes may have logs of a removed service", async (t) => {
  const missing = (message: string) => (): never => {
    throw new ClusterError('NOT_FOUND', message);
  };
  const daemon = logDaemon([])
    .on(ControlService.listTasks, missing('no service'))
    .on(ControlService.getTask, missing('no task'))
    .on(ControlService.serviceLogs, missing('service or task "wbe" not found'));
  const { code, err } = await tsctl(daemon, ['service', 'logs', 'wbe']);
  t.is(code, 1);
  t.is(err, 'tsctl: service or task "wbe" not found\n');
});

test('a search is sent only to managers that know it, and names tasks that left the history', async (t) => {
  const origin = LogOrigin.create({ serviceName: 'web', slot: 3 });
  const search = async (storeVersion: number, grep = 'pa.ic', ...more: string[]) => {
    const daemon = logDaemon([chunk('c'.repeat(25), 'panic', { origin })]).on(
      ControlService.getCluster,
      () => GetClusterResponse.create({ cluster: Cluster.create({ storeVersion }) }),
    );
    const outcome = await tsctl(daemon, [
      'service',
      'logs',
      '--grep',
      grep,
      ...more,
      '--until=1m',
      'web',
    ]);
    return { ...outcome, request: daemon.requests.at(-1)?.request };
  };
  t.like(await search(5), {
    out: 'web.3.cccccccccccc@host2 | panic\n',
    request: { options: { grep: 'pa.ic', untilMs: startMs - 60_000 } },
  });
  t.like(await search(5, '(?i)a', '--grep=b'), {
    request: { options: { grep: '(?:(?i)a)|(?:b)' } },
  });
  t.regex((await search(5, 'a', '--since=2001-02-31')).err, /no such day, so 2001-03-03/);
  t.regex((await search(4)).err, /searching logs needs cluster version 5/);
  t.like(await search(5, '['), { code: 2, out: '' });
});

test('raw lines are unchanged, and timestamps are in front of the line', async (t) => {
  const daemon = logDaemon([chunk('aaaaaaaaaaaaaaaaaaaaaaaaa', 'one')]);
  t.is((await tsctl(daemon, ['service', 'logs', '--raw', 'web'])).out, 'one\n');
  t.is(
    (await tsctl(daemon, ['service', 'logs', '-t', '--raw', 'web'])).out,
    `${new Date(startMs).toISOString()} one\n`,
  );
});

test('the parts of a long line are joined even if lines of other tasks are in between', async (t) => {
  const [a, b] = ['aaaaaaaaaaaaaaaaaaaaaaaaa', 'bbbbbbbbbbbbbbbbbbbbbbbbb'];
  const daemon = logDaemon([
    chunk(a, 'one ', { isContinued: true }),
    chunk(b, 'between'),
    chunk(a, 'long ', { isContinued: true }),
    chunk(a, 'line'),
    chunk(b, 'last words', { hasNoNewline: true }),
  ]);
  const { out } = await tsctl(daemon, ['service', 'logs', 'web']);
  t.is(
    out,
    'web.12.bbbbbbbbbbbb@host2 | between\n' +
      'web.1.aaaaaaaaaaaa@host2  | one long line\n' +
      'web.12.bbbbbbbbbbbb@host2 | last words\n',
  );
  const raw = await tsctl(daemon, ['service', 'logs', '--raw', 'web']);
  t.is(raw.out, 'between\none long line\nlast words');
});

test('logs continue without gaps on another manager after a lost connection', async (t) => {
  const id = 'aaaaaaaaaaaaaaaaaaaaaaaaa';
  const asked: (LogOptions | undefined)[] = [];
  const daemon = logDaemon([]).on(ControlService.serviceLogs, function* ({ options }) {
    asked.push(options);
    yield chunk(id, 'one');
    yield chunk(id, 'two');
    if (asked.length === 1) throw new ClusterError('NOT_LEADER', 'leadership was lost');
    yield chunk(id, 'three');
  });
  const { code, out } = await tsctl(daemon, ['service', 'logs', '-f', '--tail', '2', 'web']);
  t.is(code, 0);
  t.is(out.replaceAll(/.* \| /g, ''), 'one\ntwo\nthree\n');
  t.deepEqual(
    asked.map((options) => [options?.tail, options?.positions.length]),
    [
      [2, 0],
      [undefined, 1],
    ],
  );
});

test('raw output has the original bytes', (t) => {
  const printer = new LogPrinter({
    ...{ isRaw: true, hasTimes: false, hasNames: true },
    ...{ hasTaskIds: true, isTruncated: true, hasColour: false },
  });
  const line = Uint8Array.of(0xff, 0x00, 0x1b, 0x0d);
  t.deepEqual([...printer.print(chunk('a', '', { line })).out], [...line, 0x0a]);
});

test('--tail and --since are sent to the daemon', async (t) => {
  const daemon = logDaemon([]);
  await tsctl(daemon, ['service', 'logs', '-f', '-n', '5', '--since', '10s', 'web']);
  const found = daemon.requests.find(({ path }) => path.endsWith('/ServiceLogs'));
  const asked = found?.request as ServiceLogsRequest | undefined;
  t.like(asked?.options, { follow: true, tail: 5 });
  t.true((asked?.options?.sinceMs ?? 0) >= startMs - 10_000);
});

test('the logs of a task can be read by its name, and the task is looked up once', async (t) => {
  const daemon = logDaemon([chunk('zzz', 'a'), chunk('zzz', 'b'), chunk('zzz', 'c')])
    .on(ControlService.listTasks, () => {
      throw new ClusterError('NOT_FOUND', 'service web.1 not found');
    })
    .on(ControlService.getTask, () => GetTaskResponse.create());
  const { code, out } = await tsctl(daemon, ['service', 'logs', 'web.1']);
  t.is(code, 0);
  t.is(out.split('\n').length, 4);
  t.is(daemon.requests.filter(({ path }) => path.endsWith('/GetTask')).length, 2);
});

test('logs of the other nodes are printed if one fails, and the exit code is 1', async (t) => {
  const daemon = logDaemon([
    chunk('', '', { error: 'node is down' }),
    chunk('aaaaaaaaaaaaaaaaaaaaaaaaa', 'one'),
  ]);
  const { code, out, err } = await tsctl(daemon, ['service', 'logs', 'web']);
  t.is(code, 1);
  t.regex(out, /one/);
  t.is(err, 'tsctl: host2: node is down\ntsctl: the logs of some nodes could not be read\n');
});

test('an archive is sent completely, after its header', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'tessera-archive-'));
  const path = join(dir, 'web.tar');
  const content = Buffer.alloc((1 << 20) + 17, 'x');
  writeFileSync(path, content);
  let sent: readonly LoadImageRequest[] = [];
  const daemon = new FakeDaemon().on(ControlService.loadImage, ((
    requests: readonly LoadImageRequest[],
  ) => {
    sent = requests;
    return [
      ImageProgress.create({
        nodeHostname: 'host1',
        image: 'web:1',
        status: 'loaded',
        isDone: true,
      }),
      ImageProgress.create({ nodeHostname: 'host2', error: 'disk full', isDone: true }),
    ];
  }) as never);
  const { code, out, err } = await tsctl(daemon, ['image', 'load', '--node', 'host1', path]);
  rmSync(dir, { recursive: true });
  t.is(code, 1);
  t.is(out, 'host1:     web:1: loaded\nhost2:     failed: disk full\n');
  t.is(err, 'tsctl: one node failed: host2: disk full\n');
  const header = { nodeRefs: ['host1'], name: '', isPush: false };
  t.deepEqual(sent[0]?.part, { kind: 'header', header });
  const chunks = sent.slice(1).map(({ part }) => (part?.kind === 'chunk' ? part.chunk : bytes('')));
  t.true(chunks.every((one) => one.length <= 1 << 20));
  t.deepEqual(Buffer.concat(chunks), content);
});

for (const lost of [
  new ClusterError('NOT_LEADER', 'this manager is no longer the leader: try again'),
  new ClusterError('OUTCOME_UNKNOWN', 'the connection to the leader was lost during LoadImage'),
  new ClusterError('UNAVAILABLE', 'cannot reach tesserad', { details: notReached }),
])
  test(`an archive is sent again after ${lost.code}, when there is a leader`, async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'tessera-archive-'));
    t.teardown(() => rmSync(dir, { recursive: true }));
    const path = join(dir, 'web.tar');
    writeFileSync(path, Buffer.alloc(1 << 20, 'x'));
    const sizes: number[] = [];
    let elections = 0;
    const daemon = new FakeDaemon()
      .on(ControlService.getCluster, () => {
        if (sizes.length > 0 && ++elections < 5) throw new ClusterError('NO_LEADER', 'wait');
        return GetClusterResponse.create();
      })
      .on(ControlService.loadImage, ((requests: readonly LoadImageRequest[]) => {
        sizes.push(requests.length);
        if (sizes.length === 1) throw lost;
        return [ImageProgress.create({ nodeHostname: 'host1', image: 'web:1', isDone: true })];
      }) as never);
    const { code, out, err } = await tsctl(daemon, ['image', 'load', path]);
    t.is(code, 0, err);
    t.is(out, 'host1:     web:1: done\n');
    t.is(err, `tsctl: warning: the connection to the leader was lost: sending ${path} again\n`);
    t.deepEqual([sizes.length, elections], [2, 5]);
    t.is(sizes[0], sizes[1]);
  });

test('a transfer is retried a limited number of times, and not after a permanent error', async (t) => {
  const failing = async (error: ClusterError): Promise<readonly [number, string]> => {
    let pulls = 0;
    const daemon = new FakeDaemon().on(ControlService.pullImage, () => {
      pulls++;
      throw error;
    });
    const { code, err } = await tsctl(daemon, ['image', 'pull', 'web:1']);
    t.is(code, 1);
    return [pulls, err.split('\n').at(-2) ?? ''];
  };
  const lost = new ClusterError('NOT_LEADER', 'try again');
  t.deepEqual(await failing(lost), [4, 'tsctl: try again']);
  const idle = new ClusterError('UNAVAILABLE', 'no node is ready');
  t.deepEqual(await failing(idle), [1, 'tsctl: no node is ready']);
});

test('a missing archive is an error before anything is sent', async (t) => {
  const { code, err } = await tsctl(
    new FakeDaemon().on(ControlService.loadImage, () => []),
    ['image', 'load', '/no/such.tar'],
  );
  t.is(code, 1);
  t.is(err, 'tsctl: cannot read archive /no/such.tar: no such file\n');
});
