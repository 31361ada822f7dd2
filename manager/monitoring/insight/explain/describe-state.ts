/** Describes the state of a task that has a node or has ended: one line, and further details. */
import { shortId } from '#lib';
import type { Ms } from '#lib';
import {
  Availability,
  NodeState,
  HealthState,
  hasFailedContainer,
  localRestartsText,
  RestartCondition,
  TaskState,
  TaskStateNames,
  writtenMountsOf,
} from '#proto';
import type { Task } from '#proto';
import { shellQuote, unreachableDeadlineMs, unreachableTaintKey } from '#scheduler';
import { isActive } from '../../../leader/orchestrator/job-runs.ts';
import { passesAddresses } from '../../../leader/orchestrator/lost-tasks.ts';
import { isGivenUp } from '../../../leader/orchestrator/restart.ts';
import { isGlobal, restartConfigOf, tolerationsOf } from '../../../base/tasks/service-config.ts';
import { isEndedByItself, isOnNode, isRunning, isStopped } from '../../../base/tasks/task-state.ts';
import { isUnready, isWanted, stateOf } from '../../../base/tasks/task-state.ts';
import type { ClusterSnapshot } from '../../../base/objects/cluster-snapshot.ts';
import { disruptionOf } from '../../../base/tasks/disruption-budgets.ts';
import { errorOf, restartDetails } from './describe-restarts.ts';
import { volumeDetails } from './describe-volumes.ts';

export interface StateDescription {
  readonly reason: string;
  readonly details: readonly string[];
  /** When a delayed start is due; 0 = not delayed. */
  readonly untilMs: Ms;
}

/** A task, and all tasks of its slot, itself included, oldest first. */
export interface TaskInSlot {
  readonly task: Task;
  readonly slot: readonly Task[];
}

/** Describes every state; the scheduler adds why a PENDING task is unschedulable, and the scores of a running one. */
export function describeState(snapshot: ClusterSnapshot, taskInSlot: TaskInSlot): StateDescription {
  const { task } = taskInSlot;
  const details = [
    ...nodeDetails(snapshot, task),
    ...volumeDetails(snapshot, task),
    ...restartDetails(task, taskInSlot.slot, isDelayed(snapshot, task)),
    ...lostDetails(snapshot, taskInSlot),
  ];
  const { runNotBeforeMs } = task;
  const untilMs = isDelayed(snapshot, task) ? runNotBeforeMs : 0;
  return { reason: reasonOf(snapshot, taskInSlot), details, untilMs };
}

function isDelayed(snapshot: ClusterSnapshot, task: Task): boolean {
  const { desiredState, runNotBeforeMs } = task;
  return desiredState === TaskState.READY && !isStopped(task) && runNotBeforeMs > snapshot.nowMs;
}

function reasonOf(snapshot: ClusterSnapshot, taskInSlot: TaskInSlot): string {
  const { task } = taskInSlot;
  const state = stateOf(task);
  const node = snapshot.nodeName(task.nodeId);
  if (!isWanted(task) && !isStopped(task)) {
    const why = task.stopReason || task.status?.message;
    return `being stopped${why ? `: ${why}` : ''}`;
  }
  switch (state) {
    case TaskState.NEW:
      return newReason(snapshot, task);
    case TaskState.PENDING:
      return 'waiting for a node';
    case TaskState.ASSIGNED:
      return `assigned to ${node}, which has not accepted it yet`;
    case TaskState.ACCEPTED:
      return `accepted by ${node}, about to be prepared`;
    case TaskState.PREPARING:
      return preparingReason(task, node);
    case TaskState.READY:
      return readyReason(snapshot, taskInSlot, node);
    case TaskState.STARTING:
      return startingReason(task, node);
    case TaskState.RUNNING:
      if (isRunning(task)) return `running on ${node}`;
      if (task.status?.localRestarts?.isStarting === true) return startingReason(task, node);
      if (hasFailedContainer(task.spec, task.status))
        return `not ready on ${node}: a container has failed, and is not restarted`;
      return isUnready(task)
        ? `not ready on ${node}: it gets no connections until a readiness check passes`
        : `unhealthy on ${node}, about to be ${task.spec?.containerRestart ? 'restarted' : 'replaced'}`;
    default:
      return endReason(snapshot, taskInSlot, node);
  }
}

function startingReason({ spec, status }: Task, node: string): string {
  const init = spec?.initContainers.find(
    ({ name, isSidecar }) =>
      !isSidecar && status?.containers.some((one) => one.name === name && one.exitCode !== 0),
  );
  if (init !== undefined)
    return `waiting for the init container ${init.name} to complete on ${node}`;
  const isAwaited = (kind: 'health' | 'readiness'): boolean =>
    status?.containers.some(
      ({ [kind]: check }) => check !== undefined && check.state !== HealthState.HEALTHY,
    ) === true;
  const kind = isAwaited('health') ? 'health' : 'readiness';
  if (isAwaited(kind)) return `waiting for a successful ${kind} check on ${node}`;
  return `starting containers on ${node}`;
}

/** Whether failed health checks would stop the task if it had no volume. */
function isWaitingForRecovery(task: Task): boolean {
  if (task.spec?.containers.some(({ startup }) => startup !== undefined) === true) return false;
  const isFailing = task.status?.containers.some(
    ({ health }) => health?.state === HealthState.STARTING && health.failingStreak > 0,
  );
  return (
    isFailing === true &&
    isWanted(task) &&
    !isStopped(task) &&
    writtenMountsOf(task.spec).length > 0
  );
}

/** For the replacement of a task on a DOWN node. */
function lostDetails(snapshot: ClusterSnapshot, { task, slot }: TaskInSlot): readonly string[] {
  const lost = slot.find((other) => other.isLost && isWanted(other));
  if (lost === undefined || lost === task || !isWanted(task)) return [];
  const name = snapshot.nodeName(lost.nodeId);
  return [
    `it replaces task ${shortId(lost.id)} on ${name}, which is down; that task keeps running if the node returns first`,
  ];
}

/** The failures before the last one, which is in the task's error. */
function healthDetails({ status }: Task): readonly string[] {
  const outputsOf = (kind: 'health' | 'readiness'): readonly string[] => {
    const checks = (status?.containers ?? []).flatMap(({ [kind]: check }) => check ?? []);
    const earlier = checks.flatMap(({ failures }) => failures.slice(0, -1));
    return [...new Set(earlier.map(({ output }) => output.trim()))]
      .filter((output) => output !== '' && status?.error.includes(output) !== true)
      .map((output) => `earlier ${kind} check: ${output}`);
  };
  return [...outputsOf('health'), ...outputsOf('readiness')];
}

/** Preemption and rebalancing, problems of the task's node, and the error in its status. */
function nodeDetails(snapshot: ClusterSnapshot, task: Task): readonly string[] {
  const details: string[] = [];
  if (task.movedFromNodeId !== '')
    details.push(`moved from ${snapshot.nodeName(task.movedFromNodeId)} by rebalancing`);
  if (isWaitingForRecovery(task))
    details.push(
      'it gets no connections, and is not stopped before a health check has passed once:' +
        ' it has a volume, and may be recovering its data',
    );
  if (task.preemptedBy !== undefined) {
    const { taskName, priority } = task.preemptedBy;
    details.push(`preempted by ${taskName} (priority ${priority})`);
  }
  if (isOnNode(task)) {
    const state = snapshot.node(task.nodeId)?.status?.state;
    const name = snapshot.nodeName(task.nodeId);
    if (state === undefined) details.push(`node ${name} is no longer in the cluster`);
    else if (state === NodeState.DOWN)
      details.push(`node ${name} is down: ${lostNodeText(snapshot, task)}`);
    else if (state !== NodeState.READY)
      details.push(`node ${name} is not responding: the task may still be running there`);
    else if (isWanted(task)) details.push(...drainDetails(snapshot, task));
  }
  const error = task.status?.error ?? '';
  if (error !== '' && stateOf(task) !== TaskState.PENDING && !isEndedByItself(task))
    details.push(`error: ${error}`);
  details.push(...healthDetails(task));
  if (task.status?.localRestarts !== undefined) details.push(localRestartsText(task.status));
  return details;
}

/** Why a task is still on a drained node. */
function drainDetails(snapshot: ClusterSnapshot, task: Task): readonly string[] {
  const node = snapshot.node(task.nodeId);
  if (node?.spec?.availability !== Availability.DRAIN) return [];
  const name = snapshot.nodeName(task.nodeId);
  const service = snapshot.image.get('service', task.serviceId);
  const tasks = snapshot.image.tasksOfService(task.serviceId);
  const disruption =
    service === undefined ? undefined : disruptionOf(service, tasks, (id) => snapshot.node(id));
  const isFree = disruption === undefined || disruption.allowed > 0;
  if (isFree || node.spec.drainIgnoresBudgets)
    return [`node ${name} is drained: the task is about to be moved`];
  const { available, desired, unavailableMax: max } = disruption;
  const workaround = `or ignore the budget: tsctl node drain --ignore-budgets ${shellQuote(name)}`;
  if (max === 0)
    return [
      `node ${name} is drained, but the task cannot be moved: the budget of ${task.serviceName}` +
        ` (--max-unavailable 0) allows no unavailable task; raise the budget, ${workaround}`,
    ];
  return [
    `node ${name} is drained, and the task is waiting for its service's disruption budget (--max-unavailable): ${available} of` +
      ` ${desired} tasks are running, and at most ${max} may be unavailable; wait until more are running, ${workaround}`,
  ];
}

/** What happens to a task on a node that is DOWN. */
function lostNodeText(snapshot: ClusterSnapshot, task: Task): string {
  const node = snapshot.node(task.nodeId);
  const service = snapshot.image.get('service', task.serviceId);
  if (node === undefined || !isWanted(task))
    return 'it is unknown whether the task still runs there';
  if (task.isLost) return 'the task keeps running if the node returns before a new task can start';
  const untilMs = unreachableDeadlineMs(node, task, tolerationsOf(service?.spec?.task));
  if (untilMs === undefined && service !== undefined && isGlobal(service))
    return 'the task of a global service stays on it';
  if (untilMs === undefined || untilMs <= snapshot.nowMs)
    return service !== undefined && passesAddresses(service, task)
      ? 'the task is replaced, unless no other node can run it or most nodes went down together'
      : 'the task is replaced, unless most nodes went down together';
  const toleration = `--toleration ${unreachableTaintKey}`;
  if (untilMs === Infinity)
    return `the task stays on it until the node is back or removed (${toleration})`;
  const leftSeconds = Math.ceil((untilMs - snapshot.nowMs) / 1_000);
  return `the task is replaced if the node is not back within ${leftSeconds} s (${toleration})`;
}

function newReason(snapshot: ClusterSnapshot, task: Task): string {
  for (const { network } of task.spec?.networks ?? []) {
    const found = snapshot.image.get('network', network);
    if (found === undefined) continue;
    const name = found.spec?.name ?? network;
    if (found.error !== '') return `no address on network ${name}: ${found.error}`;
    if (found.allocation === undefined)
      return `no address yet: network ${name} is not allocated yet`;
  }
  const error = task.status?.error ?? '';
  return `no network addresses yet${error === '' ? '' : `: ${error}`}`;
}

function preparingReason(task: Task, node: string): string {
  const message = task.status?.message ?? '';
  if (message !== '') return `preparing on ${node}: ${message}`;
  const images = (task.spec?.containers ?? []).map(({ image }) => image);
  return `preparing on ${node}: pulling ${images.join(', ')} if missing`;
}

function readyReason(snapshot: ClusterSnapshot, { task, slot }: TaskInSlot, node: string): string {
  if (task.desiredState !== TaskState.READY) return `about to start on ${node}`;
  if (isDelayed(snapshot, task)) return `ready on ${node}, start delayed`;
  const before = slot.find((other) => other !== task && isOnNode(other));
  if (before === undefined) return `ready on ${node}, about to start`;
  const where = snapshot.nodeName(before.nodeId);
  return `ready on ${node}, waiting for the previous task ${shortId(before.id)} to stop on ${where}`;
}

const endStates: Readonly<Partial<Record<TaskState, string>>> = {
  [TaskState.COMPLETE]: 'completed',
  [TaskState.SHUTDOWN]: 'stopped',
  [TaskState.FAILED]: 'failed',
  [TaskState.REJECTED]: 'rejected',
  [TaskState.ORPHANED]: 'orphaned',
  [TaskState.REMOVE]: 'being removed',
};

function endReason(snapshot: ClusterSnapshot, taskInSlot: TaskInSlot, node: string): string {
  const { task } = taskInSlot;
  const state = stateOf(task);
  const where = task.nodeId === '' ? '' : ` on ${node}`;
  const why = state === TaskState.COMPLETE ? '' : `: ${errorOf(task)}`;
  return `${endStates[state] ?? 'ended'}${where}${why}; ${whatNext(snapshot, taskInSlot)}`;
}

function whatNext(snapshot: ClusterSnapshot, { task, slot }: TaskInSlot): string {
  const next = slot.slice(slot.indexOf(task) + 1).findLast(isWanted);
  if (next !== undefined) {
    const state = (TaskStateNames[stateOf(next)] ?? '').toLowerCase();
    return `replaced by task ${shortId(next.id)} (${state})`;
  }
  const service = snapshot.image.get('service', task.serviceId);
  if (service === undefined || service.isRemoving) return 'its service was removed';
  if (task.jobRun > 0 && stateOf(task) === TaskState.COMPLETE) return 'it does not run again';
  const run = service.jobStatus?.runs.find(({ number }) => number === task.jobRun);
  if (task.jobRun > 0 && (run === undefined || !isActive(run))) return 'its run has ended';
  const restart = restartConfigOf(service.spec?.task);
  if (!isGivenUp(slot, task, restart))
    return isEndedByItself(task) ? 'a new task will replace it' : 'not replaced yet';
  const { condition, attemptsMax } = restart;
  if (condition === RestartCondition.NONE)
    return 'not restarted because of --restart-condition none';
  if (condition === RestartCondition.ON_FAILURE && stateOf(task) === TaskState.COMPLETE)
    return 'not restarted because of --restart-condition on-failure';
  return `not restarted because --restart-max-attempts ${attemptsMax} is reached`;
}
