import { TaskState } from '#proto';
import { desire } from './plan-slot.ts';
import type { Step } from './plan.ts';
import { membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';

/** Tasks marked for removal per step. */
const removalsPerStep = 50;

/** Marks all tasks of these slots for removal. */
export function removalSteps(serviceId: string, slots: Iterable<Slot>): readonly Step[] {
  const tasks = [...slots].flatMap(membersOf);
  const steps: Step[] = [];
  for (let at = 0; at < tasks.length; at += removalsPerStep) {
    const changes = tasks
      .slice(at, at + removalsPerStep)
      .map((task) => desire(task, TaskState.REMOVE));
    steps.push({ serviceId, specVersion: undefined, changes });
  }
  return steps;
}
