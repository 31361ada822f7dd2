/** The progress of one slot in a rolling update. */
import type { Ms } from '#lib';
import { RestartCondition, TaskState, fullDelayMs } from '#proto';
import type { ContainerSpec, Service, Task, UpdateConfig } from '#proto';
import { kindLabel } from '#spec/namespace';
import { never } from './plan.ts';
import type { PlanContext } from './plan.ts';
import { ranSinceMs } from './restart.ts';
import { pastTime } from '../../base/tasks/past-time.ts';
import { monitorMs, restartConfigOf } from '../../base/tasks/service-config.ts';
import { membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import type { TaskComparer } from '../../base/tasks/task-comparer.ts';
import {
  changedAtMs,
  createdAtMs,
  isEndedByItself,
  isRunning,
} from '../../base/tasks/task-state.ts';
import { crashStreakOf, isStopped, isWanted, stateOf } from '../../base/tasks/task-state.ts';

/** A new task fails its slot if it is not placed within this time. */
const placeTimeoutMs: Ms = 2 * 60_000;
/**
 * Likewise if its addresses, image, networks and volumes are not ready in time. Downloads that stall fail
 * earlier.
 */
const prepareTimeoutMs: Ms = 60 * 60_000;
/** Likewise if it is not running this long after its start, by default. The start period of health checks is added. */
const startTimeoutMs: Ms = 10 * 60_000;

export interface SlotProgress {
  readonly slot: Slot;
  /**
   * `untouched`: matches the spec without this update. `outdated`: must be replaced. `under-way`:
   * its new task is not running yet, or not for long enough. `done`: finished, successfully or not.
   */
  readonly kind: 'untouched' | 'outdated' | 'under-way' | 'done';
  /** A task created by this update that failed, if any. */
  readonly failure: Task | undefined;
  /** Whether a task of the slot is running. */
  readonly isServing: boolean;
  /** Tasks to stop while their predecessor is still running: they did not start in time, or were rolled back. */
  readonly giveUp: readonly Task[];
  /** Failures of this update in the slot. */
  readonly attempt: number;
  /** Earliest time to (re)start the update of the slot. */
  readonly retryAtMs: Ms;
  readonly recheckAtMs: Ms;
  /** End of the monitoring period of its new task; 0 = none. */
  readonly watchedAtMs: Ms;
}

/** A container of a task that is not running yet may end this often in a row, for about a minute: it may wait for others. */
const startCrashesMax = 6;

/** Whether a new task's exit, or that of one of its containers, counts as a failure of the update. */
function countsAsFailure(task: Task, condition: RestartCondition, watchMs: Ms): boolean {
  if ((task.status?.localRestarts?.ranMs ?? Infinity) <= watchMs) return true;
  if (!task.status?.runningAtMs && crashStreakOf(task) > startCrashesMax) return true;
  if (!isEndedByItself(task)) return false;
  // A task that is meant to finish may do so.
  if (stateOf(task) === TaskState.COMPLETE && condition !== RestartCondition.ANY) return false;
  const hasRun = (task.status?.runningAtMs ?? 0) > 0;
  return !hasRun || changedAtMs(task) - ranSinceMs(task) <= watchMs;
}

/**
 * When a task that is not running yet has timed out, if it could not start before `fromMs`. `members`: the
 * tasks of its slot. Until its predecessors have stopped, it may wait for their addresses.
 */
export function lateAtMs(
  task: Task,
  config: UpdateConfig,
  fromMs: Ms,
  members: readonly Task[],
): Ms {
  const since = Math.max(createdAtMs(task), task.runNotBeforeMs, fromMs);
  if (stateOf(task) < TaskState.ASSIGNED) {
    if (stateOf(task) === TaskState.NEW && task.desiredState < TaskState.RUNNING)
      return since + prepareTimeoutMs;
    if (task.status?.awaitsVolume === true) return since + prepareTimeoutMs;
    const endsAtMs = members.filter(isStopped).map(changedAtMs);
    return Math.max(since, changedAtMs(task), ...endsAtMs) + placeTimeoutMs;
  }
  // Kubernetes never stops a pod because it is slow, and it may be migrating its data.
  if (!config.startTimeoutMs && kindLabel in task.labels) return never;
  const timeoutMs = config.startTimeoutMs || startTimeoutMs;
  if (stateOf(task) < TaskState.STARTING) return since + Math.max(timeoutMs, prepareTimeoutMs);
  const periods = (task.spec?.containers ?? []).map(allowedStartMs);
  return Math.max(since, changedAtMs(task)) + timeoutMs + Math.max(0, ...periods);
}

/** How long its own checks let a container take to start. */
const allowedStartMs = ({ health, startup, readiness }: ContainerSpec): Ms =>
  (health?.startPeriodMs ?? 0) +
  (startup?.initialDelayMs ?? 0) +
  (startup?.retries ?? 0) * (startup?.intervalMs ?? 0) +
  (readiness?.initialDelayMs ?? 0);

/** When a paused update was resumed; failures of tasks created before then do not count. */
function resumedAtMsOf({ updateStatus, specVersion }: Service): Ms {
  return updateStatus?.specVersion === specVersion ? (updateStatus.resumedAtMs ?? 0) : 0;
}

export function classify(
  { nowMs, node }: Pick<PlanContext, 'nowMs' | 'node'>,
  service: Service,
  slot: Slot,
  comparer: TaskComparer,
  config: UpdateConfig,
): SlotProgress {
  const restart = restartConfigOf(service.spec?.task);
  const watchMs = config.monitorMs || monitorMs;
  const members = membersOf(slot);
  const created = members.filter((task) => task.specVersion === service.specVersion);
  const wanted = members.filter(isWanted);
  const fitting = wanted.findLast((task) => !comparer.isOutdated(task));
  const old = wanted.filter((task) => comparer.isOutdated(task));
  const resumedAtMs = resumedAtMsOf(service);
  const counted = created.filter((task) => createdAtMs(task) >= resumedAtMs);
  const ended = counted.filter((task) => countsAsFailure(task, restart.condition, watchMs));
  // If an old task is still kept, a stopped new task was abandoned by the update.
  const isGivenUp = (task: Task): boolean => !isWanted(task) && task.preemptedBy === undefined;
  const givenUp = old.length === 0 ? [] : counted.filter(isGivenUp);
  const failures = [...new Set([...ended, ...givenUp])];
  const base = {
    slot,
    isServing: members.some(isRunning),
    giveUp: [] as readonly Task[],
    attempt: failures.length,
    retryAtMs: 0,
    recheckAtMs: never,
    watchedAtMs: 0,
  };
  const failure = failures[failures.length - 1];
  if (fitting === undefined) {
    const last = members[members.length - 1];
    // The newest task has the current version and has exited: the restart policy does not restart it.
    const isOver = old.length === 0 && last !== undefined && !comparer.isOutdated(last);
    if (isOver) return { ...base, kind: created.includes(last) ? 'done' : 'untouched', failure };
    const isLost = failure !== undefined && restart.condition === RestartCondition.NONE;
    const lastAtMs = failure === undefined ? 0 : pastTime(changedAtMs(failure), nowMs);
    const retryAtMs = isLost ? never : lastAtMs + fullDelayMs(restart, failures.length);
    const recheckAtMs = retryAtMs > nowMs ? retryAtMs : never;
    return { ...base, kind: 'outdated', failure, retryAtMs, recheckAtMs };
  }
  if (!created.includes(fitting) && old.length === 0)
    return { ...base, kind: 'untouched', failure };
  if (!isRunning(fitting)) {
    // While its node was lost, it could not start.
    const backAtMs = pastTime(node(fitting.nodeId)?.status?.changedAtMs ?? 0, nowMs);
    const lateMs = lateAtMs(fitting, config, Math.max(resumedAtMs, backAtMs), members);
    if (nowMs < lateMs && failure === undefined)
      return { ...base, kind: 'under-way', failure, recheckAtMs: lateMs };
    const giveUp = nowMs >= lateMs && old.some(isRunning) ? [fitting] : [];
    const kind = old.length > 0 ? 'under-way' : 'done';
    const recheckAtMs = nowMs < lateMs ? lateMs : never;
    return { ...base, kind, failure: failure ?? fitting, giveUp, recheckAtMs };
  }
  const since = pastTime(ranSinceMs(fitting), nowMs);
  const watchedAtMs = since + watchMs;
  if (old.length > 0) {
    // After a rollback: new tasks that never ran are not needed any more.
    const giveUp = old.filter((task) => members.indexOf(task) > members.indexOf(fitting));
    return { ...base, kind: 'under-way', failure, giveUp, watchedAtMs };
  }
  const isPausing = nowMs < since + config.delayMs;
  const recheckAtMs = isPausing ? since + config.delayMs : never;
  return { ...base, kind: isPausing ? 'under-way' : 'done', failure, recheckAtMs, watchedAtMs };
}
