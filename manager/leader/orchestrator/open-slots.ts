import { TaskState } from '#proto';
import type { Service } from '#proto';
import { newTask, runNow } from './new-task.ts';
import { isSoleWriter } from './plan-slot.ts';
import { stepOf } from './plan.ts';
import type { PlanContext, SlotQuota, Step } from './plan.ts';
import { isJob } from '../../base/tasks/job-config.ts';

/** Slots created between two checks of the time limit. */
const openedPerCheck = 25;

/** Creates a task per missing slot, one step each, within the quota. `version`: the service version to use. */
export function openSlots(
  context: PlanContext,
  service: Service,
  places: readonly Parameters<typeof newTask>[2][],
  { slotsMax, isLate }: SlotQuota,
  version: Service = service,
): readonly Step[] {
  const steps: Step[] = [];
  // A previous task of the slot may still be stopping: the next plan checks that.
  const isAtMostOne = service.spec?.task?.isAtMostOne === true;
  const mustWait = isAtMostOne || (!isJob(service) && isSoleWriter(context, version.spec?.task));
  const options = mustWait ? { ...runNow, desiredState: TaskState.READY } : runNow;
  for (const place of places) {
    if (steps.length >= slotsMax) break;
    if (steps.length > 0 && steps.length % openedPerCheck === 0 && isLate()) break;
    const task = newTask(context, version, place, options);
    steps.push(stepOf(service, [{ kind: 'create', task }]));
  }
  return steps;
}
