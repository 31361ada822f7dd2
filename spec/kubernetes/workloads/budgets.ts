/** PodDisruptionBudgets. */
import type { DisruptionConfig, ServiceSpec } from '#proto';
import type { Field } from '../read/field.ts';
import { countOf, shareOf } from './updates.ts';

type Budget = DisruptionConfig['maxUnavailable'];

/** `others`: the replicas of the other workloads that the budget selects, which count as available. */
function budgetOf(service: ServiceSpec, spec: Field, others: number): Budget {
  const [most, least] = [shareOf(spec.get('maxUnavailable')), shareOf(spec.get('minAvailable'))];
  if (most !== undefined && least !== undefined)
    throw spec
      .get('minAvailable')
      .problem('cannot be used with maxUnavailable: remove one of them');
  if (most !== undefined)
    return 'count' in most
      ? { kind: 'count', ...most }
      : { kind: 'percent', percent: Math.min(100, most.percent) };
  if (least === undefined) return undefined;
  if (service.mode?.kind === 'global') {
    spec
      .get('minAvailable')
      .note('the tasks of a DaemonSet leave drained nodes one at a time instead');
    return { kind: 'count', count: 1 };
  }
  const total = fewestReplicas(service) + others;
  return { kind: 'count', count: Math.max(0, total - countOf(least, total)) };
}

const fewestReplicas = ({ autoscale, mode }: ServiceSpec): number =>
  autoscale?.min ?? (mode?.kind === 'replicated' ? mode.replicated.replicas : 0);

/** `spec`: that of the budget. `selected`: all services that it selects. */
export function withBudget(
  service: ServiceSpec,
  spec: Field,
  selected: readonly ServiceSpec[],
): ServiceSpec {
  const others = selected.filter(({ name }) => name !== service.name);
  const maxUnavailable = budgetOf(
    service,
    spec,
    others.reduce((sum, one) => sum + fewestReplicas(one), 0),
  );
  if (maxUnavailable === undefined) return service;
  const selector = spec.get('selector');
  if (service.disruption !== undefined) {
    selector.note('selects pods that already have a budget, which they keep');
    return service;
  }
  if (others.length > 0) selector.note('selects several workloads: each gets a budget of its own');
  return { ...service, disruption: { maxUnavailable } };
}
