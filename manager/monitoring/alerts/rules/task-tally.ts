/** What the rules need to know about the tasks of a service. Tasks are added one by one, so that the caller can pause. */
import type { Ms } from '#lib';
import { RestartCondition, TaskState, restartConfigOf } from '#proto';
import type { Node, Service, Task } from '#proto';
import type { ReadTransaction } from '../../../store/types.ts';
import { bySuccession, slotKeyOf } from '../../../base/tasks/slot.ts';
import {
  changedAtMs,
  isEndedByItself,
  isRunning,
  isStopped,
  isWanted,
  stateOf,
} from '../../../base/tasks/task-state.ts';
import { isDown } from './nodes.ts';

/** Failures that make a crash loop. */
export const failuresMin = 3;

export interface SlotTally {
  newest: Task;
  /** The newest task that has run, or is on a node that is down. */
  lastUsed?: Task;
  /** The node of `lastUsed`, if the task was lost with it. */
  lostWith?: Node | undefined;
  isWanted: boolean;
  isServing: boolean;
  /** When its tasks of the current spec, or their containers, have failed; in any order. */
  readonly failedAtMs: Ms[];
}

export const hasFailed = (task: Task): boolean =>
  isEndedByItself(task) && stateOf(task) !== TaskState.COMPLETE;

/** The task has failed for that reason, or a container that is being restarted inside it has. */
export const wasOutOfMemory = (task: Task): boolean =>
  task.status?.containers.some(
    ({ isOutOfMemory, restarts }) =>
      isOutOfMemory && (stateOf(task) === TaskState.FAILED || restarts?.isPending === true),
  ) === true;

/** When the task has ended, or else a container in it last did. */
export const endedAtMs = (task: Task): Ms =>
  (isStopped(task) ? undefined : task.status?.localRestarts?.endedAtMs.at(-1)) ?? changedAtMs(task);

const later = (task: Task, other: Task | undefined): Task =>
  other === undefined || endedAtMs(task) >= endedAtMs(other) ? task : other;

/** Its task has completed, and is not meant to run again. */
export const isDone = ({ newest }: SlotTally): boolean =>
  stateOf(newest) === TaskState.COMPLETE &&
  restartConfigOf(newest.spec).condition !== RestartCondition.ANY;

export class TaskTally {
  /** The task that most recently ended by itself. */
  lastEnded: Task | undefined;
  lastOutOfMemory: Task | undefined;
  /** A task of an earlier spec is still meant to run. */
  hasOutdated = false;
  /** When the first of the tasks that serve clients began to run. */
  servingSinceMs: Ms = Infinity;
  /** When a task last completed, and when a task or a container last failed; 0 = never. */
  completedAtMs: Ms = 0;
  failedAtMs: Ms = 0;
  /** The tasks of a job that are still to complete. */
  readonly jobTasks: Task[] = [];
  /** Slots that have had enough failures for a crash loop. */
  readonly restarted = new Set<SlotTally>();
  readonly #tx: ReadTransaction;
  readonly #service: Service;
  readonly #slots = new Map<string, SlotTally>();
  readonly #unwell = new Set<SlotTally>();

  constructor(tx: ReadTransaction, service: Service) {
    this.#tx = tx;
    this.#service = service;
  }

  add(task: Task): void {
    if (task.jobRun === 0 && task.desiredState < TaskState.REMOVE) this.#addToSlot(task);
    if (task.jobRun > 0 && isWanted(task) && !isStopped(task)) this.jobTasks.push(task);
    this.addEnds(task);
  }

  /** Counts only how it has ended or failed. Call last for tasks that the store no longer has. */
  addEnds(task: Task): void {
    if (isEndedByItself(task)) this.lastEnded = later(task, this.lastEnded);
    this.addKill(task);
    if (stateOf(task) === TaskState.COMPLETE)
      this.completedAtMs = Math.max(this.completedAtMs, changedAtMs(task));
    const inPlace = task.status?.localRestarts?.endedAtMs ?? [];
    if (!hasFailed(task) && inPlace.length === 0) return;
    const times = hasFailed(task) ? [...inPlace, changedAtMs(task)] : inPlace;
    this.failedAtMs = Math.max(this.failedAtMs, ...times);
    const slot = this.#slots.get(slotKeyOf(task));
    if (slot === undefined || task.specVersion !== this.#service.specVersion) return;
    if (slot.failedAtMs.push(...times) >= failuresMin) this.restarted.add(slot);
  }

  /** Also for an earlier status of a task that has been added. */
  addKill(task: Task): void {
    if (wasOutOfMemory(task)) this.lastOutOfMemory = later(task, this.lastOutOfMemory);
  }

  #addToSlot(task: Task): void {
    const slot = this.#slots.getOrInsertComputed(slotKeyOf(task), () => ({
      newest: task,
      isWanted: false,
      isServing: false,
      failedAtMs: [],
    }));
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
      if (isRunning(task) && !isLost) {
        slot.isServing = true;
        this.servingSinceMs = Math.min(this.servingSinceMs, task.status?.runningAtMs ?? 0);
      }
      this.hasOutdated ||= task.specVersion !== this.#service.specVersion;
    }
    if (slot.isServing) this.#unwell.delete(slot);
    else this.#unwell.add(slot);
    if (task.restartCount >= failuresMin) this.restarted.add(slot);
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
}
