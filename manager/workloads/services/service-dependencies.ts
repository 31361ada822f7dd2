/** Service dependencies: name resolution, cycles, and the initial status of a dependent service. */
import { DependencyCondition, DependencyStatus } from '#proto';
import type { ServiceDependency, ServiceSpec } from '#proto';
import { invalid } from '#spec/validation';
import type { ReadTransaction } from '../../store/types.ts';
import { isJobSpec } from '../../base/tasks/job-config.ts';
import { findService } from '../../base/objects/refs.ts';

const field = 'spec.depends_on';
const keyOf = (name: string): string => name.toLowerCase();

/**
 * The spec with its dependencies resolved to service names. NOT_FOUND, AMBIGUOUS_NAME. `before`: the current spec, whose
 * dependencies may have been removed since.
 */
export function resolveDependencies(
  tx: ReadTransaction,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
): ServiceSpec {
  if (spec.dependsOn.length === 0) return spec;
  const mayBeMissing = ({ service, isOptional }: ServiceDependency): boolean =>
    isOptional || before?.dependsOn.some((one) => one.service === service) === true;
  const resolve = (one: ServiceDependency): ServiceDependency => {
    if (tx.serviceByName(one.service) === undefined && mayBeMissing(one)) return one;
    const found = findService(tx, one.service);
    return { ...one, service: found.spec?.name ?? one.service };
  };
  return { ...spec, dependsOn: spec.dependsOn.map(resolve) };
}

/** INVALID_SPEC for a dependency cycle, or for waiting for the completion of a service that is not a job. */
export function requireDependencies(tx: ReadTransaction, spec: ServiceSpec): void {
  for (const { service, condition } of spec.dependsOn) {
    const found = tx.serviceByName(service)?.spec;
    if (condition === DependencyCondition.COMPLETED && found !== undefined && !isJobSpec(found))
      throw invalid(field, `service ${service} is not a job, so it never completes`);
  }
  const seen = new Set<string>();
  const visit = (one: ServiceSpec, path: readonly string[]): void => {
    for (const { service } of one.dependsOn) {
      if (keyOf(service) === keyOf(spec.name))
        throw invalid(
          field,
          `services wait for each other: ${[...path, spec.name].join(' -> ')}: remove one of these dependencies`,
        );
      const next = tx.serviceByName(service)?.spec;
      if (next === undefined || seen.has(keyOf(service))) continue;
      seen.add(keyOf(service));
      visit(next, [...path, next.name]);
    }
  };
  visit(spec, [spec.name]);
}

/** The status of a service whose first tasks wait for all of its dependencies. */
export function waitingForAll({ dependsOn }: ServiceSpec): DependencyStatus | undefined {
  return dependsOn.length === 0
    ? undefined
    : DependencyStatus.create({ waitingFor: dependsOn.map(({ service }) => service) });
}
