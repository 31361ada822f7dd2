/** What a change of its spec does to the live count of an autoscaled service. Otherwise only the autoscaler writes it. */
import type { Ms } from '#lib';
import { AutoscaleStatus, UpdateState, UpdateStatus, replicasOf, withinRange } from '#proto';
import type { Service, ServiceSpec } from '#proto';

/** `spec` with the autoscaling of `other`, or without any if that has none. */
export function withAutoscaleOf(spec: ServiceSpec, other: ServiceSpec | undefined): ServiceSpec {
  return spec.autoscale === other?.autoscale ? spec : { ...spec, autoscale: other?.autoscale };
}

/** The orchestrator starts an update only if it finds old tasks. With this status, it also monitors the first task. */
function asUpdating(service: Service, nowMs: Ms): Service {
  if (service.isStopped || service.updateStatus !== undefined) return service;
  const updateStatus = UpdateStatus.create({
    state: UpdateState.UPDATING,
    startedAtMs: nowMs,
    message: 'update in progress',
    specVersion: service.specVersion,
  });
  return { ...service, updateStatus };
}

/**
 * `next` with the count of `current`, moved into its range. A service at 0 that is new or gets other tasks goes to 1, so
 * that a version that cannot start fails now and not with the next request.
 */
export function withLiveCount(current: Service | undefined, next: Service, nowMs: Ms): Service {
  const { autoscale, mode } = next.spec ?? {};
  if (autoscale === undefined || mode?.kind !== 'replicated')
    return next.autoscaleStatus === undefined ? next : { ...next, autoscaleStatus: undefined };
  const before = current === undefined ? 0 : replicasOf(current);
  const changed = (count: number, reason: string): Service => ({
    ...next,
    autoscaleStatus: AutoscaleStatus.create({
      replicas: withinRange(count, autoscale),
      previousReplicas: before,
      changedAtMs: nowMs,
      reason,
    }),
  });
  const status = current?.autoscaleStatus;
  if (current === undefined || status === undefined)
    return changed(Math.max(1, before, mode.replicated.replicas), 'autoscaling was turned on');
  if (before < autoscale.min) return changed(before, `the minimum was raised to ${autoscale.min}`);
  if (before > autoscale.max) return changed(before, `the maximum was lowered to ${autoscale.max}`);
  if (before === 0 && next.specVersion !== current.specVersion)
    return asUpdating(changed(1, 'a task is started to check the update'), nowMs);
  const isAtMax = before === autoscale.max;
  return { ...next, autoscaleStatus: isAtMax ? status : { ...status, atMaxSinceMs: 0 } };
}
