/** Which slots of a run are done, in progress or still to be created. */
import { NodeState, RestartCondition, containerRestartCount } from '#proto';
import type { JobRun, Node, Service, Task } from '#proto';
import { divideGlobal, isExpectedOn } from './global.ts';
import { remainingConcurrency, shareConcurrency } from './job-concurrency.ts';
import type { PlanContext } from './plan.ts';
import { replicasOf } from '../../base/tasks/service-config.ts';
import { isFilled, membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import { isCompletion } from '../../base/tasks/standalone.ts';
import { isEndedByItself, isStopped, isWanted } from '../../base/tasks/task-state.ts';

/** Where a task can be created, as for `newTask`. */
export type SlotPosition = Pick<Slot, 'number' | 'nodeId'>;

export interface RunSlots {
  /** Number of slots with a completed task. */
  readonly completed: number;
  /** Completed slots that also have other tasks. */
  readonly repeated: readonly Slot[];
  readonly open: readonly { readonly slot: Slot; readonly mayCreate: boolean }[];
  /** Slots that no longer belong to the run; their tasks stop. */
  readonly left: readonly Slot[];
  readonly missing: readonly SlotPosition[];
  /** Failed tasks of the run. */
  readonly failures: number;
  /** A task runs or can be created. */
  readonly isBusy: boolean;
  /** It is not known yet whether a node can run a task. */
  readonly isWaiting: boolean;
}

export const isFailed = (task: Task): boolean => isEndedByItself(task) && !isCompletion(task);

/** Failed tasks and restarted containers of the slot in its run. The newest task records the number of earlier failures. */
export function failuresOf(slot: Slot): number {
  const last = slot.tasks.length === 1 ? slot.tasks[0] : membersOf(slot).at(-1);
  if (last === undefined) return 0;
  // Without this condition, only sidecars are restarted.
  const isRetried = last.spec?.containerRestart?.condition === RestartCondition.ON_FAILURE;
  const retries = isRetried ? containerRestartCount(last.status) : 0;
  return last.jobFailures + retries + Number(isFailed(last));
}

/** Separates the slots with a completed task, of which there may be many. */
class Sorted<T> {
  readonly repeated: Slot[] = [];
  readonly open: T[] = [];
  completed = 0;
  failures = 0;

  add(slot: Slot, one: T): void {
    this.failures += failuresOf(slot);
    const isSingle = slot.tasks.length === 1;
    const isDone = isSingle
      ? isCompletion(slot.tasks[0] as Task)
      : membersOf(slot).some(isCompletion);
    if (isDone) this.completed++;
    else this.open.push(one);
    if (isDone && !isSingle) this.repeated.push(slot);
  }
}

/** `room`: how many tasks of the run may run at once. */
export function divideCompletions(
  context: PlanContext,
  service: Service,
  slots: readonly Slot[],
  room: number,
): RunSlots {
  const completions = replicasOf(service);
  const sorted = new Sorted<Slot>();
  const left: Slot[] = [];
  let present = 0;
  for (const slot of slots) {
    if (!isFilled(slot)) continue;
    if (slot.number > completions) left.push(slot);
    else {
      present++;
      sorted.add(slot, slot);
    }
  }
  const { completed, failures, repeated } = sorted;
  const shared = shareConcurrency(context, sorted.open, remainingConcurrency(context, room, slots));
  const count = Math.min(completions - present, shared.left);
  const missing = count > 0 ? freePositions(slots, completions, count) : [];
  const isBusy = completed < completions;
  const { open } = shared;
  return { completed, failures, repeated, open, left, missing, isBusy, isWaiting: false };
}

/** The lowest free slots. */
function freePositions(
  slots: readonly Slot[],
  completions: number,
  count: number,
): readonly SlotPosition[] {
  const isTaken = new Uint8Array(completions + 1);
  for (const slot of slots)
    if (slot.number <= completions && isFilled(slot)) isTaken[slot.number] = 1;
  const positions: SlotPosition[] = [];
  for (let number = 1; number <= completions && positions.length < count; number++)
    if (isTaken[number] === 0) positions.push({ number, nodeId: '' });
  return positions;
}

export function divideNodes(
  context: PlanContext,
  service: Service,
  slots: readonly Slot[],
): RunSlots {
  const byNode = new Map(slots.map((slot) => [slot.nodeId, slot]));
  const nodeOf = (id: string): Node | undefined => context.node(id);
  const divided = divideGlobal(service, byNode, nodeOf, context.nodes());
  const sorted = new Sorted<RunSlots['open'][number]>();
  for (const one of divided.kept) sorted.add(one.slot, one);
  const { completed, failures, repeated, open } = sorted;
  const missing = divided.missing.map((nodeId) => ({ number: 0, nodeId }));
  const states = open
    .filter(({ slot }) => membersOf(slot).some((task) => isWanted(task) && !isStopped(task)))
    .map(({ slot }) => nodeOf(slot.nodeId)?.status?.state);
  const isBusy =
    missing.length > 0 ||
    open.some(({ mayCreate }) => mayCreate) ||
    states.includes(NodeState.READY);
  const isWaiting =
    states.includes(NodeState.UNKNOWN) ||
    [...context.nodes()].some((node) => !byNode.has(node.id) && mayJoin(service, node));
  const left = [...divided.stopped, ...divided.forgotten];
  return { completed, failures, repeated, open, left, missing, isBusy, isWaiting };
}

/** Whether a node that has not reported to a new leader yet will get a task once it has. */
function mayJoin(service: Service, node: Node): boolean {
  return node.status?.state === NodeState.UNKNOWN && isExpectedOn(service, node);
}

/** The slots of a service by the number of their run. */
export function slotsByRun(
  slots: Iterable<Slot>,
  runs: readonly JobRun[],
): { readonly known: ReadonlyMap<number, readonly Slot[]>; readonly forgotten: readonly Slot[] } {
  const known = new Map(runs.map(({ number }) => [number, [] as Slot[]]));
  const forgotten: Slot[] = [];
  for (const slot of slots) (known.get(slot.tasks[0]?.jobRun ?? 0) ?? forgotten).push(slot);
  return { known, forgotten };
}
