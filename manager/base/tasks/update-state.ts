/** The state of a service's update. */
import { UpdateState } from '#proto';
import type { Service } from '#proto';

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

const byUser = 'paused by the user';

/** The message of an update that a user has paused; `what`: "update" or "rollback". */
export const pausedByUser = (what: string): string => `${what} ${byUser}`;

export function isPausedByUser({ updateStatus }: Service): boolean {
  return updateStatus?.message.endsWith(byUser) === true;
}
