/** The arithmetic, against cases that were worked by hand from the rules of Kubernetes' autoscaler. */
import test from 'ava';
import { AutoscaleSchedule, AutoscaleSpec } from '#proto';
import { decide, withChange } from '#manager/autoscaler/decide';
import type { Memory, Situation } from '#manager/autoscaler/decide';
import { proposeForTotal } from '#manager/autoscaler/hpa';
import type { TaskUse } from '#manager/autoscaler/hpa';
import { requestsProposal, resourceProposal } from '#manager/autoscaler/proposals';
import type { Proposal } from '#manager/autoscaler/proposals';
import { scheduledMinAt } from '#manager/autoscaler/schedules';

const nowMs = 10_000_000;
const percent = (value: number) => ({ target: { kind: 'percent', percent: value } }) as const;

/** Millicores of a reservation of 100. */
type Use = number | 'unready' | 'missing' | Partial<TaskUse>;

function taskOf(use: Use): TaskUse {
  const old = { startedAtMs: 1, isReady: true, readinessChangedAtMs: 1, reservation: 100e6 };
  if (typeof use === 'number')
    return { ...old, sample: { use: use * 1e6, sinceMs: nowMs - 15_000 } };
  if (use === 'missing') return { ...old, sample: undefined };
  if (use === 'unready')
    return { ...old, startedAtMs: undefined, isReady: false, sample: undefined };
  return { ...taskOf(500), ...use };
}

const times = (count: number, use: Use): readonly Use[] => Array.from({ length: count }, () => use);

const cpu = (uses: readonly Use[], target = 50, current = uses.length): Proposal =>
  resourceProposal('cpu', percent(target), uses.map(taskOf), current, nowMs);

const empty: Memory = { proposals: [], changes: [], aboveMaxAtMs: -Infinity, neededAtMs: 0 };

function situation(
  current: number,
  proposals: readonly Proposal[],
  more: Partial<Situation> = {},
): Situation {
  return {
    ...{ spec: AutoscaleSpec.create({ min: 1, max: 20 }), current, nowMs, proposals },
    ...{ scheduledMin: 0, held: 0, quietForMs: 0, readyForMs: nowMs },
    ...{ noFall: undefined, noRise: undefined, noStop: undefined, noWake: undefined },
    ...more,
  };
}

const result = (uses: readonly Use[], memory = empty, more: Partial<Situation> = {}): number =>
  decide(situation(uses.length, [cpu(uses)], more), memory).replicas;

const cases: readonly (readonly [string, readonly Use[], number])[] = [
  ['the ratio times the tasks is rounded up', [60, 80, 100], 5],
  ['55.9% is cut to 55%, and a ratio of 1.1 is tolerated', [...times(9, 55), 64], 10],
  ['unready tasks count as idle in a rise', [70, 70, 'unready', 'unready'], 4],
  ['a missing task counts as fully used in a fall', [...times(5, 10), 'missing'], 3],
  ['unready tasks are left out of a fall', [20, 20, 20, 'unready'], 2],
  ['a small service rises by at most 4', [300, 300], 6],
  ['a large service at most doubles', times(7, 300), 14],
  ['56% is not tolerated', times(10, 56), 12],
  ['a ratio of 0.9 is tolerated', times(10, 45), 10],
  ['44% is not tolerated', times(10, 44), 9],
  ['a missing task counts as idle in a rise', [120, 120, 120, 'missing'], 8],
  ['a missing task that could reverse a fall prevents it', [40, 'missing'], 2],
  ['without any sample the count stays', times(3, 'missing'), 3],
  ['the count ends at the maximum', times(15, 100), 20],
  ['the count ends at the minimum', times(3, 0), 1],
];
for (const [title, uses, expected] of cases) test(title, (t) => t.is(result(uses), expected));

const proposed = (...list: readonly (readonly [number, number])[]): Memory => ({
  ...empty,
  proposals: list.map(([replicas, agoS]) => ({ replicas, atMs: nowMs - agoS * 1000 })),
});

test('the count falls only to the highest proposal of the down window', (t) => {
  t.is(cpu(times(8, 12)).replicas, 2);
  t.is(result(times(8, 12), proposed([8, 310], [6, 200], [3, 60])), 6);
});

test('the count rises only to the lowest proposal of the up window', (t) => {
  const spec = AutoscaleSpec.create({ min: 1, max: 20, upWindowMs: 60_000 });
  t.is(result(times(3, 100), proposed([3, 70], [4, 30]), { spec }), 4);
  t.is(result(times(3, 100), proposed([3, 70], [4, 30])), 6);
});

test('a failed metric prevents a fall, but not a rise', (t) => {
  const failed = resourceProposal('memory', percent(50), times(5, 'missing').map(taskOf), 5, nowMs);
  t.is(cpu(times(5, 20)).replicas, 2);
  t.is(decide(situation(5, [cpu(times(5, 20)), failed]), empty).replicas, 5);
  t.is(decide(situation(5, [cpu(times(5, 80)), failed]), empty).replicas, 8);
});

test('the highest proposal wins, and gives the reason', (t) => {
  const amount = { target: { kind: 'amount', amount: 32 << 20 } } as const;
  const sample = { use: 64 << 20, sinceMs: 0 };
  const tasks = times(2, { sample, reservation: 0 }).map(taskOf);
  const memory = resourceProposal('memory', amount, tasks, 2, nowMs);
  t.like(decide(situation(2, [memory, cpu([70, 70])]), empty), {
    replicas: 4,
    reason: 'memory is at 64MiB per task, and the target is 32MiB',
  });
});

test('a percentage fails for a task without a reservation', (t) => {
  t.is(cpu([90, { reservation: 0 }]).replicas, undefined);
});

test('0.28 times 25 is 7', (t) => {
  t.is(Math.ceil((14 / 50) * 25), 8, 'floats get it wrong');
  t.is(cpu(times(25, 14)).replicas, 7);
});

test('with a target above 100%, a missing task counts as the target', (t) => {
  t.is(cpu([10, 10, 'missing', 'missing'], 200).replicas, 3);
});

test('a proposal from assumed values never moves against the ratio', (t) => {
  // In a start-first update there are more tasks than replicas.
  t.is(cpu([...times(7, 35), 'missing'], 50, 4).replicas, 4);
});

test("a task's CPU use counts once it was ready for a whole sample", (t) => {
  const since = (agoMs: number) => ({
    startedAtMs: nowMs - agoMs,
    readinessChangedAtMs: nowMs - agoMs,
  });
  t.is(result([50, since(10_000)]), 2);
  t.is(result([50, since(20_000)]), 6);
  t.is(result([50, { ...since(20_000), isReady: false }]), 2);
  t.is(result([50, { ...since(400_000), isReady: false }]), 2, 'it has never been ready');
  t.is(result([50, { readinessChangedAtMs: nowMs, isReady: false }]), 6, 'it may be overloaded');
});

test('the rate is limited from the count at the start of the period', (t) => {
  const after = (agoMs: number): Memory => withChange(empty, { atMs: nowMs - agoMs, replicas: 2 });
  t.is(result(times(5, 300), after(14_000)), 6);
  t.is(result(times(5, 300), after(15_000)), 10);
});

test('a count below the minimum goes there, whatever the targets and the rate limit say', (t) => {
  t.is(result([300], empty, { scheduledMin: 15 }), 15);
});

test('requests use the short mean only for a burst of twice the ready tasks', (t) => {
  const demand = (burst: number) => ({
    gap: '',
    meanInFlight: (ms: number) => (ms === 6_000 ? burst : 40),
  });
  t.is(requestsProposal(10, demand(70), 300_000, 4, 4).replicas, 4);
  t.is(requestsProposal(10, demand(71), 300_000, 4, 4).replicas, 8);
  t.deepEqual(
    [44, 44.1, 36, 30].map((total) => proposeForTotal(total, 10, 4)),
    [4, 5, 4, 3],
  );
});

test('the steps show the arithmetic', (t) => {
  const { steps } = decide(situation(6, [cpu([...times(5, 10), 'missing'])]), proposed([5, 9]));
  t.deepEqual(steps, [
    'cpu is at 10% of the reservation, and the target is 50%: with 1 task not measured and taken as busy, it is 25%;' +
      ' 25% / 50% x 6 tasks = 3, which proposes 3',
    'it stays at 5, since at least that was proposed in the last 5m',
  ]);
});

test('a schedule applies from its start until its end, in its time zone', (t) => {
  const schedules = [
    AutoscaleSchedule.create({
      start: '0 8 * * 1-5',
      end: '0 18 * * *',
      timezone: 'Europe/Paris',
      min: 5,
    }),
    AutoscaleSchedule.create({ start: '0 16 * * *', end: '0 2 * * *', min: 2 }),
  ];
  const at = (time: string) => scheduledMinAt(schedules, Date.parse(`2026-01-${time}Z`));
  // The 9th is a Friday, and Paris is one hour ahead.
  const minimums = [
    '09T06:59:59',
    '09T07:00:00',
    '09T16:30:00',
    '09T17:00:00',
    '10T01:00:00',
    '10T12:00:00',
  ];
  t.deepEqual(
    minimums.map((time) => at(time).min),
    [0, 5, 5, 2, 2, 0],
  );
  t.is(at('09T16:30:00').untilMs, Date.parse('2026-01-09T17:00:00Z'));
});
