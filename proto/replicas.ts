/** The number of replicas of a service, which is the spec's unless the service is autoscaled. */
import type { AutoscaleSpec, Service, ServiceSpec } from './gen/tessera.ts';

/** Default of `AutoscaleSpec.idleMs`. */
export const idleMsDefault = 300_000;
/** Default of `AutoscaleSpec.downWindowMs`. */
export const downWindowMsDefault = 300_000;

export const withinRange = (count: number, { min, max }: AutoscaleSpec): number =>
  Math.min(max, Math.max(min, count));

/** How many replicas it should have now, or the completions of a job. 0 for a global service. */
export function replicasOf(service: Pick<Service, 'spec' | 'autoscaleStatus'>): number {
  const { mode, autoscale } = service.spec ?? {};
  if (mode?.kind === 'replicatedJob') return mode.replicatedJob.completions;
  if (mode?.kind !== 'replicated') return 0;
  const { replicas } = mode.replicated;
  if (autoscale === undefined) return replicas;
  return withinRange(service.autoscaleStatus?.replicas ?? Math.max(1, replicas), autoscale);
}

/** The most replicas that a service with this spec can have without another change. */
export function replicasMaxOf(spec: ServiceSpec | undefined): number {
  return spec?.autoscale?.max ?? replicasOf({ spec });
}
