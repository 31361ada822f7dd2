/**
 * A service's progress since its last change: whether its tasks are all up, still starting, or have failed. Pure.
 * Stacks wait for it, and so do services that depend on others.
 */
import { shortId } from '#lib';
import type { Ms } from '#lib';
import {
  CanaryState,
  JobRunState,
  NodeState,
  RestartCondition,
  TaskState,
  UpdateState,
} from '#proto';
import type { ContainerSpec, Node, Service, Task } from '#proto';
import { kindLabel } from '#spec/namespace';
import { isExpectedOn } from './global.ts';
import { isGivenUp, ranSinceMs } from './restart.ts';
import { lateAtMs } from './update-slot.ts';
import { isWaiting } from '../../base/tasks/dependencies.ts';
import { isSkipped } from '../../base/tasks/halted.ts';
import { isJob, scheduleOf } from '../../base/tasks/job-config.ts';
import {
  isGlobal,
  monitorMs,
  replicasOf,
  restartConfigOf,
} from '../../base/tasks/service-config.ts';
import { pastTime } from '../../base/tasks/past-time.ts';
import { updateConfigOf } from '../../base/tasks/service-config.ts';
import { byAge, bySuccession, membersOf, slotKeyOf } from '../../base/tasks/slot.ts';
import { TaskComparer } from '../../base/tasks/task-comparer.ts';
import {
  isEndedByItself,
  isRunning,
  isStopped,
  isWanted,
  stateOf,
} from '../../base/tasks/task-state.ts';
import { crashStreakOf, hasCrashed } from '../../base/tasks/task-state.ts';
import { isPausedByUser, updateStateOf } from '../../base/tasks/update-state.ts';

/** A new service has failed if its tasks have exited this many times in a row, */
const failuresMax = 3;
/** and this much time has passed since its start: services that it needs may still be starting. */
const failureGraceMs: Ms = 60_000;
/** Pods have no dependencies: they fail until their database is up. As long as Helm waits. */
const podFailureGraceMs: Ms = 300_000;

export type ServiceProgress =
  | { readonly kind: 'done' }
  /** `recheckAtMs`: when the answer may change without an event. */
  | { readonly kind: 'under-way'; readonly recheckAtMs: Ms }
  /** `task`: the newest one that failed. */
  | { readonly kind: 'failed'; readonly message: string; readonly task: Task | undefined };

export interface ProgressInput {
  readonly service: Service;
  /** All of the service's tasks. */
  readonly tasks: Iterable<Task>;
  readonly nowMs: Ms;
  /** The start of the deployment. */
  readonly sinceMs: Ms;
  /** An earlier version is being restored: the service's rollback is intentional. */
  readonly isRollback: boolean;
  /** Whether new tasks have to run for a while, as in an update. */
  readonly isMonitored: boolean;
  readonly node: (id: string) => Node | undefined;
  readonly nodes: () => Iterable<Node>;
}

const done: ServiceProgress = { kind: 'done' };
const underWay = (recheckAtMs: Ms = Infinity): ServiceProgress => ({
  kind: 'under-way',
  recheckAtMs,
});

function textOf({ id, status }: Task): string {
  return `task ${shortId(id)}: ${status?.error || status?.message || 'ended'}`;
}

function newestFailed(tasks: readonly Task[]): Task | undefined {
  let newest: Task | undefined;
  for (const task of tasks)
    if (hasCrashed(task) && (newest === undefined || byAge(newest, task) < 0)) newest = task;
  return newest;
}

function failed(message: string, tasks: readonly Task[]): ServiceProgress {
  return { kind: 'failed', message, task: newestFailed(tasks) };
}

function jobProgress(service: Service, tasks: readonly Task[]): ServiceProgress {
  if (scheduleOf(service.spec) !== undefined) return done;
  const { lastRun = 0, runs = [] } = service.jobStatus ?? {};
  const run = runs.find(({ number }) => number === lastRun);
  if (run?.state === JobRunState.FAILED) return failed(`the job failed: ${run.message}`, tasks);
  return run?.state === JobRunState.COMPLETE ? done : underWay();
}

/** Progress according to the update status; undefined if it depends on the tasks. */
function updateProgress(
  service: Service,
  tasks: readonly Task[],
  isRollback: boolean,
): ServiceProgress | undefined {
  const state = updateStateOf(service);
  const { message = '', canary } = service.updateStatus ?? {};
  switch (state) {
    case UpdateState.NONE:
      // The update is about to start.
      return tasks.some((task) => isWanted(task) && task.specVersion !== service.specVersion)
        ? underWay()
        : undefined;
    case UpdateState.UPDATING:
      return underWay();
    case UpdateState.PAUSED:
    case UpdateState.ROLLBACK_PAUSED:
      if (canary === CanaryState.WAITING) return done;
      return isPausedByUser(service) ? underWay() : failed(message, tasks);
    case UpdateState.COMPLETED:
      return undefined;
    case UpdateState.ROLLBACK_STARTED:
      return isRollback ? underWay() : failed(message, tasks);
    default:
      return isRollback ? undefined : failed(message, tasks);
  }
}

/** A health check with an initial delay counts as passed until it fails. */
const isPresumedHealthy = ({ health, startup, readiness }: ContainerSpec): boolean =>
  Boolean(health?.initialDelayMs) && startup === undefined && readiness === undefined;

function slotProgress(input: ProgressInput, members: readonly Task[]): ServiceProgress {
  const { service, nowMs, node } = input;
  const isUp = (task: Task): boolean =>
    isRunning(task) && node(task.nodeId)?.status?.state !== NodeState.DOWN;
  const running = members.find((task) => isWanted(task) && isUp(task));
  const watchMs = updateConfigOf(service, input.isRollback).monitorMs || monitorMs;
  if (running !== undefined) {
    // A task with a health check runs once a check has passed.
    const isChecked =
      running.status?.containers.some(({ health }) => health !== undefined) === true &&
      running.spec?.containers.some(isPresumedHealthy) !== true;
    const isOld = running.specVersion !== service.specVersion || !input.isMonitored || isChecked;
    // Its node's clock may be behind.
    const sinceMs = pastTime(Math.max(ranSinceMs(running), running.meta?.updatedAtMs ?? 0), nowMs);
    const watchedAtMs = isOld ? 0 : sinceMs + watchMs;
    return watchedAtMs <= nowMs ? done : underWay(watchedAtMs);
  }
  const last = members.at(-1);
  if (last === undefined) return underWay();
  const restart = restartConfigOf(service.spec?.task);
  const isOver = isStopped(last) && isGivenUp(members, last, restart);
  // An update is about to replace it.
  if (isOver && new TaskComparer(service, node).isOutdated(last)) return underWay();
  if (isOver && stateOf(last) === TaskState.COMPLETE) return done;
  if (isOver) return failed(`${textOf(last)}, and it is not restarted`, members);
  const startMs = Math.max(input.sinceMs, service.dependencyStatus?.endedAtMs ?? 0);
  // Its next task would take as long to fail in the same way.
  const deaf = members.findLast(
    ({ status, specVersion, meta }) =>
      status?.closedRoutePort !== undefined &&
      specVersion === service.specVersion &&
      (meta?.createdAtMs ?? 0) >= input.sinceMs,
  );
  if (deaf !== undefined) return { kind: 'failed', message: textOf(deaf), task: deaf };
  const failures = last.restartCount + Number(isEndedByItself(last)) + crashStreakOf(last);
  if (failures >= failuresMax) {
    const failure = newestFailed(members) ?? last;
    const isPod = service.spec?.labels[kindLabel] !== undefined;
    const lateMs = startMs + (isPod ? podFailureGraceMs : failureGraceMs);
    return nowMs >= lateMs
      ? failed(`its tasks have failed ${failures} times; the last: ${textOf(failure)}`, members)
      : underWay(lateMs);
  }
  if (isStopped(last)) return underWay();
  const config = updateConfigOf(service, input.isRollback);
  const lateMs = Math.max(startMs, lateAtMs(last, config, 0, members));
  return nowMs >= lateMs
    ? { kind: 'failed', message: `did not start in time: ${textOf(last)}`, task: last }
    : underWay(lateMs);
}

/** The members of each non-empty slot, by key. */
export function filledSlots(tasks: readonly Task[]): ReadonlyMap<string, readonly Task[]> {
  const slots = new Map<string, Task[]>();
  for (const task of tasks) {
    const key = slotKeyOf(task);
    const slot = slots.get(key);
    if (slot === undefined) slots.set(key, [task]);
    else slot.push(task);
  }
  const filled = new Map<string, readonly Task[]>();
  for (const [key, list] of slots) {
    if (list.length > 1) list.sort(bySuccession);
    const members = membersOf({ key, number: 0, nodeId: '', tasks: list });
    if (members.length > 0) filled.set(key, members);
  }
  return filled;
}

/** Whether its job has failed, or a slot is empty and will not be restarted. This lasts until the service changes. */
export function hasFailedForGood(service: Service, tasks: Iterable<Task>): boolean {
  if (service.isStopped || isSkipped(service)) return false;
  if (isJob(service)) return jobProgress(service, []).kind === 'failed';
  const restart = restartConfigOf(service.spec?.task);
  if (restart.condition === RestartCondition.ANY && restart.attemptsMax === 0) return false;
  // A global service has no tasks on drained nodes.
  const isOver = isGlobal(service) ? isEndedByItself : isStopped;
  for (const members of filledSlots([...tasks]).values()) {
    const last = members.at(-1);
    if (last === undefined || !isOver(last) || stateOf(last) === TaskState.COMPLETE) continue;
    if (isGivenUp(members, last, restart)) return true;
  }
  return false;
}

/** Whether a global service's update has only tasks on DOWN nodes left; it updates them when the nodes return. */
function isOnlyDownNodesLeft({ service, node }: ProgressInput, tasks: readonly Task[]): boolean {
  if (!isGlobal(service)) return false;
  const isOnDownNode = ({ nodeId }: Task): boolean =>
    node(nodeId)?.status?.state === NodeState.DOWN;
  const comparer = new TaskComparer(service, node);
  const wanted = tasks.filter(isWanted);
  return (
    wanted.some(isOnDownNode) &&
    !wanted.some((task) => !isOnDownNode(task) && comparer.isOutdated(task))
  );
}

export function progressOf(input: ProgressInput): ServiceProgress {
  const { service, isRollback } = input;
  if (service.isStopped) return done;
  if (isWaiting(service)) return underWay();
  const tasks = [...input.tasks];
  if (isSkipped(service)) return updateProgress(service, tasks, isRollback) ?? done;
  if (isJob(service)) return jobProgress(service, tasks);
  const ofUpdate = updateProgress(service, tasks, isRollback);
  if (
    ofUpdate !== undefined &&
    (ofUpdate.kind !== 'under-way' || !isOnlyDownNodesLeft(input, tasks))
  )
    return ofUpdate;
  const filled = filledSlots(tasks);
  const wanted = isGlobal(service)
    ? [...input.nodes()].filter((node) => isExpectedOn(service, node)).map(({ id }) => id)
    : [...filled.keys()];
  let recheckAtMs = Infinity;
  let isDone = isGlobal(service) || filled.size >= replicasOf(service);
  for (const key of wanted) {
    const one = slotProgress(input, filled.get(key) ?? []);
    if (one.kind === 'failed') return one;
    if (one.kind === 'done') continue;
    isDone = false;
    recheckAtMs = Math.min(recheckAtMs, one.recheckAtMs);
  }
  return isDone ? done : underWay(recheckAtMs);
}
