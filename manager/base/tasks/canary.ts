/** Updates whose canary tasks get a share of the requests. */
import { CanaryState, UpdateState } from '#proto';
import type { Service, Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { isWanted } from './task-state.ts';
import { updateStateOf } from './update-state.ts';

/** 0 without such a share, and once the update is promoted, completed or rolled back. */
export function canaryPercentOf(service: Service | undefined): number {
  const percent = service?.spec?.update?.canaryPercent ?? 0;
  if (percent === 0 || service?.previousSpec === undefined || service.isRemoving) return 0;
  const state = updateStateOf(service);
  if (state === UpdateState.NONE) return percent;
  const isOpen = state === UpdateState.UPDATING || state === UpdateState.PAUSED;
  return isOpen && service.updateStatus?.canary !== CanaryState.PROMOTED ? percent : 0;
}

export interface CanaryTasks {
  readonly newTasks: readonly Task[];
  readonly oldTasks: readonly Task[];
}

/** Undefined unless the service has such a share now, and tasks of both versions. */
export function canaryOf(tx: ReadTransaction, service: Service): CanaryTasks | undefined {
  if (canaryPercentOf(service) === 0) return undefined;
  const { newTasks, oldTasks } = Object.groupBy(
    [...tx.tasksOfService(service.id)].filter(isWanted),
    ({ specVersion }) => (specVersion === service.specVersion ? 'newTasks' : 'oldTasks'),
  );
  return newTasks && oldTasks && { newTasks, oldTasks };
}
