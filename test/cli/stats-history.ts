import test from 'ava';
import {
  ContainerSpec,
  ControlService,
  GetUsageHistoryResponse,
  ListNodesResponse,
  ListServicesResponse,
} from '#proto';
import { ResourceRequirements, Resources, Service, TaskSpec, UsageKind, UsageSeries } from '#proto';
import type { GetUsageHistoryRequest } from '#proto';
import { parseBytes, parseCpu } from '#spec/scalars/bytes';
import { validateRequirements } from '#spec/validation/placement/validate-placement';
import { aSpec } from '#test/_support/control';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';
import { aNode } from '#test/_support/objects';

const MiB = 2 ** 20;
const hourMs = 3_600_000;

function daemon(
  answer: (request: GetUsageHistoryRequest) => Partial<GetUsageHistoryResponse>,
  resources = ResourceRequirements.create(),
  ids: readonly string[] = ['s1'],
  containers: readonly ContainerSpec[] = [],
) {
  const spec = { ...aSpec(), task: TaskSpec.create({ resources, containers }) };
  const services = ids.map((id) => Service.create({ id, spec }));
  const requests: GetUsageHistoryRequest[] = [];
  const fake = new FakeDaemon()
    .on(ControlService.listServices, () => ListServicesResponse.create({ services }))
    .on(ControlService.listNodes, () => ListNodesResponse.create({ nodes: [aNode('n1')] }))
    .on(ControlService.getUsageHistory, (request) => {
      requests.push(request);
      const stepMs = request.durationMs > hourMs ? 300_000 : 10_000;
      return GetUsageHistoryResponse.create({ startMs, stepMs, ...answer(request) });
    });
  return { requests, run: (...args: string[]) => tsctl(fake, args), fake };
}

const web = UsageSeries.create({
  id: 's1',
  name: 'web',
  cpus: [-1, 0, 0.5, Math.fround(0.7)],
  memoryBytes: [-1, 64 * MiB, 64 * MiB, 64 * MiB],
  peakCpus: [-1, 9, 9, 9],
  requestsPerSecond: [-1, 0, 30, 10],
  latencyMs: [-1, -1, 10, 50],
  oomKills: [-1, 0, 2, 0],
});
const task = UsageSeries.create({
  kind: UsageKind.TASK,
  ...{ id: 'abcdefghijklmnopqrstuvwxy', name: 'web', slot: 2 },
  ...{ cpus: [-1, -1, 0.9, -1], peakCpus: [-1, -1, 1.5, -1] },
});

test('history has minimum, mean, maximum and a sparkline, and names what is missing', async (t) => {
  const { run, requests } = daemon(() => ({
    series: [task, web],
    errors: { host2: 'the node is down' },
  }));
  const { out, err } = await run('stats', '--since', '1h', '--tasks', 'web');
  t.like(requests, [{ refs: ['web'], durationMs: hourMs, includesTasks: true }]);
  t.deepEqual(out.split('\n'), [
    'NAME                 METRIC     MIN     MEAN     MAX      LAST 1h',
    'web                  CPU        0.0%    40.0%    70.0%     ▁▆█',
    'web                  memory     64MiB   64MiB    64MiB     ███',
    'web                  requests   0/s     13.3/s   30/s      ▁█▃',
    'web                  latency    10ms    20ms     50ms       ▂█',
    'web.2.abcdefghijkl   CPU        90.0%   90.0%    150.0%     █',
    '',
  ]);
  t.deepEqual(err.split('\n'), [
    'tsctl: warning: samples are missing from host2: the node is down',
    "tsctl: warning: web ran out of memory 2 times: see 'tsctl stats --recommend web'",
    '',
  ]);
  const sorted = await run('stats', '--since', '1h', '--sort-by', 'cpu', '--format', 'name');
  t.is(sorted.out, 'web.2.abcdefghijkl\nweb\n');
  const [json] = JSON.parse(
    (await run('stats', '--since', '1h', '--format', 'json')).out,
  ) as object[];
  const cpuPercent = { min: 0, mean: 40, max: 70, values: [null, 0, 50, 70] };
  t.like(json, { kind: 'service', name: 'web', startMs, stepMs: 10_000, oomKills: 2, cpuPercent });
});

test('the sparkline fills a terminal, and keeps a spike of one step', async (t) => {
  const cpus = Array.from({ length: 360 }, (_, at) => (at === 100 ? 1 : 0));
  const { fake } = daemon(() => ({ series: [UsageSeries.create({ name: 'web', cpus })] }));
  const [, line = ''] = (await tsctl(fake, ['stats', '--since', '1h'], { isTty: true })).out.split(
    '\n',
  );
  t.is(line.length, 80);
  t.regex(line, / ▁+█▁+$/);
});

test('all services or nodes are read in batches, for at most a day', async (t) => {
  const ids = Array.from({ length: 150 }, (_, at) => `s${at}`);
  const { run, requests } = daemon(() => ({}), undefined, ids);
  t.regex((await run('stats', '--since', '7d')).err, /keep their usage for 24h/);
  t.deepEqual(
    requests.map(({ refs, durationMs }) => [refs.length, durationMs]),
    [
      [100, 24 * hourMs],
      [50, 24 * hourMs],
    ],
  );
  await run('stats', '--since', '5m', '--nodes');
  t.like(requests.at(-1), { nodeRefs: ['n1'], durationMs: 300_000 });
});

test('wrong flags and old managers are explained', async (t) => {
  const error = async (...args: string[]) =>
    (await tsctl(new FakeDaemon(), ['stats', ...args])).err;
  t.regex(await error('--nodes'), /--nodes shows history: add e.g. --since 1h/);
  t.regex(await error('--recommend', '--tasks'), /--recommend is for services: omit --tasks/);
  t.regex(await error('--since', '1h', '--nodes', '--tasks'), /cannot be used together/);
  t.regex(await error('--since', '2999-01-01'), /use a time in the past/);
  t.regex(await error('--since', 'yesterday'), /use a time, e.g./);
  t.regex(await error('--since', '1h', 'web'), /keeps no usage history yet: update tesserad/);
});

/** Two tasks that use 0.2 CPUs and 100 MiB each in the last `ran` steps, but much more in every twentieth. */
function steady(steps: number, ran: number, init: Partial<UsageSeries> = {}) {
  const column = (usual: number, high = usual): number[] =>
    Array.from({ length: steps }, (_, at) =>
      at < steps - ran ? -1 : Math.fround(at % 20 === 0 ? high : usual),
    );
  const usage = {
    cpus: column(0.4, 1),
    peakCpus: column(0.3, 0.8),
    peakMemoryBytes: column(100 * MiB, 200 * MiB),
  };
  return { series: [UsageSeries.create({ id: 's1', tasks: column(2), ...usage, ...init })] };
}

const limited = (memoryMiB: number, init: Partial<ResourceRequirements> = {}) =>
  ResourceRequirements.create({
    limits: Resources.create({ memoryBytes: memoryMiB * MiB }),
    ...init,
  });

test('a recommendation shows its basis, and ends with a command for the same cluster', async (t) => {
  const { run } = daemon(() => steady(288, 288), limited(1_024));
  t.deepEqual((await run('--context', "Bob's", 'stats', '--recommend')).out.split('\n'), [
    '# web: 24h of history',
    '# PER TASK   USUAL    PEAK     RESERVATION     LIMIT',
    '# CPUs       0.2      0.8      none → 0.23     none → 1.6',
    '# memory     100MiB   200MiB   none → 120MiB   1GiB → 304MiB',
    String.raw`tsctl --context 'Bob'\''s' service update --reserve-cpu 0.23 --limit-cpu 1.6 --reserve-memory 120m --limit-memory 304m web`,
    '',
  ]);
});

test('what a sidecar reserves for itself is not reserved twice', async (t) => {
  const reservations = Resources.create({ cpuNano: 1e8, memoryBytes: 512 * MiB });
  const sidecar = ContainerSpec.create({
    resources: ResourceRequirements.create({ reservations }),
  });
  const { run } = daemon(() => steady(288, 288), undefined, undefined, [
    ContainerSpec.create(),
    sidecar,
  ]);
  t.regex(
    (await run('stats', '--recommend')).out,
    /leaves out what.*\n.* --reserve-cpu 0.13 --limit-cpu 1.6 --reserve-memory 8m --limit-memory 304m /,
  );
});

test('a young service is judged by its fine steps, and needs a minute', async (t) => {
  const after = async (fineSteps: number) => {
    const { run } = daemon(({ durationMs }) =>
      durationMs > hourMs ? steady(288, 1) : steady(360, fineSteps),
    );
    return (await run('stats', '--recommend')).out;
  };
  t.regex(await after(9), /^# web: 1m30s of history\n[^]*less than a day.*\ntsctl service update /);
  t.regex(await after(5), /^# web: 50s of history\n# A proposal needs at least 1m of history.*\n$/);
});

test('kills raise the memory above the old limit without any sample, in flags that are valid', async (t) => {
  const flagsAfter = async (ran: number, limitMiB: number) => {
    const kills = { oomKills: [3], oomLimitBytes: [limitMiB * MiB] };
    const { run } = daemon(
      () => steady(288, ran, kills),
      limited(limitMiB, { memorySwapBytes: (limitMiB + 16) * MiB }),
    );
    const { out } = await run('stats', '--recommend', '--format', 'json');
    const [{ flags, notes }] = JSON.parse(out) as [{ flags: string[]; notes: string[] }];
    t.regex(notes.join(), /ran out of memory 3 times at a limit of up to/);
    const value = (flag: string): string =>
      (flags.includes(flag) && flags[flags.indexOf(flag) + 1]) || '0';
    const side = (word: string) =>
      Resources.create({
        cpuNano: parseCpu('', value(`--${word}-cpu`)),
        memoryBytes: parseBytes('', value(`--${word}-memory`)),
      });
    const memorySwapBytes = parseBytes('', value('--memory-swap'));
    validateRequirements({ reservations: side('reserve'), limits: side('limit'), memorySwapBytes });
    return flags.filter((_, at) => at % 2 === 1).join(' ');
  };
  t.is(await flagsAfter(0, 64), '168m 248m 264m', '64 + 100 MiB, and half as much again');
  t.is(await flagsAfter(288, 1_000), '0.23 1.6 1200m 1800m 1816m', '1000 MiB + 20 %');
});
