/** Selects the planned moves that start now. Pure. */
import type { Ms } from '#lib';
import { TaskState } from '#proto';
import type { Service, Task } from '#proto';
import type { Move } from '#scheduler';
import { slotKeyOf } from '../../base/tasks/slot.ts';
import {
  createdAtMs,
  isOnNode,
  isRunning,
  isWanted,
  stateOf,
} from '../../base/tasks/task-state.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { DisruptionBudgets } from '../../base/tasks/disruption-budgets.ts';

/** Maximum moves in progress, cluster-wide. */
export const movesAtOnce = 10;
/**
 * A move is abandoned if its new task is not placed within this time while the old one is running.
 */
const placeTimeoutMs: Ms = 60_000;
/** Likewise if the new task is not running within this time. */
const startTimeoutMs: Ms = 10 * 60_000;

/** A move in progress. */
export interface MoveInProgress {
  readonly task: Task;
  /** It timed out while the old task is still running: stop the new one. */
  readonly isLate: boolean;
}

/** Moved tasks that are not running yet, or whose old task still is. O(tasks). */
export function movesInProgress(tx: ReadTransaction, nowMs: Ms): readonly MoveInProgress[] {
  const inProgress: MoveInProgress[] = [];
  for (const task of tx.list('task')) {
    if (task.movedFromNodeId === '' || !isWanted(task)) continue;
    // A task that ran once has been moved, whatever happened since.
    const hasRun = (task.status?.runningAtMs ?? 0) > 0;
    const old = hasRun && !isRunning(task) ? [] : othersOnNode(tx, task);
    if (hasRun && old.length === 0) continue;
    const limitMs = stateOf(task) < TaskState.ASSIGNED ? placeTimeoutMs : startTimeoutMs;
    const isServed = old.some((other) => isRunning(other) && isWanted(other));
    const isLate = !hasRun && isServed && nowMs - createdAtMs(task) > limitMs;
    inProgress.push({ task, isLate });
  }
  return inProgress;
}

function othersOnNode(tx: ReadTransaction, task: Task): readonly Task[] {
  const key = slotKeyOf(task);
  return [...tx.tasksOfService(task.serviceId)].filter(
    (other) => other.id !== task.id && slotKeyOf(other) === key && isOnNode(other),
  );
}

export interface Round {
  readonly begun: readonly Move[];
  /** Services blocked by their disruption budget, with no move in progress. */
  readonly blocked: ReadonlySet<string>;
}

/**
 * Picks the first moves that are allowed: within the disruption budget of a service, or one task at
 * a time without a budget; up to `movesAtOnce` in total.
 */
export function beginRound(
  tx: ReadTransaction,
  moves: readonly Move[],
  inProgress: readonly MoveInProgress[],
): Round {
  const budgets = DisruptionBudgets.of(tx);
  const busy = new Set(inProgress.map(({ task }) => task.serviceId));
  const blocked = new Set<string>();
  const begun: Move[] = [];
  for (const move of moves) {
    if (begun.length + inProgress.length >= movesAtOnce) break;
    const { task } = move;
    const service: Service | undefined = tx.get('service', task.serviceId);
    if (service === undefined) continue;
    if (service.spec?.disruption?.maxUnavailable === undefined) {
      if (busy.has(service.id)) continue;
    } else if (!budgets.allows(task)) {
      if (!busy.has(service.id)) blocked.add(service.id);
      continue;
    }
    budgets.take(task);
    busy.add(service.id);
    begun.push(move);
  }
  return { begun, blocked };
}
