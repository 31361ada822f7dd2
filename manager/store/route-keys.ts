/** Index keys of services by their routes, and by what those refer to. */
import type { Route, Service } from '#proto';
import { authServerOf } from '#spec/service/route-url';

export { authServerOf };

/** The routes that are served. A service that is being removed has released its names. */
export const routesOf = (service: Service | undefined): readonly Route[] =>
  service?.isRemoving === false ? (service.spec?.routes ?? []) : [];

/** The wildcard that matches this name; a wildcard's is itself. */
export const wildcardOver = (host: string): string => host.replace(/^[^.]*/, '*');

/** Equal for routes that match the same requests. */
export const routeKey = ({ isPlainHttp, host, path }: Route): string =>
  `${isPlainHttp ? 'http' : 'https'}://${host}${path}`;

export const secretsOfRoute = ({ basicAuthSecret, certificateSecret }: Route): readonly string[] =>
  [basicAuthSecret, certificateSecret].filter((name) => name !== '');

/** The keys of the index `route`. */
export const routeKeys = {
  any: 'any',
  host: (host: string): string => `host ${host}`,
  under: (wildcard: string): string => `under ${wildcard}`,
  secret: (name: string): string => `secret ${name.toLowerCase()}`,
  asks: (name: string, port?: number): string => `asks ${name.toLowerCase()} ${port ?? ''}`,
} as const;

export function routeKeysOfService(service: Service): string | readonly string[] {
  const routes = routesOf(service);
  if (routes.length === 0) return '';
  const keys = new Set<string>([routeKeys.any]);
  for (const route of routes) {
    keys.add(routeKeys.host(route.host)).add(routeKeys.under(wildcardOver(route.host)));
    for (const name of secretsOfRoute(route)) keys.add(routeKeys.secret(name));
    const server = authServerOf(route);
    if (server !== undefined)
      keys.add(routeKeys.asks(server.name)).add(routeKeys.asks(server.name, server.port));
  }
  return [...keys];
}
