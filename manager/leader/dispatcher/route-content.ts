/** Builds what ingress nodes are told about routes from objects of the store. Pure. */
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { parseIpAddress } from '#lib';
import { NodeState, ProxySettings, RoutedService, ServedRoute } from '#proto';
import type { Route, Service } from '#proto';
import { acmeThumbprint } from '../../ingress/certificates/served.ts';
import { trustBundle } from '../../trust/ca/root-rotation.ts';
import { gatewayKeyOf, gatewayRouteOf } from '../../ingress/gateway-route.ts';
import { usersOf } from '../../ingress/passwords.ts';
import { holdsRequests, routedPortsOf } from '../../ingress/routes.ts';
import { gapHoldMs, hasUpdateGap } from '../../ingress/update-gap.ts';
import { authServerOf, routesOf } from '../../store/route-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { canaryOf, canaryPercentOf } from '../../base/tasks/canary.ts';
import { dataPathAddress, withoutPort } from './network-content.ts';

/** For a node that runs a proxy. */
export function proxySettings(tx: ReadTransaction): ProxySettings {
  const [cluster] = tx.list('cluster');
  const { proxyProtocolFrom = [], trustedProxies = [] } = cluster?.spec?.ingress ?? {};
  // Derived, so that every leader has the same key without storing another secret.
  const key = hmac(sha256, cluster?.rootCa?.keyPem ?? new Uint8Array(0), utf8ToBytes('cookies'));
  const cookieKey = bytesToHex(key);
  return ProxySettings.create({
    isEnabled: true,
    proxyProtocolFrom,
    trustedProxies,
    cookieKey,
    acmeThumbprint: acmeThumbprint(tx),
  });
}

function servedRoute(tx: ReadTransaction, route: Route): ServedRoute {
  const { basicAuthSecret } = route;
  const secret = basicAuthSecret === '' ? undefined : tx.byName('secret', basicAuthSecret);
  const server = authServerOf(route);
  return ServedRoute.create({
    route,
    users: secret === undefined ? {} : usersOf(secret.data),
    // The name of a removed service must not be looked up in DNS, where somebody else may answer.
    forwardAuthServiceId: server ? (tx.serviceByName(server.name)?.id ?? 'removed') : '',
  });
}

function canaryShare(tx: ReadTransaction, service: Service): Partial<RoutedService> {
  const canary = canaryOf(tx, service);
  if (canary === undefined) return {};
  const canaryTaskIds = canary.newTasks.map(({ id }) => id).sort();
  return { canaryTaskIds, canaryPercent: canaryPercentOf(service) };
}

/** Undefined if the service has no routes and none asks it. `before`: what was published. */
export function routedService(
  tx: ReadTransaction,
  service: Service | undefined,
  before?: RoutedService,
): RoutedService | undefined {
  if (service === undefined) return undefined;
  const routes = routesOf(service).map((route) => servedRoute(tx, route));
  if (routes.length === 0 && routedPortsOf(tx, service).length === 0) return undefined;
  const hasGap = hasUpdateGap(tx, service, (before?.holdMs ?? 0) > 0);
  return RoutedService.create({
    serviceId: service.id,
    name: service.spec?.name ?? '',
    routes,
    isAutoscaled: hasGap || holdsRequests(service),
    holdMs: hasGap ? gapHoldMs : 0,
    ...canaryShare(tx, service),
  });
}

/** In place of a service's id. */
export const gatewayId = 'gateway';

/** Undefined unless the HTTP API has a route. */
export function routedGateway(tx: ReadTransaction): RoutedService | undefined {
  const route = gatewayRouteOf(tx);
  if (route === undefined) return undefined;
  const [cluster] = tx.list('cluster');
  const addresses = [...tx.list('node')].flatMap((node) => {
    if (node.managerStatus === undefined || node.status?.state === NodeState.DOWN) return [];
    const host = withoutPort(node.managerStatus.address);
    return parseIpAddress(host) === undefined ? dataPathAddress(node) : host;
  });
  return RoutedService.create({
    serviceId: gatewayId,
    name: 'tessera.gateway',
    routes: [ServedRoute.create({ route })],
    gateway: {
      addresses: addresses.sort(),
      caPem: trustBundle(cluster),
      key: gatewayKeyOf(cluster) ?? '',
    },
  });
}
