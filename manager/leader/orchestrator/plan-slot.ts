/** Plans one slot that should be filled: which tasks to stop, start or keep. */
import type { Ms } from '#lib';
import { Availability, NodeState, TaskState, replaceAfterMs } from '#proto';
import type { Node, Service, Task, TaskSpec } from '#proto';
import { unreachableDeadlineMs } from '#scheduler';
import { isBoundToNode, isPreparationOver, keptUntilMs } from './lost-tasks.ts';
import { passesAddresses, replacementsOf } from './lost-tasks.ts';
import { newTask, runNow } from './new-task.ts';
import { never } from './plan.ts';
import type { Change, PlanContext } from './plan.ts';
import { decideRestart, delayedUntilMs } from './restart.ts';
import { pastTime } from '../../base/tasks/past-time.ts';
import { isGlobal, restartConfigOf, tolerationsOf } from '../../base/tasks/service-config.ts';
import { membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import { isIrreplaceable } from '../../base/tasks/standalone.ts';
import {
  createdAtMs,
  isEndedByItself,
  isOnNode,
  isRunning,
  isStopped,
  isWanted,
} from '../../base/tasks/task-state.ts';
import { unsharedMountsOf } from '../../volumes/sole-writer.ts';

/** Maximum time a new task waits for the previous one to stop. */
const stopWaitMaxMs: Ms = 60_000;
/** Interval between checks of a task that should leave its node, but is held by its budget, its data or its placement. */
const budgetRetryMs: Ms = 5_000;

export interface SlotPlan {
  readonly changes: readonly Change[];
  readonly recheckAtMs: Ms;
  /** See `SlotRecheck`. */
  readonly isForBudget: boolean;
}

/** Whether a task may stay on its node, judging by the node's state. */
type NodeVerdict =
  | { readonly kind: 'stay' }
  | { readonly kind: 'later'; readonly recheckAtMs: Ms; readonly isForBudget: boolean }
  | { readonly kind: 'leave'; readonly message: string; readonly isForBudget: boolean }
  | { readonly kind: 'stop-for-volume' }
  | LostVerdict;

/** It leaves when its replacement is prepared, or at `recheckAtMs`. */
interface LostVerdict {
  readonly kind: 'lost';
  readonly message: string;
  readonly recheckAtMs: Ms;
}

type LostTask = LostVerdict & { readonly task: Task };

const stay: NodeVerdict = { kind: 'stay' };
const leave = (message: string, isForBudget = false): NodeVerdict => ({
  kind: 'leave',
  message,
  isForBudget,
});

/**
 * A task is replaced once its DOWN node is known not to be one of many that were lost together, or
 * later if its service tolerates that. A task of a global service cannot run elsewhere: it stays
 * and continues if the node comes back.
 */
function judgeDownNode(
  context: PlanContext,
  service: Service,
  task: Task,
  stored: Node,
): NodeVerdict {
  const node = sinceWhenDown(context, stored);
  const isDrained = node.spec?.availability === Availability.DRAIN;
  const staysUntilMs =
    unreachableDeadlineMs(node, task, tolerationsOf(service.spec?.task)) ??
    ((isGlobal(service) || isIrreplaceable(task)) && !isDrained ? Infinity : -Infinity);
  const isOverAtMs = context.nowMs + leaseLeftMs(context, node, task);
  const atMs = Math.max(context.replaceAtMs(node), staysUntilMs, isOverAtMs);
  if (atMs > context.nowMs) return { kind: 'later', recheckAtMs: atMs, isForBudget: false };
  const isLate = staysUntilMs > -Infinity;
  const message = isLate ? 'toleration of the unreachable node expired' : 'node is down';
  const untilMs = keptUntilMs(context, service, task, node);
  if (untilMs <= context.nowMs) return leave(message);
  if (!passesAddresses(service, task)) return { kind: 'lost', message, recheckAtMs: untilMs };
  if (!isBoundToNode(context, task)) return leave(message);
  return { kind: 'later', recheckAtMs: context.nowMs + budgetRetryMs, isForBudget: false };
}

/** The DOWN node; if its stored timestamp is in the future, uses the time this manager first saw it DOWN. */
function sinceWhenDown(context: PlanContext, node: Node): Node {
  const { status } = node;
  if (status === undefined || status.changedAtMs <= context.nowMs) return node;
  const changedAtMs = context.nowMs - (context.downForMs?.(node) ?? Infinity);
  return { ...node, status: { ...status, changedAtMs } };
}

/** Nodes in state UNKNOWN or DISCONNECTED keep their tasks, which may still be running. */
function judgeNode(context: PlanContext, service: Service, task: Task): NodeVerdict {
  if (task.nodeId === '') return stay;
  const node = context.node(task.nodeId);
  if (node === undefined) return leave('node was removed');
  if (node.status?.state === NodeState.DOWN) return judgeDownNode(context, service, task, node);
  const volumes = task.volumes.length === 0 ? undefined : context.volumeVerdict?.(task);
  if (volumes === 'gone') return leave('the data of its volume was replaced');
  if (volumes === 'stop') return { kind: 'stop-for-volume' };
  const isDrained = node.spec?.availability === Availability.DRAIN;
  if (!isDrained && volumes !== 'leave') return stay;
  // Its data is copied first, while it runs.
  if (volumes === 'hold')
    return { kind: 'later', recheckAtMs: context.nowMs + budgetRetryMs, isForBudget: false };
  if (node.spec?.drainIgnoresBudgets === true)
    return leave('node is drained, disruption budgets ignored', true);
  if (context.budgets.allows(task))
    return leave(isDrained ? 'node is drained' : 'its volume is moving to another node', true);
  return { kind: 'later', recheckAtMs: context.nowMs + budgetRetryMs, isForBudget: true };
}

/**
 * Whether the slot's only task is running or starting: a fast check that holds for nearly all
 * slots.
 */
export function isSettled(context: PlanContext, service: Service, slot: Slot): boolean {
  const [task] = slot.tasks;
  if (task === undefined || slot.tasks.length > 1) return false;
  return (
    (task.desiredState === TaskState.RUNNING || task.desiredState === TaskState.COMPLETE) &&
    !isStopped(task) &&
    !task.isLost &&
    judgeNode(context, service, task) === stay
  );
}

/** Whether a task that should stop may still be running: its successor must wait. */
export function mayStillRun(context: PlanContext, task: Task): boolean {
  return endsAtMs(context, task) > context.nowMs;
}

/** When a task that should stop has certainly stopped. Infinity = not until its node reports it. */
export function endsAtMs(context: PlanContext, task: Task): Ms {
  if (!isOnNode(task)) return 0;
  const node = context.node(task.nodeId);
  if (node === undefined) return 0;
  if (node.status?.state !== NodeState.DOWN) return never;
  return context.nowMs + leaseLeftMs(context, node, task);
}

/** How long an at-most-one task may still be running on its DOWN node; 0 for other tasks. */
function leaseLeftMs(context: PlanContext, node: Node, { spec }: Task): Ms {
  if (spec?.isAtMostOne !== true) return 0;
  return Math.max(0, replaceAfterMs(spec) - (context.downForMs?.(node) ?? Infinity));
}

/** Whether the task writes to a volume that its predecessor must have left. */
export function isSoleWriter(context: PlanContext, spec: TaskSpec | undefined): boolean {
  return unsharedMountsOf(spec, context.isSharedVolume).length > 0;
}

export function desire(task: Task, state: TaskState, message = ''): Change {
  return { kind: 'desire', taskId: task.id, state, message };
}

/**
 * Brings the slot to exactly one desired task, or two during a start-first update or while a lost task is being
 * replaced. With `mayCreate`
 * false (a paused node) no task is created. Idempotent: planning again after applying the changes
 * yields none.
 */
export function planSlot(
  context: PlanContext,
  service: Service,
  slot: Slot,
  mayCreate: boolean,
): SlotPlan {
  const members = membersOf(slot);
  const changes: Change[] = [];
  const present: Task[] = [];
  const lost: LostTask[] = [];
  let recheckAtMs = never;
  let isForBudget = false;
  for (const task of members) {
    if (!isWanted(task)) continue;
    if (isStopped(task)) {
      changes.push(desire(task, TaskState.SHUTDOWN));
      continue;
    }
    const verdict = judgeNode(context, service, task);
    if (verdict.kind === 'stop-for-volume') {
      context.budgets.take(task);
      const message = 'its volume is being restored or converted';
      changes.push({
        kind: 'desire',
        taskId: task.id,
        state: TaskState.SHUTDOWN,
        message,
        isForVolume: true,
      });
      continue;
    }
    if (verdict.kind === 'leave') {
      if (verdict.isForBudget) context.budgets.take(task);
      changes.push(desire(task, TaskState.SHUTDOWN, verdict.message));
      continue;
    }
    if (verdict.kind === 'lost') lost.push({ ...verdict, task });
    else present.push(task);
    if (verdict.kind === 'stay') continue;
    recheckAtMs = Math.min(recheckAtMs, verdict.recheckAtMs);
    isForBudget ||= verdict.kind === 'later' && verdict.isForBudget;
  }
  const kept = handOver(cancelReplacements(present, members, changes), changes);
  const isStandingBy = keepLost(context, lost, kept, changes);
  const heldUntilMs = heldUntil(service, members, context.nowMs);
  if (kept.length === 0 && mayCreate && heldUntilMs > context.nowMs) {
    recheckAtMs = Math.min(recheckAtMs, heldUntilMs);
  } else if (kept.length === 0 && mayCreate) {
    const replacement = replace(context, service, slot, members, isStandingBy);
    if (replacement !== undefined) changes.push({ kind: 'create', task: replacement });
  }
  // Includes tasks marked for removal, in case the slot was removed and is now needed again.
  const stopping = slot.tasks.filter((task) => !kept.includes(task));
  for (const task of kept) {
    if (task.desiredState !== TaskState.READY) continue;
    const runAtMs = runsAtMs(context, task, stopping);
    if (runAtMs > context.nowMs) recheckAtMs = Math.min(recheckAtMs, runAtMs);
    else if (!isStandingBy) changes.push(desire(task, TaskState.RUNNING));
  }
  return { changes, recheckAtMs, isForBudget };
}

/** If a lost task stays after all, removes its replacements. Returns the other tasks of `present`. */
function cancelReplacements(
  present: readonly Task[],
  members: readonly Task[],
  changes: Change[],
): readonly Task[] {
  const back = present.find(({ isLost }) => isLost);
  if (back === undefined) return present;
  const needless = replacementsOf(back, members);
  changes.push({ kind: 'lost', taskId: back.id, isLost: false });
  for (const task of needless)
    changes.push(desire(task, TaskState.REMOVE, 'the previous task keeps running'));
  return present.filter((task) => !needless.includes(task));
}

/** Keeps the newest lost task until one of `kept` can take over, and stops the others. Returns whether one is kept. */
function keepLost(
  { nowMs }: PlanContext,
  lost: readonly LostTask[],
  kept: readonly Task[],
  changes: Change[],
): boolean {
  const takesOver = (task: Task): boolean =>
    task.desiredState !== TaskState.READY ||
    (isPreparationOver(task) && delayedUntilMs(task, nowMs) <= nowMs);
  const held = kept.some(takesOver) ? undefined : lost.at(-1)?.task;
  for (const { task, message } of lost)
    if (task !== held) changes.push(desire(task, TaskState.SHUTDOWN, message));
  if (held?.isLost === false) changes.push({ kind: 'lost', taskId: held.id, isLost: true });
  return held !== undefined;
}

/**
 * Of several desired tasks, keeps the newest and, until it runs, the newest running one. This is how a
 * start-first update switches over.
 */
function handOver(staying: readonly Task[], changes: Change[]): readonly Task[] {
  const newest = staying[staying.length - 1];
  if (newest === undefined || staying.length === 1) return staying;
  const serving = isRunning(newest) ? newest : staying.findLast(isRunning);
  const reason = newest.movedFromNodeId === '' ? 'replaced by an update' : 'moved by rebalancing';
  for (const task of staying)
    if (task !== newest && task !== serving) changes.push(desire(task, TaskState.SHUTDOWN, reason));
  return serving === undefined || serving === newest ? [newest] : [serving, newest];
}

/**
 * Waits out the restart delay of a task that failed during it, e.g. because its image could not be
 * pulled: otherwise the next one would fail immediately, without any delay.
 */
function heldUntil(service: Service, members: readonly Task[], nowMs: Ms): Ms {
  const last = members[members.length - 1];
  if (last === undefined || !isEndedByItself(last)) return 0;
  return last.specVersion === service.specVersion ? delayedUntilMs(last, nowMs) : 0;
}

function replace(
  context: PlanContext,
  service: Service,
  slot: Slot,
  members: readonly Task[],
  isStandingBy: boolean,
): Task | undefined {
  const last = members[members.length - 1];
  if (last === undefined) return newTask(context, service, slot, runNow);
  const config = restartConfigOf(service.spec?.task);
  const decision = decideRestart(members, last, config, context.random);
  if (decision.kind === 'leave') return undefined;
  // A changed spec is tried immediately: the failures belong to the previous spec.
  const isChanged = last.specVersion !== service.specVersion;
  const { delayMs, restartCount } = isChanged ? { delayMs: 0, restartCount: 0 } : decision;
  const isAtMostOne = service.spec?.task?.isAtMostOne === true;
  const mustWait = delayMs > 0 || isAtMostOne || members.some((task) => mayStillRun(context, task));
  return newTask(context, service, slot, {
    desiredState: mustWait || isStandingBy ? TaskState.READY : TaskState.RUNNING,
    runNotBeforeMs: delayMs > 0 ? context.nowMs + delayMs : 0,
    restartCount,
  });
}

/**
 * When a waiting task may run: after its delay, and once its predecessor has stopped. An at-most-one task waits
 * without a time limit, and is planned again when the lease expires.
 */
function runsAtMs(context: PlanContext, task: Task, stopping: readonly Task[]): Ms {
  const running = stopping.filter((other) => mayStillRun(context, other));
  const { nowMs } = context;
  const delayedMs = delayedUntilMs(task, nowMs);
  if (running.length === 0) return delayedMs;
  if ([task, ...running].some(({ spec }) => spec?.isAtMostOne === true))
    return Math.max(...running.map((other) => endsAtMs(context, other)));
  // A database may take longer than `stopWaitMaxMs` to write its last changes.
  if (isSoleWriter(context, task.spec))
    return Math.max(delayedMs, ...running.map((other) => endsAtMs(context, other)));
  return Math.max(delayedMs, pastTime(createdAtMs(task), nowMs)) + stopWaitMaxMs;
}
