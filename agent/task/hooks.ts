/** Decides when lifecycle hooks (`post_start` and `pre_stop`) run. Pure. */
import { isRunning, needsStopSignal } from './port-steps.ts';
import type { Step } from './steps.ts';
import type { TaskView } from './task-record.ts';
import { containersOf } from './task-spec.ts';
import type { TaskContainer } from './task-spec.ts';

/** For a running container. */
export function postStart(view: TaskView, container: TaskContainer): Step | undefined {
  const isDue = container.spec.postStart.length > 0 && !view.postStarted.has(container.name);
  return isDue ? { kind: 'post-start', container } : undefined;
}

/** Once, for all containers together, before the first stop signal. */
export function preStop(view: TaskView): Step | undefined {
  if (view.preStopMs !== undefined || !needsStopSignal(view)) return undefined;
  const containers = containersOf(view.task).filter(({ name, spec }) => {
    const state = view.containers.get(name);
    return spec.preStop.length > 0 && state !== undefined && isRunning(state);
  });
  return containers.length === 0 ? undefined : { kind: 'pre-stop', containers };
}
