/** Which signal a container that is being stopped gets, and when. Pure. */
import type { ContainerState } from '../runtime/port.ts';
import { stopPolicy, stopPolicyOf } from './container-labels.ts';
import type { StopPolicy } from './container-labels.ts';
import { isRunning } from './port-steps.ts';
import type { ContainerSignal, Step } from './steps.ts';
import type { StopProgress, TaskView } from './task-record.ts';
import { containersOf } from './task-spec.ts';

/** The minimum grace period that a container keeps, even if its `pre_stop` commands used it all. */
const graceMinMs = 2_000;
/** Delay between two SIGKILLs of a container that does not exit. */
const killAgainMs = 10_000;

/** Signals and waits; undefined when no container of the task is running. */
export function stopContainers(view: TaskView, nowMs: number): Step | undefined {
  const signals: ContainerSignal[] = [];
  let wakeAtMs = Number.POSITIVE_INFINITY;
  for (const state of stoppedFirst(view)) {
    const due = nextSignal(view, view, state, nowMs);
    if (typeof due === 'number') wakeAtMs = Math.min(wakeAtMs, due);
    else signals.push(due);
  }
  if (signals.length > 0) return { kind: 'signal', signals };
  return Number.isFinite(wakeAtMs) ? { kind: 'wait', untilMs: wakeAtMs } : undefined;
}

/** Sidecars keep running until the other containers have exited. Those of a pod then stop one by one, the last first. */
function stoppedFirst(view: TaskView): readonly ContainerState[] {
  const running = [...view.containers.values()].filter(isRunning);
  const sidecars = new Set(
    containersOf(view.task).flatMap(({ name, isSidecar }) => (isSidecar ? [name] : [])),
  );
  const others = running.filter(({ containerName }) => !sidecars.has(containerName));
  if (others.length > 0) return others;
  if (view.task.spec?.containerRestart === undefined) return running;
  return [...sidecars]
    .flatMap((name) => running.filter(({ containerName }) => containerName === name))
    .slice(-1);
}

/** The signal that a running container gets now, or when it gets the next one. */
export function nextSignal(
  view: TaskView,
  progress: StopProgress,
  state: ContainerState,
  nowMs: number,
): ContainerSignal | number {
  const { containerName } = state;
  const signalledAtMs = progress.signalledAtMs.get(containerName);
  const stop = stopPolicyFor(view, state);
  if (signalledAtMs === undefined) return { containerName, signal: stop.signal };
  const killedAtMs = progress.killedAtMs.get(containerName);
  const leftMs = stop.graceMs - (progress.preStopMs?.get(containerName) ?? 0);
  const graceMs = Math.max(leftMs, Math.min(stop.graceMs, graceMinMs));
  const killAtMs = killedAtMs === undefined ? signalledAtMs + graceMs : killedAtMs + killAgainMs;
  return nowMs >= killAtMs ? { containerName, signal: 'SIGKILL' } : killAtMs;
}

/** As resolved when the container was created; otherwise from the spec. */
function stopPolicyFor(view: TaskView, state: ContainerState): StopPolicy {
  const stored = stopPolicyOf(state.labels);
  if (stored !== undefined) return stored;
  const container = containersOf(view.task).find(({ name }) => name === state.containerName);
  return stopPolicy(container?.spec, container && view.images.get(container.spec.image));
}
