/** Facts about routes and ingress nodes, read from the store. Pure. */
import { UpdateState } from '#proto';
import type { IngressSpec, Node, Service, ServiceSpec } from '#proto';
import { routeKeys, routesOf } from '../store/route-keys.ts';
import type { ReadTransaction } from '../store/types.ts';
import { isHalted } from '../base/tasks/halted.ts';
import { updateStateOf } from '../base/tasks/update-state.ts';
import { gatewayRouteOf } from './gateway-route.ts';

/** The ports on which the proxies listen. */
export const proxyPorts: readonly number[] = [80, 443];

/** Agents that support a lower cluster version run no proxy, and do not admit other nodes' proxies to their tasks. */
const proxyVersion = 4;

export const supportsRoutes = ({ description }: Node): boolean =>
  (description?.storeVersion ?? 0) >= proxyVersion;

export function ingressSpecOf(tx: ReadTransaction): IngressSpec | undefined {
  for (const { spec } of tx.list('cluster')) return spec?.ingress;
  return undefined;
}

/** Whether the node runs a proxy while the cluster has routes. */
export const isIngressNode = (node: Node, spec: IngressSpec | undefined): boolean =>
  supportsRoutes(node) && hasIngressLabel(node, spec);

export function hasIngressLabel(node: Node, spec: IngressSpec | undefined): boolean {
  const label = spec?.nodeLabel ?? '';
  if (label === '') return true;
  const labels = node.spec?.labels ?? {};
  const at = label.indexOf('=');
  return at < 0 ? Object.hasOwn(labels, label) : labels[label.slice(0, at)] === label.slice(at + 1);
}

/** Whether the proxies hold and count the service's requests. No request starts a task of a stopped stack. */
export const holdsRequests = (service: Service): boolean =>
  service.spec?.autoscale !== undefined && !isHalted(service);

export const routedServices = (tx: ReadTransaction): Iterable<Service> =>
  tx.byIndex('service', 'route', routeKeys.any);

/** The services with a route for exactly this name or wildcard. */
export const servicesAt = (tx: ReadTransaction, host: string): Iterable<Service> =>
  tx.byIndex('service', 'route', routeKeys.host(host));

export const servicesWithRouteSecret = (tx: ReadTransaction, name: string): Iterable<Service> =>
  tx.byIndex('service', 'route', routeKeys.secret(name));

function isIndexed(tx: ReadTransaction, key: string): boolean {
  for (const _ of tx.byIndex('service', 'route', key)) return true;
  return false;
}

export const hasRoutes = (tx: ReadTransaction): boolean =>
  isIndexed(tx, routeKeys.any) || gatewayRouteOf(tx) !== undefined;

/** The ports of the service's tasks that proxies connect to, for its own routes and for forward auth; ascending. */
export function routedPortsOf(tx: ReadTransaction, service: Service): readonly number[] {
  const name = service.spec?.name ?? '';
  const ports = [
    ...routesOf(service).flatMap(({ redirect, targetPort }) => (redirect ? [] : targetPort)),
    ...service.authPorts.filter((port) => isIndexed(tx, routeKeys.asks(name, port))),
  ];
  return [...new Set(ports)].sort((a, b) => a - b);
}

const targetPortsOf = (spec: ServiceSpec | undefined): ReadonlySet<number> =>
  new Set(spec?.routes.flatMap(({ redirect, targetPort }) => (redirect ? [] : targetPort)));

/** The ports that only the routes of the previous spec have, until an update has replaced its tasks. */
export function formerRoutedPortsOf(service: Service): readonly number[] {
  const state = updateStateOf(service);
  if (state === UpdateState.COMPLETED || state === UpdateState.ROLLBACK_COMPLETED) return [];
  return [...targetPortsOf(service.previousSpec).difference(targetPortsOf(service.spec))];
}
