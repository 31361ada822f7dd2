/** The limits and reservations of tasks whose containers have their own. */
import type {
  Node,
  ContainerSpec,
  ResourceRequirements,
  Resources,
  TaskSpec,
} from './gen/tessera.ts';

const hasOwn = ({ resources }: ContainerSpec): boolean => resources !== undefined;

/** What applies to the container of this name. */
export function resourcesOf(
  spec: TaskSpec | undefined,
  containerName: string,
): ResourceRequirements | undefined {
  const all = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  return all.find(({ name }) => name === containerName)?.resources ?? spec?.resources;
}

/**
 * What a task reserves on its node. As in Kubernetes, that is the most that its containers need at one time: all that
 * keep running, or one init container with the sidecars before it.
 */
export function reservationsOf(spec: TaskSpec | undefined): Resources | undefined {
  const shared = spec?.resources?.reservations;
  if (!spec?.containers.some(hasOwn) && !spec?.initContainers.some(hasOwn)) return shared;
  const most = (field: 'cpuNano' | 'memoryBytes' | 'pids'): number => {
    const amountOf = ({ resources }: ContainerSpec): number =>
      resources?.reservations?.[field] ?? 0;
    let [running, peak] = [0, 0];
    for (const container of spec.initContainers) {
      peak = Math.max(peak, running + amountOf(container));
      if (container.isSidecar) running += amountOf(container);
    }
    for (const container of spec.containers) running += amountOf(container);
    return Math.max(peak, running + (shared?.[field] ?? 0));
  };
  return {
    cpuNano: most('cpuNano'),
    memoryBytes: most('memoryBytes'),
    pids: most('pids'),
    generic: shared?.generic ?? {},
  };
}

/** What the tasks of a node may reserve together: its resources, less the reserve for the system. */
export const allocatableOf = ({ description }: Node): Resources | undefined =>
  description?.allocatable ?? description?.resources;
