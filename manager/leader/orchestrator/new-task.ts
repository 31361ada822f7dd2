import { newId } from '#lib';
import type { Ms } from '#lib';
import { Task, TaskState, TaskStatus, UpdateState } from '#proto';
import type { Service } from '#proto';
import { kindLabel } from '#spec/namespace';
import { isRouteTarget, needsAddresses } from '../../base/tasks/network-needs.ts';
import type { PlanContext } from './plan.ts';
import { hostPortsOf } from '../../base/tasks/service-config.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import { updateStateOf } from '../../base/tasks/update-state.ts';

export interface NewTaskOptions {
  /** RUNNING, or READY for a task that must wait. */
  readonly desiredState: TaskState;
  readonly runNotBeforeMs: number;
  readonly restartCount: number;
}

/** Start immediately, with no restarts counted. */
export const runNow: NewTaskOptions = {
  desiredState: TaskState.RUNNING,
  runNotBeforeMs: 0,
  restartCount: 0,
};

/** How long a spec counts as new without an update that tests it. */
const trialMs: Ms = 60 * 60_000;
/** Kubernetes' default deadline. Pods have no dependencies, and may wait idly for their database. */
const podStartMs: Ms = 10 * 60_000;

/**
 * A new version must listen on the ports of its routes. Tasks of an established one run regardless, also after a rollback:
 * their other routes and ports may be in use.
 */
function listenTimeoutOf(service: Service, nowMs: Ms): Ms | undefined {
  const { spec, meta, specVersion, authPorts } = service;
  if (!isRouteTarget(spec) && authPorts.length === 0) return undefined;
  const state = updateStateOf(service);
  const sinceMs = (specVersion === 1 ? meta?.createdAtMs : meta?.updatedAtMs) ?? 0;
  const isNew =
    state === UpdateState.UPDATING || (state === UpdateState.NONE && nowMs < sinceMs + trialMs);
  if (!isNew) return undefined;
  return spec?.update?.startTimeoutMs || (spec?.labels[kindLabel] === undefined ? 0 : podStartMs);
}

/** Creates a task from the service's current spec: PENDING, or NEW if it needs addresses first. */
export function newTask(
  context: PlanContext,
  service: Service,
  slot: Pick<Slot, 'number' | 'nodeId'>,
  options: NewTaskOptions,
): Task {
  const isReady = !needsAddresses(service);
  return Task.create({
    id: newId(context.random),
    serviceId: service.id,
    serviceName: service.spec?.name ?? '',
    slot: slot.number,
    nodeId: slot.nodeId,
    spec: service.spec?.task,
    imageDigests: service.imageDigests,
    specVersion: service.specVersion,
    desiredState: options.desiredState,
    status: TaskStatus.create({
      state: isReady ? TaskState.PENDING : TaskState.NEW,
      changedAtMs: context.nowMs,
      message: isReady ? 'waiting for a node' : 'waiting for addresses',
    }),
    labels: service.spec?.labels ?? {},
    ports: hostPortsOf(service),
    listenTimeoutMs: listenTimeoutOf(service, context.nowMs),
    runNotBeforeMs: options.runNotBeforeMs,
    restartCount: options.restartCount,
  });
}
