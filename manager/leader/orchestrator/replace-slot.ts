import { TaskState, UpdateOrder } from '#proto';
import type { Service, Task } from '#proto';
import { newTask, runNow } from './new-task.ts';
import { stepOf } from './plan.ts';
import type { Change, Step, PlanContext } from './plan.ts';
import { desire, isSoleWriter, mayStillRun } from './plan-slot.ts';
import { membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import { isWanted, stateOf } from '../../base/tasks/task-state.ts';

export interface Replacement {
  readonly order: UpdateOrder;
  /** Reason, set on the stopped tasks. */
  readonly message: string;
  /** Restart count of the new task. */
  readonly restartCount: number;
  /** Set when the slot moves to another node. */
  readonly movedFromNodeId?: string;
}

/** The scheduler may give it a node between the plan and its write. */
const mayBeAssigned = (task: Task): boolean => isWanted(task) && stateOf(task) < TaskState.ASSIGNED;

/**
 * Replaces the task of a slot: stop-first stops the old one before the new one starts, start-first
 * after. A task that writes to a volume that is not shared is always replaced stop-first.
 */
export function replaceSlot(
  context: PlanContext,
  service: Service,
  slot: Slot,
  { order, message, restartCount, movedFromNodeId = '' }: Replacement,
): Step {
  const members = membersOf(slot);
  const isStartFirst =
    order === UpdateOrder.START_FIRST && !isSoleWriter(context, service.spec?.task);
  const changes: Change[] = isStartFirst
    ? []
    : members.filter(isWanted).map((task) => desire(task, TaskState.SHUTDOWN, message));
  const isAtMostOne = service.spec?.task?.isAtMostOne === true;
  const isInTheWay = (task: Task): boolean => mayBeAssigned(task) || mayStillRun(context, task);
  const mustWait = !isStartFirst && (isAtMostOne || members.some(isInTheWay));
  const desiredState = mustWait ? TaskState.READY : TaskState.RUNNING;
  const created = newTask(context, service, slot, { ...runNow, desiredState, restartCount });
  const task = movedFromNodeId === '' ? created : { ...created, movedFromNodeId };
  return stepOf(service, [...changes, { kind: 'create', task }]);
}
