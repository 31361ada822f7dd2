/** Builds task statuses. Pure. */
import type { ContainerStatus, HealthStatus, TaskState, TaskStatus } from '#proto';
import { hasHealthCheck } from '../health/health-plan.ts';
import { startingHealth } from '../health/health-state.ts';
import type { ContainerState } from '../runtime/port.ts';
import {
  ContainerStatus as ContainerStatusMessage,
  TaskStatus as TaskStatusMessage,
  resourcesOf,
} from '#proto';
import { containerId, containersOf, isFinal } from './task-spec.ts';
import type { TaskContainer } from './task-spec.ts';
import type { TaskView } from './task-record.ts';

/** Maximum length of an error message, in characters. */
const errorLengthMax = 1000;

/** The task's status with a new state; the controller sets `changedAtMs`. */
export function withState(
  view: TaskView,
  state: TaskState,
  message: string,
  error = '',
): TaskStatus {
  const { localRestarts } = view.status;
  return TaskStatusMessage.create({
    state,
    changedAtMs: view.status.changedAtMs,
    message,
    error: error.replaceAll(/\s+/g, ' ').trim().slice(0, errorLengthMax),
    containers: boundedOutputs(containerStatuses(view)),
    address: view.network?.address ?? view.status.address,
    ports: view.network?.ports ?? view.status.ports,
    runningAtMs: view.status.runningAtMs,
    localRestarts:
      localRestarts && isFinal(state) ? { ...localRestarts, isStarting: false } : localRestarts,
    imageVolumes: imageVolumesOf(view),
  });
}

const imageVolumesMax = 8;
const pathLengthMax = 128;

/** After a restart of the agent, the images of a running task are not looked up again. */
function imageVolumesOf({ resolvedTask, images, status }: TaskView): readonly string[] {
  if (images.size === 0) return status.imageVolumes;
  const paths = containersOf(resolvedTask)
    .filter(({ isInit, isSidecar }) => !isInit || isSidecar)
    .flatMap(({ spec: { image, mounts } }) =>
      (images.get(image)?.volumes ?? []).filter(
        (path) => !mounts.some(({ target }) => target === path),
      ),
    );
  return [...new Set(paths)].slice(0, imageVolumesMax).map((path) => path.slice(0, pathLengthMax));
}

/** Whether the managers, who have `known`, need this status. A crash may have lost a later status in the same state. */
export function isNews(known: TaskStatus | undefined, own: TaskStatus): boolean {
  if (known === undefined || own.state !== known.state) return own.state > (known?.state ?? 0);
  const checks = ({ containers }: TaskStatus): string =>
    JSON.stringify(
      containers.map((one) => [one.health?.state, one.readiness?.state, one.restarts?.isPending]),
    );
  const restarts = ({ localRestarts }: TaskStatus): string =>
    `${localRestarts?.count} ${localRestarts?.isStarting}`;
  return (
    own.error !== known.error || checks(own) !== checks(known) || restarts(own) !== restarts(known)
  );
}

/** A standalone container is RUNNING before its first check, and Compose gives up on one that shows no health. */
function uncheckedHealth(
  { task, status }: TaskView,
  state: ContainerState | undefined,
): HealthStatus | undefined {
  const isDue =
    task.spec?.standalone !== undefined &&
    state?.phase === 'running' &&
    hasHealthCheck(state.labels, 'health');
  return isDue ? startingHealth(status.changedAtMs) : undefined;
}

/** From the runtime; for a container that no longer exists, the last known status. */
function containerStatuses(view: TaskView): readonly ContainerStatus[] {
  return containersOf(view.task).flatMap(({ name }) => {
    const state = view.containers.get(name);
    const known = view.status.containers.find((status) => status.name === name);
    const health = view.health.get(name) ?? uncheckedHealth(view, state);
    const readiness = view.readiness.get(name);
    if (state === undefined) return known === undefined ? [] : [{ ...known, pid: 0 }];
    return [
      ContainerStatusMessage.create({
        name,
        containerId: containerId(view.task.id, name),
        pid: state.pid,
        ...(state.exitCode === undefined ? {} : { exitCode: state.exitCode }),
        isOutOfMemory: state.isOutOfMemory ?? false,
        ...(known?.restarts === undefined ? {} : { restarts: known.restarts }),
        ...(health === undefined ? {} : { health }),
        ...(readiness === undefined ? {} : { readiness }),
      }),
    ];
  });
}

/** Maximum UTF-8 bytes per character. */
const characterBytesMax = 3;
/** Managers reject a report above 16 KiB. */
const outputBytesMax = 9_000;

/** Truncates the outputs of a task's failed checks so that together they fit the limit. */
function boundedOutputs(containers: readonly ContainerStatus[]): readonly ContainerStatus[] {
  const checks = containers.flatMap(({ health, readiness }) => [health, readiness]);
  const outputs = checks.flatMap((check) => check?.failures.map(({ output }) => output) ?? []);
  const size = outputs.reduce((sum, output) => sum + Buffer.byteLength(output), 0);
  if (size <= outputBytesMax) return containers;
  const lengthMax = Math.floor(outputBytesMax / characterBytesMax / outputs.length);
  const shorten = (check: HealthStatus | undefined): HealthStatus | undefined =>
    check && {
      ...check,
      failures: check.failures.map((one) => ({ ...one, output: one.output.slice(0, lengthMax) })),
    };
  return containers.map((container) => ({
    ...container,
    health: shorten(container.health),
    readiness: shorten(container.readiness),
  }));
}

/** The error for a task whose container exited with a non-zero code, or before the containers that need it. */
export function exitText(view: TaskView, container: TaskContainer): string {
  const state = view.containers.get(container.name);
  const memory = state?.isOutOfMemory === true ? `: ${memoryText(view, container)}` : '';
  const exit =
    state?.exitCode === 0 ? 'exited too early' : `non-zero exit (${state?.exitCode ?? -1})`;
  const message = container.spec.terminationMessagePath && view.terminationMessage(container.name);
  return `${prefixOf(view, container)}${exit}${memory}${message && `: ${message}`}`;
}

/** Names the container at the start of an error, unless it is the only one. */
export function prefixOf({ task }: TaskView, { name, isInit, isSidecar }: TaskContainer): string {
  if (isSidecar) return `sidecar ${name}: `;
  if (isInit) return `init container ${name}: `;
  return containersOf(task).length > 1 ? `container ${name}: ` : '';
}

function memoryText({ task }: TaskView, { name }: TaskContainer): string {
  const limit = resourcesOf(task.spec, name)?.limits?.memoryBytes ?? 0;
  return limit === 0 ? 'out of memory' : `out of memory (limit ${Math.round(limit / 2 ** 20)} MiB)`;
}
