/**
 * While an update is paused, waits for other services, or has only replaced its canary tasks, the other slots keep the
 * version of their tasks. So do the slots of a partition.
 */
import { CanaryState, UpdateState } from '#proto';
import type { Service, Task } from '#proto';
import { isWaiting } from '../../base/tasks/dependencies.ts';
import { isPartitioned } from '../../base/tasks/partition.ts';
import { membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import type { TaskComparer } from '../../base/tasks/task-comparer.ts';
import { isRunning, isWanted } from '../../base/tasks/task-state.ts';
import { isUpdatePaused, updateStateOf } from '../../base/tasks/update-state.ts';

/** Slots that may get the new spec before the update waits for its promotion; Infinity = all. */
export function canaryMaxOf(service: Service): number {
  const state = updateStateOf(service);
  const isOfUpdate = state === UpdateState.NONE || state === UpdateState.UPDATING;
  const isPromoted =
    state !== UpdateState.NONE && service.updateStatus?.canary === CanaryState.PROMOTED;
  return (isOfUpdate && !isPromoted && service.spec?.update?.canary) || Infinity;
}

type Version = Pick<Task, 'spec' | 'specVersion' | 'imageDigests' | 'labels'>;

/** The service as it was when the task was created. */
function asOf(service: Service, { spec, specVersion, imageDigests, labels }: Version): Service {
  return {
    ...service,
    specVersion,
    imageDigests,
    spec: service.spec && { ...service.spec, task: spec, labels },
  };
}

/** The service as it was before its paused update, for when no old task is left to copy the spec from. */
function beforeUpdate(service: Service): Service {
  const { previousSpec, previousImageDigests: imageDigests, specVersion } = service;
  if (updateStateOf(service) !== UpdateState.PAUSED || previousSpec === undefined) return service;
  const { task: spec, labels } = previousSpec;
  return asOf(service, { spec, specVersion: specVersion - 1, imageDigests, labels });
}

/** Whether the partition keeps updates from the slot. A rollback repairs the slots that the failed update has broken. */
export const isHeld = (service: Service, slot: Slot): boolean =>
  isPartitioned(service, slot.number) &&
  (updateStateOf(service) !== UpdateState.ROLLBACK_STARTED ||
    membersOf(slot).some(
      (task) => isRunning(task) && isWanted(task) && task.specVersion !== service.specVersion,
    ));

/** The version of the service that new tasks are created from, by slot. */
export interface Versions {
  /** To restart the slot. */
  of(slot: Slot): Service;
  /** For additional slots. */
  forNew(slot: number): Service;
}

export function versionsOf(
  service: Service,
  slots: readonly Slot[],
  comparer: TaskComparer,
): Versions {
  const isEveryHeld =
    isUpdatePaused(service) || isWaiting(service) || canaryMaxOf(service) !== Infinity;
  const of = (slot: Slot): Service => {
    if (!isEveryHeld && !isHeld(service, slot)) return service;
    const last = membersOf(slot).at(-1);
    return last !== undefined && comparer.isOutdated(last) ? asOf(service, last) : service;
  };
  const forNew = (number: number): Service => {
    if (!isEveryHeld && !isPartitioned(service, number)) return service;
    if (slots.length === 0) return beforeUpdate(service);
    for (const slot of slots) {
      const old = membersOf(slot).find((task) => isWanted(task) && comparer.isOutdated(task));
      if (old !== undefined) return asOf(service, old);
    }
    return service;
  };
  return { of, forNew };
}
