import { DependencyCondition } from '#proto';
import type { Service, ServiceDependency } from '#proto';
import { judgeDependency } from '../../orchestrator/dependencies.ts';
import type { ClusterSnapshot } from './cluster-snapshot.ts';

function conditionOf({ service, condition }: ServiceDependency): string {
  if (condition === DependencyCondition.STARTED) return `service ${service} has been started`;
  if (condition === DependencyCondition.COMPLETED) return `job ${service} has completed`;
  return `service ${service} is running and healthy`;
}

/** What the service's first tasks are waiting for, one line per dependency. */
export function dependencyNotes(
  { image, nowMs }: ClusterSnapshot,
  { spec, dependencyStatus }: Service,
): readonly string[] {
  return (dependencyStatus?.waitingFor ?? []).flatMap((name) => {
    const dependency = spec?.dependsOn.find(({ service }) => service === name);
    if (dependency === undefined) return [];
    const progress = judgeDependency(image, dependency, nowMs);
    const why = progress.kind === 'failed' ? progress.message : `see 'tsctl why ${name}'`;
    return [`new tasks wait until ${conditionOf(dependency)}: ${why}`];
  });
}
