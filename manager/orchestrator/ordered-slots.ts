/** Services whose slots start one at a time, and stop in reverse order. Pure. */
import { never } from './plan.ts';
import type { PlanContext } from './plan.ts';
import { endsAtMs } from './plan-slot.ts';
import type { ReplicatedSlots } from './replicated.ts';
import { isFilled, membersOf } from '../tasks/slot.ts';
import type { Slot } from '../tasks/slot.ts';
import { isRunning, isWanted } from '../tasks/task-state.ts';

const isServing = (slot: Slot | undefined): boolean =>
  slot !== undefined && membersOf(slot).some((task) => isWanted(task) && isRunning(task));

/**
 * At most one slot to create, the lowest free one, once all slots below it are running and ready. At most one to remove, the
 * highest, once the one above has stopped. The rest wait for the next task change, or until a task on a lost node
 * has certainly stopped.
 */
export function divideOrdered(
  context: PlanContext,
  slots: ReadonlyMap<string, Slot>,
  replicas: number,
): ReplicatedSlots {
  const sorted = [...slots.values()].toSorted((a, b) => a.number - b.number);
  const kept = sorted.filter((slot) => slot.number <= replicas && isFilled(slot));
  const above = sorted.filter(({ number }) => number > replicas);
  const highest = above.findLast(isFilled);
  let stoppedAtMs = 0;
  for (const slot of above)
    if (!isFilled(slot))
      for (const task of slot.tasks) stoppedAtMs = Math.max(stoppedAtMs, endsAtMs(context, task));
  const isStopping = stoppedAtMs > context.nowMs;
  const excess = highest === undefined || isStopping ? [] : [highest];
  let next = 1;
  while (next <= replicas && isServing(slots.get(`${next}`))) next++;
  const slot = slots.get(`${next}`);
  const isFree = next <= replicas && (slot === undefined || !isFilled(slot));
  const recheckAtMs = highest !== undefined && isStopping ? stoppedAtMs : never;
  return { kept, excess, missing: isFree ? [next] : [], recheckAtMs };
}
