/**
 * Restarts of single containers inside their task (`TaskSpec.containerRestart`). Pure.
 *
 * A restart is first counted in the task's status, which is saved. Each container has the count of its own start in a label,
 * so one with a lower count than the status is due to be replaced. An agent that is restarted at any point continues from these.
 */
import type { Ms } from '#lib';
import { ContainerRestarts, HealthState, LocalRestarts, RestartCondition } from '#proto';
import { TaskState, fullDelayMs, restartConfigOf, stableAfterMs } from '#proto';
import type { RestartConfig, TaskStatus } from '#proto';
import { healthProblem } from '../health/health-text.ts';
import type { ContainerState } from '../runtime/port.ts';
import { restartCountOf } from './container-labels.ts';
import { postStart } from './hooks.ts';
import { countRestart } from './local-restart.ts';
import { hasOpenCheck, isRunning, waitForWithdrawal } from './port-steps.ts';
import { exitText, prefixOf, withState } from './status.ts';
import type { Step } from './steps.ts';
import { nextSignal } from './stop-signals.ts';
import type { TaskView } from './task-record.ts';
import { containersOf } from './task-spec.ts';
import type { TaskContainer } from './task-spec.ts';

const configOf = ({ task }: TaskView): RestartConfig =>
  restartConfigOf({ restart: task.spec?.containerRestart });

export const restartsOf = ({ containers }: TaskStatus, name: string): ContainerRestarts =>
  containers.find((one) => one.name === name)?.restarts ?? ContainerRestarts.create();

/** Whether a container waits for its next start, or has not passed its checks since. */
export const isRestarting = ({ containers }: TaskStatus): boolean =>
  containers.some(({ restarts }) => restarts?.isPending === true);

/** Why the container has to be stopped; empty if it does not. */
function faultOf(view: TaskView, name: string): string {
  const health = view.health.get(name);
  if (health?.state === HealthState.UNHEALTHY) return healthProblem(health);
  return view.failedHooks.get(name) ?? '';
}

function reasonOf(view: TaskView, container: TaskContainer): string {
  const state = view.containers.get(container.name);
  const other = state?.phase === 'lost' ? 'lost by the container runtime' : 'exited with code 0';
  const fault = faultOf(view, container.name);
  if (fault === '' && state?.exitCode) return exitText(view, container);
  return prefixOf(view, container) + (fault || other);
}

/** Whether the container has ended, and the policy's condition asks for another start. */
function needsRestart(view: TaskView, { name, isInit, isSidecar }: TaskContainer): boolean {
  const state = view.containers.get(name);
  if (state?.phase !== 'exited') return false;
  const { condition } = configOf(view);
  if (isSidecar || restartCountOf(state) < restartsOf(view.status, name).count) return true;
  if (condition === RestartCondition.ANY && !isInit) return true;
  const isFailed = state.exitCode !== 0 || faultOf(view, name) !== '';
  return isFailed && condition !== RestartCondition.NONE;
}

/** How the task ends: the error, or empty if it has completed. Undefined while it goes on. */
export function outcomeOf(view: TaskView): string | undefined {
  const containers = containersOf(view.task);
  const isOver = (one: TaskContainer): boolean =>
    view.containers.get(one.name)?.phase === 'exited' && !needsRestart(view, one);
  const isAllOver = containers.every((one) => one.isInit || isOver(one));
  // Those that were stopped because the task ends are not the cause.
  const own = containers.filter(({ name }) => !view.signalledAtMs.has(name));
  const failed = own.find(
    (one) =>
      (one.isInit || isAllOver) && isOver(one) && view.containers.get(one.name)?.exitCode !== 0,
  );
  if (failed !== undefined) return reasonOf(view, failed);
  const { attemptsMax } = configOf(view);
  const isUsedUp = attemptsMax > 0 && (view.status.localRestarts?.count ?? 0) >= attemptsMax;
  if (isAllOver || !isUsedUp) return isAllOver ? '' : undefined;
  const last = own.find((one) => needsRestart(view, one) && !isCounted(view, one.name));
  return last && reasonOf(view, last);
}

function isCounted({ containers, status }: TaskView, name: string): boolean {
  const state = containers.get(name);
  return state !== undefined && restartCountOf(state) < restartsOf(status, name).count;
}

/**
 * The next step for each container that needs one. `prepare`: what is missing before a container can start. While the task
 * is STARTING, containers are started elsewhere, in their order.
 */
export function restartSteps(
  view: TaskView,
  nowMs: Ms,
  prepare: () => Step | undefined,
): readonly Step[] {
  // The host was rebooted.
  if (view.network === undefined) return [];
  const isUp = view.status.state === TaskState.RUNNING;
  const stepOf = (container: TaskContainer): Step | undefined => {
    const { name, isInit, isSidecar } = container;
    const state = view.containers.get(name);
    const { isPending } = restartsOf(view.status, name);
    if (isCounted(view, name)) return removalStep(view, name, nowMs);
    if (state === undefined || state.phase === 'created')
      return isUp && isPending ? (prepare() ?? { kind: 'start', container }) : undefined;
    if (state.phase === 'lost') {
      if (!isUp || (isInit && !isSidecar)) return undefined;
      if (isPending) return { kind: 'remove', containerName: name };
      const isKept = isSidecar || configOf(view).condition !== RestartCondition.NONE;
      return isKept ? countStep(view, container, state, nowMs) : undefined;
    }
    if (needsRestart(view, container)) return countStep(view, container, state, nowMs);
    if (!isRunning(state)) return exitStep(view, container, state);
    if (faultOf(view, name) !== '') return stopStep(view, container, state, nowMs);
    if (!isPending) return undefined;
    const isStarting = hasOpenCheck(view, state) || (isInit && !isSidecar);
    return postStart(view, container) ?? (isStarting ? undefined : settleStep(view, name, ''));
  };
  return containersOf(view.task).flatMap((container) => stepOf(container) ?? []);
}

function stopStep(
  view: TaskView,
  container: TaskContainer,
  state: ContainerState,
  nowMs: Ms,
): Step {
  const { name, spec } = container;
  const stops = view.singleStops;
  if (!stops.signalledAtMs.has(name)) {
    const waiting = waitForWithdrawal(view, nowMs);
    if (waiting !== undefined) return waiting;
    if (spec.preStop.length > 0 && stops.preStopMs?.has(name) !== true)
      return { kind: 'pre-stop', containers: [container], isSingle: true };
  }
  const due = nextSignal(view, stops, state, nowMs);
  return typeof due === 'number'
    ? { kind: 'wait', untilMs: due }
    : { kind: 'signal', signals: [due], isSingle: true };
}

function countStep(
  view: TaskView,
  container: TaskContainer,
  state: ContainerState,
  nowMs: Ms,
): Step {
  const { name } = container;
  const config = configOf(view);
  const before = restartsOf(view.status, name);
  const ranMs = nowMs - (view.startedAtMs.get(name) ?? nowMs);
  const streak = ranMs >= stableAfterMs(config, before.streak) ? 1 : before.streak + 1;
  const restarts = { count: restartCountOf(state) + 1, streak, isPending: true };
  const reason = reasonOf(view, container);
  const status = withState(view, view.status.state, view.status.message, reason);
  const containers = status.containers.map((one) =>
    one.name === name ? { ...one, restarts, health: undefined, readiness: undefined } : one,
  );
  return {
    kind: 'restart-container',
    containerName: name,
    delayMs: fullDelayMs(config, streak),
    status: { ...status, containers },
    streak,
  };
}

/** The task's count of restarts after a step `restart-container`. `nowMs`: by the host's clock. */
export function withRestartCounted(status: TaskStatus, streak: number, nowMs: number): TaskStatus {
  const counted = countRestart({ ...status, changedAtMs: nowMs }, streak);
  const isUp = status.state === TaskState.RUNNING;
  const ranMs = counted.ranMs ?? (isUp ? Math.max(0, nowMs - status.runningAtMs) : undefined);
  return {
    ...status,
    localRestarts: LocalRestarts.create({ ...counted, ranMs, isStarting: isUp }),
  };
}

/** The ended container stays during the back-off, so that the task keeps its shim and its process namespace. */
function removalStep(view: TaskView, containerName: string, nowMs: Ms): Step {
  if (!view.isStatusSaved) return { kind: 'save' };
  const untilMs = view.restartAtMs.get(containerName) ?? nowMs;
  return nowMs < untilMs ? { kind: 'wait', untilMs } : { kind: 'remove', containerName };
}

/** Reports a container that has ended for good while others run on. */
function exitStep(
  view: TaskView,
  container: TaskContainer,
  { exitCode }: ContainerState,
): Step | undefined {
  const known = view.status.containers.find(({ name }) => name === container.name);
  if (known?.exitCode === exitCode && known?.restarts?.isPending !== true) return undefined;
  return settleStep(view, container.name, exitCode === 0 ? '' : reasonOf(view, container));
}

/** The container is no longer being restarted. */
function settleStep(view: TaskView, name: string, error: string): Step {
  const status = withState(view, view.status.state, view.status.message, error);
  const containers = status.containers.map((one) =>
    one.name === name && one.restarts !== undefined
      ? { ...one, restarts: { ...one.restarts, isPending: false } }
      : one,
  );
  const isOpen = isRestarting({ ...status, containers });
  const isStarting = isOpen && status.state === TaskState.RUNNING;
  const localRestarts = status.localRestarts && { ...status.localRestarts, isStarting };
  const kept = isOpen ? view.status.error : '';
  return {
    kind: 'status',
    status: { ...status, containers, localRestarts, error: status.error || kept },
  };
}
