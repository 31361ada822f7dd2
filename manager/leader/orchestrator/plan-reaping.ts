/** Decides which tasks of a slot can be deleted. Pure. */
import type { Ms } from '#lib';
import { NodeState, TaskState } from '#proto';
import type { Node, Service, Task } from '#proto';
import { unreachableDeadlineMs } from '#scheduler';
import { firstFailureOf } from './restart.ts';
import { tolerationsOf } from '../../base/tasks/service-config.ts';
import { bySuccession, isLaterHolder } from '../../base/tasks/slot.ts';
import { filesHolderOf, isCompletion, isIrreplaceable } from '../../base/tasks/standalone.ts';
import { isStopped, isWanted, stateOf } from '../../base/tasks/task-state.ts';

/** Default number of tasks kept per slot. */
export const historyLimitDefault = 5;
/** A task is marked ORPHANED after its node has been DOWN for this long. */
export const orphanAfterMs: Ms = 24 * 3_600_000;

/**
 * Whether a task marked for removal can be deleted: it does not run on any node that can be
 * reached. An at-most-one task is kept until it has certainly stopped, because its slot could get a
 * new task, unless its service is being removed too.
 */
export function isRemovable(
  task: Task,
  node: (id: string) => Node | undefined,
  isServiceGone = false,
): boolean {
  if (task.desiredState < TaskState.REMOVE) return false;
  if (isStopped(task) || stateOf(task) < TaskState.ASSIGNED) return true;
  // An agent that reconnects removes tasks it is not assigned.
  const on = node(task.nodeId);
  if (on === undefined) return true;
  const isAlone = task.spec?.isAtMostOne === true && !isServiceGone;
  return on.status?.state === NodeState.DOWN && !isAlone;
}

/**
 * When the task becomes ORPHANED: its node was removed or has been DOWN for too long, and its
 * service does not tolerate that for longer; Infinity = never.
 */
export function orphanAtMs(
  task: Task,
  node: (id: string) => Node | undefined,
  service: Service | undefined,
): Ms {
  const on = node(task.nodeId);
  if (on === undefined) return 0;
  if (on.status?.state !== NodeState.DOWN) return Infinity;
  const givenUpAtMs = on.status.changedAtMs + orphanAfterMs;
  if (isIrreplaceable(task)) return Infinity;
  if (!isWanted(task)) return givenUpAtMs;
  const staysUntilMs = unreachableDeadlineMs(on, task, tolerationsOf(service?.spec?.task));
  return Math.max(givenUpAtMs, staysUntilMs ?? -Infinity);
}

export interface SlotReaping {
  readonly tasks: readonly Task[];
  readonly node: (id: string) => Node | undefined;
  /** Number of tasks to keep, including the running or last one; negative keeps all. */
  readonly historyLimit: number;
  readonly isServiceGone?: boolean;
  /** The slot's next task gets the previous task's addresses. */
  readonly keepsAddresses?: boolean;
}

/**
 * The tasks of a slot that can be deleted. The newest stays unless it is marked for removal: it
 * explains why the slot is empty, and its restart count is still needed.
 */
export function planSlotReaping(input: SlotReaping): readonly Task[] {
  const reaped = planHistory(input);
  const holder = input.keepsAddresses === true ? lastHolder(input.tasks) : undefined;
  return holder === undefined || !isStopped(holder)
    ? reaped
    : reaped.filter((task) => task !== holder);
}

/** The task that most recently had an address. */
function lastHolder(tasks: readonly Task[]): Task | undefined {
  let holder: Task | undefined;
  for (const task of tasks)
    if (task.networks.length > 0 && (holder === undefined || isLaterHolder(task, holder)))
      holder = task;
  return holder;
}

function planHistory(input: SlotReaping): readonly Task[] {
  const { tasks, node, historyLimit, isServiceGone } = input;
  const removable = tasks.filter((task) => isRemovable(task, node, isServiceGone));
  if (historyLimit < 0) return removable;
  const members = tasks.filter((task) => task.desiredState < TaskState.REMOVE);
  if (members.length <= 1) return removable;
  const sorted = members.toSorted(bySuccession);
  const holder = filesHolderOf(members);
  // A completed job task is kept as long as its run is: it records that the slot has completed.
  const past = sorted
    .slice(0, -1)
    .filter((task) => isStopped(task) && !isWanted(task) && !isCompletion(task) && task !== holder);
  // As in Swarm, the newest task counts, running or not.
  const keep = Math.max(0, historyLimit - 1);
  if (past.length <= keep) return removable;
  // Its output usually has the cause of the later failures. It never takes the place of the latest one.
  const first = keep > 1 ? firstFailureOf(sorted) : undefined;
  return [...removable, ...past.filter((task) => task !== first).slice(0, past.length - keep)];
}
