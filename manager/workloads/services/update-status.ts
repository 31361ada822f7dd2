/** Pauses, resumes and promotes service updates, and triggers jobs. The orchestrator acts on the status written here. */
import { ClusterError } from '#lib';
import { CanaryState, UpdateState, UpdateStatus } from '#proto';
import type { Service } from '#proto';
import { findService } from '../../base/objects/refs.ts';
import { whyNotStarted, withRequestedRun } from '../../leader/orchestrator/job-runs.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { stoppedNote } from '../../base/tasks/halted.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { isWanted } from '../../base/tasks/task-state.ts';
import { updateStateOf, withStorablePause } from '../../base/tasks/update-state.ts';

const refused = (message: string): ClusterError => new ClusterError('FAILED_PRECONDITION', message);

/** Whether the orchestrator has yet to start the update. */
function isAboutToStart(tx: ReadTransaction, { id, specVersion }: Service): boolean {
  for (const task of tx.tasksOfService(id))
    if (isWanted(task) && task.specVersion !== specVersion) return true;
  return false;
}

/** The status that pauses the update; undefined if it is paused already. */
export function pausedStatus(tx: ReadTransaction, service: Service): UpdateStatus | undefined {
  const state = updateStateOf(service);
  if (state === UpdateState.PAUSED || state === UpdateState.ROLLBACK_PAUSED) return undefined;
  const isRollback = state === UpdateState.ROLLBACK_STARTED;
  const isWaiting = state === UpdateState.NONE && isAboutToStart(tx, service);
  if (!isRollback && !isWaiting && state !== UpdateState.UPDATING)
    throw refused(`service ${service.spec?.name ?? ''} has no update in progress`);
  return UpdateStatus.create({
    ...(isWaiting ? {} : service.updateStatus),
    state: isRollback ? UpdateState.ROLLBACK_PAUSED : UpdateState.PAUSED,
    specVersion: service.specVersion,
    message: `${isRollback ? 'rollback' : 'update'} paused by the user`,
    pause: { isByUser: true, failure: '' },
  });
}

export function resumedStatus(service: Service, isPromotion: boolean, nowMs: number): UpdateStatus {
  const name = service.spec?.name ?? '';
  const state = updateStateOf(service);
  const status = service.updateStatus ?? UpdateStatus.create();
  const isPaused = state === UpdateState.PAUSED || state === UpdateState.ROLLBACK_PAUSED;
  const isCanary = isPaused && status.canary === CanaryState.WAITING;
  if (isPromotion && !isCanary)
    throw refused(
      state === UpdateState.UPDATING && (service.spec?.update?.canary ?? 0) > 0
        ? `the canary tasks of service ${name} are still being updated: promote it once they are running`
        : `service ${name} has no update awaiting promotion`,
    );
  if (!isPaused) throw refused(`service ${name} has no paused update`);
  if (isCanary && !isPromotion)
    throw refused(
      `the update of service ${name} is awaiting promotion: use 'tsctl service promote ${name}'` +
        ` or 'tsctl service rollback ${name}'`,
    );
  const isRollback = state === UpdateState.ROLLBACK_PAUSED;
  return {
    ...status,
    state: isRollback ? UpdateState.ROLLBACK_STARTED : UpdateState.UPDATING,
    message: `${isRollback ? 'rollback' : 'update'} in progress`,
    resumedAtMs: nowMs,
    pause: undefined,
    ...(isPromotion ? { canary: CanaryState.PROMOTED } : {}),
  };
}

/** Writes the status that `next` returns and returns the service's id; without one, the unchanged service. */
export function changeUpdateStatus(
  tx: WriteTransaction,
  ref: string,
  next: (tx: ReadTransaction, service: Service) => UpdateStatus | undefined,
): Service | string {
  const service = findService(tx, ref);
  if (service.isRemoving)
    throw refused(`service ${service.spec?.name ?? ''} is being removed: nothing to update`);
  const updateStatus = next(tx, service);
  if (updateStatus === undefined) return service;
  tx.update('service', withStorablePause(tx, { ...service, updateStatus }));
  return service.id;
}

/** The service with run number `run`; the same object if that run exists already. */
export function triggered(service: Service, run: number, nowMs: number): Service {
  const name = service.spec?.name ?? '';
  if (!isJob(service)) throw refused(`service ${name} is not a job: only jobs can be triggered`);
  if (service.isRemoving) throw refused(`service ${name} is being removed`);
  if (service.isStopped) throw refused(stoppedNote(service));
  const last = service.jobStatus?.lastRun ?? 0;
  if (run <= last) return service;
  if (run > last + 1)
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `the next run of ${name} is ${last + 1}, not ${run}`,
    );
  const why = whyNotStarted(service);
  if (why !== undefined) throw refused(`service ${name} was not started, because ${why}`);
  return { ...service, jobStatus: withRequestedRun(service, nowMs) };
}
