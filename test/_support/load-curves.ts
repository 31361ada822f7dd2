/** Load curves for an autoscaled service, run with noise, lost samples and changes of leader, and what must hold for each. */
import type { Ms } from '#lib';
import { TaskState } from '#proto';
import { isWanted } from '#manager/base/tasks/task-state';
import { AutoscaleWorld, minute } from './autoscale-world.ts';
import { imageOf } from './stack-world.ts';

const [min, max] = [2, 12];
const downWindowMs = 5 * minute;
/** What one task should get: 0.05 CPUs, or 10 requests. */
const [taskCpus, taskRequests] = [0.05, 10];

interface Curve {
  readonly minutes: number;
  /** The load, in tasks that it needs. */
  readonly load: (minutes: number) => number;
  readonly isRequests?: true;
  /** How often the count may change its direction: as often as the load does. */
  readonly turnsMax: number;
  /** The range of the count at some minutes. */
  readonly expected: readonly (readonly [number, number, number])[];
  /** The minute of an update to a version that uses ten times its reservation, and crashes after some seconds. */
  readonly badUpdateAt?: number;
  readonly updateFlags?: Readonly<Record<string, string>>;
  readonly highestMax?: number;
}

const step: Curve = {
  minutes: 40,
  load: (at) => (at < 3 ? 1 : at < 15 ? 7.5 : 2.5),
  turnsMax: 1,
  expected: [
    [3, 2, 2],
    [6, 7, 9],
    [15, 7, 9],
    [40, 3, 4],
  ],
};

const spike: Curve = {
  minutes: 30,
  load: (at) => (at >= 3 && at < 5 ? 40 : 1),
  turnsMax: 1,
  expected: [
    [5, max, max],
    [9, max, max],
    [30, min, min],
  ],
};

/** From 1 at midnight to 14 at noon. */
const wave = (dayMinutes: number, days: number): Curve => ({
  minutes: dayMinutes * days + 15,
  load: (at) => 7.5 - 6.5 * Math.cos((2 * Math.PI * at) / dayMinutes),
  turnsMax: 2 * days - 1,
  expected: [
    [dayMinutes / 4, 6, 9],
    [dayMinutes / 2, max, max],
    [dayMinutes * days + 15, min, 3],
  ],
});

const crashing: Curve = {
  ...{ minutes: 30, load: () => 4.5, turnsMax: 0, badUpdateAt: 5, highestMax: 6 },
  expected: [
    [5, 5, 6],
    [30, 5, 6],
  ],
};

export const curves: Readonly<Record<string, Curve>> = {
  'a step in CPU use': step,
  'a step in requests': { ...step, isRequests: true },
  'a spike in CPU use': spike,
  'a spike in requests': { ...spike, isRequests: true },
  'a wave of four hours': wave(240, 1),
  'a new version that crashes': crashing,
  'a new version that crashes in all slots at once': {
    ...crashing,
    updateFlags: { updateParallelism: '0', updateFailureAction: 'continue' },
  },
};

export const dailyWave = wave(1440, 2);

function crashBadTasks({ cluster, random }: AutoscaleWorld): void {
  cluster.store.watch(({ events }) => {
    for (const event of events) {
      if (event.table !== 'task' || event.kind !== 'update') continue;
      const { id, status } = event.object;
      const hasStarted =
        status?.state === TaskState.RUNNING && event.old.status?.state !== status.state;
      if (hasStarted && imageOf(event.object) === 'app:bad')
        cluster.clock.after(2_000 + random.below(40_000), () => void cluster.failTask(id));
    }
  });
}

function flapsOf({ changes, termStartsMs }: AutoscaleWorld, curve: Curve): readonly string[] {
  const problems: string[] = [];
  let [turns, lastRiseMs] = [0, -Infinity];
  changes.forEach(({ atMs, from, to }, at) => {
    const isRecent = (sinceMs: Ms): boolean =>
      sinceMs <= atMs && atMs - sinceMs < downWindowMs - 1_000;
    const before = changes[at - 1];
    if (before !== undefined && before.to > before.from !== to > from) turns++;
    if (to > from) lastRiseMs = atMs;
    else if ([lastRiseMs, ...termStartsMs].some(isRecent))
      problems.push(`fell to ${to} at ${atMs} ms, soon after a rise or a change of leader`);
    if (to > (curve.highestMax ?? max)) problems.push(`rose to ${to}`);
  });
  if (turns > curve.turnsMax) problems.push(`${turns} turns`);
  return problems;
}

/** What went wrong; empty if nothing. */
export async function runCurve(curve: Curve, seed: number): Promise<readonly string[]> {
  const world = await AutoscaleWorld.make(seed);
  const { cluster, random } = world;
  const problems = new Set<string>();
  const noise = (): number => 0.95 + 0.1 * random.next();
  cluster.agents.startMs = 500 + random.below(8_000);
  world.cpus = (nowMs) => curve.load(nowMs / minute) * taskCpus;
  world.measure = (task, share) => {
    // A lost sample delays a fall, so the end is without any.
    const isEnd = cluster.clock.monotonic() > (curve.minutes - 14) * minute;
    if (random.below(100) === 0 && !isEnd) return undefined;
    return imageOf(task) === 'app:bad' ? 1e9 : share * noise();
  };
  if (curve.isRequests)
    world.sendRequests((nowMs) => curve.load(nowMs / minute) * taskRequests * noise());
  crashBadTasks(world);
  const target = curve.isRequests ? `requests=${taskRequests}` : 'cpu=50%';
  await world.create({
    ...{ reserveCpu: '0.1', route: ['http://web.test=80'] },
    autoscale: `min=${min},max=${max},${target}`,
  });
  const { id } = world.web;
  cluster.store.watch(() => {
    const stored = world.web.autoscaleStatus?.replicas ?? 0;
    const slots = new Set(
      cluster
        .tasks(id)
        .filter(isWanted)
        .map(({ slot }) => slot),
    ).size;
    if (stored < min || stored > max || slots > max)
      problems.add(`${stored} replicas in ${slots} slots`);
  });
  // Each change of leader delays a fall, so they leave time for one.
  const leaderGap = (): number => 7 + random.below(Math.floor(curve.minutes / 4));
  let leaderAt = random.below(8);
  for (let at = 0; at < curve.minutes; at++) {
    if (at === curve.badUpdateAt) await world.update({ ...curve.updateFlags, image: 'app:bad' });
    if (at === leaderAt) {
      await world.advance(random.below(40_000));
      await world.changeLeader(random.below(10_000));
      leaderAt += leaderGap();
    }
    await world.advance((at + 1) * minute - cluster.clock.monotonic());
    for (const [when, low, high] of curve.expected)
      if (when === at + 1 && (world.replicas < low || world.replicas > high))
        problems.add(`${world.replicas} replicas at minute ${when}`);
  }
  const all = [...problems, ...flapsOf(world, curve)];
  const history = world.changes.map(({ atMs, to }) => `${(atMs / minute).toFixed(1)}:${to}`);
  return all.length === 0 ? [] : [...all, history.join(' ')];
}
