/** Whether the proxies hold a service's requests because an update has left it without a task. Pure. */
import type { Ms } from '#lib';
import { UpdateState } from '#proto';
import type { Service, ServiceSpec } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { isHalted } from '../base/tasks/halted.ts';
import { isRouteTarget } from '../base/tasks/network-needs.ts';
import { isRunning, isWanted } from '../base/tasks/task-state.ts';
import { isInDeployment } from '../base/tasks/update-order.ts';
import { isUpdating, updateStateOf } from '../base/tasks/update-state.ts';

/** Long enough for a version that never listens to fail, and for the former one to start again. */
export const gapHoldMs: Ms = 5 * 60_000;

const portsOf = (spec: ServiceSpec | undefined): ReadonlySet<number> =>
  new Set(spec?.routes.map(({ targetPort }) => targetPort));

/**
 * `wasHeld`: before this change. Holding begins in the commit that stops the last task, so the proxies learn of both at once.
 * It lasts until the update ends, since ending it would refuse the requests that still wait.
 */
export function hasUpdateGap(tx: ReadTransaction, service: Service, wasHeld: boolean): boolean {
  if (!isRouteTarget(service.spec) || isHalted(service) || service.isRemoving) return false;
  const state = updateStateOf(service);
  const wanted = () => Iterator.from(tx.tasksOfService(service.id)).filter(isWanted);
  const isChanging =
    isUpdating(service) ||
    // The stack is about to roll it back.
    (state === UpdateState.PAUSED && isInDeployment(tx, service)) ||
    // The update is about to start.
    (state === UpdateState.NONE &&
      service.specVersion > 1 &&
      wanted().some(({ specVersion }) => specVersion !== service.specVersion));
  if (!isChanging || wasHeld) return isChanging;
  const { previousSpec = service.spec } = service;
  const hasNewPort = !portsOf(service.spec).isSubsetOf(portsOf(previousSpec));
  return !wanted().some(
    (task) => isRunning(task) && (!hasNewPort || task.specVersion === service.specVersion),
  );
}
