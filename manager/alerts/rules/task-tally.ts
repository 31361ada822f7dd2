/** What the rules need to know about the tasks of a service. Tasks are added one by one, so that the caller can pause. */
import type { Ms } from '#lib';
import { RestartCondition, TaskState, restartConfigOf, stableAfterMs } from '#proto';
import type { Node, Service, Task } from '#proto';
import { ranSinceMs } from '../../orchestrator/restart.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { bySuccession, slotKeyOf } from '../../tasks/slot.ts';
import {
  changedAtMs,
  isEndedByItself,
  isRunning,
  isStopped,
  isWaitingForNode,
  isWanted,
  stateOf,
} from '../../tasks/task-state.ts';
import { isDown } from './nodes.ts';

/** Failures in a row that make a crash loop. */
const loopFailuresMin = 3;

export interface SlotTally {
  newest: Task;
  /** The newest task that has run, or is on a node that is down. */
  lastUsed?: Task;
  /** The node of `lastUsed`, if the task was lost with it. */
  lostWith?: Node | undefined;
  isWanted: boolean;
  isServing: boolean;
}

export const wasOutOfMemory = (task: Task): boolean =>
  stateOf(task) === TaskState.FAILED &&
  task.status?.containers.some(({ isOutOfMemory }) => isOutOfMemory) === true;

const later = (task: Task, other: Task | undefined): Task =>
  other === undefined || changedAtMs(task) >= changedAtMs(other) ? task : other;

/** Its task has completed, and is not meant to run again. */
const isDone = ({ newest }: SlotTally): boolean =>
  stateOf(newest) === TaskState.COMPLETE &&
  restartConfigOf(newest.spec).condition !== RestartCondition.ANY;

/** Until when the slot counts as crash-looping if nothing changes; 0 = it does not. */
function loopsUntilMs(slot: SlotTally): Ms {
  const { newest: task } = slot;
  if (task.restartCount < loopFailuresMin || slot.lostWith !== undefined || isDone(slot)) return 0;
  // A task inherits the count from one that the cluster has stopped.
  if (isWaitingForNode(task) && task.status?.error) return 0;
  if (!isWanted(task) && !isEndedByItself(task)) return 0;
  if (!task.status?.runningAtMs) return Infinity;
  const atMs = ranSinceMs(task) + stableAfterMs(restartConfigOf(task.spec), task.restartCount);
  if (!isStopped(task)) return atMs;
  return changedAtMs(task) < atMs ? Infinity : 0;
}

export class TaskTally {
  /** The task that most recently ended by itself. */
  lastEnded: Task | undefined;
  lastOutOfMemory: Task | undefined;
  /** A task of an earlier spec is still meant to run. */
  hasOutdated = false;
  readonly #tx: ReadTransaction;
  readonly #service: Service;
  readonly #slots = new Map<string, SlotTally>();
  readonly #unwell = new Set<SlotTally>();
  readonly #restarted = new Set<SlotTally>();

  /** `outOfMemory`: a killed task that the store may no longer have. */
  constructor(tx: ReadTransaction, service: Service, outOfMemory?: Task) {
    this.#tx = tx;
    this.#service = service;
    this.lastOutOfMemory = outOfMemory;
  }

  add(task: Task): void {
    if (isEndedByItself(task)) this.lastEnded = later(task, this.lastEnded);
    if (wasOutOfMemory(task)) this.lastOutOfMemory = later(task, this.lastOutOfMemory);
    if (task.desiredState >= TaskState.REMOVE || task.jobRun > 0) return;
    const key = slotKeyOf(task);
    const slot = this.#slots.get(key) ?? { newest: task, isWanted: false, isServing: false };
    this.#slots.set(key, slot);
    if (bySuccession(task, slot.newest) > 0) slot.newest = task;
    const node = isStopped(task) ? undefined : this.#tx.get('node', task.nodeId);
    const isLost = isDown(node);
    const wasUsed = isLost || Boolean(task.status?.runningAtMs);
    if (wasUsed && (slot.lastUsed === undefined || bySuccession(task, slot.lastUsed) > 0)) {
      slot.lastUsed = task;
      slot.lostWith = isLost ? node : undefined;
    }
    if (isWanted(task)) {
      slot.isWanted = true;
      slot.isServing ||= isRunning(task) && !isLost;
      this.hasOutdated ||= task.specVersion !== this.#service.specVersion;
    }
    if (slot.isServing) this.#unwell.delete(slot);
    else this.#unwell.add(slot);
    if (task.restartCount >= loopFailuresMin) this.#restarted.add(slot);
  }

  /** Slots with a task that serves clients. */
  get servingCount(): number {
    return this.#slots.size - this.#unwell.size;
  }

  /** The other slots: how many need no task any more, and the rest. */
  idleSlots(): { readonly doneCount: number; readonly short: readonly SlotTally[] } {
    const short = [...this.#unwell].filter((slot) => !isDone(slot));
    return { doneCount: this.#unwell.size - short.length, short };
  }

  /** The newest tasks of crash-looping slots, and when the first of them will count as stable. */
  loops(nowMs: Ms): { readonly tasks: readonly Task[]; readonly recheckAtMs: Ms } {
    const tasks: Task[] = [];
    let recheckAtMs = Infinity;
    for (const slot of this.#restarted) {
      const untilMs = loopsUntilMs(slot);
      if (untilMs <= nowMs) continue;
      tasks.push(slot.newest);
      recheckAtMs = Math.min(recheckAtMs, untilMs);
    }
    return { tasks, recheckAtMs };
  }
}
