/** A slot of a service, filled by one running task: a number (replicated) or a node (global). */
import { TaskState } from '#proto';
import type { Task } from '#proto';
import { changedAtMs, createdAtMs, isStopped } from './task-state.ts';

export interface Slot {
  /** Unique within the service: the slot number or the node id, and for jobs the run. */
  readonly key: string;
  /** 1..n for a replicated service; 0 for a global one. */
  readonly number: number;
  /** Empty for a replicated service. */
  readonly nodeId: string;
  /** All stored tasks of the slot, oldest first. */
  readonly tasks: readonly Task[];
}

export function slotKeyOf(task: Task): string {
  const place = task.slot > 0 ? String(task.slot) : task.nodeId;
  return task.jobRun > 0 ? `${task.jobRun}/${place}` : place;
}

/** Oldest first; tasks created in the same millisecond by spec version and restart count. */
export function byAge(a: Task, b: Task): number {
  return (
    createdAtMs(a) - createdAtMs(b) ||
    a.specVersion - b.specVersion ||
    a.restartCount - b.restartCount ||
    (a.id < b.id ? -1 : 1)
  );
}

/**
 * For the tasks of one slot, oldest first. Clocks may be set back, but a slot's spec version only increases, until all of
 * its tasks are marked for removal.
 */
export function bySuccession(a: Task, b: Task): number {
  return Number(isMember(a)) - Number(isMember(b)) || a.specVersion - b.specVersion || byAge(a, b);
}

/** Among a slot's tasks that had addresses, the newest that has not stopped wins; if all have, the last to stop. */
export function isLaterHolder(task: Task, present: Task): boolean {
  if (task.id === present.id) return true;
  if (isStopped(task) !== isStopped(present)) return isStopped(present);
  const byEnd = isStopped(task) ? changedAtMs(task) - changedAtMs(present) : 0;
  return (byEnd || bySuccession(task, present)) > 0;
}

function isMember(task: Task): boolean {
  return task.desiredState < TaskState.REMOVE;
}

/** Tasks that are not marked for removal. */
export function membersOf(slot: Slot): readonly Task[] {
  return slot.tasks.every(isMember) ? slot.tasks : slot.tasks.filter(isMember);
}

/** Whether any task belongs to the slot. */
export function isFilled(slot: Slot): boolean {
  return slot.tasks.some(isMember);
}
