/** The last calculation for each autoscaled service, which `tsctl why` shows. Only the leader has any. */
import type { Ms } from '#lib';
import { replicasOf } from '#proto';
import type { Service } from '#proto';
import { autoscaleText } from '#spec/service/syntax/autoscale';
import { ago } from '#spec/units';
import { isHalted } from '../base/tasks/halted.ts';

/** The steps, by service id. */
export type Calculations = Map<string, readonly string[]>;

/** Empty if the service is not autoscaled. */
export function explainAutoscaling(
  service: Service,
  calculations: ReadonlyMap<string, readonly string[]> | undefined,
  nowMs: Ms,
): readonly string[] {
  const { spec, autoscaleStatus: status } = service;
  if (spec?.autoscale === undefined || status === undefined) return [];
  const { previousReplicas, replicas, changedAtMs, reason, atMaxSinceMs } = status;
  const since = (atMs: Ms): string => ago(nowMs, atMs).toLowerCase();
  const none = isHalted(service)
    ? 'nothing is calculated while it is stopped'
    : 'nothing has been calculated yet';
  const raise = `raise it with 'tsctl service update --autoscale max=N ${spec.name}'`;
  return [
    `settings: ${autoscaleText(spec.autoscale)}`,
    ...(calculations?.get(service.id) ?? [none]),
    `result: ${replicasOf(service)}`,
    ...(atMaxSinceMs === 0 ? [] : [`the maximum became too low ${since(atMaxSinceMs)}: ${raise}`]),
    `last change: from ${previousReplicas} to ${replicas}, ${since(changedAtMs)}: ${reason}`,
  ];
}
