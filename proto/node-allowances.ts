/** Privileged containers and devices, which an administrator has to allow on each node with tesserad flags. */
import type { ContainerSpec, NodeDescription, TaskSpec } from './gen/tessera.ts';

export interface Allowances {
  readonly allowsPrivileged: boolean;
  readonly allowedDevices: readonly string[];
}

type HostAccess = Pick<ContainerSpec, 'isPrivileged' | 'devices'>;

const containersOf = (spec: TaskSpec | undefined): readonly ContainerSpec[] =>
  spec === undefined ? [] : [...spec.initContainers, ...spec.containers];

/** The first flag of the container that the node does not allow; undefined if there is none. */
export function forbiddenOn(
  node: NodeDescription | Allowances | undefined,
  containers: readonly HostAccess[],
): string | undefined {
  if (node?.allowsPrivileged === true) return undefined;
  for (const { isPrivileged, devices } of containers) {
    if (isPrivileged) return '--privileged';
    const allowed = node?.allowedDevices ?? [];
    const forbidden = devices.find(({ source }) => !allowed.some((path) => isIn(source, path)));
    if (forbidden !== undefined) return `--device ${forbidden.source}`;
  }
  return undefined;
}

const isIn = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(`${folder}/`);

/** The containers of a task that need such permissions. */
export function askingContainers(spec: TaskSpec | undefined): readonly HostAccess[] {
  return containersOf(spec).filter((one) => one.isPrivileged || one.devices.length > 0);
}
