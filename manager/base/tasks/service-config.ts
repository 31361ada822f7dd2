/** Service settings with defaults applied. */
import type { Ms } from '#lib';
import { FailureAction, PublishMode, StartOrder, UpdateOrder, VolumeLossAction } from '#proto';
import { replicasOf } from '#proto';
import type { PortConfig, Service, TaskSpec, Toleration, UpdateConfig } from '#proto';

export { replicasOf, restartConfigOf } from '#proto';
export type { RestartConfig } from '#proto';

/** Default monitoring time of an update: how long a new task must run to count as successful. */
export const monitorMs: Ms = 5_000;

const updateDefaults: UpdateConfig = {
  parallelism: 1,
  delayMs: 0,
  failureAction: FailureAction.PAUSE,
  monitorMs,
  maxFailureRatio: 0,
  order: UpdateOrder.STOP_FIRST,
};

export function updateConfigOf(service: Service, isRollback: boolean): UpdateConfig {
  return (isRollback ? service.spec?.rollback : service.spec?.update) ?? updateDefaults;
}

/** Whether it has a slot per node instead of numbered ones. */
export function isGlobal(service: Service): boolean {
  const kind = service.spec?.mode?.kind;
  return kind === 'global' || kind === 'globalJob';
}

/** Whether its slots start one at a time, and keep their addresses. */
export function isOrdered({ spec }: Service): boolean {
  return spec?.startOrder === StartOrder.ORDERED && spec.mode?.kind === 'replicated';
}

/** Whether the service has this slot, and the slot's next task gets the previous task's addresses. */
export function keepsAddresses(service: Service | undefined, slot: number): boolean {
  if (service === undefined || service.isRemoving || !isOrdered(service)) return false;
  return slot > 0 && slot <= replicasOf(service);
}

/** Whether its tasks start with the standby copy if the data is lost. */
export function acceptsStandby(service: Service | undefined): boolean {
  return service?.spec?.volumeLoss === VolumeLossAction.STANDBY;
}

/** Whether its tasks start with an empty volume if the data is lost. */
export function acceptsEmptyVolume(service: Service | undefined): boolean {
  return service?.spec?.volumeLoss === VolumeLossAction.EMPTY;
}

/** Ports that each task publishes on its host. */
export function hostPortsOf(service: Service): readonly PortConfig[] {
  return (service.spec?.endpoint?.ports ?? []).filter(({ mode }) => mode === PublishMode.HOST);
}

export function tolerationsOf(spec: TaskSpec | undefined): readonly Toleration[] {
  return spec?.placement?.tolerations ?? [];
}

export function constraintsOf(spec: TaskSpec | undefined): readonly string[] {
  return spec?.placement?.constraints ?? [];
}
