/** The rule for tasks that keep failing. Pure. */
import { durationText } from '#lib';
import type { Ms } from '#lib';
import { restartConfigOf, stableAfterMs } from '#proto';
import type { Service } from '#proto';
import { ranSinceMs } from '../../../leader/orchestrator/restart.ts';
import { areSameDigests, isSame } from '../../../base/tasks/task-comparer.ts';
import {
  changedAtMs,
  crashStreakOf,
  isEndedByItself,
  isRunning,
  isStopped,
  isWaitingForNode,
  isWanted,
} from '../../../base/tasks/task-state.ts';
import { minuteMs } from '../kinds.ts';
import { failuresMin, isDone, wasOutOfMemory } from './task-tally.ts';
import type { SlotTally, TaskTally } from './task-tally.ts';
import { taskName, well } from './verdict.ts';
import type { Verdict } from './verdict.ts';

/** Failures that are not in a row count if they are this close together. */
const windowMs: Ms = 30 * minuteMs;
/** The tasks that replace crashing ones must run this long to end the alert. */
const provenAfterMs: Ms = 2 * minuteMs;

interface Loop {
  readonly slot: SlotTally;
  /** If nothing changes. */
  readonly untilMs: Ms;
  readonly how: string;
}

/** Failures without a stable run in between, which make the restart delay grow. */
function inARow(slot: SlotTally): Loop | undefined {
  const { newest: task } = slot;
  const loop = (count: number, untilMs: Ms): Loop => ({
    slot,
    untilMs,
    how: `${count} times in a row`,
  });
  if (!isWanted(task) && !isEndedByItself(task)) return undefined;
  const { streak = 0, isStarting = false } = task.status?.localRestarts ?? {};
  const inPlace = Math.max(crashStreakOf(task), isStarting ? streak : 0);
  if (inPlace >= failuresMin && !isStopped(task)) return loop(inPlace, Infinity);
  const count = task.restartCount;
  // A task inherits the count from one that the cluster has stopped.
  if (count < failuresMin || (isWaitingForNode(task) && task.status?.error)) return undefined;
  if (!task.status?.runningAtMs) return loop(count, Infinity);
  const atMs = ranSinceMs(task) + stableAfterMs(restartConfigOf(task.spec), count);
  if (!isStopped(task)) return loop(count, atMs);
  return changedAtMs(task) < atMs ? loop(count, Infinity) : undefined;
}

/**
 * Failures with stable runs in between. They are over when the next one is long overdue, so a few quick ones at the start
 * of a task raise no alert.
 */
function repeated(slot: SlotTally, hasFired: boolean): Loop | undefined {
  const [first, second, last] = slot.failedAtMs.toSorted((a, b) => a - b).slice(-failuresMin);
  if (first === undefined || second === undefined || last === undefined) return undefined;
  if (last - first > windowMs) return undefined;
  const gapMs = (hasFired ? Math.max : Math.min)(second - first, last - second);
  const within = durationText(Math.max(1, Math.ceil((last - first) / minuteMs)) * minuteMs);
  return { slot, untilMs: last + 2 * gapMs, how: `${failuresMin} times within ${within}` };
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

/** Tasks that no longer crash because they do not run, or have only just started, prove nothing. */
function afterCrashes(tally: TaskTally, nowMs: Ms): Verdict {
  if (tally.idleSlots().short.length > 0) return { isUndecided: true };
  const recheckAtMs = tally.servingSinceMs + provenAfterMs;
  return tally.servingCount > 0 && recheckAtMs > nowMs ? { isUndecided: true, recheckAtMs } : well;
}

export interface CrashFacts {
  readonly hasFired: boolean;
  readonly isShortOfMemory: boolean;
  readonly nowMs: Ms;
}

export function crashLoop(service: Service, tally: TaskTally, facts: CrashFacts): Verdict {
  const { hasFired, isShortOfMemory, nowMs } = facts;
  const loops = [...tally.restarted]
    .filter((slot) => slot.lostWith === undefined && !isDone(slot))
    .flatMap(
      (slot) =>
        [inARow(slot), repeated(slot, hasFired)].find((one) => (one?.untilMs ?? 0) > nowMs) ?? [],
    );
  const [first] = loops;
  if (first === undefined) return hasFired ? afterCrashes(tally, nowMs) : well;
  const name = service.spec?.name ?? '';
  const { newest } = first.slot;
  const { lastEnded } = tally;
  const reason =
    newest.status?.localRestarts?.lastReason ||
    lastEnded?.status?.error ||
    lastEnded?.status?.message;
  const who =
    loops.length > 1
      ? `${loops.length} tasks have failed again and again`
      : `task ${taskName(newest)} has failed ${first.how}`;
  const undo = hasOtherVersion(service)
    ? `; 'tsctl service rollback ${name}' undoes the last update`
    : '';
  const condition = {
    isCritical: tally.servingCount <= loops.filter(({ slot }) => isRunning(slot.newest)).length,
    summary: `service ${name} keeps crashing`,
    cause: `${who}${reason ? `: ${reason}` : ''}`,
    remedy: `read its output with 'tsctl service logs ${name}'${undo}`,
    isInhibited: isShortOfMemory && (lastEnded === undefined || wasOutOfMemory(lastEnded)),
  };
  const recheckAtMs = loops.reduce((min, { untilMs }) => Math.min(min, untilMs), Infinity);
  return { condition, recheckAtMs };
}
