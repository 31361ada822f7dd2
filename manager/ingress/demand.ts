/** The requests for services that autoscale, summed up from the reports of the ingress nodes. In the leader's memory only. */
import type { Clock, Ms } from '#lib';
import { NodeState } from '#proto';
import type { Node, ProxyDemand, Service, ServiceRequests } from '#proto';
import { routeKeys } from '../store/route-keys.ts';
import type { ReadTransaction, Store, Subscription } from '../store/types.ts';
import { MovingMean } from './moving-mean.ts';
import { ingressSpecOf, isIngressNode } from './routes.ts';

export interface ServiceDemand {
  /** The mean number of open and held requests over the last `windowMs`, at most a minute. */
  meanInFlight(windowMs: Ms): number;
  /** Requests that wait for a task now. */
  readonly held: number;
  /**
   * For how long the service has certainly had no request or WebSocket. It begins at 0 when a leader first asks, and is 0
   * while there is a `gap` or an `obstacle`.
   */
  readonly idleMs: Ms;
  /** Why there may be more requests than these, such as "ingress node host2 has not reported its requests"; or empty. */
  readonly gap: string;
  /** Why not every request would start the service from 0 replicas, so that it needs one; or empty. */
  readonly obstacle: string;
}

interface Tracked {
  readonly mean: MovingMean;
  open: number;
  held: number;
  /** Monotonic. */
  busyAtMs: Ms;
}

type Coverage = Pick<ServiceDemand, 'gap' | 'obstacle'>;

/** Agents that support a lower cluster version neither hold nor report requests. */
const holdingVersion = 5;
/** The nodes are read at most this often, unless one begins or ceases to report. */
const coverageMs: Ms = 1_000;

export class Demand {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #services = new Map<string, Tracked>();
  /** By node: the latest report of its current session. */
  readonly #reports = new Map<string, readonly ServiceRequests[]>();
  readonly #listeners = new Set<(serviceId: string) => void>();
  #coverage: (Coverage & { readonly atMs: Ms }) | undefined;

  constructor({ store, clock }: { readonly store: Store; readonly clock: Clock }) {
    this.#store = store;
    this.#clock = clock;
  }

  /** For a service that autoscales. */
  of(tx: ReadTransaction, service: Service): ServiceDemand {
    const nowMs = this.#clock.monotonic();
    if (this.#coverage === undefined || nowMs - this.#coverage.atMs >= coverageMs)
      this.#coverage = { ...coverageOf(tx, this.#reports), atMs: nowMs };
    const { gap } = this.#coverage;
    const obstacle = this.#coverage.obstacle || authObstacle(tx, service);
    const { mean, open, held, busyAtMs } = this.#tracked(service.id);
    const isIdle = open + held === 0 && gap === '' && obstacle === '';
    return {
      meanInFlight: (windowMs) => mean.over(windowMs, nowMs),
      held,
      idleMs: isIdle ? nowMs - busyAtMs : 0,
      gap,
      obstacle,
    };
  }

  /** Calls the listener as soon as a proxy holds a request for a service, and about every second while it does. */
  onHeld(listener: (serviceId: string) => void): Subscription {
    this.#listeners.add(listener);
    return { cancel: () => void this.#listeners.delete(listener) };
  }

  /** Ignores nodes that run no proxy, and services that do not autoscale. */
  take(nodeId: string, { services, isUnknown }: ProxyDemand): void {
    const accepted = this.#store.view((tx) => {
      const node = tx.get('node', nodeId);
      if (node === undefined || !isIngressNode(node, ingressSpecOf(tx))) return [];
      const byId = new Map(services.map((one) => [one.serviceId, one]));
      return [...byId.values()].filter(
        ({ serviceId }) => tx.get('service', serviceId)?.spec?.autoscale !== undefined,
      );
    });
    this.#replace(nodeId, isUnknown ? undefined : accepted);
    for (const { serviceId, held } of accepted)
      if (held > 0) for (const listener of this.#listeners) listener(serviceId);
  }

  /** Its session has ended. */
  forgetNode(nodeId: string): void {
    this.#replace(nodeId, undefined);
  }

  /** It was removed, or does not autoscale. */
  forgetService(serviceId: string): void {
    if (!this.#services.delete(serviceId)) return;
    for (const [nodeId, report] of this.#reports)
      this.#reports.set(
        nodeId,
        report.filter((one) => one.serviceId !== serviceId),
      );
  }

  /** This manager is no longer the leader. */
  clear(): void {
    this.#services.clear();
    this.#reports.clear();
    this.#coverage = undefined;
  }

  #replace(nodeId: string, report: readonly ServiceRequests[] | undefined): void {
    const old = this.#reports.get(nodeId);
    if ((old === undefined) !== (report === undefined)) this.#coverage = undefined;
    if (report === undefined) this.#reports.delete(nodeId);
    else this.#reports.set(nodeId, report);
    for (const one of old ?? []) this.#add(one, -1);
    for (const one of report ?? []) this.#add(one, 1);
  }

  #add({ serviceId, open, held, idleMs }: ServiceRequests, sign: 1 | -1): void {
    const nowMs = this.#clock.monotonic();
    const tracked = this.#tracked(serviceId);
    tracked.open += sign * open;
    tracked.held += sign * held;
    tracked.mean.set(tracked.open + tracked.held, nowMs);
    if (open + held > 0) tracked.busyAtMs = nowMs;
    else if (sign > 0) tracked.busyAtMs = Math.max(tracked.busyAtMs, nowMs - idleMs);
  }

  #tracked(serviceId: string): Tracked {
    return this.#services.getOrInsertComputed(serviceId, () => {
      const nowMs = this.#clock.monotonic();
      return { mean: new MovingMean(nowMs), open: 0, held: 0, busyAtMs: nowMs };
    });
  }
}

function named([first, ...others]: readonly Node[]): string {
  const name = first?.description?.hostname || (first?.id ?? '');
  return `ingress node ${name}${others.length > 0 ? ` (and ${others.length} more)` : ''}`;
}

/** Nodes that are down do not count: they would keep every service running for as long as they are. */
function coverageOf(tx: ReadTransaction, reports: ReadonlyMap<string, unknown>): Coverage {
  const spec = ingressSpecOf(tx);
  const silent = [...tx.list('node')].filter(
    (node) =>
      isIngressNode(node, spec) && node.status?.state !== NodeState.DOWN && !reports.has(node.id),
  );
  const old = silent.filter(({ description }) => (description?.storeVersion ?? 0) < holdingVersion);
  if (old.length === 0)
    return {
      gap: silent.length === 0 ? '' : `${named(silent)} has not reported its requests`,
      obstacle: '',
    };
  const needs = `${named(old)} needs tesserad 0.5.0 or later`;
  return { gap: `${needs} to report its requests`, obstacle: `${needs} to hold requests` };
}

/** Forward auth has seconds to answer, so its requests are not held. */
function authObstacle(tx: ReadTransaction, { spec }: Service): string {
  for (const _ of tx.byIndex('service', 'route', routeKeys.asks(spec?.name ?? '')))
    return 'a route asks this service for forward auth';
  return '';
}
