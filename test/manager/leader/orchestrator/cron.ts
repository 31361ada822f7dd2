import test from 'ava';
import { ConcurrencyPolicy, JobRunState, JobSchedule, TaskState } from '#proto';
import { whyNotStarted, withRequestedRun } from '#manager/leader/orchestrator/job-runs';
import { JobWorld } from '#test/_support/job-world';
import { lastDueMs, nextStartMs, scheduleProblem } from '#spec/validation';

const at = (text: string): number => Date.parse(text);
const iso = (ms: number): string => new Date(ms).toISOString().slice(0, 16);
const minuteMs = 60_000;

/** Starts after a time, in UTC. Paris is at +1 in winter and at +2 in summer. */
const table: readonly (readonly [string, string, string, string, readonly string[]])[] = [
  [
    'each day, over the start of summer time',
    '0 3 * * *',
    'Europe/Paris',
    '2026-03-28T00:00Z',
    ['2026-03-28T02:00', '2026-03-29T01:00', '2026-03-30T01:00'],
  ],
  [
    'a time that is skipped is due right after the gap, at 03:00',
    '30 2 * * *',
    'Europe/Paris',
    '2026-03-28T12:00Z',
    ['2026-03-29T01:00', '2026-03-30T00:30'],
  ],
  [
    'a time that occurs twice is due the first time',
    '30 2 * * *',
    'Europe/Paris',
    '2026-10-24T12:00Z',
    ['2026-10-25T00:30', '2026-10-26T01:30'],
  ],
  [
    'also with several hours in a list',
    '30 2,14 * * *',
    'Europe/Paris',
    '2026-10-24T22:00Z',
    ['2026-10-25T00:30', '2026-10-25T13:30'],
  ],
  [
    'each half hour follows the elapsed time when clocks go back',
    '*/30 * * * *',
    'Europe/Paris',
    '2026-10-25T00:10Z',
    ['2026-10-25T00:30', '2026-10-25T01:00', '2026-10-25T01:30', '2026-10-25T02:00'],
  ],
  [
    'and when they go forward',
    '*/30 * * * *',
    'Europe/Paris',
    '2026-03-29T00:10Z',
    ['2026-03-29T00:30', '2026-03-29T01:00', '2026-03-29T01:30'],
  ],
  [
    'a gap of half an hour',
    '15 2 * * *',
    'Australia/Lord_Howe',
    '2026-10-03T00:00Z',
    ['2026-10-03T15:30', '2026-10-04T15:15'],
  ],
  ['no time zone is UTC', '0 3 * * *', '', '2026-03-29T00:00Z', ['2026-03-29T03:00']],
  ['a day that few years have', '0 0 29 2 *', '', '2026-03-01T00:00Z', ['2028-02-29T00:00']],
  ['day of month or weekday', '0 0 13 * 5', '', '2026-02-02T00:00Z', ['2026-02-06T00:00']],
];
for (const [what, cron, timezone, from, expected] of table)
  test(`schedule: ${what}`, (t) => {
    const schedule = JobSchedule.create({ cron, timezone });
    const found: string[] = [];
    for (let ms = at(from); found.length < expected.length; found.push(iso(ms)))
      ms = nextStartMs(schedule, ms);
    t.deepEqual(found, expected);
    // The other direction, which finds missed starts, agrees.
    for (const text of expected) t.is(iso(lastDueMs(schedule, 0, at(`${text}Z`) + 59_000)), text);
  });

test('schedules that cannot be used are explained', (t) => {
  const problem = (cron: string, timezone = ''): string | undefined =>
    scheduleProblem(JobSchedule.create({ cron, timezone }));
  t.is(problem('0 3 * * *', 'Europe/Paris'), undefined);
  t.is(problem('@daily'), undefined);
  t.is(problem('0 3 * * *', 'Mars/North'), "unknown time zone 'Mars/North'");
  t.is(problem('0 0 31 2 *'), 'there is no such date');
  for (const bad of ['60 * * * *', '* * * * * * *', 'daily', '@reboot', '2026-01-01T00:00:00'])
    t.truthy(problem(bad), bad);
});

async function aWorld(schedule: Partial<JobSchedule>, taskMs = 1_000): Promise<JobWorld> {
  const world = new JobWorld();
  await world.addNodes(2);
  world.lead();
  world.completeAfter(taskMs);
  await world.createJob('job', { schedule: { cron: '*/10 * * * *', ...schedule } });
  return world;
}

const activeRuns = (world: JobWorld): readonly number[] =>
  world
    .active('job')
    .map(({ jobRun }) => jobRun)
    .toSorted((a, b) => a - b);

const numbers = (world: JobWorld): readonly number[] =>
  world.status('job').runs.map(({ number }) => number);

test('a scheduled job runs once per scheduled time, across leader changes', async (t) => {
  const world = await aWorld({ completedRunsKept: 100 });
  const startMs = world.status('job').nextStartAtMs;
  t.is(world.status('job').lastRun, 0);
  for (let minute = 0; minute < 60; minute++) {
    await world.clock.advance(minuteMs - 2);
    await world.resign();
    await world.clock.advance(1);
    world.lead();
  }
  await world.clock.advance(5_000);
  const { runs, nextStartAtMs } = world.status('job');
  t.deepEqual(
    runs.map(({ scheduledAtMs }) => (scheduledAtMs - startMs) / minuteMs),
    [0, 10, 20, 30, 40, 50],
  );
  t.true(runs.every(({ state }) => state === JobRunState.COMPLETE));
  t.is(world.tasks('job').length, 6);
  t.is((nextStartAtMs - startMs) / minuteMs, 60);
});

test('only the last of the starts missed without a leader is run', async (t) => {
  const world = await aWorld({});
  const firstMs = world.status('job').nextStartAtMs;
  await world.resign();
  await world.clock.advance(firstMs - world.clock.now() + 35 * minuteMs);
  world.lead();
  await world.untilOver('job', 1);
  t.is(world.run('job')?.scheduledAtMs, firstMs + 30 * minuteMs);
  t.is(world.status('job').nextStartAtMs, firstMs + 40 * minuteMs);
});

test('a start that is later than the starting deadline is skipped', async (t) => {
  const world = await aWorld({ startingDeadlineMs: minuteMs });
  const firstMs = world.status('job').nextStartAtMs;
  await world.resign();
  await world.clock.advance(firstMs - world.clock.now() + 5 * minuteMs);
  world.lead();
  await world.clock.until(() => world.status('job').skippedAtMs > 0, 1_000, 'the start is skipped');
  t.like(world.status('job'), { lastRun: 0, skippedAtMs: firstMs });
  t.regex(world.status('job').skippedReason, /^it was 300 s late/);
  await world.clock.advance(6 * minuteMs);
  t.is(world.status('job').lastRun, 1);
});

const { ALLOW, FORBID, REPLACE } = ConcurrencyPolicy;
const policies = [
  { concurrency: ALLOW, what: 'allow: runs overlap', lastRun: 3, active: [1, 2, 3] },
  { concurrency: FORBID, what: 'forbid: later starts are skipped', lastRun: 1, active: [1] },
  { concurrency: REPLACE, what: 'replace: the earlier run ends', lastRun: 3, active: [3] },
];
for (const { concurrency, what, lastRun, active } of policies)
  test(`concurrency ${what}`, async (t) => {
    const world = await aWorld({ concurrency }, 60 * minuteMs);
    await world.clock.advance(30 * minuteMs);
    t.is(world.status('job').lastRun, lastRun);
    t.deepEqual(activeRuns(world), active);
    if (concurrency === FORBID)
      t.is(world.status('job').skippedReason, 'run 1 was still in progress');
  });

test('finished runs are kept up to their limits, with their tasks', async (t) => {
  const world = await aWorld({ completedRunsKept: 2, failedRunsKept: 1 });
  world.agents.fate = ({ jobRun }) => ({
    afterMs: 100,
    state: jobRun % 3 === 0 ? TaskState.FAILED : TaskState.COMPLETE,
  });
  await world.updateJob('job', {
    job: { backoffLimit: 0 },
    schedule: { cron: '*/10 * * * *', completedRunsKept: 2, failedRunsKept: 1 },
  });
  await world.clock.advance(80 * minuteMs);
  t.deepEqual(numbers(world), [6, 7, 8]);
  t.deepEqual(
    world
      .tasks('job')
      .map(({ jobRun }) => jobRun)
      .toSorted((a, b) => a - b),
    [6, 7, 8],
  );
});

test('an update does not run a scheduled job, and a suspended one has no starts', async (t) => {
  const world = await aWorld({});
  const nextMs = world.status('job').nextStartAtMs;
  await world.updateJob('job', { completions: 2, schedule: { cron: '*/10 * * * *' } });
  t.like(world.status('job'), { lastRun: 0, nextStartAtMs: nextMs });
  await world.updateJob('job', { schedule: { cron: '*/10 * * * *', isSuspended: true } });
  await world.clock.advance(30 * minuteMs);
  t.like(world.status('job'), { lastRun: 0, nextStartAtMs: 0 });
  await world.updateJob('job', { schedule: { cron: '*/10 * * * *' } });
  t.true(world.status('job').nextStartAtMs > world.clock.now());
  await world.clock.advance(10 * minuteMs);
  t.is(world.status('job').lastRun, 1);
});

test('a manually requested run follows the concurrency policy', async (t) => {
  const world = await aWorld({ concurrency: FORBID }, 5 * minuteMs);
  const trigger = (): Promise<void> =>
    world.changeService('job', (service) => ({
      ...service,
      jobStatus: withRequestedRun(service, world.clock.now()),
    }));
  await trigger();
  await world.clock.advance(100);
  t.deepEqual(activeRuns(world), [1]);
  const service = world.service('job');
  t.is(service && whyNotStarted(service), 'run 1 was still in progress');
  await world.untilOver('job', 1, 10 * minuteMs);
  t.is(world.run('job', 1)?.scheduledAtMs, 0);
});
