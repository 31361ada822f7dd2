/** The rules for services and jobs. Pure. */
import { humanMemory, shortId } from '#lib';
import type { Ms } from '#lib';
import {
  ConcurrencyPolicy,
  JobRun,
  JobRunState,
  TaskState,
  TaskStateNames,
  resourcesOf,
} from '#proto';
import type { Service, Task, TaskSpec } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { isWaiting } from '../../tasks/dependencies.ts';
import { isHalted } from '../../tasks/halted.ts';
import { isJob, runsKeptOf, scheduleOf } from '../../tasks/job-config.ts';
import { isGlobal, replicasOf } from '../../tasks/service-config.ts';
import { slotKeyOf } from '../../tasks/slot.ts';
import { areSameDigests, isSame } from '../../tasks/task-comparer.ts';
import { changedAtMs, isRunning, isUnready, stateOf } from '../../tasks/task-state.ts';
import { isUpdating } from '../../tasks/update-state.ts';
import { hourMs } from '../kinds.ts';
import { isPartOfDeployment, updateFailed } from './deployments.ts';
import { wasOutOfMemory } from './task-tally.ts';
import type { SlotTally, TaskTally } from './task-tally.ts';
import { hostOf, namesText, well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

/** Kills that are closer together than this are one alert. */
const outOfMemoryLastsMs: Ms = hourMs;

const nameOf = ({ spec }: Service): string => spec?.name ?? '';
const taskName = ({ serviceName, slot, nodeId }: Task): string =>
  `${serviceName}.${slot || shortId(nodeId)}`;
const memoryLimitOf = (spec: TaskSpec | undefined): number =>
  spec?.resources?.limits?.memoryBytes ?? 0;

function taskText(task: Task): string {
  if (isUnready(task)) return `task ${taskName(task)} fails its readiness check`;
  const state = TaskStateNames[stateOf(task)]?.toLowerCase();
  const detail = task.status?.error || task.status?.message;
  return `task ${taskName(task)} is in the state ${state}${detail ? `: ${detail}` : ''}`;
}

/** The state of a task that waits to restart says nothing, unlike the failure before it. */
function slotText({ newest, lastUsed }: SlotTally, { lastEnded }: TaskTally): string {
  const isOwn = lastEnded !== undefined && slotKeyOf(lastEnded) === slotKeyOf(newest);
  const error = (isOwn ? lastEnded : lastUsed)?.status?.error;
  const isWaitingToRestart = newest.desiredState === TaskState.READY && !newest.status?.error;
  return isWaitingToRestart && error
    ? `task ${taskName(newest)} waits to restart after a failure: ${error}`
    : taskText(newest);
}

/** Whether a rollback would give the service other tasks. */
const hasOtherVersion = ({
  spec,
  previousSpec,
  imageDigests,
  previousImageDigests,
}: Service): boolean =>
  previousSpec !== undefined &&
  !(isSame(previousSpec.task, spec?.task) && areSameDigests(previousImageDigests, imageDigests));

function outOfMemory(tx: ReadTransaction, service: Service, tally: TaskTally, nowMs: Ms): Verdict {
  const { lastOutOfMemory: task } = tally;
  const limit = memoryLimitOf(service.spec?.task);
  const occurrence = String(limit);
  if (task === undefined) {
    // The task may have been deleted before this leader was elected.
    const firing = [...tx.byIndex('alert', 'subject', `service/${service.id}`)];
    const fired = firing.find(
      (one) => one.kind === 'out-of-memory' && one.occurrence === occurrence,
    );
    const untilMs = fired === undefined ? 0 : fired.firedAtMs + outOfMemoryLastsMs;
    return untilMs > nowMs ? { isUndecided: true, recheckAtMs: untilMs } : well;
  }
  if (memoryLimitOf(task.spec) !== limit) return well;
  const recheckAtMs = changedAtMs(task) + outOfMemoryLastsMs;
  if (recheckAtMs <= nowMs) return well;
  const name = nameOf(service);
  const killed = task.status?.containers.find(({ isOutOfMemory }) => isOutOfMemory)?.name ?? '';
  const resources = resourcesOf(task.spec, killed);
  const reached = resources?.limits?.memoryBytes ?? 0;
  const why =
    reached > 0 ? `at its limit of ${humanMemory(reached)}` : 'when its node had no memory';
  const flag = limit > 0 ? 'limit' : 'reserve';
  const more =
    resources === task.spec?.resources
      ? `it more with 'tsctl service update --${flag}-memory SIZE ${name}'`
      : `its container ${killed} more in the file that describes it`;
  const condition = {
    summary: `service ${name} ran out of memory`,
    cause: `task ${taskName(task)} was killed ${why}`,
    remedy: `give ${more}, or look for a leak`,
    occurrence,
  };
  return { condition, recheckAtMs };
}

function crashLoop(
  service: Service,
  tally: TaskTally,
  isShortOfMemory: boolean,
  nowMs: Ms,
): Verdict {
  const { tasks, recheckAtMs } = tally.loops(nowMs);
  const [task] = tasks;
  if (task === undefined) return well;
  const name = nameOf(service);
  const { lastEnded } = tally;
  const reason = lastEnded?.status?.error || lastEnded?.status?.message;
  const who = tasks.length > 1 ? `${tasks.length} tasks have` : `task ${taskName(task)} has`;
  const times = tasks.length > 1 ? 'several' : task.restartCount;
  const undo = hasOtherVersion(service)
    ? `; 'tsctl service rollback ${name}' undoes the last update`
    : '';
  const condition = {
    isCritical: tally.servingCount <= tasks.filter(isRunning).length,
    summary: `service ${name} keeps crashing`,
    cause: `${who} failed ${times} times in a row${reason ? `: ${reason}` : ''}`,
    remedy: `read its output with 'tsctl service logs ${name}'${undo}`,
    isInhibited: isShortOfMemory && (lastEnded === undefined || wasOutOfMemory(lastEnded)),
  };
  return { condition, recheckAtMs };
}

function tooFewReplicas(service: Service, tally: TaskTally, isLooping: boolean): Verdict {
  const { servingCount } = tally;
  const { doneCount, short: idle } = tally.idleSlots();
  const short = isGlobal(service) ? idle.filter(({ isWanted }) => isWanted) : idle;
  const desired = isGlobal(service) ? servingCount + short.length : replicasOf(service) - doneCount;
  if (servingCount >= desired) return well;
  const name = nameOf(service);
  const lost = short.flatMap(({ lostWith }) => lostWith ?? []);
  const isByNodes = servingCount + lost.length >= desired;
  // An update that makes no progress fails by itself.
  const isByUpdate = isUpdating(service) && !isWaiting(service) && servingCount > 0;
  const unexplained = short.find(({ lostWith }) => lostWith === undefined);
  let cause =
    unexplained === undefined ? 'its tasks are not created' : slotText(unexplained, tally);
  if (isByNodes) cause = `its tasks were lost with node ${namesText(lost.map(hostOf))}`;
  else if (isWaiting(service))
    cause = `it waits for ${namesText(service.dependencyStatus?.waitingFor ?? [])}`;
  return {
    condition: {
      isCritical: servingCount === 0,
      summary: `service ${name} has ${servingCount} of ${desired} replicas`,
      cause,
      remedy: `see 'tsctl why ${name}' and 'tsctl service ps ${name}'`,
      isInhibited: isByNodes || isLooping || isByUpdate,
    },
  };
}

function autoscalerAtMax(service: Service): Verdict {
  const sinceMs = service.autoscaleStatus?.atMaxSinceMs ?? 0;
  const max = service.spec?.autoscale?.max;
  if (sinceMs === 0 || max === undefined) return well;
  const name = nameOf(service);
  return {
    condition: {
      summary: `service ${name} is at its maximum of ${max} replicas`,
      cause: 'its load needs more replicas than the autoscaler may start',
      remedy: `see 'tsctl why ${name}', and raise max with 'tsctl service update --autoscale'`,
      sinceMs,
    },
  };
}

/** The newest run that has ended; undefined if none has, or its outcome is no longer known. */
function lastResultOf({ spec, jobStatus }: Service): JobRun | undefined {
  const { RUNNING, COMPLETE, FAILED } = JobRunState;
  const { runs = [], lastRun = 0 } = jobStatus ?? {};
  const listed = runs.findLast(({ state }) => state !== RUNNING);
  const active = runs.filter(
    ({ state, number }) => state === RUNNING && number > (listed?.number ?? 0),
  );
  const number = lastRun - active.length;
  const schedule = scheduleOf(spec);
  if (schedule === undefined || number <= (listed?.number ?? 0)) return listed;
  // A later run was not kept, which tells its outcome if those with the other outcome are.
  const kept = runsKeptOf(schedule);
  if (kept.completed === 0) return JobRun.create({ number, state: COMPLETE });
  const mayBeDropped =
    spec?.job?.ttlMs !== undefined || schedule.concurrency === ConcurrencyPolicy.REPLACE;
  return kept.failed === 0 && !mayBeDropped ? JobRun.create({ number, state: FAILED }) : listed;
}

function jobFailed(tx: ReadTransaction, service: Service): Verdict {
  const run = lastResultOf(service);
  if (run?.state !== JobRunState.FAILED) return { isUndecided: run === undefined };
  const name = nameOf(service);
  return {
    condition: {
      summary: `job ${name} has failed`,
      cause: `run ${run.number} has failed${run.message && `: ${run.message}`}`,
      remedy: `read its output with 'tsctl service logs ${name}', and run it again with 'tsctl service trigger ${name}'`,
      isInhibited: scheduleOf(service.spec) === undefined && isPartOfDeployment(tx, service),
    },
  };
}

export function judgeService(
  tx: ReadTransaction,
  service: Service,
  tally: TaskTally,
  nowMs: Ms,
): Verdicts {
  // Somebody is watching the tasks of `tsctl run`.
  if (service.spec?.task?.containers.some(({ isAttached }) => isAttached) === true) return {};
  const memory = outOfMemory(tx, service, tally, nowMs);
  if (isJob(service)) return { 'out-of-memory': memory, 'job-failed': jobFailed(tx, service) };
  if (isHalted(service)) return {};
  const loop = crashLoop(service, tally, memory.condition !== undefined, nowMs);
  return {
    'out-of-memory': memory,
    'crash-loop': loop,
    'too-few-replicas': tooFewReplicas(service, tally, loop.condition !== undefined),
    'autoscaler-at-max': autoscalerAtMax(service),
    'deployment-failed': updateFailed(tx, service, tally, nowMs),
  };
}
