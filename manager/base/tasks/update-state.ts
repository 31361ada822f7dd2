/** The state of a service's update. */
import { UpdateState, pauseOf } from '#proto';
import type { Service } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { isKnownToAll } from '../../store/version-gate.ts';

/** The update state for the service's current spec. */
export function updateStateOf(service: Service): UpdateState {
  const status = service.updateStatus;
  if (status === undefined) return UpdateState.NONE;
  // The control API requests a rollback with a status that names no version yet.
  const isRequested = status.state === UpdateState.ROLLBACK_STARTED && status.specVersion === 0;
  return isRequested || status.specVersion === service.specVersion
    ? status.state
    : UpdateState.NONE;
}

/** Whether an update is in progress: every state change of its tasks matters. */
export function isUpdating(service: Service): boolean {
  const state = updateStateOf(service);
  return state === UpdateState.UPDATING || state === UpdateState.ROLLBACK_STARTED;
}

/** Whether its tasks may have different versions until a user decides. */
export function isUpdatePaused(service: Service): boolean {
  const state = updateStateOf(service);
  return state === UpdateState.PAUSED || state === UpdateState.ROLLBACK_PAUSED;
}

export function isPausedByUser({ updateStatus }: Service): boolean {
  return updateStatus !== undefined && pauseOf(updateStatus).isByUser;
}

/** An older manager would keep `pause` when it resumes the update, and so misstate the next pause. */
export function withStorablePause(tx: ReadTransaction, service: Service): Service {
  const { updateStatus } = service;
  if (updateStatus?.pause === undefined || isKnownToAll(tx, 'UpdateStatus.pause')) return service;
  return { ...service, updateStatus: { ...updateStatus, pause: undefined } };
}
