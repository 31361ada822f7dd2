/**
 * The scheduling queue: pending tasks in groups of identical ones. Active groups are ordered by
 * priority, then age; unschedulable groups wait for an event that could help, and for the end of
 * their backoff, as in Kubernetes. An event costs O(log groups), waking O(waiting groups).
 */
import BTreeModule from 'sorted-btree';
import type { Ms } from '#lib';
import type { Task } from '#proto';
import { kindIdOf, priorityOf } from '#scheduler';
import type { FilterName, RequeueHint } from '#scheduler';
import { DelayQueue } from '../../base/loops/delay-queue.ts';
import { couldHelp, topologyFilters } from './wake-rules.ts';
import type { WakeEvent } from './wake-rules.ts';

/** Delay after a failed attempt, doubled with each failure in a row. */
const backoffFirstMs: Ms = 1_000;
const backoffMaxMs: Ms = 10_000;
/** Unschedulable tasks are retried after this time even without an event. */
export const flushAfterMs: Ms = 5 * 60_000;
/** Nodes checked per event and group; with more, the event is assumed to help. */
const nodesCheckedMax = 8;
/** Nodes checked per call of `wake`; beyond that, events are assumed to help. */
const checksPerWakeMax = 2_000;

/** Identical tasks: same spec and labels, and either all or none bound to nodes. */
export interface TaskGroup {
  readonly key: string;
  readonly priority: number;
  /** Oldest first. */
  readonly tasks: ReadonlyMap<string, Task>;
}

/** `active`: to be scheduled. `backoff`: to be scheduled after a delay. `waiting`: for an event. */
type GroupState = 'active' | 'trying' | 'backoff' | 'waiting';

interface Group extends TaskGroup {
  readonly tasks: Map<string, Task>;
  /** Unique; lower is older. */
  readonly ordinal: number;
  state: GroupState;
  failureCount: number;
  triedAtMs: Ms;
  filters: ReadonlySet<FilterName>;
}

export interface TryResult {
  /** Tasks that were placed; they leave the queue. */
  readonly placed: Iterable<string>;
  /** Filters that refused the others; undefined: none was refused. */
  readonly refusedBy: ReadonlySet<FilterName> | undefined;
  /** The attempt was incomplete and continues immediately. */
  readonly isUnfinished: boolean;
}

/** An event and the affected nodes. */
export interface Wake {
  readonly event: WakeEvent;
  readonly nodeIds: ReadonlySet<string>;
}

function byUrgency(a: Group, b: Group): number {
  return b.priority - a.priority || a.ordinal - b.ordinal;
}

export class TaskQueue {
  readonly #groups = new Map<string, Group>();
  readonly #groupOf = new Map<string, Group>();
  readonly #active = new BTreeModule.default<Group, undefined>(undefined, byUrgency);
  readonly #backoffs = new DelayQueue();
  readonly #flushes = new DelayQueue();
  #ordinal = 0;
  readonly #counts = { active: 0, trying: 0, backoff: 0, waiting: 0 };

  /** Number of tasks by queue. */
  get sizes(): Readonly<Record<'active' | 'backoff' | 'waiting', number>> {
    const { active, trying, backoff, waiting } = this.#counts;
    return { active: active + trying, backoff, waiting };
  }

  get hasActive(): boolean {
    return this.#active.size > 0;
  }

  get hasWaiting(): boolean {
    return this.#counts.waiting + this.#counts.backoff > 0;
  }

  /** When the next group is due without an event; Infinity: never. */
  get nextAtMs(): Ms {
    return Math.min(this.#backoffs.nextAtMs, this.#flushes.nextAtMs);
  }

  has(taskId: string): boolean {
    return this.#groupOf.has(taskId);
  }

  /** Adds or updates a task. A new task activates its group. */
  put(task: Task): void {
    const present = this.#groupOf.get(task.id);
    if (present !== undefined) {
      present.tasks.set(task.id, task);
      return;
    }
    const key = `${task.nodeId === '' ? '' : '@'}${priorityOf(task)}/${kindIdOf(task)}`;
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = {
        key,
        priority: priorityOf(task),
        tasks: new Map(),
        ordinal: ++this.#ordinal,
        state: 'waiting',
        failureCount: 0,
        triedAtMs: 0,
        filters: new Set(),
      };
      this.#groups.set(key, group);
    }
    group.tasks.set(task.id, task);
    this.#groupOf.set(task.id, group);
    this.#counts[group.state]++;
    if (group.state !== 'trying') this.#move(group, 'active');
  }

  delete(taskId: string): void {
    const group = this.#groupOf.get(taskId);
    if (group === undefined) return;
    this.#groupOf.delete(taskId);
    group.tasks.delete(taskId);
    this.#counts[group.state]--;
    if (group.tasks.size === 0 && group.state !== 'trying') this.#forget(group);
  }

  /** Activates the task's group. */
  retry(taskId: string): void {
    const group = this.#groupOf.get(taskId);
    if (group !== undefined && group.state !== 'trying') this.#move(group, 'active');
  }

  /**
   * Activates all groups, including those of an aborted attempt. Must not be called during an
   * attempt.
   */
  wakeAll(): void {
    for (const group of this.#groups.values()) this.#move(group, 'active');
  }

  /** Activates groups whose backoff has ended or that have waited too long for an event. */
  wakeDue(nowMs: Ms): void {
    for (const times of [this.#backoffs, this.#flushes])
      for (const key of times.takeDue(nowMs)) {
        const group = this.#groups.get(key);
        if (group !== undefined && group.state !== 'trying') this.#move(group, 'active');
      }
  }

  /**
   * Activates the groups that one of the events could help, after their backoff; immediately if a node
   * is known to accept them, since backoff only avoids attempts that fail.
   */
  wake(
    wakes: readonly Wake[],
    nowMs: Ms,
    requeueHint: (group: TaskGroup, nodeId: string) => RequeueHint,
  ): void {
    if (wakes.length === 0 || !this.hasWaiting) return;
    let checks = 0;
    const check = (group: TaskGroup, nodeId: string): RequeueHint =>
      checks++ < checksPerWakeMax ? requeueHint(group, nodeId) : 'after-backoff';
    for (const group of this.#groups.values()) {
      if (group.state !== 'waiting' && group.state !== 'backoff') continue;
      const hint = bestHint(group, wakes, check);
      if (hint === 'skip') continue;
      const freeAtMs = group.triedAtMs + backoffOf(group);
      if (hint === 'immediately' || freeAtMs <= nowMs) this.#move(group, 'active');
      else this.#move(group, 'backoff', freeAtMs);
    }
  }

  /** Returns the most urgent group for an attempt, to be followed by `endTry`. */
  next(): TaskGroup | undefined {
    const group = this.#active.minKey();
    if (group !== undefined) this.#move(group, 'trying');
    return group;
  }

  endTry(key: string, { placed, refusedBy, isUnfinished }: TryResult, nowMs: Ms): void {
    const group = this.#groups.get(key);
    if (group === undefined) return;
    let placedCount = 0;
    for (const taskId of placed) {
      placedCount++;
      this.delete(taskId);
    }
    if (group.tasks.size === 0) {
      this.#forget(group);
      return;
    }
    if (refusedBy !== undefined) {
      group.failureCount = placedCount > 0 ? 1 : group.failureCount + 1;
      group.triedAtMs = nowMs;
      group.filters = refusedBy;
    }
    if (refusedBy === undefined || isUnfinished) this.#move(group, 'active');
    else {
      this.#move(group, 'waiting');
      this.#flushes.set(key, nowMs + flushAfterMs);
    }
  }

  #move(group: Group, state: GroupState, atMs: Ms = Infinity): void {
    if (group.state === 'active') this.#active.delete(group);
    this.#counts[group.state] -= group.tasks.size;
    group.state = state;
    this.#counts[state] += group.tasks.size;
    if (state === 'active') this.#active.set(group, undefined);
    this.#backoffs.set(group.key, state === 'backoff' ? atMs : Infinity);
    if (state === 'active') this.#flushes.set(group.key, Infinity);
  }

  #forget(group: Group): void {
    this.#move(group, 'waiting');
    this.#flushes.set(group.key, Infinity);
    this.#groups.delete(group.key);
  }
}

function backoffOf({ failureCount }: Group): Ms {
  return Math.min(backoffMaxMs, backoffFirstMs * 2 ** Math.min(Math.max(0, failureCount - 1), 30));
}

/** The best hint among the events. */
function bestHint(
  group: Group,
  wakes: readonly Wake[],
  requeueHint: (group: TaskGroup, nodeId: string) => RequeueHint,
): RequeueHint {
  const isTopological = topologyFilters.some((filter) => group.filters.has(filter));
  let hint: RequeueHint = 'skip';
  for (const { event, nodeIds } of wakes) {
    if (!couldHelp(event, group.filters)) continue;
    // A change on one node can affect others; and one of many nodes may well accept the task.
    if (isTopological || nodeIds.size > nodesCheckedMax) hint = 'after-backoff';
    if (nodeIds.size > nodesCheckedMax) continue;
    for (const nodeId of nodeIds) {
      const one = requeueHint(group, nodeId);
      if (one === 'immediately') return one;
      if (one === 'after-backoff') hint = one;
    }
  }
  return hint;
}
