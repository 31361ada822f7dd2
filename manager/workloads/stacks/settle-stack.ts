/** Ends a deployment: marks it deployed, or restores the previous version. */
import type { Ms } from '#lib';
import { StackDeployment, StackState, StackStatus } from '#proto';
import type { Stack } from '#proto';
import type { WriteTransaction } from '../../store/types.ts';
import { hasFailures } from './clean-stack.ts';
import type { Surroundings } from './apply-stack.ts';
import type { Verdict } from './deployment-outcome.ts';
import { undoFailure, undoFirstFailure } from './restore-stack.ts';
import { findStackRevision } from './stack-revisions.ts';

/** How long a new service that failed is kept, so that its tasks' logs can be read. */
const keepLogsMs: Ms = 15_000;

export type Failure = Extract<Verdict, { readonly kind: 'failed' }>;

/** Writes how the current deployment has ended. */
function finish(
  tx: WriteTransaction,
  stack: Stack,
  status: StackStatus,
  deployment: Partial<StackDeployment> = {},
): void {
  const { revision: number } = stack;
  const isGood = status.state !== StackState.FAILED;
  const next = { ...StackDeployment.create(stack.deployment), ...deployment };
  // No cleanup: the services that a failed deployment was meant to replace may be the only ones that work.
  const isKept = !isGood && next.keepsFailed;
  const isCleaning = !isKept && (next.isPruning || next.isRollback);
  const removesFailed = isGood && hasFailures(tx, stack);
  tx.update('stackRevision', {
    ...findStackRevision(tx, stack, number),
    status: isGood ? { ...status, state: StackState.DEPLOYED, failedRevision: 0 } : status,
  });
  tx.update('stack', {
    ...stack,
    status,
    deployment: { ...next, isCleaning, removesFailed },
    lastGoodRevision: isGood ? number : stack.lastGoodRevision,
  });
}

/** All services have converged. */
export function succeed(tx: WriteTransaction, stack: Stack, nowMs: Ms): void {
  const before = StackStatus.create(stack.status);
  const isRollback = before.state === StackState.ROLLING_BACK;
  const state = isRollback ? StackState.ROLLED_BACK : StackState.DEPLOYED;
  finish(tx, stack, { ...before, state, finishedAtMs: nowMs });
}

/** Ends the deployment without a rollback. `why`: why a rollback is impossible; '' = none was requested. */
export function giveUp(
  tx: WriteTransaction,
  stack: Stack,
  failure: Failure,
  nowMs: Ms,
  why = '',
): void {
  const before = StackStatus.create(stack.status);
  const ended = { state: StackState.FAILED, finishedAtMs: nowMs };
  if (before.state === StackState.ROLLING_BACK) {
    const message = `${before.message}; the rollback failed too: service ${failure.service}: ${failure.message}`;
    finish(tx, stack, { ...before, ...ended, message });
    return;
  }
  const message =
    why === '' ? failure.message : `${failure.message}; it was not rolled back: ${why}`;
  const keepsFailed = true;
  finish(tx, stack, { ...before, ...ended, ...blamed(stack, failure), message }, { keepsFailed });
}

const blamed = (
  { revision }: Stack,
  { message, service, taskId }: Failure,
): Partial<StackStatus> => ({
  message,
  failedService: service,
  failedTaskId: taskId,
  failedRevision: revision,
});

/** Undoes the deployment. Without an earlier one that succeeded, the stack has failed afterwards. */
export function rollBack(
  tx: WriteTransaction,
  stack: Stack,
  failure: Failure,
  surroundings: Surroundings,
): void {
  const { nowMs } = surroundings;
  const status = { ...StackStatus.create(stack.status), ...blamed(stack, failure) };
  const keepsLogsUntilMs = nowMs + keepLogsMs;
  if (stack.lastGoodRevision === 0) {
    undoFirstFailure(tx, stack, failure.service, surroundings);
    finish(
      tx,
      stack,
      { ...status, state: StackState.FAILED, finishedAtMs: nowMs },
      { keepsLogsUntilMs, isRollback: true },
    );
    return;
  }
  const next = {
    status: { ...status, state: StackState.ROLLING_BACK },
    deployment: StackDeployment.create({ keepsLogsUntilMs, isRollback: true }),
    ended: { ...status, state: StackState.ROLLED_BACK, finishedAtMs: nowMs },
  };
  undoFailure(tx, stack, failure.service, next, surroundings);
}
