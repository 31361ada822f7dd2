/** The state of a service, stack, task or node, as a word and a tone. */
import { Availability, CanaryState, HealthState, JobRunState, NodeState } from '#proto';
import {
  RestartCondition,
  StackRunState,
  StackState,
  TaskState,
  TaskStateNames,
  UpdateState,
  hasFailedContainer,
} from '#proto';
import type { Node, NodeSummary, Service, ServiceSummary, Stack, StackStatus, Task } from '#proto';
import { titleCase } from '#spec/units';
import { isJob } from './objects.ts';
import { needsAttention, rankOf } from './tone.ts';
import type { State, Tone } from './tone.ts';

const state = (tone: Tone, text: string): State => ({ tone, text });

export type Rollout = 'updating' | 'canary' | 'paused' | 'rolling-back' | 'rollback-paused';

/** The update that has begun and not ended, if there is one. */
export function rolloutOf({ updateStatus: update, specVersion }: Service): Rollout | undefined {
  if (update === undefined || update.specVersion !== specVersion) return undefined;
  switch (update.state) {
    case UpdateState.UPDATING:
    case UpdateState.PAUSED:
      if (update.canary === CanaryState.WAITING) return 'canary';
      return update.state === UpdateState.PAUSED ? 'paused' : 'updating';
    case UpdateState.ROLLBACK_STARTED:
      return 'rolling-back';
    case UpdateState.ROLLBACK_PAUSED:
      return 'rollback-paused';
    default:
      return undefined;
  }
}

export const rolloutStates: Readonly<Record<Rollout, State>> = {
  updating: state('busy', 'Updating'),
  canary: state('busy', 'Awaits promotion'),
  paused: state('warn', 'Update paused'),
  'rolling-back': state('warn', 'Rolling back'),
  'rollback-paused': state('warn', 'Rollback paused'),
};

function jobState({ jobStatus, spec }: Service): State {
  const last = jobStatus?.runs.at(-1);
  if (last?.state === JobRunState.RUNNING) return state('busy', 'Running');
  if (last?.state === JobRunState.FAILED) return state('bad', 'Failed');
  if (spec?.job?.schedule?.isSuspended === true) return state('idle', 'Suspended');
  if (last !== undefined) return state('ok', 'Completed');
  return state('idle', spec?.job?.schedule === undefined ? 'Not run' : 'Scheduled');
}

/** Why tasks are missing; empty if they are only starting. A failure before the service's last change does not count. */
export function troubleOf({ meta, endpoint }: Service, summary: ServiceSummary): string {
  const { pendingTask, failedTask, lost } = summary;
  const failure = failedTask?.status;
  const isRecent = failure !== undefined && failure.changedAtMs >= (meta?.updatedAtMs ?? 0);
  return (
    endpoint?.error ||
    pendingTask?.status?.error ||
    (lost > 0 ? 'tasks are on nodes that are down' : '') ||
    (isRecent ? failure.error || 'a task failed' : '')
  );
}

export function serviceState(service: Service, summary: ServiceSummary | undefined): State {
  if (service.isRemoving) return state('idle', 'Removing');
  if (service.isStopped) return state('idle', 'Stopped');
  if ((service.dependencyStatus?.waitingFor.length ?? 0) > 0) return state('busy', 'Waiting');
  if (isJob(service)) return jobState(service);
  if (summary === undefined) return state('busy', 'Starting');
  const { running, desired, completed } = summary;
  const mayEnd = (service.spec?.task?.restart?.condition ?? 0) !== RestartCondition.ANY;
  const isShort = running + (mayEnd ? completed : 0) < desired;
  const isTroubled = isShort && troubleOf(service, summary) !== '';
  if (isTroubled && running === 0) return state('bad', 'Down');
  const rollout = rolloutOf(service);
  if (rollout !== undefined) return rolloutStates[rollout];
  if (isShort) return isTroubled ? state('warn', 'Degraded') : state('busy', 'Starting');
  if (running > 0) return state('ok', 'Running');
  if (desired > 0) return state('ok', 'Completed');
  if (service.spec?.mode?.kind === 'global') return state('idle', 'No nodes');
  return state('idle', service.spec?.autoscale === undefined ? 'Scaled to 0' : 'Idle');
}

const deploymentStates: Readonly<Record<StackState, State>> = {
  [StackState.DEPLOYING]: state('busy', 'Deploying'),
  [StackState.DEPLOYED]: state('ok', 'Deployed'),
  [StackState.ROLLING_BACK]: state('warn', 'Rolling back'),
  [StackState.ROLLED_BACK]: state('warn', 'Rolled back'),
  [StackState.FAILED]: state('bad', 'Failed'),
  [StackState.REMOVING]: state('idle', 'Removing'),
};

export const deploymentState = (status: StackStatus | undefined): State =>
  deploymentStates[status?.state ?? StackState.DEPLOYING];

/** What a revision's deployment is doing. Undefined if it has ended, or the stack is at another one. */
export function deploymentPhase(
  stack: Stack | undefined,
  revision: number,
): 'deploying' | 'rolling-back' | undefined {
  const { state: current, failedRevision } = stack?.status ?? {};
  if (current === StackState.ROLLING_BACK && failedRevision === revision) return 'rolling-back';
  return current === StackState.DEPLOYING && stack?.revision === revision ? 'deploying' : undefined;
}

const runStates: Readonly<Partial<Record<StackRunState, State>>> = {
  [StackRunState.STOPPING]: state('busy', 'Stopping'),
  [StackRunState.STOPPED]: state('idle', 'Stopped'),
  [StackRunState.RESTARTING]: state('busy', 'Restarting'),
  [StackRunState.STARTING]: state('busy', 'Starting'),
};

/** A stack that was deployed is only as well as its services. `stack` is undefined if only their labels name it. */
export function stackState(stack: Stack | undefined, services: readonly State[]): State {
  const { status, runStatus } = stack ?? {};
  const run = runStates[runStatus?.state ?? StackRunState.STARTED];
  if (run !== undefined && status?.state !== StackState.REMOVING) return run;
  if (stack !== undefined && status?.state !== StackState.DEPLOYED) return deploymentState(status);
  const [worst] = services.toSorted((a, b) => rankOf(a.tone) - rankOf(b.tone));
  if (worst === undefined) return state('idle', 'Empty');
  return needsAttention(worst.tone)
    ? state(worst.tone, 'Degraded')
    : worst.tone === 'ok'
      ? state('ok', 'Running')
      : worst;
}

export const hasEnded = (task: Task): boolean => (task.status?.state ?? 0) >= TaskState.COMPLETE;

/** Some of its containers may run, ready or not. */
export const hasStarted = ({ status }: Task): boolean =>
  status?.state === TaskState.STARTING || status?.state === TaskState.RUNNING;

export const hasFailed = ({ status }: Task): boolean =>
  status?.state === TaskState.FAILED || status?.state === TaskState.REJECTED;

/** Of its slot, and of the containers inside it. */
export const restartCountOf = ({ restartCount, status }: Task): number =>
  restartCount + (status?.localRestarts?.count ?? 0);

/** A task keeps the last state that its node has reported, so that of the node counts too. */
export function taskState(task: Task, node: Node | undefined): State {
  const { state: current = TaskState.NEW, error = '', containers = [] } = task.status ?? {};
  const name = titleCase(TaskStateNames[current] ?? 'unknown');
  if (hasEnded(task)) return state(hasFailed(task) ? 'bad' : 'idle', name);
  if (task.isLost || node?.status?.state === NodeState.DOWN)
    return state(task.desiredState >= TaskState.SHUTDOWN ? 'idle' : 'bad', 'Lost');
  if (task.desiredState >= TaskState.SHUTDOWN) return state('idle', 'Stopping');
  if (current === TaskState.PENDING && error !== '') return state('warn', name);
  if (current < TaskState.RUNNING)
    return restartCountOf(task) > 0 ? state('warn', 'Restarting') : state('busy', name);
  if (task.status?.localRestarts?.isStarting === true) return state('warn', 'Restarting');
  if (hasFailedContainer(task.spec, task.status)) return state('bad', 'Container failed');
  if (containers.some(({ health }) => health?.state === HealthState.UNHEALTHY))
    return state('bad', 'Unhealthy');
  if (containers.some(({ readiness }) => readiness && readiness.state !== HealthState.HEALTHY))
    return state('warn', 'Not ready');
  return state('ok', name);
}

/** Why it has ended or does not run; empty if there is nothing to say. */
export const taskReason = ({ status, stopReason, preemptedBy, isLost }: Task): string =>
  status?.error ||
  stopReason ||
  (preemptedBy === undefined ? '' : `preempted by ${preemptedBy.taskName}`) ||
  (isLost ? 'node is down' : '');

export function nodeState(node: Node, summary: NodeSummary | undefined): State {
  const { status, spec, description } = node;
  if (status?.state === NodeState.DOWN) return state('bad', 'Down');
  if (status?.state === NodeState.DISCONNECTED) return state('idle', 'Disconnected');
  if (status?.state !== NodeState.READY) return state('busy', 'Connecting');
  if (spec?.availability === Availability.DRAIN)
    return (summary?.tasks ?? 0) > 0 ? state('busy', 'Draining') : state('idle', 'Drained');
  if ((description?.pressures.length ?? 0) > 0) return state('warn', 'Under pressure');
  if (description?.problems.some(({ impact }) => impact > 0) === true)
    return state('warn', 'Impaired');
  return spec?.availability === Availability.PAUSE
    ? state('idle', 'Cordoned')
    : state('ok', 'Ready');
}
