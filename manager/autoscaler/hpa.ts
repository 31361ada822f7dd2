/**
 * The algorithm of Kubernetes' horizontal pod autoscaler, with its default policies (pkg/controller/podautoscaler:
 * replica_calculator.go and horizontal.go). Pure. It uses integers, since in floats 0.28 × 25 rounds up to 8.
 */
import type { Ms } from '#lib';

/** For this long after its start, a task's CPU use counts only if it was ready during the whole sample. */
const cpuInitializationMs: Ms = 300_000;
/** A task that became unready this soon after its start was never really ready. */
const initialReadinessMs: Ms = 30_000;
/** In each such period the count may rise by `riseMin` or double, whichever is more. It may fall by any amount. */
export const ratePeriodMs: Ms = 15_000;
const riseMin = 4;

/** A task that should run. Failed and stopping tasks are left out by the caller. */
export interface TaskUse {
  /** Undefined while it is pending. */
  readonly startedAtMs: Ms | undefined;
  readonly isReady: boolean;
  readonly readinessChangedAtMs: Ms;
  /** In the unit of `sample.use`; 0 = none. */
  readonly reservation: number;
  /** `use`: a whole number of nano-CPUs or bytes, the mean from `sinceMs` on. */
  readonly sample: { readonly use: number; readonly sinceMs: Ms } | undefined;
}

export interface ResourceTarget {
  readonly isCpu: boolean;
  /** Whether `value` is a percentage of the reservation, or an amount per task. */
  readonly isPercent: boolean;
  readonly value: number;
}

/** A mean over `count` tasks, in the unit of the target. */
export interface Mean {
  readonly value: number;
  readonly count: number;
}

/** Why a proposal is the current count. */
export type Kept = 'tolerance' | 'uncertain';

export type ResourceProposal =
  | { readonly kind: 'failed'; readonly cause: 'no-sample' | 'no-reservation' }
  | {
      readonly kind: 'proposed';
      readonly replicas: number;
      readonly measured: Mean;
      /** The mean with assumed values for `missing` and `unready` tasks; undefined if none were needed. */
      readonly assumed: Mean | undefined;
      readonly missing: number;
      readonly unready: number;
      readonly kept: Kept | undefined;
    };

/** Whether `value` is within 10% of `target`. */
export const isTolerated = (value: number, target: number): boolean =>
  value * 10 >= target * 9 && value * 10 <= target * 11;

function isUnready(task: TaskUse, isCpu: boolean, nowMs: Ms): boolean {
  const { startedAtMs, isReady, readinessChangedAtMs, sample } = task;
  if (startedAtMs === undefined) return true;
  if (!isCpu || sample === undefined) return false;
  if (nowMs < startedAtMs + cpuInitializationMs)
    return !isReady || sample.sinceMs < readinessChangedAtMs;
  return !isReady && readinessChangedAtMs < startedAtMs + initialReadinessMs;
}

/** A task's use times 100, and its reservation. */
type Counted = readonly [bigint, bigint];

/** Cut to a whole percent or unit. */
function meanOf(tasks: readonly Counted[], isPercent: boolean): Mean {
  let [used, whole] = [0n, 0n];
  for (const [use, reservation] of tasks) {
    used += use;
    whole += isPercent ? reservation : 100n;
  }
  return { value: Number(used / whole), count: tasks.length };
}

function replicasFor({ value, count }: Mean, target: number): number {
  return Number((BigInt(value) * BigInt(count) + BigInt(target - 1)) / BigInt(target));
}

/** The count at which the tasks would meet the target. Tasks that cannot be measured are assumed to speak against a change. */
export function proposeForResource(
  target: ResourceTarget,
  tasks: readonly TaskUse[],
  current: number,
  nowMs: Ms,
): ResourceProposal {
  const { isCpu, isPercent, value: goal } = target;
  if (isPercent && tasks.some(({ reservation }) => reservation === 0))
    return { kind: 'failed', cause: 'no-reservation' };
  const groups = Object.groupBy(tasks, (task) =>
    isUnready(task, isCpu, nowMs) ? 'unready' : task.sample === undefined ? 'missing' : 'ready',
  );
  const { ready = [], missing = [], unready = [] } = groups;
  if (ready.length === 0) return { kind: 'failed', cause: 'no-sample' };
  const counted = ready.map(
    ({ sample, reservation }): Counted => [BigInt(sample?.use ?? 0) * 100n, BigInt(reservation)],
  );
  const measured = meanOf(counted, isPercent);
  const isAbove = measured.value > goal;
  const fill = ({ reservation }: TaskUse): Counted => {
    const whole = BigInt(reservation);
    if (isAbove) return [0n, whole];
    return [isPercent ? whole * BigInt(Math.max(100, goal)) : BigInt(goal) * 100n, whole];
  };
  const filled = measured.value === goal ? [] : [...missing, ...(isAbove ? unready : [])];
  const assumed =
    filled.length === 0 ? undefined : meanOf([...counted, ...filled.map(fill)], isPercent);
  const mean = assumed ?? measured;
  const wanted = replicasFor(mean, goal);
  const isAgainst =
    mean.value > goal !== isAbove || (isAbove ? wanted < current : wanted > current);
  const isUncertain = assumed !== undefined && isAgainst;
  const kept = isTolerated(mean.value, goal) ? 'tolerance' : isUncertain ? 'uncertain' : undefined;
  return {
    kind: 'proposed',
    replicas: kept === undefined ? wanted : current,
    measured,
    assumed,
    missing: missing.length,
    unready: unready.length,
    kept,
  };
}

/** For a value of the whole service, such as its requests in flight, with a target per task. Counts in thousandths. */
export function proposeForTotal(total: number, target: number, current: number): number {
  const thousandths = Math.round(total * 1000);
  if (isTolerated(thousandths, target * 1000 * current)) return current;
  return Math.ceil(thousandths / (target * 1000));
}

/** A count at a time: a proposal, or the count before a change. */
export interface Dated {
  readonly atMs: Ms;
  readonly replicas: number;
}

export interface Windows {
  readonly upMs: Ms;
  readonly downMs: Ms;
}

/** Rises only to the lowest proposal of the up window, and falls only to the highest of the down window. */
export function stabilise(
  current: number,
  proposal: number,
  earlier: readonly Dated[],
  windows: Windows,
  nowMs: Ms,
): number {
  let [lowest, highest] = [proposal, proposal];
  for (const { atMs, replicas } of earlier) {
    if (nowMs - atMs < windows.upMs) lowest = Math.min(lowest, replicas);
    if (nowMs - atMs < windows.downMs) highest = Math.max(highest, replicas);
  }
  return Math.min(highest, Math.max(lowest, current));
}

/** The highest count allowed now. `changes`: the counts before recent changes, oldest first. */
export function riseLimit(current: number, changes: readonly Dated[], nowMs: Ms): number {
  const start = changes.find(({ atMs }) => nowMs - atMs < ratePeriodMs)?.replicas ?? current;
  return Math.max(current, start + riseMin, start * 2);
}
