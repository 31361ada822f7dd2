import test from 'ava';
import fc from 'fast-check';
import { History, endedMax } from '#agent/usage/history';
import { Ring } from '#agent/usage/ring';
import { SavedSeries, UsageKind, WorkReadUsage, coarseUsage } from '#proto';
import { UsageHost, tidy } from '#test/_support/usage-host';
import { VirtualClock, settle } from '#test/_support/virtual-clock';

const minuteMs = 60_000;

test('a ring has the sums and maxima of its latest steps, also after being saved', (t) => {
  const make = () => new Ring({ stepMs: 10, durationMs: 60 }, ['sum', 'max']);
  const event = fc.record({
    waitMs: fc.oneof(fc.nat(15), fc.nat(15), fc.nat(130)),
    value: fc.nat(99),
    isSaved: fc.boolean(),
  });
  const property = fc.property(fc.array(event, { maxLength: 40, size: 'max' }), (events) => {
    let [ring, atMs] = [make(), 0];
    const all = new Map<number, number[]>();
    for (const { waitMs, value, isSaved } of events) {
      atMs += waitMs;
      const last = Math.floor(atMs / 10);
      ring.expire(atMs);
      ring.add(atMs, [value, value]);
      all.set(last, [...(all.get(last) ?? []), value]);
      if (isSaved) {
        const saved = ring.save();
        ring = make();
        ring.restore(saved);
      }
      for (let step = last - 12; step <= last + 1; step++) {
        const values = step > last - 10 ? (all.get(step) ?? []) : [];
        const expected = [values.length, values.reduce((a, b) => a + b, 0), Math.max(0, ...values)];
        if ([ring.count(step), ring.value(step, 0), ring.value(step, 1)].join() !== expected.join())
          return false;
      }
    }
    return ring.byteLength <= 10 * 3 * 4;
  });
  t.notThrows(() => fc.assert(property));
});

async function make() {
  const clock = new VirtualClock({ startAt: 1_800_000_000_000 });
  const host = new UsageHost(clock);
  await settle();
  /** The latest steps that have ended, by a correct clock. */
  const read = (steps: number, init: Partial<WorkReadUsage> = { serviceIds: ['web'] }) => {
    const { stepMs = 10_000 } = init;
    const startMs = (Math.floor(clock.now() / stepMs) - steps) * stepMs;
    return host.sampler.read(
      WorkReadUsage.create({ nowMs: clock.now(), startMs, stepMs, steps, ...init }),
    );
  };
  return { clock, host, read };
}

test('a service has the sum of its tasks and the peak of one; the node has its own usage', async (t) => {
  const { clock, host, read } = await make();
  host.run('a', 'web', 0.5, 100);
  await clock.advance(15_000);
  host.run('b', 'web', 2, 300);
  await clock.advance(15_000);
  host.end('a');
  await clock.advance(10_000);
  const [web, a, node] = read(5, {
    serviceIds: ['web', 'other'],
    taskIds: ['a'],
    includesNode: true,
  }).series;
  t.deepEqual(tidy(web?.cpus), [0, 0.5, 1.5, 2.5, 2], 'b ran for half of its first step');
  t.like(web, {
    memoryBytes: [0, 100, 400, 400, 300],
    peakMemoryBytes: [0, 100, 300, 300, 300],
    tasks: [0, 1, 2, 2, 1],
  });
  t.like(a, { kind: UsageKind.TASK, serviceId: 'web', cpus: [-1, 0.5, 0.5, 0.5, -1] });
  t.like(node, { kind: UsageKind.NODE, cpus: [-1, 1.5, 1.5, 1.5, 1.5], tasks: [-1, 1, 2, 2, 1] });
  t.throws(() => read(1, { stepMs: 1_000 }), { message: /no 1 steps of 1000 ms/ });
  t.throws(() => read(1e9), { message: /no 1000000000 steps/ });
});

test('counters that restart or cannot be read cause no spike, and no recent usage', async (t) => {
  const { clock, host, read } = await make();
  const recent = () => host.sampler.recent(['a', 'unknown']).tasks;
  host.run('a', 'web', 1);
  await clock.advance(10_000);
  t.deepEqual(recent(), [], 'its start is somewhere in the interval');
  await clock.advance(33_000);
  t.deepEqual(recent(), [
    { taskId: 'a', cpuNano: 1e9, memoryBytes: 1_000, windowMs: 20_000, ageMs: 3_000 },
  ]);
  host.run('a', 'web', 1);
  await clock.advance(7_000);
  t.deepEqual(recent(), []);
  host.unreadable.add('a');
  await clock.advance(10_000);
  host.unreadable.clear();
  await clock.advance(20_000);
  t.deepEqual(tidy(read(5, { taskIds: ['a'] }).series[0]?.cpus), [1, 0.7, -1, -1, 1]);
  t.like(recent(), [{ cpuNano: 1e9, windowMs: 10_000 }]);
});

test('the history survives a restart with a gap, and a crash up to its last save', async (t) => {
  const { clock, host, read } = await make();
  host.run('a', 'web', 1);
  await clock.advance(20_000);
  await host.sampler.stop();
  await clock.advance(20_000);
  host.startAgent();
  await settle();
  await clock.advance(20_000);
  t.deepEqual(read(6).series[0]?.cpus, [1, 1, -1, -1, 1, 1]);
  await clock.advance(14 * minuteMs);
  host.sampler.abandon();
  host.startAgent();
  await settle();
  t.deepEqual(read(3, { stepMs: coarseUsage.stepMs }).isSampled, [true, true, true]);
  t.is(read(90).isSampled.lastIndexOf(true), 63, 'saved ten minutes after the first sample');
});

test('a full disk does not stop the sampling', async (t) => {
  const { clock, host, read } = await make();
  host.storage.isFull = true;
  await clock.advance(11 * minuteMs);
  t.deepEqual(read(2).isSampled, [true, true]);
  host.storage.isFull = false;
  await clock.advance(minuteMs);
  t.truthy(await host.storage.loadUsage());
});

for (const jumpMs of [-400 * 86_400_000, -25_000, 3 * 86_400_000])
  test(`a jump of the wall clock by ${jumpMs} ms changes nothing, also after a restart`, async (t) => {
    const { clock, host, read } = await make();
    host.run('a', 'web', 1, 100);
    await clock.advance(20_000);
    host.skewMs = jumpMs;
    host.run('b', 'web', 1, 200);
    await clock.advance(20_000);
    await host.sampler.stop();
    host.startAgent();
    await settle();
    await clock.advance(10_000);
    t.deepEqual(read(6).series[0]?.memoryBytes, [0, 100, 100, 300, 300, 300]);
  });

test('a clock that was set back while the agent was stopped overwrites nothing', async (t) => {
  const { clock, host, read } = await make();
  host.run('a', 'web', 1, 100);
  await clock.advance(20_000);
  await host.sampler.stop();
  host.skewMs = -1_800_000_000_000;
  host.run('a', 'web', 1, 200);
  host.startAgent();
  await settle();
  await clock.advance(10_000);
  t.deepEqual(read(3).series[0]?.memoryBytes, [100, 100, 200]);
});

test('routes have rates and a mean latency; kills count once, without a sample of the task', async (t) => {
  const { clock, host, read } = await make();
  host.requests.set('web', { requests: 100, errors: 10, durationMs: 500 });
  await clock.advance(20_000);
  host.requests.set('web', { requests: 20, errors: 0, durationMs: 800 });
  for (const id of ['a', 'a', 'b']) host.kill(id, 'web', id === 'a' ? 64 : 32);
  await clock.advance(10_000);
  t.like(read(3).series[0], {
    requestsPerSecond: [10, 0, 2],
    errorsPerSecond: [1, 0, 0],
    latencyMs: [5, -1, 40],
    oomKills: [0, 0, 2],
    oomLimitBytes: [0, 0, 64],
    tasks: [0, 0, 0],
  });
});

test('a crash loop displaces only its own tasks, and everything expires after a day', (t) => {
  const history = new History();
  const sample = { cpus: 1, memoryBytes: 1, peakCpus: 1, peakMemoryBytes: 1 };
  history.add('task', { id: 'nightly', serviceId: 'job' }, 1e9, sample);
  for (let step = 1; step <= 300; step++) {
    history.add('task', { id: `t${step}`, serviceId: 'web' }, 1e9 + step * 10_000, sample);
    history.trim(1e9 + step * 10_000);
  }
  const ids = history.all('task').map(({ id }) => id);
  t.deepEqual(
    [ids.length, ids[0], ids.at(-2), ids.at(-1)],
    [endedMax.task + 1, 't300', 't101', 'nightly'],
  );
  t.true(history.byteLength < 100 * ids.length, 'a short life takes little memory');
  history.trim(1e9 + 26 * 60 * minuteMs);
  t.deepEqual(history.save(), []);
});

test('saved series of unknown kinds, with other columns or with damaged rows are left out', (t) => {
  const history = new History();
  history.add('task', { id: 'a' }, 1e9, {
    cpus: 1,
    memoryBytes: 1,
    peakCpus: 1,
    peakMemoryBytes: 1,
  });
  const saved = SavedSeries.create(history.save()[0]);
  const restored = new History();
  restored.restore([
    saved,
    { ...saved, id: 'b', kind: 'disk' },
    {
      ...saved,
      id: 'e',
      rings: saved.rings.map((ring) => ({ ...ring, rows: ring.rows.map(() => 255) })),
    },
    { ...saved, id: 'c', columns: saved.columns.toReversed() },
    {
      ...saved,
      id: 'd',
      rings: saved.rings.map((ring) => ({ ...ring, rows: ring.rows.subarray(1) })),
    },
  ]);
  restored.trim(1e9);
  t.deepEqual(restored.save(), [saved]);
});

test('long: a service whose task is replaced every 20 seconds has its whole day', async (t) => {
  const { clock, host, read } = await make();
  for (let task = 0; task < 25 * 180; task++) {
    host.end(`t${task - 1}`);
    host.run(`t${task}`, 'web', 1 + Math.floor(task / 180));
    await clock.advance(20_000);
  }
  const hours = Array.from({ length: 288 }, (_, step) => 2 + Math.floor(step / 12));
  t.deepEqual(
    read(288, { serviceIds: ['web'], stepMs: coarseUsage.stepMs }).series[0]?.cpus,
    hours,
  );
  await host.sampler.stop();
  t.is((await host.storage.loadUsage())?.series.length, endedMax.task + 3);
});
