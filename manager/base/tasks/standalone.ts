/** The containers of `docker create`, whose tasks succeed each other on one node: see `Standalone`. Pure. */
import { NetworkAttachmentConfig, isForCopying } from '#proto';
import { Placement, RestartCondition, TaskState, isStandalone, runLabel } from '#proto';
import type { Service, Task, TaskSpec } from '#proto';
import { bySuccession } from './slot.ts';
import { stateOf, statusWith } from './task-state.ts';

/** Nothing can take its place, so it stays on a node that is DOWN, and runs on if that returns. */
export const isIrreplaceable = ({ spec, jobRun }: Task): boolean =>
  jobRun > 0 && (isStandalone(spec) || spec?.containers[0]?.labels[runLabel] !== undefined);

const isAlwaysRestarted = (spec: TaskSpec | undefined): boolean =>
  isStandalone(spec) && (spec?.restart?.condition ?? RestartCondition.ANY) === RestartCondition.ANY;

/** Whether the task has completed its slot of a job's run. */
export const isCompletion = (task: Task): boolean =>
  task.jobRun > 0 && stateOf(task) === TaskState.COMPLETE && !isAlwaysRestarted(task.spec);

/** The newest task that its node has reported on. The node keeps the container's files as long as it has any task of it. */
export function filesHolderOf(tasks: readonly Task[]): Task | undefined {
  if (!isStandalone(tasks[0]?.spec)) return undefined;
  return tasks
    .filter(({ nodeId, status }) => nodeId !== '' && (status?.state ?? 0) > TaskState.ASSIGNED)
    .toSorted((a, b) => a.jobRun - b.jobRun || bySuccession(a, b))
    .at(-1);
}

/** The tasks that stay although their run is over: the holder, and the one whose exit code a copy of files must not hide. */
export function keptTasksOf({ spec }: Service, tasks: readonly Task[]): readonly Task[] {
  const started = isForCopying(spec?.task) ? tasks.filter((one) => !isForCopying(one.spec)) : [];
  return [tasks, started].flatMap((some) => filesHolderOf(some) ?? []);
}

/** A task for copying takes nothing that another container may have by now. */
export function withoutResources(task: Task): Task {
  if (task.spec === undefined || !isForCopying(task.spec)) return task;
  const networks = [NetworkAttachmentConfig.create({ network: 'none' })];
  const status = statusWith(task, { state: TaskState.PENDING, message: 'waiting for a node' });
  return { ...task, status, ports: [], spec: { ...task.spec, networks, resources: undefined } };
}

/** The new task, bound to the node that has the container's files. No client attaches to a restart. */
export function onNodeOf(holder: Task | undefined, task: Task): Task {
  if (holder === undefined || task.spec === undefined) return task;
  const { placement } = task.spec;
  const constraints = [...new Set(placement?.constraints).add(`node.id==${holder.nodeId}`)];
  const isRestart = holder.jobRun === task.jobRun;
  const containers = task.spec.containers.map((one) =>
    isRestart ? { ...one, isAttached: false } : one,
  );
  const spec = {
    ...task.spec,
    containers,
    placement: Placement.create({ ...placement, constraints }),
  };
  return { ...task, spec };
}
