/** The rollback and the removal of a stack, as users ask for them. */
import { ClusterError } from '#lib';
import type { Random } from '#lib';
import { Stack, StackDeployment, StackState, StackStatus } from '#proto';
import type { RemoveStackRequest, RollbackStackRequest } from '#proto';
import { findStack } from '../../base/objects/refs.ts';
import type { WriteTransaction } from '../../store/types.ts';
import { removeLeftVolumes, removeStack, usedByOthers } from './clean-stack.ts';
import { requireRevision } from './deploy-stack.ts';
import { restoreRevision } from './restore-stack.ts';

/** A rollback that a user has asked for. */
export function rollBackStack(
  tx: WriteTransaction,
  { ref, toRevision, revision }: RollbackStackRequest,
  { random, nowMs }: { readonly random: Random; readonly nowMs: number },
): ReturnType<typeof restoreRevision> & { readonly stack: Stack } {
  const stack = findStack(tx, ref);
  requireRevision(stack, revision);
  if (stack.status?.state === StackState.REMOVING)
    throw new ClusterError('FAILED_PRECONDITION', `stack ${stack.name} is being removed`);
  const next = {
    status: StackStatus.create({ startedAtMs: nowMs }),
    deployment: StackDeployment.create({ isRollback: true }),
  };
  return { stack, ...restoreRevision(tx, stack, toRevision, next, { random, nowMs }) };
}

export function requestRemoval(
  tx: WriteTransaction,
  { ref, removesVolumes, revision }: RemoveStackRequest,
  nowMs: number,
): { readonly id: string; readonly name: string; readonly warnings: readonly string[] } {
  const left = removesVolumes && revision === undefined ? removeLeftVolumes(tx, ref) : undefined;
  if (left !== undefined) return { id: '', name: ref, warnings: left };
  const stack = findStack(tx, ref);
  requireRevision(stack, revision);
  const warnings = usedByOthers(tx, stack.name, removesVolumes);
  removeStack(tx, stack, removesVolumes, nowMs);
  return { id: stack.id, name: stack.name, warnings };
}
