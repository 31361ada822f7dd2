import { TaskState } from '#proto';
import type { Service, Task } from '#proto';
import { isWaiting } from '../../../base/tasks/dependencies.ts';
import { isJob } from '../../../base/tasks/job-config.ts';
import { isWanted, stateOf } from '../../../base/tasks/task-state.ts';
import { isUpdating } from '../../../base/tasks/update-state.ts';
import type { SimulatedTasks } from './simulated-tasks.ts';

/** What happens to services that wait for others. */
export interface Release {
  /** Services whose dependencies are satisfied or were removed: they start. */
  readonly started: readonly Service[];
  /** Job tasks that have to complete first. */
  readonly completed: readonly Task[];
  /** One of them waited only for services without tasks, so it starts together with those that do not wait. */
  readonly isImmediate: boolean;
}

const none: Release = { started: [], completed: [], isImmediate: false };

/** `waiting`: the services that wait for others, by id. */
export function release(
  waiting: ReadonlySet<string>,
  services: ReadonlyMap<string, Service>,
  tasks: SimulatedTasks,
): Release {
  if (waiting.size === 0) return none;
  const byName = new Map([...services.values()].map((one) => [one.spec?.name, one]));
  const started: Service[] = [];
  const completed: Task[] = [];
  let isImmediate = false;
  for (const id of waiting) {
    const service = services.get(id);
    if (service === undefined) continue;
    const names = service.dependencyStatus?.waitingFor ?? [];
    const needed = names.flatMap((name) => byName.get(name) ?? []);
    const running = needed.filter(isJob).flatMap((job) => runningOf(tasks, job));
    if (running.length > 0) completed.push(...running);
    else if (needed.every((one) => isUp(tasks, one))) {
      started.push({ ...service, dependencyStatus: undefined });
      isImmediate ||= needed.every((one) => [...tasks.ofService(one.id)].length === 0);
    }
  }
  return { started, completed, isImmediate };
}

function runningOf(tasks: SimulatedTasks, { id }: Service): readonly Task[] {
  return [...tasks.ofService(id)].filter(
    (task) => isWanted(task) && stateOf(task) === TaskState.RUNNING,
  );
}

/** Whether all of the service's desired tasks are running. */
function isUp(tasks: SimulatedTasks, service: Service): boolean {
  if (isWaiting(service) || isUpdating(service)) return false;
  for (const task of tasks.ofService(service.id))
    if (isWanted(task) && stateOf(task) < TaskState.RUNNING) return false;
  return true;
}
