/**
 * The rules for deployments of stacks and updates of services. Each failure is an alert of its own. It lasts through the
 * next attempt, and for a day at most once the previous version runs again. Pure.
 */
import type { Ms } from '#lib';
import { StackState, UpdateState, pauseOf } from '#proto';
import type { Service, Stack } from '#proto';
import { stackOf } from '#spec/stack-label';
import type { ReadTransaction } from '../../../store/types.ts';
import { isUpdatePaused, isUpdating, updateStateOf } from '../../../base/tasks/update-state.ts';
import { dayMs } from '../kinds.ts';
import type { TaskTally } from './task-tally.ts';
import { well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

export function judgeStack({ name, status }: Stack, nowMs: Ms): Verdicts {
  if (status === undefined || status.state === StackState.DEPLOYED) return {};
  const { state, finishedAtMs, failedService, failedRevision, message } = status;
  if (state === StackState.DEPLOYING || state === StackState.ROLLING_BACK)
    return { 'deployment-failed': { isUndecided: true } };
  const isRolledBack = state === StackState.ROLLED_BACK;
  const recheckAtMs = isRolledBack ? finishedAtMs + dayMs : Infinity;
  if (recheckAtMs <= nowMs) return {};
  const logs = failedService ? `'tsctl service logs ${failedService}' and ` : '';
  const condition = {
    isCritical: !isRolledBack,
    summary: `the deployment of stack ${name} has failed${isRolledBack ? ' and was rolled back' : ''}`,
    cause: `revision ${failedRevision} has failed${failedService && ` in service ${failedService}`}: ${message}`,
    remedy: `see ${logs}'tsctl stack history ${name}', then deploy a corrected version`,
    sinceMs: finishedAtMs,
    occurrence: String(status.startedAtMs),
  };
  return { 'deployment-failed': { condition, recheckAtMs } };
}

const findStackOf = (tx: ReadTransaction, { spec }: Service): Stack | undefined =>
  tx.byName('stack', stackOf(spec));

/** Whether the alert of its stack tells of a failure of the service, now or when the deployment has ended. */
export function isPartOfDeployment(tx: ReadTransaction, service: Service): boolean {
  const status = findStackOf(tx, service)?.status;
  if (status === undefined || status.state === StackState.DEPLOYED) return false;
  const startedAtMs = service.jobStatus?.lastStartAtMs ?? 0;
  return status.finishedAtMs === 0 || startedAtMs <= status.finishedAtMs;
}

export function updateFailed(
  tx: ReadTransaction,
  service: Service,
  tally: TaskTally,
  nowMs: Ms,
): Verdict {
  const { updateStatus: status, previousSpec, spec } = service;
  if (status === undefined) return well;
  const deployment = findStackOf(tx, service)?.status;
  if (deployment?.finishedAtMs === 0) return { isUndecided: true };
  // The updates of a deployment are the concern of the stack's alert.
  if (deployment !== undefined && status.startedAtMs <= deployment.finishedAtMs) return well;
  const state = updateStateOf(service);
  if (isUpdating(service) || (state === UpdateState.NONE && tally.hasOutdated))
    return { isUndecided: true };
  const name = spec?.name ?? '';
  const occurrence = String(service.specVersion);
  const logs = `see 'tsctl service logs ${name}'`;
  if (isUpdatePaused(service) && pauseOf(status).failure !== '')
    return {
      condition: {
        isCritical: true,
        summary: `the update of service ${name} has failed and is paused`,
        cause: status.message,
        remedy: `${logs}, then update it again, or run 'tsctl service rollback ${name}'`,
        occurrence,
      },
    };
  // A rollback that a user asks for keeps the spec that it replaces.
  const recheckAtMs = status.completedAtMs + dayMs;
  const isRolledBack = state === UpdateState.ROLLBACK_COMPLETED && previousSpec === undefined;
  if (!isRolledBack || recheckAtMs <= nowMs) return well;
  const failure =
    status.canaryCounts === undefined
      ? (status.cause ?? tally.lastEnded?.status?.error)
      : undefined;
  const condition = {
    summary: `the update of service ${name} has failed and was rolled back`,
    cause: failure ? `a new task has failed: ${failure}` : status.message,
    remedy: `${logs}, then update it with a corrected version`,
    sinceMs: status.completedAtMs,
    occurrence,
  };
  return { condition, recheckAtMs };
}
