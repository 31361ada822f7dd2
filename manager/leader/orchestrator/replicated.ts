/** Replicated services: one slot per replica, numbered from 1. */
import type { Ms } from '#lib';
import type { Task } from '#proto';
import { never } from './plan.ts';
import { isFilled, membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import { isRunning, isWanted } from '../../base/tasks/task-state.ts';

export interface ReplicatedSlots {
  readonly kept: readonly Slot[];
  /** Slots to remove, in this order. */
  readonly excess: readonly Slot[];
  /** Numbers of the slots to create, ascending. */
  readonly missing: readonly number[];
  /** When the next slot can be removed without a change of any task; Infinity = never. */
  readonly recheckAtMs: Ms;
}

/**
 * Compares the slots with the number of replicas. `hasSlotData`: each slot has its own volume, so the highest
 * numbers are removed, and the data in use is always that of the first slots.
 */
export function divideReplicated(
  slots: Iterable<Slot>,
  replicas: number,
  hasSlotData: boolean,
): ReplicatedSlots {
  const present = [...slots].filter((slot) => isFilled(slot));
  if (present.length <= replicas) {
    const missing = lowestFree(present, replicas - present.length);
    return { kept: present, excess: [], missing, recheckAtMs: never };
  }
  const ranked = hasSlotData
    ? present.toSorted((a, b) => b.number - a.number)
    : rankForRemoval(present);
  const excess = ranked.slice(0, present.length - replicas);
  const gone = new Set(excess);
  const kept = present.filter((slot) => !gone.has(slot));
  return { kept, excess, missing: [], recheckAtMs: never };
}

function lowestFree(present: readonly Slot[], count: number): readonly number[] {
  const free: number[] = [];
  if (count === 0) return free;
  // An array, since a set takes ten times the memory.
  const numbersMax = present.length + count;
  const isTaken = new Array<boolean>(numbersMax + 1).fill(false);
  for (const { number } of present) if (number <= numbersMax) isTaken[number] = true;
  for (let number = 1; free.length < count; number++)
    if (isTaken[number] === false) free.push(number);
  return free;
}

interface Ranked {
  readonly slot: Slot;
  readonly task: Task | undefined;
  readonly isRunning: boolean;
  /** This is the n-th task of the service on its node, running ones first. */
  copy: number;
}

/**
 * Removal order: slots without a node, then those on nodes with the most tasks of the service, then
 * those not running, then the highest number.
 */
function rankForRemoval(slots: readonly Slot[]): readonly Slot[] {
  const ranked = slots.map((slot): Ranked => {
    const task = membersOf(slot).findLast(isWanted);
    return { slot, task, isRunning: task !== undefined && isRunning(task), copy: 0 };
  });
  const byRunning = (a: Ranked, b: Ranked): number =>
    Number(b.isRunning) - Number(a.isRunning) || a.slot.number - b.slot.number;
  ranked.sort(byRunning);
  const copies = new Map<string, number>();
  for (const one of ranked) {
    const nodeId = one.task?.nodeId ?? '';
    one.copy = nodeId === '' ? Infinity : (copies.get(nodeId) ?? 0) + 1;
    copies.set(nodeId, one.copy);
  }
  // `byRunning` sorts slots to keep first, so removal uses its reverse.
  ranked.sort((a, b) => (a.copy === b.copy ? byRunning(b, a) : b.copy > a.copy ? 1 : -1));
  return ranked.map(({ slot }) => slot);
}
