/** `--max-concurrent`: how many tasks of a job may be created. */
import type { Service, Task } from '#proto';
import type { PlanContext } from './plan.ts';
import { mayStillRun } from './plan-slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import { isStopped, isWanted } from '../../base/tasks/task-state.ts';

/** Maximum concurrent tasks; Infinity = no limit. */
export function limitOf({ spec }: Service): number {
  const mode = spec?.mode;
  return (mode?.kind === 'replicatedJob' && mode.replicatedJob.maxConcurrent) || Infinity;
}

/** The task is running, will run, or has not stopped yet; false if it was abandoned with its node. */
const isInProgress = (context: PlanContext, task: Task): boolean =>
  (isWanted(task) && !isStopped(task)) || mayStillRun(context, task);

function countIn(context: PlanContext, { tasks }: Slot): number {
  let count = 0;
  for (const task of tasks) if (isInProgress(context, task)) count++;
  return count;
}

/** What is left of `room` after counting these slots' tasks; negative after the limit was lowered. */
export function remainingConcurrency(
  context: PlanContext,
  room: number,
  slots: readonly Slot[],
): number {
  if (room === Infinity) return room;
  return slots.reduce((left, slot) => left - countIn(context, slot), room);
}

export interface ConcurrencyShares {
  readonly open: readonly { readonly slot: Slot; readonly mayCreate: boolean }[];
  /** For new slots. */
  readonly left: number;
}

/** Slots that lost their task come before new ones. A stopping task counts against the limit until it stops. */
export function shareConcurrency(
  context: PlanContext,
  slots: readonly Slot[],
  room: number,
): ConcurrencyShares {
  if (room === Infinity)
    return { open: slots.map((slot) => ({ slot, mayCreate: true })), left: room };
  let left = room;
  const open = slots.map((slot) => ({
    slot,
    mayCreate: countIn(context, slot) === 0 && left-- > 0,
  }));
  return { open, left };
}
