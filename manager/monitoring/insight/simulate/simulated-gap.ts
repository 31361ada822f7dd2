import { UpdateOrder, UpdateState } from '#proto';
import type { Service, Task } from '#proto';
import { isRouteTarget } from '../../../base/tasks/network-needs.ts';
import { isRunning, isWanted } from '../../../base/tasks/task-state.ts';
import { isOrderAutomatic, orderOf, overlapObstacleOf } from '../../../base/tasks/update-order.ts';
import { isUpdating, updateStateOf } from '../../../base/tasks/update-state.ts';
import { unsharedMountsOf } from '../../../volumes/sole-writer.ts';
import type { IsSharedVolume } from '../../../volumes/sole-writer.ts';

/** Why an update has left the service's routes without a task; undefined if it has not. Ask when a task was stopped. */
export function gapReason(
  service: Service,
  tasks: Iterable<Task>,
  isSharedVolume: IsSharedVolume,
): string | undefined {
  if (!isRouteTarget(service.spec) || !isUpdating(service)) return undefined;
  if (Iterator.from(tasks).some((task) => isWanted(task) && isRunning(task))) return undefined;
  const [mount] = unsharedMountsOf(service.spec?.task, isSharedVolume);
  if (mount !== undefined) return `only one task may write to ${mount.target}`;
  const isRollback = updateStateOf(service) === UpdateState.ROLLBACK_STARTED;
  if (orderOf(service, isRollback) === UpdateOrder.START_FIRST)
    return 'no node has room for both tasks';
  return isOrderAutomatic(service, isRollback)
    ? overlapObstacleOf(service)
    : 'its order is stop-first';
}
