import { ProxySettings, RoutedService, ServedCertificate } from '#proto';
import type { MessageCodec, Node, Service } from '#proto';
import { servedCertificate } from '../../ingress/certificates/served.ts';
import { hasRoutes, ingressSpecOf, isIngressNode, routedServices } from '../../ingress/routes.ts';
import { servicesWithRouteSecret } from '../../ingress/routes.ts';
import { hasUpdateGap } from '../../ingress/update-gap.ts';
import { routeKeys, routesOf } from '../../store/route-keys.ts';
import type { ReadTransaction, StoreEvent } from '../../store/types.ts';
import { canaryPercentOf } from '../../base/tasks/canary.ts';
import { authServersOf, isSame } from './network-content.ts';
import { PartWriter } from './network-parts.ts';
import type { Part } from './network-parts.ts';
import { gatewayId, proxySettings, routedGateway, routedService } from './route-content.ts';

export interface RouteListener {
  /** There are unpublished changes. */
  changed(): void;
  /** The node has to start or stop its proxy. */
  moved(nodeId: string): void;
}

/** Objects by key, and the keys that have changed since the last publication. */
interface Table<T> {
  readonly codec: MessageCodec<T>;
  readonly objects: Map<string, T>;
  readonly changed: Set<string>;
}

const tableOf = <T>(codec: MessageCodec<T>): Table<T> => ({
  codec,
  objects: new Map(),
  changed: new Set(),
});

/**
 * What the proxies serve and which nodes run one, updated from the store's commits. The cost of a commit depends on its
 * objects and on the routes that refer to them. All ingress nodes get the same messages.
 */
export class RoutePublication {
  readonly #listener: RouteListener;
  readonly #settings = tableOf(ProxySettings);
  readonly #services = tableOf(RoutedService);
  readonly #certificates = tableOf(ServedCertificate);
  readonly #nodeIds = new Set<string>();
  #hasRoutes = false;
  #full: readonly Part[] | undefined;

  constructor(listener: RouteListener) {
    this.#listener = listener;
  }

  /** The nodes that run a proxy, whatever their state. */
  get nodeIds(): ReadonlySet<string> {
    return this.#nodeIds;
  }

  /** Call it in the same turn of the event loop that takes the `image` for `rebuilding`. */
  clear(): void {
    for (const { objects } of [this.#settings, this.#services, this.#certificates]) objects.clear();
    this.#nodeIds.clear();
    this.#hasRoutes = false;
    this.#full = undefined;
  }

  /** The steps that add the objects in `image`. What was written after it comes from `take`, before or between them. */
  *rebuilding(image: ReadTransaction): Generator<(tx: ReadTransaction) => void> {
    yield (tx) => this.#setCluster(tx);
    for (const service of routedServices(image))
      yield (tx) => this.#setWithReferences(tx, service.id, service);
  }

  /** Processes a commit; `tx` reads the state after it. */
  take(tx: ReadTransaction, events: readonly StoreEvent[]): void {
    if (this.#hasRoutes) for (const id of changedCanaries(tx, events)) this.#setService(tx, id);
    if (this.#hasRoutes) this.#setGaps(tx, events);
    for (const event of events)
      switch (event.table) {
        case 'service':
          this.#onService(tx, event.object, event.old, event.kind !== 'update');
          break;
        case 'secret':
          for (const user of servicesWithRouteSecret(tx, event.object.spec?.name ?? ''))
            this.#setWithReferences(tx, user.id, user);
          break;
        case 'node':
          if (this.#hasRoutes) this.#setNode(tx, event.object.id, tx.get('node', event.object.id));
          if (event.object.managerStatus ?? event.old?.managerStatus) this.#setGateway(tx);
          break;
        case 'certificate':
          this.#setCertificate(tx, event.object.id);
          break;
        case 'issuer':
          if (this.#hasRoutes) this.#set(this.#settings, '', proxySettings(tx));
          break;
        case 'cluster':
          if (this.#hasRoutes || hasRoutes(tx)) this.#setCluster(tx);
          break;
        default:
          break;
      }
  }

  /** The full content as incremental messages. Settings come last, so that a proxy starts with all of its routes. */
  full(): readonly Part[] {
    if (this.#full === undefined) {
      const writer = new PartWriter();
      for (const one of this.#certificates.objects.values()) writer.add('certificates', one);
      for (const one of this.#services.objects.values()) writer.add('routedServices', one);
      for (const one of this.#settings.objects.values()) writer.add('proxy', one);
      this.#full = writer.parts;
    }
    return this.#full;
  }

  /** The changes since the last call. */
  takeChanges(): readonly Part[] {
    const writer = new PartWriter();
    for (const [host, one] of taken(this.#certificates))
      if (one === undefined) writer.add('removedCertificateHosts', host);
      else writer.add('certificates', one);
    for (const [id, one] of taken(this.#services))
      if (one === undefined) writer.add('removedRoutedServiceIds', id);
      else writer.add('routedServices', one);
    for (const [, one] of taken(this.#settings)) if (one !== undefined) writer.add('proxy', one);
    return writer.parts;
  }

  #onService(
    tx: ReadTransaction,
    service: Service,
    old: Service | undefined,
    isNewOrGone: boolean,
  ): void {
    if (this.#hasRoutes !== hasRoutes(tx)) this.#setCluster(tx);
    this.#setWithReferences(tx, service.id, service, old);
    if (!isNewOrGone) return;
    for (const { id } of tx.byIndex('service', 'route', routeKeys.asks(service.spec?.name ?? '')))
      this.#setService(tx, id);
  }

  /** Also the certificates and the servers of forward auth that these versions of the service refer to. */
  #setWithReferences(tx: ReadTransaction, id: string, now: Service, old?: Service): void {
    this.#setService(tx, id);
    const routes = [...routesOf(now), ...routesOf(old)];
    for (const host of new Set(routes.map((route) => route.host))) this.#setCertificate(tx, host);
    for (const serverId of authServersOf(tx, routes)) this.#setService(tx, serverId);
  }

  #setService(tx: ReadTransaction, id: string): void {
    const before = this.#services.objects.get(id);
    this.#set(this.#services, id, routedService(tx, tx.get('service', id), before));
  }

  /** Whether requests are held depends on the tasks of a service, and on its stack. */
  #setGaps(tx: ReadTransaction, events: readonly StoreEvent[]): void {
    const ids = new Set<string>();
    for (const { table, object } of events)
      if (table === 'task') ids.add(object.serviceId);
      else if (table === 'stack')
        for (const [id, { holdMs }] of this.#services.objects) if (holdMs > 0) ids.add(id);
    for (const id of ids) {
      const before = this.#services.objects.get(id);
      const service = before && tx.get('service', id);
      const wasHeld = (before?.holdMs ?? 0) > 0;
      if (service !== undefined && hasUpdateGap(tx, service, wasHeld) !== wasHeld)
        this.#setService(tx, id);
    }
  }

  #setCertificate(tx: ReadTransaction, host: string): void {
    this.#set(this.#certificates, host, servedCertificate(tx, host));
  }

  #setGateway(tx: ReadTransaction): void {
    const gateway = routedGateway(tx);
    this.#set(this.#services, gatewayId, gateway);
    for (const { route } of gateway?.routes ?? []) this.#setCertificate(tx, route?.host ?? '');
  }

  #setCluster(tx: ReadTransaction): void {
    this.#setGateway(tx);
    this.#hasRoutes = hasRoutes(tx);
    this.#set(this.#settings, '', this.#hasRoutes ? proxySettings(tx) : undefined);
    for (const node of tx.list('node')) this.#setNode(tx, node.id, node);
  }

  #setNode(tx: ReadTransaction, id: string, node: Node | undefined): void {
    const isWanted =
      this.#hasRoutes && node !== undefined && isIngressNode(node, ingressSpecOf(tx));
    if (isWanted === this.#nodeIds.has(id)) return;
    if (isWanted) this.#nodeIds.add(id);
    else this.#nodeIds.delete(id);
    this.#listener.moved(id);
  }

  #set<T>({ codec, objects, changed }: Table<T>, key: string, object: T | undefined): void {
    if (isSame(codec, objects.get(key), object)) return;
    if (object === undefined) objects.delete(key);
    else objects.set(key, object);
    changed.add(key);
    this.#full = undefined;
    this.#listener.changed();
  }
}

/** Ids of the services with a share for canary tasks that have gained or lost a task. */
function changedCanaries(tx: ReadTransaction, events: readonly StoreEvent[]): ReadonlySet<string> {
  const ids = new Set<string>();
  for (const event of events) {
    if (event.table !== 'task') continue;
    const { serviceId, desiredState } = event.object;
    if (event.kind === 'update' && event.old?.desiredState === desiredState) continue;
    if (canaryPercentOf(tx.get('service', serviceId)) > 0) ids.add(serviceId);
  }
  return ids;
}

function taken<T>({ objects, changed }: Table<T>): readonly (readonly [string, T | undefined])[] {
  const entries = [...changed].map((key) => [key, objects.get(key)] as const);
  changed.clear();
  return entries;
}
