/** The rules for services. Pure. */
import { humanMemory } from '#lib';
import type { Ms } from '#lib';
import { TaskState, resourcesOf } from '#proto';
import type { Service, TaskSpec } from '#proto';
import { routesOf } from '../../../store/route-keys.ts';
import type { ReadTransaction } from '../../../store/types.ts';
import { isWaiting } from '../../../base/tasks/dependencies.ts';
import { isSkipped } from '../../../base/tasks/halted.ts';
import { isJob } from '../../../base/tasks/job-config.ts';
import { isGlobal, replicasOf } from '../../../base/tasks/service-config.ts';
import { slotKeyOf } from '../../../base/tasks/slot.ts';
import { isUpdating } from '../../../base/tasks/update-state.ts';
import { hourMs, kindsFor } from '../kinds.ts';
import { crashLoop } from './crashes.ts';
import { updateFailed } from './deployments.ts';
import { judgeJob } from './jobs.ts';
import { endedAtMs } from './task-tally.ts';
import type { SlotTally, TaskTally } from './task-tally.ts';
import { endedBy, firingAlert, hostOf, namesText, taskName, taskText, well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

/** Kills that are closer together than this are one alert. */
const outOfMemoryLastsMs: Ms = hourMs;

const nameOf = ({ spec }: Service): string => spec?.name ?? '';
const memoryLimitOf = (spec: TaskSpec | undefined): number =>
  spec?.resources?.limits?.memoryBytes ?? 0;

/** The state of a task that waits to restart says nothing, unlike the failure before it. */
function slotText({ newest, lastUsed }: SlotTally, { lastEnded }: TaskTally): string {
  const isOwn = lastEnded !== undefined && slotKeyOf(lastEnded) === slotKeyOf(newest);
  const error = (isOwn ? lastEnded : lastUsed)?.status?.error;
  const isWaitingToRestart = newest.desiredState === TaskState.READY && !newest.status?.error;
  return isWaitingToRestart && error
    ? `task ${taskName(newest)} waits to restart after a failure: ${error}`
    : taskText(newest);
}

function outOfMemory(tx: ReadTransaction, service: Service, tally: TaskTally, nowMs: Ms): Verdict {
  const { lastOutOfMemory: task } = tally;
  const limit = memoryLimitOf(service.spec?.task);
  const occurrence = String(limit);
  if (task === undefined) {
    // The task may have been deleted before this leader was elected.
    const fired = firingAlert(tx, `service/${service.id}`, 'out-of-memory');
    const untilMs = fired?.occurrence === occurrence ? fired.firedAtMs + outOfMemoryLastsMs : 0;
    return untilMs > nowMs ? { isUndecided: true, recheckAtMs: untilMs } : well;
  }
  if (memoryLimitOf(task.spec) !== limit) return well;
  const recheckAtMs = endedAtMs(task) + outOfMemoryLastsMs;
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

function tooFewReplicas(service: Service, tally: TaskTally, isLooping: boolean): Verdict {
  const { servingCount } = tally;
  const { doneCount, short: idle } = tally.idleSlots();
  const short = isGlobal(service) ? idle.filter(({ isWanted }) => isWanted) : idle;
  const desired = isGlobal(service) ? servingCount + short.length : replicasOf(service) - doneCount;
  if (desired === 0 && doneCount === 0)
    // The last node of a global service may have been removed.
    return isGlobal(service) ? { isUndecided: true } : { resolution: 'it was scaled to 0' };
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
      remedy: `see 'tsctl why ${name}', and raise max with 'tsctl service update --autoscale max=N ${name}'`,
      sinceMs,
    },
  };
}

export interface ServiceFacts {
  readonly tx: ReadTransaction;
  readonly nowMs: Ms;
  /** The verdict on its routes, if it has any. */
  readonly routes: (serviceId: string) => Verdict;
}

export function judgeService(service: Service, tally: TaskTally, facts: ServiceFacts): Verdicts {
  const { tx, nowMs } = facts;
  // Somebody is watching the tasks of `tsctl run`.
  if (service.spec?.task?.containers.some(({ isAttached }) => isAttached) === true) return {};
  const memory = outOfMemory(tx, service, tally, nowMs);
  if (isJob(service)) return { 'out-of-memory': memory, ...judgeJob(tx, service, tally, nowMs) };
  if (service.isStopped) return endedBy(kindsFor.service, 'its stack was stopped');
  if (isSkipped(service)) return {};
  const isShortOfMemory = memory.condition !== undefined;
  const hasFired = firingAlert(tx, `service/${service.id}`, 'crash-loop') !== undefined;
  const loop = crashLoop(service, tally, { hasFired, isShortOfMemory, nowMs });
  return {
    'out-of-memory': memory,
    'crash-loop': loop,
    'too-few-replicas': tooFewReplicas(service, tally, loop.condition !== undefined),
    'route-failing':
      routesOf(service).length > 0 ? facts.routes(service.id) : { resolution: 'it has no route' },
    'autoscaler-at-max': autoscalerAtMax(service),
    'deployment-failed': updateFailed(tx, service, tally, nowMs),
  };
}
