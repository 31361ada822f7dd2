import test from 'ava';
import { ClusterError } from '#lib';
import { ControlService, GetTaskStatsResponse, TaskStats } from '#proto';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';

const MiB = 1 << 20;

function reading(second: number, init: Partial<TaskStats> = {}): TaskStats {
  return TaskStats.create({
    taskId: 't1',
    serviceName: 'web',
    slot: 2,
    nodeHostname: 'host1',
    readAtMs: 5_000 + second * 1_000,
    cpuUs: 100 + second * 1_500_000,
    memoryBytes: 64 * MiB,
    memoryLimitBytes: 256 * MiB,
    processes: 4,
    receivedBytes: 1_500,
    sentBytes: 20,
    readBytes: 3_000_000,
    ...init,
  });
}

/** Each call is a second later. */
function daemon(errors: Readonly<Record<string, string>> = {}): FakeDaemon {
  let calls = 0;
  return new FakeDaemon().on(ControlService.getTaskStats, () => {
    const tasks = [
      reading(calls),
      reading(calls, { taskId: 't0', slot: 10, cpuUs: 1_000 - calls }),
    ];
    calls++;
    return GetTaskStatsResponse.create({ tasks, errors });
  });
}

test('stats shows rates between two readings, with docker columns', async (t) => {
  const { out, err, code } = await tsctl(daemon(), ['stats', '--no-stream', 'web']);
  t.deepEqual([code, err], [0, '']);
  t.deepEqual(
    out.split('\n').map((line) => line.split(/ {2,}/)),
    [
      ['NAME', 'NODE', 'CPU %', 'MEM USAGE / LIMIT', 'MEM %', 'NET I/O', 'BLOCK I/O', 'PIDS'],
      ['web.2', 'host1', '150.00%', '64MiB / 256MiB', '25.00%', '1.5kB / 20B', '3MB / 0B', '4'],
      ['web.10', 'host1', '--', '64MiB / 256MiB', '25.00%', '1.5kB / 20B', '3MB / 0B', '4'],
      [''],
    ],
    'sorted by name; the second was restarted between the readings',
  );
});

test('stats works with docker templates, and as JSON', async (t) => {
  const run = async (format: string) =>
    (await tsctl(daemon(), ['stats', '--no-stream', '--format', format])).out;
  t.is(
    await run(
      '{{.Name}} {{.CPUPerc}} {{.MemUsage}} {{.MemPerc}} {{.NetIO}} {{.BlockIO}} {{.PIDs}}',
    ),
    'web.2 150.00% 64MiB / 256MiB 25.00% 1.5kB / 20B 3MB / 0B 4\nweb.10 -- 64MiB / 256MiB 25.00% 1.5kB / 20B 3MB / 0B 4\n',
  );
  const [first] = JSON.parse(await run('json')) as readonly Readonly<Record<string, unknown>>[];
  t.like(first, { taskId: 't1', cpuPercent: 150, memoryBytes: 64 * MiB });
});

test('stats can show the largest consumers first', async (t) => {
  let calls = 0;
  const own = new FakeDaemon().on(ControlService.getTaskStats, () => {
    const second = calls++;
    const one = (slot: number, cpuUs: number, memoryBytes: number): TaskStats =>
      reading(second, { taskId: `t${slot}`, slot, cpuUs: second * cpuUs, memoryBytes });
    return GetTaskStatsResponse.create({ tasks: [one(1, 1, 5), one(2, 2e5, 5), one(3, 1, 9)] });
  });
  const sorted = async (...by: readonly string[]): Promise<string> => {
    const args = ['stats', '--no-stream', '--format', '{{.Name}}', ...by];
    const { out, err } = await tsctl(own, args);
    return out.split('\n').join(' ').trim() + err;
  };
  t.is(await sorted(), 'web.1 web.2 web.3');
  t.is(await sorted('--sort-by', 'cpu'), 'web.2 web.1 web.3');
  t.is(await sorted('--sort-by', 'memory'), 'web.3 web.1 web.2');
  t.regex(await sorted('--sort-by', 'x'), /--sort-by 'x': use one of name, cpu, memory/);
});

test('stats runs until Ctrl-C, and replaces the table in a terminal', async (t) => {
  const end = new AbortController();
  const own = daemon({ host2: 'the node is down' });
  const size = { columns: 80, rows: 3 };
  const streams = { size: () => size };
  const running = tsctl(own, ['stats'], {
    isTty: true,
    signal: end.signal,
    parts: { streams: () => Promise.resolve(streams as never) },
  });
  while (own.requests.length < 4) await new Promise((resolve) => setImmediate(resolve));
  end.abort(new Error('SIGINT'));
  const { out, code } = await running;
  t.is(code, 0);
  const [, first = '', second] = out.split('\u001b[H');
  t.true(first.startsWith('host2: the node is down\u001b[K\n'), first);
  t.true(first.endsWith('\u001b[K\n3 more lines do not fit\u001b[K\n\u001b[J'), first);
  t.truthy(second);
});

test('stats follows the size of the terminal, and omits columns that do not fit', async (t) => {
  const end = new AbortController();
  const errors = { host5: 'the node is down', host4: 'the node is down' };
  const own = daemon(errors);
  const columnsNow = (): number => (own.requests.length < 3 ? 120 : 62);
  const running = tsctl(own, ['stats'], {
    isTty: true,
    signal: end.signal,
    parts: {
      streams: () => Promise.resolve({ size: () => ({ columns: columnsNow(), rows: 9 }) } as never),
    },
  });
  while (own.requests.length < 4) await new Promise((resolve) => setImmediate(resolve));
  end.abort(new Error('SIGINT'));
  const [, wide = '', narrow = ''] = (await running).out
    .replaceAll('\u001b[K', '')
    .split('\u001b[H');
  t.deepEqual(wide.split('\n').slice(0, 2), [
    'host4, host5: the node is down',
    'NAME     NODE    CPU %     MEM USAGE / LIMIT   MEM %    NET I/O       BLOCK I/O   PIDS',
  ]);
  t.deepEqual(narrow.split('\n').slice(1, 3), [
    'NAME     NODE    CPU %     MEM USAGE / LIMIT   NET I/O',
    'web.2    host1   150.00%   64MiB / 256MiB      1.5kB / 20B',
  ]);
});

test('stats warns about an unresponsive node and waits for a lost leader', async (t) => {
  const warned = await tsctl(daemon({ host2: 'the node is down' }), ['stats', '--no-stream']);
  t.is(warned.err, 'tsctl: warning: host2: the node is down\n');
  let calls = 0;
  const own = new FakeDaemon().on(ControlService.getTaskStats, () => {
    if (calls++ === 1) throw new ClusterError('NO_LEADER', 'no leader');
    return GetTaskStatsResponse.create({ tasks: [reading(calls)] });
  });
  const { out, err, code } = await tsctl(own, ['stats', '--no-stream']);
  t.is(err, 'tsctl: warning: no leader\n');
  t.is(code, 0);
  t.regex(out, /^NAME .*\nweb\.2 .* 150\.00% .*\n$/);
});
