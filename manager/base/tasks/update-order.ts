/** In which order an update replaces a task, and what follows its failure, where the user has left that open. */
import { FailureAction, StackState, UpdateOrder } from '#proto';
import type { Service } from '#proto';
import { stackOf } from '#spec/stack-label';
import type { ReadTransaction } from '../../store/types.ts';
import { hostPortsOf, isOrdered, updateConfigOf } from './service-config.ts';

/** Why a new task cannot run beside the old one, apart from its volumes and the room on the nodes. */
export function overlapObstacleOf(service: Service): string | undefined {
  const task = service.spec?.task;
  if (task?.isAtMostOne === true) return 'a slot may have only one task';
  const port = hostPortsOf(service).find(({ publishedPort }) => publishedPort !== 0);
  if (port !== undefined) return `it publishes host port ${port.publishedPort}`;
  const isFixed = task?.networks.some(({ addresses }) => addresses.length > 0) === true;
  return isFixed || isOrdered(service) ? 'the new task gets the address of the old one' : undefined;
}

export function isOrderAutomatic(service: Service, isRollback: boolean): boolean {
  const automatic = service.spec?.automaticUpdate;
  return (
    (isRollback ? automatic?.rollbackOrder : automatic?.updateOrder) === true &&
    updateConfigOf(service, isRollback).order === UpdateOrder.STOP_FIRST
  );
}

export const orderOf = (service: Service, isRollback: boolean): UpdateOrder =>
  isOrderAutomatic(service, isRollback) && overlapObstacleOf(service) === undefined
    ? UpdateOrder.START_FIRST
    : updateConfigOf(service, isRollback).order;

export const isActionAutomatic = (service: Service): boolean =>
  service.spec?.automaticUpdate?.failureAction === true &&
  updateConfigOf(service, false).failureAction === FailureAction.PAUSE;

/** Whether a deployment or rollback of its stack is in progress, which decides what follows a failure. */
export function isInDeployment(tx: ReadTransaction, { spec }: Service): boolean {
  const state = tx.byName('stack', stackOf(spec))?.status?.state;
  return state === StackState.DEPLOYING || state === StackState.ROLLING_BACK;
}
