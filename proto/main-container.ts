/** Compose services whose tasks also run the containers of other Compose services. */
import type { ContainerSpec, TaskSpec } from './gen/tessera.ts';

const projectLabel = 'com.docker.compose.project';
const serviceLabel = 'com.docker.compose.service';

/** The Compose service that the container was created for, e.g. `shop_proxy`. */
export function composeServiceOf({ labels }: ContainerSpec): string {
  const key = (labels[serviceLabel] ?? '').replaceAll('.', '-');
  return `${labels[projectLabel] ?? ''}_${key}`.toLowerCase();
}

/**
 * The container that a service is named after. It is the first one, or a sidecar if the containers that share its
 * network wait for it to become healthy.
 */
export function mainContainer(
  serviceName: string,
  task: TaskSpec | undefined,
): ContainerSpec | undefined {
  const isOwn = (one: ContainerSpec): boolean =>
    one.isSidecar && composeServiceOf(one) === serviceName.toLowerCase();
  return task?.initContainers.find(isOwn) ?? task?.containers[0];
}
