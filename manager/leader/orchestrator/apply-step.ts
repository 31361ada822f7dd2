/** Writes a planned step after rechecking its preconditions. */
import { Availability, NodeState } from '#proto';
import type { Service } from '#proto';
import { reviseService } from '../../base/objects/revisions.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isActive } from './job-runs.ts';
import type { Change, Step } from './plan.ts';
import { withoutSecondRun } from './run-once.ts';
import { isHalted } from '../../base/tasks/halted.ts';
import { isCompletion } from '../../base/tasks/standalone.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { isStopped, isWanted, statusWith } from '../../base/tasks/task-state.ts';
import { withStorablePause } from '../../base/tasks/update-state.ts';
import { withoutTakenRoutes } from '../../ingress/restored-routes.ts';

function isStillValid(tx: ReadTransaction, step: Step): boolean {
  if (step.specVersion === undefined) return true;
  const service = tx.get('service', step.serviceId);
  if (service === undefined || service.isRemoving) return false;
  if (isHalted(service) && step.changes.some(({ kind }) => kind !== 'desire')) return false;
  return (
    service.specVersion === step.specVersion &&
    step.changes.every((one) => isJobUnchanged(tx, service, one))
  );
}

/** Whether a new global task's node still accepts tasks; if not, the node's next event replans the slot. */
function isNodeAccepting(tx: ReadTransaction, serviceId: string, change: Change): boolean {
  const mode = tx.get('service', serviceId)?.spec?.mode?.kind;
  if (change.kind !== 'create' || (mode !== 'global' && mode !== 'globalJob')) return true;
  const node = tx.get('node', change.task.nodeId);
  return node?.status?.state === NodeState.READY && node.spec?.availability === Availability.ACTIVE;
}

/** Whether the job's runs are unchanged since the change was planned: a user may have started or stopped one. */
function isJobUnchanged(tx: ReadTransaction, { jobStatus }: Service, change: Change): boolean {
  if (change.kind === 'service')
    return change.jobBefore === undefined || isSame(jobStatus, change.jobBefore);
  if (change.kind !== 'create' || change.task.jobRun === 0) return true;
  const run = jobStatus?.runs.find(({ number }) => number === change.task.jobRun);
  const isCompleted = (change.earlier ?? [])
    .flatMap(({ id }) => tx.get('task', id) ?? [])
    .some(isCompletion);
  return run !== undefined && isActive(run) && !isCompleted;
}

/** Writes nothing if the service has changed since the step was planned. */
export function applyStep(tx: WriteTransaction, step: Step): void {
  if (!isStillValid(tx, step)) return;
  for (const change of step.changes)
    if (isNodeAccepting(tx, step.serviceId, change)) applyChange(tx, step.serviceId, change);
}

function applyChange(tx: WriteTransaction, serviceId: string, change: Change): void {
  if (change.kind === 'create') {
    tx.create('task', change.task);
    return;
  }
  if (change.kind === 'service') {
    const service = tx.get('service', serviceId);
    if (service === undefined) return;
    const next = { ...service, ...change.set };
    // A rollback.
    if (change.set.spec !== undefined)
      reviseService(
        tx,
        service,
        withoutSecondRun(tx, withoutTakenRoutes(tx, next)),
        next.updateStatus?.startedAtMs ?? 0,
      );
    else tx.update('service', withStorablePause(tx, next));
    return;
  }
  const task = tx.get('task', change.taskId);
  if (task === undefined) return;
  if (change.kind === 'lost') {
    tx.update('task', { ...task, isLost: change.isLost });
    return;
  }
  if (task.desiredState >= change.state) return;
  const { message, isForVolume } = change;
  // The first reason stays, and a task that has ended has its own.
  const isExplained = message !== '' && isWanted(task) && !isStopped(task);
  const reason = isExplained
    ? {
        status: statusWith(task, { message }),
        stopReason: message,
        isStoppedForVolume: isForVolume,
      }
    : {};
  tx.update('task', { ...task, desiredState: change.state, ...reason });
}
