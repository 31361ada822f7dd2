/**
 * Published and routed ports. A task is RUNNING once something listens on them, so that traffic is routed only to tasks that answer.
 * It gets its stop signal once its server has accepted all pending connections. Pure.
 */
import type { Ms } from '#lib';
import { HealthState } from '#proto';
import { hasHealthCheck } from '../health/health-plan.ts';
import type { CheckKind } from '../health/health-plan.ts';
import type { ContainerState } from '../runtime/port.ts';
import {
  closedRouteText,
  routeDeadlineMs,
  routeFailureText,
  routeTimeoutMs,
} from './route-ports.ts';
import { withState } from './status.ts';
import type { Step } from './steps.ts';
import type { PortCheck, TaskView } from './task-record.ts';

/** A task counts as started after this even if some of its ports are closed: it may open them later. */
export const someClosedTimeoutMs = 10_000;
/** The same if all are closed. Such a task refuses every connection, and programs that start slowly need this long. */
export const allClosedTimeoutMs = 30_000;
/** Maximum wait for pending connections to be accepted. */
export const acceptTimeoutMs = 1_000;
/** Delay between checks: an eighth of the elapsed time, within these bounds. */
const checkPauseMinMs = 5;
const checkPauseMaxMs = 200;

/** A closed port of a route is shown in the task's status after this. */
const noticeMs = 5_000;

export const startTargetsOf = ({ targets, routedPorts }: TaskView): readonly string[] => [
  ...new Set([...targets, ...routedPorts.map((port) => `${port}/tcp`)]),
];

export function waitForListeners(view: TaskView, nowMs: number): Step | undefined {
  const { portCheck: check, status, task } = view;
  if (check?.reason !== 'start')
    return startTargetsOf(view).length > 0 ? { kind: 'look', reason: 'start' } : undefined;
  if (check.closed.length === 0) return undefined;
  const { closedRoute } = check;
  const isRequired = closedRoute !== undefined && task.listenTimeoutMs !== undefined;
  const next = nextCheck(check, nowMs, isRequired ? Infinity : listenTimeoutMs(view));
  if (next === undefined || check.atMs - check.firstAtMs < noticeMs) return next;
  const error = closedRoute === undefined ? '' : closedRouteText(closedRoute);
  return error === status.error
    ? next
    : { kind: 'status', status: withState(view, status.state, status.message, error) };
}

function listenTimeoutMs(view: TaskView): Ms {
  if (view.portCheck?.closed.length !== startTargetsOf(view).length) return someClosedTimeoutMs;
  return view.routedPorts.length > 0 ? routeTimeoutMs : allClosedTimeoutMs;
}

/** Set if the task had to listen on a route's port and did not. It lasts, since the ports are then not checked again. */
export function listenFailure({
  task,
  portCheck: check,
}: TaskView): { readonly port: number; readonly error: string } | undefined {
  const route = check?.closedRoute;
  if (check?.reason !== 'start' || route === undefined || task.listenTimeoutMs === undefined)
    return undefined;
  if (check.atMs < routeDeadlineMs(route, check.firstAtMs, task.listenTimeoutMs)) return undefined;
  return { port: route.port, error: routeFailureText(route, check.atMs - check.firstAtMs) };
}

export function waitForConnections(view: TaskView, nowMs: number): Step | undefined {
  if (!needsStopSignal(view) || view.targets.length === 0) return undefined;
  const check = view.portCheck;
  if (check?.reason !== 'stop') return { kind: 'look', reason: 'stop' };
  return check.waiting === 0 ? undefined : nextCheck(check, nowMs, acceptTimeoutMs);
}

/** After being offline, a host first updates its network rules, so that they no longer route traffic to the task. */
export function waitForRules(view: TaskView): Step | undefined {
  return view.mayReceiveTraffic && needsStopSignal(view) ? { kind: 'idle' } : undefined;
}

export function needsStopSignal({ signalledAtMs, containers }: TaskView): boolean {
  return signalledAtMs.size === 0 && [...containers.values()].some(isRunning);
}

export const isRunning = ({ phase }: ContainerState): boolean => phase === 'running';

function nextCheck(check: PortCheck, nowMs: number, timeoutMs: number): Step | undefined {
  if (nowMs >= check.firstAtMs + timeoutMs) return undefined;
  const soFarMs = check.atMs - check.firstAtMs;
  const pauseMs = Math.min(checkPauseMaxMs, Math.max(checkPauseMinMs, soFarMs / 8));
  const untilMs = check.atMs + pauseMs;
  return nowMs >= untilMs ? { kind: 'look', reason: check.reason } : { kind: 'wait', untilMs };
}

export function runningText(view: TaskView): string {
  const { portCheck } = view;
  const closed = portCheck?.reason === 'start' ? portCheck.closed : [];
  if (closed.length === 0) return 'started';
  return `started; nothing listens on ${closed.join(', ')} after ${listenTimeoutMs(view) / 1000} s`;
}

/** Ports with mode=host follow the task: open while it accepts connections. */
export function setPorts(view: TaskView, areOpen: boolean, isStopping = false): Step | undefined {
  const { network } = view;
  if (network === undefined || network.ports.length === 0 || network.arePortsOpen === areOpen)
    return undefined;
  return { kind: 'ports', areOpen, isStopping };
}

/** Whether it has a check that has not passed yet. */
export const hasOpenCheck = (
  view: TaskView,
  state: ContainerState,
  kinds: readonly (CheckKind | 'startup')[] = ['startup', 'health', 'readiness'],
): boolean =>
  view.task.spec?.standalone === undefined &&
  kinds.some(
    (kind) =>
      hasHealthCheck(state.labels, kind) &&
      view[kind === 'startup' ? 'health' : kind].get(state.containerName)?.state !==
        HealthState.HEALTHY,
  );

/** Maximum time an unhealthy task waits for other hosts to stop routing connections to it. */
const withdrawTimeoutMs = 2_000;
const withdrawPauseMs = 50;

export function waitForWithdrawal(view: TaskView, nowMs: number): Step | undefined {
  const isWithdrawn = !view.isRouted || nowMs >= view.unhealthyAtMs + withdrawTimeoutMs;
  return isWithdrawn ? undefined : { kind: 'wait', untilMs: nowMs + withdrawPauseMs };
}
