/** The tasks of a service by slot, and how far a rollout has got. */
import { TaskState, replicasOf } from '#proto';
import type { Node, Service, ServiceSummary, Task } from '#proto';
import { compareNames, numberText } from './format.ts';
import { isJob } from './objects.ts';
import { hasEnded, hasFailed, rolloutOf, taskState } from './states.ts';
import type { State } from './tone.ts';

export interface Slot {
  /** The number of the slot, or the id of the node for a global service. */
  readonly key: string;
  /** The newest task that should run, or else the last one that did. */
  readonly task: Task;
  readonly state: State;
  /** Set during a rollout: whether the task has the spec that is being rolled out. */
  readonly version: 'new' | 'old' | undefined;
}

export const newestFirst = (a: Task, b: Task): number =>
  (b.meta?.createdAtMs ?? 0) - (a.meta?.createdAtMs ?? 0) || (a.id < b.id ? 1 : -1);

const isWanted = (task: Task): boolean => task.desiredState <= TaskState.COMPLETE;

/** In the order of their numbers. Slots that were given up on purpose, as by a drain or by scaling down, are left out. */
export function slotsOf(
  service: Service,
  tasks: readonly Task[],
  nodes: ReadonlyMap<string, Node>,
): Slot[] {
  const run = service.jobStatus?.lastRun ?? 0;
  const members = tasks.filter((one) => one.desiredState < TaskState.REMOVE && one.jobRun === run);
  const isRolling = rolloutOf(service) !== undefined;
  const slots: Slot[] = [];
  for (const [key, own] of Map.groupBy(members, ({ slot, nodeId }) =>
    slot > 0 ? String(slot) : nodeId,
  )) {
    const task = own.sort(newestFirst).find(isWanted) ?? own[0];
    if (task === undefined) continue;
    const isDone = task.status?.state === TaskState.COMPLETE;
    if (!isWanted(task) && hasEnded(task) && !hasFailed(task) && !isDone) continue;
    const version = task.specVersion === service.specVersion ? 'new' : 'old';
    slots.push({
      key,
      task,
      state: taskState(task, nodes.get(task.nodeId)),
      version: isRolling ? version : undefined,
    });
  }
  return slots.sort((a, b) => compareNames(a.key, b.key));
}

export function slotCountText(service: Service, summary: ServiceSummary | undefined): string {
  const { running = 0, desired = 0, completed = 0 } = summary ?? {};
  if (!isJob(service)) return `${numberText(running)} of ${numberText(desired)} running`;
  const run = service.jobStatus?.lastRun ?? 0;
  return run === 0 ? 'no run yet' : `${completed} completed in run ${run}`;
}

export function whyNoSlots(service: Service): string {
  const { spec, jobStatus, dependencyStatus } = service;
  if (service.isStopped) return 'Its stack is stopped.';
  const awaited = dependencyStatus?.waitingFor ?? [];
  if (awaited.length > 0) return `It has no tasks while it waits for ${awaited.join(', ')}.`;
  if (isJob(service))
    return (jobStatus?.lastRun ?? 0) === 0
      ? 'The job has not run yet.'
      : 'The job has no tasks at the moment.';
  if (spec?.mode?.kind === 'global') return 'No node is suitable.';
  if (replicasOf(service) > 0) return 'Its tasks are about to be created.';
  return spec?.autoscale === undefined
    ? 'It is scaled to 0.'
    : 'It is idle. The next request to one of its routes starts it.';
}

export function lastFailure(tasks: readonly Task[]): Task | undefined {
  const endedAtMs = (task: Task): number => task.status?.changedAtMs ?? 0;
  return tasks.filter(hasFailed).sort((a, b) => endedAtMs(b) - endedAtMs(a))[0];
}

/** The running tasks that have the current spec. */
export const updatedCount = (summary: ServiceSummary | undefined): number =>
  summary === undefined
    ? 0
    : Math.min(summary.desired, Math.max(0, summary.running - summary.outdated));
