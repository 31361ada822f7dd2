/** The routes of a service that is being written: their references, their conflicts, and the services that they ask. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { BackendProtocol, noIngressNodeText, Protocol, UpdateState } from '#proto';
import type { Route, Service, ServiceSpec } from '#proto';
import { invalid, isNodeNetwork, quoted } from '#spec/validation';
import { isInStack, stackOf } from '#spec/stack-label';
import { requirePasswords } from '../../ingress/passwords.ts';
import { proxyPortConflict, requireNoProxyPort } from '../../ingress/proxy-ports.ts';
import { routeConflict } from '../../ingress/route-conflicts.ts';
import { ingressSpecOf, isIngressNode, supportsRoutes } from '../../ingress/routes.ts';
import { findFile } from '../../base/objects/refs.ts';
import { reviseService } from '../../base/objects/revisions.ts';
import {
  authServerOf,
  routeKey,
  routeKeys,
  routesOf,
  secretsOfRoute,
} from '../../store/route-keys.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isJobSpec } from '../../base/tasks/job-config.ts';
import { isRouteTarget, needsIngress } from '../../base/tasks/network-needs.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { updateStateOf } from '../../base/tasks/update-state.ts';
import { guardsOf } from './lost-guards.ts';
import { withSpec } from './next-service.ts';
import { unscoped } from '../../store/unscoped.ts';

const field = 'spec.routes';

/**
 * The spec with the full names of its routes' secrets and servers of forward auth. Within a stack, NAME means STACK_NAME
 * if that exists. `before`: the current spec, whose servers may have been removed since. NOT_FOUND.
 */
export function resolveRoutes(
  tx: ReadTransaction,
  spec: ServiceSpec,
  before?: ServiceSpec,
): ServiceSpec {
  if (spec.routes.length === 0) return spec;
  const stack = stackOf(spec);
  const inStack = (table: 'secret' | 'service', name: string): string | undefined => {
    const found = tx.byName(table, `${stack}_${name}`)?.spec;
    return isInStack(found, stack) ? found.name : undefined;
  };
  // These may be hidden from a caller who only scales the service.
  const known = new Set(['', ...(before?.routes ?? []).flatMap(secretsOfRoute)]);
  const secret = (ref: string): string =>
    known.has(ref)
      ? ref
      : (inStack('secret', ref) ?? findFile(tx, 'secret', ref).spec?.name ?? ref);
  const forwardAuthOf = (route: Route): Route['forwardAuth'] => {
    const { forwardAuth } = route;
    const given = authServerOf(route)?.name;
    if (forwardAuth === undefined || given === undefined) return forwardAuth;
    if (before?.routes.some((one) => one.forwardAuth?.url === forwardAuth.url)) return forwardAuth;
    const name =
      inStack('service', given) ??
      (given === spec.name ? given : tx.serviceByName(given)?.spec?.name);
    if (name === undefined)
      throw new ClusterError(
        'NOT_FOUND',
        `route ${routeKey(route)}: forward auth asks service ${quoted(given)}, which does not exist:` +
          ' create it first, or use a name with a dot for a server outside the cluster',
        { details: { field } },
      );
    return { ...forwardAuth, url: forwardAuth.url.replace(`//${given}`, `//${name}`) };
  };
  const routes = spec.routes.map((route) => ({
    ...route,
    basicAuthSecret: secret(route.basicAuthSecret),
    certificateSecret: secret(route.certificateSecret),
    ...(route.forwardAuth && { forwardAuth: forwardAuthOf(route) }),
  }));
  return { ...spec, routes };
}

/** Why proxies cannot connect to the tasks of this spec; undefined if they can. */
function unreachable(spec: ServiceSpec | undefined): string | undefined {
  if (spec !== undefined && isJobSpec(spec)) return 'is a job: use a replicated or global service';
  const own = spec?.task?.networks.find(
    ({ network }) => isNodeNetwork(network) && network !== 'bridge',
  );
  return own && `has --network ${own.network}: use another network`;
}

/** The ports at which routes ask the service with this name; ascending. */
function askedPorts(tx: ReadTransaction, name: string): readonly number[] {
  const askers = [...unscoped(tx).byIndex('service', 'route', routeKeys.asks(name))];
  const servers = askers.flatMap(routesOf).flatMap((route) => authServerOf(route) ?? []);
  const ports = servers.flatMap((one) => (one.name === name ? one.port : []));
  return [...new Set(ports)].sort((a, b) => a - b);
}

function requireRoute(tx: ReadTransaction, id: string, spec: ServiceSpec, route: Route): void {
  const at = `route ${routeKey(route)}`;
  const conflict = routeConflict(tx, id, spec, route);
  if (conflict !== undefined)
    throw new ClusterError('FAILED_PRECONDITION', `${at}: ${conflict}`, { details: { field } });
  for (const name of secretsOfRoute(route)) {
    const { data } = findFile(unscoped(tx), 'secret', name);
    if (name === route.basicAuthSecret) requirePasswords(name, data);
  }
  const server = authServerOf(route)?.name;
  const problem = server && unreachable(tx.serviceByName(server)?.spec);
  if (problem) throw invalid(field, `${at}: forward auth asks service ${server}, which ${problem}`);
}

/** FAILED_PRECONDITION or INVALID_SPEC. `id`: the service's own id; `spec` is resolved. */
export function requireRoutes(tx: ReadTransaction, id: string, spec: ServiceSpec): void {
  requireNoProxyPort(tx, id, spec);
  const problem = unreachable(spec);
  if (problem !== undefined && (isRouteTarget(spec) || askedPorts(tx, spec.name).length > 0))
    throw invalid(field, `routes cannot reach service ${spec.name}, because it ${problem}`);
  if (spec.routes.length === 0) return;
  const conflict = proxyPortConflict(tx, id);
  if (conflict !== undefined)
    throw new ClusterError('FAILED_PRECONDITION', conflict, { details: { field } });
  for (const route of spec.routes) requireRoute(tx, id, spec, route);
}

/** After a service was written: attaches it, and the services that it asks, to the ingress network for forward auth. */
export function attachAuthServers(tx: WriteTransaction, name: string, nowMs: Ms): void {
  const written = tx.serviceByName(name);
  if (written === undefined) return;
  setAuthPorts(tx, written, askedPorts(tx, name), nowMs);
  for (const { name: asked, port } of routesOf(written).flatMap((one) => authServerOf(one) ?? [])) {
    const server = tx.serviceByName(asked);
    if (server === undefined || server.authPorts.includes(port)) continue;
    const ports = [...server.authPorts, port].sort((a, b) => a - b);
    setAuthPorts(tx, server, ports, nowMs);
  }
}

function setAuthPorts(
  tx: WriteTransaction,
  service: Service,
  authPorts: readonly number[],
  nowMs: Ms,
): void {
  if (isSame(service.authPorts, authPorts)) return;
  const next = { ...service, authPorts };
  const { spec, imageDigests } = service;
  const state = updateStateOf(service);
  // In any other state, the orchestrator replaces the tasks that lack an address on the ingress network by itself.
  const hasEnded = state === UpdateState.COMPLETED || state === UpdateState.ROLLBACK_COMPLETED;
  if (spec?.task === undefined || needsIngress(service) || !hasEnded) {
    tx.update('service', next);
    return;
  }
  const task = { ...spec.task, forceUpdate: spec.task.forceUpdate + 1 };
  reviseService(tx, service, withSpec(next, { ...spec, task }, imageDigests), nowMs);
}

function bypassWarnings({ endpoint, routes }: ServiceSpec): readonly string[] {
  const published = (endpoint?.ports ?? []).filter(({ protocol }) => protocol === Protocol.TCP);
  return [...new Set(published.map(({ targetPort }) => targetPort))].flatMap((port) => {
    const route = routes.find(
      (one) => one.redirect === undefined && one.targetPort === port && guardsOf(one).length > 0,
    );
    return route === undefined
      ? []
      : `port ${port} is also published, where clients bypass ${guardsOf(route).join(' and ')} of route ${routeKey(route)}: stop publishing it`;
  });
}

export function routeWarnings(tx: ReadTransaction, { spec }: Service): readonly string[] {
  if (spec === undefined || spec.routes.length === 0) return [];
  const warnings = [...bypassWarnings(spec)];
  const nodes = [...tx.list('node')];
  const ingress = ingressSpecOf(tx);
  if (ingress?.nodeLabel && !nodes.some((node) => isIngressNode(node, ingress)))
    warnings.push(noIngressNodeText(ingress.nodeLabel));
  const old = nodes.filter((node) => node.description !== undefined && !supportsRoutes(node));
  if (old.length > 0)
    warnings.push(
      `routes do not work on ${old.length === 1 ? 'node' : `${old.length} nodes such as`} ${old[0]?.description?.hostname ?? ''}, nor reach tasks there: update tesserad`,
    );
  const encrypted = spec.task?.networks
    .map(({ network }) => tx.get('network', network)?.spec)
    .find((network) => network?.isEncrypted);
  const isPlain = ({ redirect, protocol }: Route): boolean =>
    redirect === undefined && protocol !== BackendProtocol.HTTPS;
  if (encrypted !== undefined && spec.routes.some(isPlain))
    warnings.push(
      `requests of routes reach the tasks over the ingress network, which unlike ${encrypted.name} is not encrypted: serve HTTPS in the tasks`,
    );
  return warnings;
}
