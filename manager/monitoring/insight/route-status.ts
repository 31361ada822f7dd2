/** The routes that a caller may see, their state, and what to probe for them. Pure. */
import { parseIpAddress } from '#lib';
import type { Ms } from '#lib';
import {
  HostProblem,
  IngressNode,
  ListRoutesResponse,
  NodeState,
  RouteStatus,
  redactedText,
  subjectOf,
} from '#proto';
import type { Endpoint, ListRoutesRequest, Node, Route, RouteProbe, Service, Task } from '#proto';
import { stackOf } from '#spec/stack-label';
import { holdersOf, textOf } from '../../ingress/addresses/holders.ts';
import {
  dataPathAddress,
  endpointOn,
  withoutPort,
} from '../../leader/dispatcher/network-content.ts';
import { certificateStatus } from '../../ingress/certificates/status.ts';
import { dnsEntryOf } from '../../ingress/dns/zones.ts';
import { gatewayRouteOf } from '../../ingress/gateway-route.ts';
import {
  holdsRequests,
  ingressSpecOf,
  isIngressNode,
  routedServices,
} from '../../ingress/routes.ts';
import { authServerOf, routeKey, routesOf, wildcardOver } from '../../store/route-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { isGlobal, replicasOf } from '../../base/tasks/service-config.ts';
import { isWanted } from '../../base/tasks/task-state.ts';
import { isScoped, unscoped } from '../../store/unscoped.ts';

/** A page ends with the name that reaches this number. */
const routesPerPage = 500;
/** Nodes that are named for one route: usually all report the same. */
const problemsMax = 20;
const tasksPerPortMax = 8;
const taskProbesMax = 250;

const isReady = ({ status }: Node): boolean => status?.state === NodeState.READY;

export function ingressNodes(tx: ReadTransaction): readonly IngressNode[] {
  const spec = ingressSpecOf(tx);
  const floating = [...unscoped(tx).list('floatingAddress')].flatMap((address) =>
    holdersOf(tx, address).map(({ id }) => ({ id, address: textOf(address) })),
  );
  const nodes = [...tx.list('node')].map((node) => {
    const { id, status, managerStatus, description } = node;
    const given = [status?.address ?? '', managerStatus?.address ?? ''].map(withoutPort);
    const held = floating.flatMap((one) => (one.id === id ? one.address : []));
    const addresses = [...new Set([...given, dataPathAddress(node), ...held])];
    return IngressNode.create({
      nodeId: id,
      hostname: description?.hostname || id,
      addresses: addresses.filter((one) => parseIpAddress(one) !== undefined),
      isIngress: isIngressNode(node, spec),
      isReady: isReady(node),
      problems: description?.problems.filter(({ code }) => code === 'proxy') ?? [],
    });
  });
  return nodes.sort((a, b) => (a.hostname < b.hostname ? -1 : 1));
}

/** The tasks that get requests, with their endpoints on the ingress network. */
export function readyTasks(tx: ReadTransaction, serviceId: string): readonly [Task, Endpoint][] {
  const all = unscoped(tx);
  return [...tx.tasksOfService(serviceId)].flatMap((task): [Task, Endpoint][] => {
    const ingress = task.networks.find(({ networkId }) => all.get('network', networkId)?.isIngress);
    const endpoint = ingress && endpointOn(ingress.networkId, task, all);
    return endpoint?.isServing === true ? [[task, endpoint]] : [];
  });
}

export type ProbeTarget = Omit<RouteProbe, 'nodeId' | 'state'> & { readonly address: string };

/** Addresses come only from the store: a caller cannot choose where nodes connect. */
export function taskTargets(
  tx: ReadTransaction,
  serviceIds: readonly string[],
): readonly ProbeTarget[] {
  const ports = [...new Set(serviceIds)].flatMap((serviceId) => {
    const routes = routesOf(tx.get('service', serviceId)).filter(({ redirect }) => !redirect);
    return [...new Set(routes.map(({ targetPort }) => targetPort))].map((port) => ({
      serviceId,
      port,
    }));
  });
  const count = Math.max(1, Math.min(tasksPerPortMax, Math.floor(taskProbesMax / ports.length)));
  return ports.slice(0, taskProbesMax).flatMap(({ serviceId, port }) =>
    readyTasks(tx, serviceId)
      .slice(0, count)
      .map(([{ serviceName, slot, nodeId }, { address }]) => ({
        serviceId,
        taskName: `${serviceName}.${slot || nodeId}`,
        address: address.split('/')[0] ?? '',
        port,
      })),
  );
}

function taskCounts(tx: ReadTransaction, service: Service | undefined): Partial<RouteStatus> {
  if (service === undefined) {
    const managers = [...tx.list('node')].filter(({ managerStatus }) => managerStatus);
    return { readyTasks: managers.filter(isReady).length, desiredTasks: managers.length };
  }
  const desiredTasks = isGlobal(service)
    ? [...tx.tasksOfService(service.id)].filter(isWanted).length
    : replicasOf(service);
  const names = { serviceId: service.id, serviceName: service.spec?.name ?? '' };
  const counts = { readyTasks: readyTasks(tx, service.id).length, desiredTasks };
  return { ...names, ...counts, holdsRequests: holdsRequests(service) };
}

function withoutSecrets(route: Route): Route {
  const { requestHeaders, forwardAuth } = route;
  const headers = Object.entries(requestHeaders).map(([name, value]) => [
    name,
    value && redactedText,
  ]);
  const url =
    forwardAuth?.url.replace(/\/\/[^/]*@/, '//').replace(/\?.*/s, `?${redactedText}`) ?? '';
  return {
    ...route,
    requestHeaders: Object.fromEntries(headers) as Route['requestHeaders'],
    forwardAuth: forwardAuth && { ...forwardAuth, url },
  };
}

/** What nodes report against single routes and certificates, by code and subject. */
function reportedProblems(tx: ReadTransaction): ReadonlyMap<string, RouteStatus['problems']> {
  const all = [...tx.list('node')]
    .filter(isReady)
    .flatMap(({ id, description }) =>
      (description?.problems ?? []).map((problem) => ({ nodeId: id, problem })),
    );
  return Map.groupBy(all, ({ problem }) => `${problem.code} ${subjectOf(problem)}`);
}

/** Why the service that routes ask for forward auth cannot answer; empty if it can. */
function authProblems(tx: ReadTransaction, name: string): RouteStatus['problems'] {
  const service = tx.serviceByName(name);
  const exists = service?.isRemoving === false;
  if (exists && readyTasks(tx, service.id).length > 0) return [];
  const problem = HostProblem.create({
    code: 'forward-auth',
    what: `forward auth asks service ${name}, which ${exists ? 'has no ready task' : 'does not exist'}, so the route admits nobody`,
    remedy: exists
      ? `see 'tsctl why ${name}'`
      : "create that service, or change the route's forward-auth",
  });
  return [{ nodeId: '', problem }];
}

interface Owned {
  readonly route: Route;
  /** Undefined for the route of the HTTP API. */
  readonly service: Service | undefined;
}

function matchingRoutes(tx: ReadTransaction, { host, serviceId }: ListRoutesRequest): Owned[] {
  const routes: Owned[] = [...routedServices(tx)].flatMap((service) =>
    routesOf(service).map((route) => ({ route, service })),
  );
  const gateway = gatewayRouteOf(tx);
  // Its certificate belongs to no stack, so only callers who see the whole cluster find it.
  if (gateway && (!isScoped(tx) || tx.get('certificate', gateway.host)))
    routes.push({ route: gateway, service: undefined });
  const own = serviceId === '' ? routes : routes.filter(({ service }) => service?.id === serviceId);
  if (host === '') return own;
  const name = routes.some(({ route }) => route.host === host) ? host : wildcardOver(host);
  return own.filter(({ route }) => route.host === name);
}

export function listRoutes(
  tx: ReadTransaction,
  request: ListRoutesRequest,
  nowMs: Ms,
): ListRoutesResponse {
  const order = ({ route }: Owned): string => `${route.host} ${route.path} ${routeKey(route)}`;
  const rest = matchingRoutes(tx, request)
    .filter(({ route }) => route.host > request.afterHost)
    .sort((a, b) => (order(a) < order(b) ? -1 : 1));
  const lastHost = rest[routesPerPage - 1]?.route.host;
  const page = lastHost === undefined ? rest : rest.filter(({ route }) => route.host <= lastHost);
  const reported = reportedProblems(unscoped(tx));
  const counts = new Map<string, Partial<RouteStatus>>();
  const byAuthServer = new Map<string, RouteStatus['problems']>();
  const routes = page.map(({ route, service }) => {
    const { host, path, isPlainHttp } = route;
    const subjects = [`route ${host}${path}`, ...(isPlainHttp ? [] : [`certificate ${host}`])];
    const server = authServerOf(route)?.name;
    const ofAuth =
      server === undefined
        ? []
        : byAuthServer.getOrInsertComputed(server, () => authProblems(unscoped(tx), server));
    return RouteStatus.create({
      ...counts.getOrInsertComputed(service?.id ?? '', () => taskCounts(tx, service)),
      route: withoutSecrets(route),
      certificate: isPlainHttp ? undefined : certificateStatus(tx, host, nowMs),
      dns: dnsEntryOf(unscoped(tx), host, stackOf(service?.spec)),
      problems: [...ofAuth, ...subjects.flatMap((one) => reported.get(one) ?? [])].slice(
        0,
        problemsMax,
      ),
    });
  });
  return ListRoutesResponse.create({
    routes,
    hasMore: page.length < rest.length,
    nodes: ingressNodes(tx),
    nodeLabel: ingressSpecOf(tx)?.nodeLabel ?? '',
  });
}
