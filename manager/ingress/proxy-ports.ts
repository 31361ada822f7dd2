/** Ports 80 and 443 of the ingress nodes. A service that published one would receive the requests of all routes. Pure. */
import { ClusterError } from '#lib';
import { Protocol, PublishMode } from '#proto';
import type { PortConfig, ServiceSpec } from '#proto';
import { satisfiesPlacement } from '#scheduler';
import { portKey } from '../store/network-keys.ts';
import type { ReadTransaction } from '../store/types.ts';
import { gatewayRouteOf } from './gateway-route.ts';
import { hasIngressLabel, hasRoutes, ingressSpecOf, proxyPorts, routedServices } from './routes.ts';
import { unscoped } from '../store/unscoped.ts';

export const isProxyPort = ({ protocol, publishedPort }: PortConfig): boolean =>
  protocol === Protocol.TCP && proxyPorts.includes(publishedPort);

/** The port of the proxies that the service would take on an ingress node. */
function takenPort(tx: ReadTransaction, spec: ServiceSpec | undefined): number | undefined {
  const ingress = ingressSpecOf(tx);
  const mayRunOnIngressNode = (): boolean =>
    (ingress?.nodeLabel ?? '') === '' ||
    [...tx.list('node')].some(
      (node) => hasIngressLabel(node, ingress) && satisfiesPlacement(node, spec?.task?.placement),
    );
  return spec?.endpoint?.ports.find(
    (port) => isProxyPort(port) && (port.mode === PublishMode.INGRESS || mayRunOnIngressNode()),
  )?.publishedPort;
}

const elsewhere = 'publish it with mode=host on nodes without the label of --ingress-node-label';

/** Why no proxy can listen; undefined if they can. Ignores the service with the id `exceptId`. */
export function proxyPortConflict(tx: ReadTransaction, exceptId = ''): string | undefined {
  const all = unscoped(tx);
  const [cluster] = all.list('cluster');
  for (const port of proxyPorts) {
    if (cluster?.spec?.gatewayPort === port)
      return `routes need port ${port}, which is the port of the HTTP API: choose another --gateway-port`;
    for (const { id, spec, isRemoving } of all.byIndex(
      'service',
      'publishedPort',
      portKey(Protocol.TCP, port),
    )) {
      const taken = id === exceptId || isRemoving ? undefined : takenPort(all, spec);
      if (taken === undefined) continue;
      const who = tx.get('service', id) ? `service ${spec?.name ?? ''}` : 'another stack';
      return `routes need port ${taken}, which ${who} publishes: replace that port with a route, or ${elsewhere}`;
    }
  }
  return undefined;
}

/** The port that the service publishes although routes need it, its own or those of other services. */
export function takesProxyPort(
  tx: ReadTransaction,
  id: string,
  spec: ServiceSpec,
): number | undefined {
  const all = unscoped(tx);
  const port = takenPort(all, spec);
  if (port === undefined || spec.routes.length > 0 || gatewayRouteOf(all)) return port;
  for (const other of routedServices(all)) if (other.id !== id) return port;
  return undefined;
}

/** FAILED_PRECONDITION. */
export function requireNoProxyPort(tx: ReadTransaction, id: string, spec: ServiceSpec): void {
  const port = takesProxyPort(tx, id, spec);
  if (port !== undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `port '${port}' is in use by the cluster's routes: use --route instead, or ${elsewhere}`,
      { details: { field: 'spec.endpoint.ports' } },
    );
}

/** After a change of the ingress nodes or of the gateway's port. FAILED_PRECONDITION. */
export function requireProxyPortsFree(tx: ReadTransaction): void {
  const conflict = hasRoutes(unscoped(tx)) ? proxyPortConflict(tx) : undefined;
  if (conflict !== undefined) throw new ClusterError('FAILED_PRECONDITION', conflict);
}
