/** Finds the paths that a change of routes opens to more clients. Pure. */
import type { Route, Service } from '#proto';
import { routeKey, routeKeys, routesOf, wildcardOver } from '../../store/route-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';

const warningsMax = 20;

/** The options that restrict who may use the route. */
export const guardsOf = (route: Route): readonly string[] => [
  ...(route.basicAuthSecret === '' ? [] : ['basic-auth']),
  ...(route.forwardAuth === undefined ? [] : ['forward-auth']),
  ...(route.allowedAddresses.length === 0 || route.allowedAddresses.includes('0.0.0.0/0')
    ? []
    : ['allow']),
];

type ByHost = ReadonlyMap<string, readonly Route[]>;

const covers = (outer: Route, inner: Route): boolean =>
  `${inner.path}/`.startsWith(`${outer.path}/`);

/** The route whose options a request for the URL of `place` meets, as the proxy chooses it. */
function servingRoute(routes: ByHost, place: Route): Route | undefined {
  const ofHost = routes.get(place.host) ?? routes.get(wildcardOver(place.host)) ?? [];
  // Port 80 redirects to an HTTPS route, unless an HTTP route has the same path.
  return ofHost
    .filter((one) => covers(one, place) && (place.isPlainHttp || !one.isPlainHttp))
    .toSorted((a, b) => a.path.length - b.path.length || +a.isPlainHttp - +b.isPlainHttp)
    .at(-1);
}

function warning(place: Route, earlier: Route | undefined, now: Route | undefined): string[] {
  if (earlier === undefined || now === undefined || now.redirect !== undefined) return [];
  const lost = guardsOf(earlier).filter((one) => !guardsOf(now).includes(one));
  if (lost.length === 0) return [];
  const [was, is] = [routeKey(earlier), routeKey(now)];
  const guards = lost.join(' and ');
  return [
    was === is
      ? `route ${is} loses ${guards}: if that is not intended, write the route with all its options`
      : `${routeKey(place)} loses ${guards} of route ${was}, because route ${is} serves it now: if that is not intended, give the path a route with ${guards}`,
  ];
}

/** The other services with routes for the names of these. */
export function neighboursOf(tx: ReadTransaction, services: readonly Service[]): Service[] {
  const hosts = new Set(
    services.flatMap(routesOf).flatMap(({ host }) => [host, wildcardOver(host)]),
  );
  const found = [...hosts].flatMap((host) => [
    ...tx.byIndex('service', 'route', routeKeys.host(host)),
  ]);
  return [...new Set(found)].filter(({ id }) => !services.some((one) => one.id === id));
}

/** One line for each path that is still served, but without a restriction that it had. */
export function lostGuardWarnings(
  servicesBefore: readonly Service[],
  servicesAfter: readonly Service[],
): readonly string[] {
  const [before, after] = [servicesBefore.flatMap(routesOf), servicesAfter.flatMap(routesOf)];
  if (!before.some((route) => guardsOf(route).length > 0)) return [];
  const earlier = Map.groupBy(before, ({ host }) => host);
  const now = Map.groupBy(after, ({ host }) => host);
  const places = new Map([...before, ...after].map((route) => [routeKey(route), route]));
  const inPlace = [...places.values()].flatMap((place) =>
    warning(place, servingRoute(earlier, place), servingRoute(now, place)),
  );
  // A service that has changed its name or scheme still serves the same paths.
  const moved = servicesBefore.flatMap((service) => {
    const gone = routesOf(service).filter((route) => servingRoute(now, route) === undefined);
    const keys = new Set(routesOf(service).map(routeKey));
    const added = routesOf(servicesAfter.find(({ id }) => id === service.id)).filter(
      (route) => !keys.has(routeKey(route)),
    );
    return gone.flatMap((route) => {
      const heir = added.find((one) => one.targetPort === route.targetPort && covers(one, route));
      const place = heir && { ...heir, path: route.path };
      return place === undefined ? [] : warning(place, route, servingRoute(now, place));
    });
  });
  const lines = [...new Set([...inPlace, ...moved])];
  return lines.length > warningsMax
    ? [...lines.slice(0, warningsMax), `and ${lines.length - warningsMax} more like these`]
    : lines;
}
