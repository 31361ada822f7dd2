/**
 * Who may have a route. A name belongs to the stack that has routes for it, or to the services outside stacks. These
 * checks read all services, also those that are hidden from the caller, so their errors never name another stack. Pure.
 */
import { ClusterError } from '#lib';
import type { Route, Service, ServiceSpec } from '#proto';
import { matchesStack, stackOf } from '#spec/stack-label';
import { routeKey, routeKeys, routesOf, wildcardOver } from '../store/route-keys.ts';
import type { ReadTransaction } from '../store/types.ts';
import { ingressSpecOf, routedServices, servicesAt } from './routes.ts';
import { unscoped } from '../store/unscoped.ts';

/** The services with routes that match some of the same names as `host`, and the host of those routes. */
function* overlapping(tx: ReadTransaction, host: string): Generator<readonly [Service, string]> {
  const wildcard = wildcardOver(host);
  if (host !== wildcard) {
    for (const name of [host, wildcard])
      for (const service of servicesAt(tx, name)) yield [service, name];
    return;
  }
  for (const service of tx.byIndex('service', 'route', routeKeys.under(wildcard)))
    for (const route of routesOf(service))
      if (wildcardOver(route.host) === wildcard) yield [service, route.host];
}

/** Only deployers of the whole cluster can create services outside stacks, so these need not be listed. */
function isShared(shares: readonly string[], host: string, stacks: readonly string[]): boolean {
  const patterns = shares.flatMap((entry) => {
    const [name, pattern = '*'] = entry.split('=');
    return name === host ? pattern : [];
  });
  const isListed = (stack: string): boolean =>
    patterns.some((pattern) => stack === '' || matchesStack(pattern, stack));
  return stacks.every(isListed);
}

/** The host of another stack's route that `host` may not overlap, if there is one. */
function takenHost(
  tx: ReadTransaction,
  shares: readonly string[],
  id: string,
  stack: string,
  host: string,
): string | undefined {
  for (const [other, theirs] of overlapping(tx, host)) {
    const owner = stackOf(other.spec);
    if (other.id === id || owner === stack) continue;
    if (!isShared(shares, widest(host, theirs), [stack, owner])) return theirs;
  }
  return undefined;
}

const widest = (a: string, b: string): string => (a.startsWith('*') ? a : b);

/** Why the service with this id and spec cannot have the route; undefined if it can. */
export function routeConflict(
  scoped: ReadTransaction,
  id: string,
  spec: ServiceSpec,
  route: Route,
): string | undefined {
  const tx = unscoped(scoped);
  const { host } = route;
  if (host === ingressSpecOf(tx)?.gatewayHost)
    return `${host} is the name of the cluster's HTTP API: choose another name`;
  const stack = stackOf(spec);
  const theirs = takenHost(tx, ingressSpecOf(tx)?.sharedHosts ?? [], id, stack, host);
  if (theirs !== undefined) {
    let what = host;
    if (theirs !== host) what = host.startsWith('*') ? `a name under ${host}` : theirs;
    const owner = stack === '' ? 'a stack' : 'another stack, or to a service outside stacks';
    return (
      `${what} belongs to ${owner}: choose another name, or have an admin run this for each` +
      ` stack that shares it: tsctl cluster update --ingress-share-add '${widest(host, theirs)}=STACK'`
    );
  }
  const key = routeKey(route);
  for (const other of servicesAt(tx, host)) {
    if (other.id === id || !routesOf(other).some((one) => routeKey(one) === key)) continue;
    return stackOf(other.spec) === stack
      ? `service ${other.spec?.name ?? ''} already has this route: remove it there first`
      : 'a service of another stack already has this route: choose another path';
  }
  return undefined;
}

/** FAILED_PRECONDITION if stacks use a name together that `shares` does not allow them to. */
export function requireStillShared(tx: ReadTransaction, shares: readonly string[]): void {
  for (const service of routedServices(tx))
    for (const { host } of routesOf(service)) {
      const theirs = takenHost(tx, shares, service.id, stackOf(service.spec), host);
      if (theirs === undefined) continue;
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `${widest(host, theirs)} is still shared by service ${service.spec?.name ?? ''} and another` +
          " stack: remove the routes of one of them first, see 'tsctl route ls'",
        { details: { field: 'spec.ingress.shared_hosts' } },
      );
    }
}
