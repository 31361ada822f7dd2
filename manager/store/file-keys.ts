/** Index keys of services and tasks by the secrets and configs that they use. */
import { TaskState, UpdateState, replicasOf } from '#proto';
import type { Service, Task, TaskSpec } from '#proto';

const none: readonly string[] = [];

/** Ids of the secrets and configs of all containers, each once. */
export function filesOfSpec(spec: TaskSpec | undefined): readonly string[] {
  if (spec === undefined) return none;
  let ids: Set<string> | undefined;
  for (const containers of [spec.containers, spec.initContainers])
    for (const { secrets, configs } of containers) {
      if (secrets.length + configs.length === 0) continue;
      ids ??= new Set();
      for (const { source } of secrets) ids.add(source);
      for (const { source } of configs) ids.add(source);
    }
  return ids === undefined ? none : [...ids];
}

/** None once the task has finished. */
export function filesOfTask(task: Task): readonly string[] {
  return (task.status?.state ?? TaskState.NEW) >= TaskState.COMPLETE
    ? none
    : filesOfSpec(task.spec);
}

/** The files in the service's spec; until its update completes, also those in the previous spec, for a rollback. */
export function filesOfService(service: Service): readonly string[] {
  const current = filesOfSpec(service.spec?.task);
  const previous = filesOfSpec(service.previousSpec?.task);
  if (previous.length === 0 || !mayRollBack(service)) return current;
  return [...new Set([...current, ...previous])];
}

function mayRollBack(service: Service): boolean {
  const { updateStatus, specVersion, spec, jobStatus } = service;
  if (jobStatus !== undefined) return false;
  const isStarted = updateStatus?.specVersion === specVersion;
  const state = isStarted ? updateStatus.state : UpdateState.NONE;
  if (state !== UpdateState.NONE)
    return state === UpdateState.UPDATING || state === UpdateState.PAUSED;
  // A service with no replicas has nothing to update.
  return spec?.mode?.kind !== 'replicated' || replicasOf(service) > 0;
}
