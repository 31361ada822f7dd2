/**
 * What happens next to a task. `nextStep` compares the desired state with what the host has and returns the one thing to
 * do; `actionOnError` says how a failed step is handled. Both are pure: `execute-step.ts` executes the steps, and
 * `task-controller.ts` asks again after every step and every event, so that a step that was lost, repeated or
 * interrupted needs no special handling.
 */
import type { ErrorCode } from '#lib';
import { ClusterError, messageOf } from '#lib';
import { HealthState, TaskState, isStandalone } from '#proto';
import { healthProblem } from '../health/health-text.ts';
import type { ContainerState } from '../runtime/port.ts';
import { startAttemptOf, startAttemptsMax } from './container-labels.ts';
import { volumeNeeds } from './container-plan.ts';
import { isRestarting, outcomeOf, restartSteps, restartsOf } from './container-restart.ts';
import { postStart, preStop } from './hooks.ts';
import { restartStep } from './local-restart.ts';
import { hasOpenCheck, isRunning, needsStopSignal, runningText, setPorts } from './port-steps.ts';
import { listenFailure, waitForConnections, waitForListeners, waitForRules } from './port-steps.ts';
import { waitForWithdrawal } from './port-steps.ts';
import { exitText, withState } from './status.ts';
import type { HostStep, Step } from './steps.ts';
import { stopContainers } from './stop-signals.ts';
import type { TaskView } from './task-record.ts';
import { containersOf, isFinal, goalOf } from './task-spec.ts';
import type { TaskContainer } from './task-spec.ts';

const idle: Step = { kind: 'idle' };
const overduePauseMs = 100;

/** `nowMs` is monotonic. */
export function nextStep(view: TaskView, nowMs: number): Step {
  if (view.isDropped) return dropStep(view, nowMs);
  if (isFinal(view.status.state)) return releaseStep(view, nowMs);
  if (goalOf(view.task) === 'stop') return stopStep(view, nowMs);
  if (view.status.state < TaskState.ACCEPTED)
    return { kind: 'status', status: withState(view, TaskState.ACCEPTED, 'accepted') };
  if (view.isolationError !== '') return failStep(view, view.isolationError, nowMs);
  if (view.status.state < TaskState.STARTING) return prepareStep(view, nowMs);
  const step = leaseStep(view, nowMs) ?? runStep(view, nowMs);
  const isWatched = Number.isFinite(view.leasedUntilMs) && nowMs < view.leasedUntilMs;
  return isWatched ? firstOf([step, { kind: 'wait', untilMs: view.leasedUntilMs }]) : step;
}

/** The first step that does something; otherwise the shortest wait. */
function firstOf(steps: readonly Step[]): Step {
  const found = steps.find(({ kind }) => kind !== 'idle' && kind !== 'wait');
  const untilMs = Math.min(...steps.map((one) => (one.kind === 'wait' ? one.untilMs : Infinity)));
  return found ?? (untilMs === Infinity ? idle : { kind: 'wait', untilMs });
}

/** An at-most-one task is stopped when this host has been cut off for too long, and is not started while that lasts. */
function leaseStep(view: TaskView, nowMs: number): Step | undefined {
  if (view.leasedUntilMs === Infinity) return undefined;
  const isOver = nowMs >= view.leasedUntilMs;
  const hasRun = [...view.containers.values()].some(isRunning) || view.signalledAtMs.size > 0;
  // A stop signal cannot be taken back.
  if (hasRun && (isOver || view.signalledAtMs.size > 0)) return failStep(view, cutOffText, nowMs);
  return isOver || (!hasRun && !view.mayStart) ? idle : undefined;
}

const cutOffText =
  'the node was cut off from the managers, and the slot may have only one task (--at-most-one)';

/* ACCEPTED, PREPARING, READY: prepare everything that the containers need. */

function prepareStep(view: TaskView, nowMs: number): Step {
  const containers = containersOf(view.task);
  // Started by an earlier run of the agent: continue from there.
  if (containers.some(({ name }) => hasStarted(view.containers.get(name))))
    return { kind: 'status', status: withState(view, TaskState.STARTING, 'starting') };
  const interrupted = interruptedStart(view, containers, nowMs);
  if (interrupted !== undefined) return interrupted;
  if (view.status.state < TaskState.PREPARING)
    return { kind: 'status', status: withState(view, TaskState.PREPARING, 'preparing') };
  const missing = nextPreparation(view, containers);
  if (missing !== undefined) return missing;
  if (view.status.state < TaskState.READY)
    return { kind: 'status', status: withState(view, TaskState.READY, 'prepared') };
  if (goalOf(view.task) === 'prepare') return idle;
  if (view.hasOverduePeer) return { kind: 'wait', untilMs: nowMs + overduePauseMs };
  const starting = withState(view, TaskState.STARTING, 'starting');
  return waitForWriter(view, nowMs) ?? { kind: 'status', status: starting };
}

const writerPauseMs = 100;

/** The managers cannot order these: the other task may belong to a removed service, or this node was cut off. */
function waitForWriter(view: TaskView, nowMs: number): Step | undefined {
  const { busyMount, status } = view;
  if (busyMount === '') return undefined;
  const error = `waiting for a stopping task that still writes to ${busyMount}`;
  const waiting = withState(view, status.state, status.message, error);
  return status.error === waiting.error
    ? { kind: 'wait', untilMs: nowMs + writerPauseMs }
    : { kind: 'status', status: waiting };
}

/** The first thing that is missing before containers can start; undefined = everything is prepared. */
function nextPreparation(view: TaskView, containers: readonly TaskContainer[]): Step | undefined {
  const withoutImage = containers.find(({ spec }) => !view.images.has(spec.image));
  if (withoutImage !== undefined) return { kind: 'image', container: withoutImage };
  const needs = volumeNeeds(view.resolvedTask, view.images);
  if (needs.some(({ key }) => !view.volumes.has(key))) return { kind: 'volumes' };
  if (view.network === undefined) {
    // The host was rebooted: these containers refer to a network namespace that no longer exists.
    const stale = containers.find(({ name }) => view.containers.get(name)?.phase === 'created');
    if (stale !== undefined) return { kind: 'remove', containerName: stale.name };
    return { kind: 'attach' };
  }
  if (view.files === undefined) return { kind: 'files' };
  const absent = containers.find(({ name }) => !view.containers.has(name));
  return absent === undefined ? undefined : { kind: 'create', container: absent };
}

/**
 * The agent or the host went down while a container was being started. The task has not failed: the container is
 * re-created, up to `startAttemptsMax` times.
 */
function interruptedStart(
  view: TaskView,
  containers: readonly TaskContainer[],
  nowMs: number,
): Step | undefined {
  for (const { name } of containers) {
    const state = view.containers.get(name);
    if (state?.phase !== 'lost') continue;
    if (startAttemptOf(state) < startAttemptsMax) return { kind: 'remove', containerName: name };
    const error = `container was lost ${startAttemptsMax} times while it was being started`;
    return failStep(view, error, nowMs);
  }
  return undefined;
}

/* STARTING, RUNNING: start the containers in order, then watch them. */

function runStep(view: TaskView, nowMs: number): Step {
  const containers = containersOf(view.task);
  if (view.task.spec?.containerRestart !== undefined) return oneByOneStep(view, containers, nowMs);
  // Checked before exits, which the stop signal may have caused.
  const unhealthy = unhealthyStep(view, nowMs) ?? notListeningStep(view, nowMs);
  if (unhealthy !== undefined) return unhealthy;
  const failed = containers.find((container) => hasFailed(view, containers, container));
  if (failed !== undefined) return failStep(view, exitText(view, failed), nowMs);
  if (view.hookError !== '') return failStep(view, view.hookError, nowMs);
  if (view.status.state < TaskState.RUNNING) return startStep(view, containers, nowMs);
  return runningStep(view, containers);
}

/** For a task whose containers are restarted, or stay ended, one by one. */
function oneByOneStep(view: TaskView, containers: readonly TaskContainer[], nowMs: number): Step {
  const outcome = outcomeOf(view);
  if (outcome === '')
    return { kind: 'status', status: withState(view, TaskState.COMPLETE, 'finished') };
  if (outcome !== undefined) return failStep(view, outcome, nowMs);
  const own = restartSteps(view, nowMs, () => nextPreparation(view, containers));
  if (view.status.state < TaskState.RUNNING)
    return firstOf([...own, startStep(view, containers, nowMs)]);
  const isGone = containers.some(({ name, isInit }) => {
    return !isInit && !hasStarted(view.containers.get(name));
  });
  if (isGone && own.length === 0) return runningStep(view, containers);
  const isServing = isReady(view) && own.length === 0 && !isRestarting(view.status);
  const ports = setPorts(view, isServing, !isServing) ?? idle;
  return firstOf([ports, ...own]);
}

/** A sidecar fails if it exits on its own while others need it, and stays failed once they are stopped because of that. */
function hasFailed(
  view: TaskView,
  containers: readonly TaskContainer[],
  { name, isSidecar }: TaskContainer,
): boolean {
  const state = view.containers.get(name);
  if (state?.phase !== 'exited') return false;
  if (!isSidecar) return state.exitCode !== 0;
  const { signalledAtMs } = view;
  return !signalledAtMs.has(name) && (signalledAtMs.size > 0 || !isComplete(view, containers));
}

function startStep(view: TaskView, containers: readonly TaskContainer[], nowMs: number): Step {
  const interrupted = interruptedStart(view, containers, nowMs);
  if (interrupted !== undefined) return interrupted;
  for (const container of containers) {
    const state = view.containers.get(container.name);
    // Removed by someone else, or the host went down, before it ran: prepare it again.
    if (state === undefined) return nextPreparation(view, containers) ?? idle;
    if (state.phase === 'created')
      return nextPreparation(view, containers) ?? { kind: 'start', container };
    const hooks = isRunning(state) ? postStart(view, container) : undefined;
    if (hooks !== undefined) return hooks;
    if (container.isInit && !letsOthersStart(view, container, state)) return idle;
  }
  if (isRestarting(view.status) || view.failedHooks.size > 0) return idle;
  const unchecked = [...view.containers.values()].filter((state) => hasOpenCheck(view, state));
  if (unchecked.some(isRunning)) return idle;
  // It exited before it could accept connections.
  if (unchecked.length > 0 && isComplete(view, containers)) return runningStep(view, containers);
  const opening = waitForListeners(view, nowMs) ?? setPorts(view, true);
  if (opening !== undefined) return opening;
  return { kind: 'status', status: withState(view, TaskState.RUNNING, runningText(view)) };
}

function runningStep(view: TaskView, containers: readonly TaskContainer[]): Step {
  const main = containers.filter(({ isInit }) => !isInit);
  const lost = main.find(({ name }) => !hasStarted(view.containers.get(name)));
  if (lost !== undefined) {
    const error = 'container is gone: the host or its container runtime was restarted';
    return { kind: 'status', status: withState(view, TaskState.FAILED, 'failed', error) };
  }
  if (!isComplete(view, containers)) return setPorts(view, isReady(view)) ?? idle;
  return { kind: 'status', status: withState(view, TaskState.COMPLETE, 'finished') };
}

/** One container failed: the task's other containers are stopped before the task is reported as FAILED. */
function failStep(view: TaskView, error: string, nowMs: number): Step {
  const stopping = stopContainers(view, nowMs);
  if (stopping !== undefined) return stopping;
  return { kind: 'status', status: withState(view, TaskState.FAILED, 'failed', error) };
}

function notListeningStep(view: TaskView, nowMs: number): Step | undefined {
  const failure = listenFailure(view);
  if (failure === undefined) return undefined;
  const step = failStep(view, failure.error, nowMs);
  return step.kind === 'status'
    ? { ...step, status: { ...step.status, closedRoutePort: failure.port } }
    : step;
}

function unhealthyStep(view: TaskView, nowMs: number): Step | undefined {
  const health = [...view.health.values()].find(({ state }) => state === HealthState.UNHEALTHY);
  if (health === undefined || isStandalone(view.task.spec)) return undefined;
  const closing = setPorts(view, false, true);
  if (closing !== undefined) return closing;
  const waiting = needsStopSignal(view) ? waitForWithdrawal(view, nowMs) : undefined;
  return waiting ?? failStep(view, healthProblem(health), nowMs);
}

/** The containers after an init container start once it has completed; after a sidecar, once it has passed its checks. */
function letsOthersStart(
  view: TaskView,
  { name, isSidecar }: TaskContainer,
  state: ContainerState,
): boolean {
  if (!isRunning(state)) return !restartsOf(view.status, name).isPending;
  if (!isSidecar || view.failedHooks.has(name)) return false;
  // In a pod, a sidecar's readiness may depend on the containers after it.
  const isPod = view.task.spec?.containerRestart !== undefined;
  return !hasOpenCheck(view, state, isPod ? ['startup'] : undefined);
}

const isComplete = ({ containers: states }: TaskView, all: readonly TaskContainer[]): boolean =>
  all.every(({ name, isInit }) => isInit || states.get(name)?.phase === 'exited');

/** True until too many readiness checks have failed in a row. */
const isReady = ({ readiness }: TaskView): boolean =>
  [...readiness.values()].every(({ state }) => state !== HealthState.UNHEALTHY);

function hasStarted(state: ContainerState | undefined): boolean {
  return state?.phase === 'running' || state?.phase === 'exited';
}

/* Desired state above COMPLETE: drain connections, send the stop signal, kill after the grace period. */

function stopStep(view: TaskView, nowMs: number): Step {
  const stopping =
    waitForRules(view) ??
    setPorts(view, false, true) ??
    waitForConnections(view, nowMs) ??
    preStop(view) ??
    stopContainers(view, nowMs);
  if (stopping !== undefined) return stopping;
  const status = withState(view, TaskState.SHUTDOWN, 'shutdown', view.hookError);
  return { kind: 'status', status };
}

/* COMPLETE and above: release what the task holds. Its files stay until the managers drop it. */

function releaseStep(view: TaskView, nowMs: number): Step {
  const stopping = stopContainers(view, nowMs);
  if (stopping !== undefined) return stopping;
  if (!view.isStatusSaved) return { kind: 'save' };
  return nextRelease(view) ?? restartStep(view, nowMs) ?? idle;
}

function dropStep(view: TaskView, nowMs: number): Step {
  const stopping = waitForRules(view) ?? stopContainers(view, nowMs);
  if (stopping !== undefined) return stopping;
  return nextRelease(view) ?? (view.isCleaned ? { kind: 'forget' } : { kind: 'clean' });
}

function nextRelease(view: TaskView): Step | undefined {
  const [left] = view.containers.keys();
  if (left !== undefined) return { kind: 'remove', containerName: left };
  const isReleased = view.network === undefined && !view.mayHaveMounts && !view.hasUnneededScratch;
  return isReleased ? undefined : { kind: 'detach' };
}

/* Failed steps. */

export type ErrorAction =
  /** Retry the step after a delay; nothing is known to have changed. `waitingFor`: set if this is a wait, not a fault. */
  | { readonly kind: 'retry'; readonly waitingFor?: string }
  /** The known container states are stale: list them, then continue. */
  | { readonly kind: 'relist' }
  /** The task cannot be prepared on this node: REJECTED. */
  | { readonly kind: 'reject'; readonly error: string }
  /** It could not be started: FAILED. */
  | { readonly kind: 'fail'; readonly error: string };

/** Maximum attempts for a step whose errors may be temporary. */
const triesMax = 4;
/** Enough attempts, with back-off, for an earlier start to be cleaned up: about 12 s. */
const startTriesMax = 7;

/** Nothing is wrong with the task: a host service is not responding. */
const temporary: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'RUNTIME_UNAVAILABLE',
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'CANCELLED',
]);

/** Steps that release something: retried until they succeed. */
const releasing: ReadonlySet<HostStep['kind']> = new Set<HostStep['kind']>([
  'signal',
  'remove',
  'detach',
  'save',
  'clean',
]);

/** `tries`: how often this step has failed in a row, >= 1. */
export function actionOnError(
  step: HostStep,
  error: unknown,
  tries: number,
  isPortBeingFreed: boolean,
): ErrorAction {
  if (releasing.has(step.kind)) return { kind: 'retry' };
  const code = error instanceof ClusterError ? error.code : 'INTERNAL';
  const text = messageOf(error);
  if (step.kind === 'start') return actionOnStartError(code, text, tries);
  if (temporary.has(code)) return { kind: 'retry' };
  // The data of a cluster volume is missing: its disk may still be mounted.
  if (step.kind === 'volumes' && code === 'DATA_LOSS') return { kind: 'retry' };
  if (code === 'REGISTRY_UNAVAILABLE' && tries < triesMax) return { kind: 'retry' };
  if (step.kind === 'attach' && code === 'FAILED_PRECONDITION' && isPortBeingFreed)
    return { kind: 'retry', waitingFor: 'an earlier task to free the published ports' };
  // The bridge of a network was created or removed at the same moment.
  if (step.kind === 'attach' && code === 'RUNTIME_ERROR' && tries < triesMax)
    return { kind: 'retry' };
  // The image was removed since it was found.
  const needsImage = step.kind === 'create' || step.kind === 'volumes';
  if (needsImage && code === 'IMAGE_NOT_FOUND' && tries < triesMax) return { kind: 'relist' };
  return { kind: 'reject', error: text };
}

function actionOnStartError(code: ErrorCode, text: string, tries: number): ErrorAction {
  // It may have started: ask the runtime.
  if (temporary.has(code)) return { kind: 'relist' };
  if (code === 'NOT_FOUND' && tries < triesMax) return { kind: 'relist' };
  if (code === 'IN_USE' && tries < startTriesMax) return { kind: 'relist' };
  return { kind: 'fail', error: text };
}
