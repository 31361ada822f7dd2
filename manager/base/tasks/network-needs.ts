/** What services and tasks need from the allocator. */
import { EndpointMode, PublishMode } from '#proto';
import type { NetworkAttachmentConfig, Service, ServiceSpec, Task, TaskSpec } from '#proto';
import { isNodeNetwork } from '#spec/validation';

/** The cluster networks that the tasks attach to. */
export function attachmentsOf(spec: TaskSpec | undefined): readonly NetworkAttachmentConfig[] {
  const networks = spec?.networks ?? [];
  return networks.length === 0 ? networks : networks.filter((one) => !isNodeNetwork(one.network));
}

/** Whether a route passes requests to the tasks, rather than redirecting them. */
export const isRouteTarget = (spec: ServiceSpec | undefined): boolean =>
  spec?.routes.some(({ redirect }) => redirect === undefined) === true;

/** Whether the spec attaches its tasks to the ingress network. */
export function asksForIngress(spec: ServiceSpec | undefined): boolean {
  const ports = spec?.endpoint?.ports ?? [];
  return ports.some(({ mode }) => mode === PublishMode.INGRESS) || isRouteTarget(spec);
}

/** Whether its tasks attach to the ingress network. */
export function needsIngress(service: Service | undefined): boolean {
  return service !== undefined && (service.authPorts.length > 0 || asksForIngress(service.spec));
}

/** Whether its tasks need addresses before they can be placed. */
export function needsAddresses(service: Service): boolean {
  return attachmentsOf(service.spec?.task).length > 0 || needsIngress(service);
}

/** Whether the service has virtual addresses. */
export function hasVirtualAddresses(service: Service): boolean {
  return (service.spec?.endpoint?.mode ?? EndpointMode.VIP) === EndpointMode.VIP;
}

/** Whether the task has an address on the ingress network. */
export function isOnIngress(task: Task): boolean {
  return task.networks.length > attachmentsOf(task.spec).length;
}
