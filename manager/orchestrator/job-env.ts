import type { ContainerSpec, Task } from '#proto';

/**
 * Adds the job's run and index to a task's environment. They go into its spec, since nodes running
 * older versions do not set them; --env overrides them.
 */
export function withJobEnv(task: Task): Task {
  const { spec, slot, jobRun } = task;
  if (spec === undefined) return task;
  const own = [
    `TESSERA_JOB_RUN=${jobRun}`,
    // As in Kubernetes, from 0.
    ...(slot > 0 ? [`JOB_COMPLETION_INDEX=${slot - 1}`] : []),
  ];
  const add = (container: ContainerSpec): ContainerSpec => ({
    ...container,
    env: [...own, ...container.env],
  });
  const { containers, initContainers } = spec;
  const changed = { containers: containers.map(add), initContainers: initContainers.map(add) };
  return { ...task, spec: { ...spec, ...changed } };
}
