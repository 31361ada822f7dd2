import { withDeadline } from '#lib';
import type { Clock, Ms, Timer } from '#lib';
import { RoutedService, ServedCertificate } from '#proto';
import type { Endpoint, NetworkChanges, ProxySettings } from '#proto';
import type { IngressProxy } from '../../ingress/proxy-port.ts';
import { endpointKey, take } from './view.ts';
import type { Change, NetworkView } from './view.ts';

export interface RouteFollowerOptions {
  readonly ingressProxy?: IngressProxy;
  readonly clock: Clock;
  /** The proxy has finished the requests of these tasks, which the current session has asked about. */
  readonly onDrained?: (taskIds: readonly string[]) => void;
}

/** How long requests are kept from a task whose link is not ready. Then they are sent anyway, and retried if they fail. */
const linkWaitMs: Ms = 1_000;

/**
 * Passes routes, certificates and the tasks on the ingress network to the proxy, and reports drained tasks. Keeps them in
 * memory only, apart from the view, which is saved: they include keys and password hashes. Acknowledgements of network
 * messages never wait for the proxy.
 */
export class RouteFollower {
  readonly #options: RouteFollowerOptions;
  readonly #view: NetworkView;
  #settings: ProxySettings | undefined;
  readonly #services = new Map<string, RoutedService>();
  readonly #certificates = new Map<string, ServedCertificate>();
  /** Of the ingress network, by `endpointKey`; as corrected by the node's own checks. */
  readonly #endpoints = new Map<string, Endpoint>();
  /** Keys of new endpoints to which this host may have no link yet. */
  readonly #unlinked = new Set<string>();
  /** By task id. */
  readonly #drains = new Map<string, AbortController>();
  /** Tasks to drain once the proxy has the current state. */
  #toDrain: string[] = [];
  #drained: string[] = [];
  /** Counts full sets. The proxy is left as it is until the links of the latest one are ready. */
  readonly #fullSets = { taken: 0, linked: 0 };
  #isDirty = false;
  #isClosed = false;
  #timer: Timer | undefined;

  constructor(options: RouteFollowerOptions, view: NetworkView) {
    this.#options = options;
    this.#view = view;
  }

  /** A message from the managers, which the view has taken. `linked` settles once the host has its links and rules. */
  take(message: NetworkChanges, endpoints: readonly Change<Endpoint>[], linked: Promise<unknown>) {
    const isChanged = this.#takeRoutes(message);
    this.#toDrain.push(...message.drainingTaskIds);
    const added = this.takeEndpoints(endpoints);
    if (message.isFull) {
      const number = ++this.#fullSets.taken;
      this.#afterLinks(linked, () => {
        this.#fullSets.linked = Math.max(this.#fullSets.linked, number);
        this.#changed();
      });
    } else if (added.length > 0 && this.#isEnabled) {
      for (const key of added) this.#unlinked.add(key);
      this.#afterLinks(linked, () => {
        for (const key of added) this.#unlinked.delete(key);
        if (this.#isDirty || added.some((key) => this.#endpoints.get(key)?.isServing))
          this.#changed();
      });
    }
    if (isChanged || message.drainingTaskIds.length > 0) this.#changed();
  }

  /** Returns the keys of the new endpoints. */
  takeEndpoints(changes: readonly Change<Endpoint>[]): readonly string[] {
    const added: string[] = [];
    for (const { old, now } of changes) {
      const { networkId = '', taskId = '', serviceId = '' } = now ?? old ?? {};
      const key = endpointKey(networkId, taskId);
      if (now === undefined) {
        if (!this.#endpoints.delete(key)) continue;
        this.#drains.get(taskId)?.abort();
      } else {
        if (this.#view.networks.get(networkId)?.isIngress !== true) continue;
        if (!this.#endpoints.has(key)) added.push(key);
        this.#endpoints.set(key, now);
      }
      if (this.#services.has(serviceId)) this.#changed();
    }
    return added;
  }

  /** The session has ended. The next one names the tasks that it waits for. */
  reset(): void {
    for (const drain of this.#drains.values()) drain.abort();
    this.#drains.clear();
    this.#toDrain = [];
    this.#drained = [];
  }

  /** The proxy keeps its state. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.reset();
  }

  get #isEnabled(): boolean {
    return this.#settings?.isEnabled === true;
  }

  /** Whether the proxy has to be told. */
  #takeRoutes(message: NetworkChanges): boolean {
    const [settings] = message.proxy;
    const wasEnabled = this.#isEnabled;
    if (message.isFull || settings !== undefined) this.#settings = settings;
    // Settings that disable the proxy also remove everything that it served.
    const isFull = message.isFull || settings?.isEnabled === false;
    const services = take(
      this.#services,
      { isFull, upserted: message.routedServices, removed: message.removedRoutedServiceIds },
      ({ serviceId }) => serviceId,
      RoutedService,
    );
    const certificates = take(
      this.#certificates,
      { isFull, upserted: message.certificates, removed: message.removedCertificateHosts },
      ({ host }) => host,
      ServedCertificate,
    );
    const isChanged = settings !== undefined || services.length + certificates.length > 0;
    return isChanged && (wasEnabled || this.#isEnabled);
  }

  #afterLinks(linked: Promise<unknown>, then: () => void): void {
    if (this.#options.ingressProxy === undefined) return;
    withDeadline(this.#options.clock, linkWaitMs, 'setting up links', linked).then(then, then);
  }

  #changed(): void {
    this.#isDirty = true;
    this.#flushSoon();
  }

  #flushSoon(): void {
    if (this.#isClosed || this.#options.ingressProxy === undefined) return;
    this.#timer ??= this.#options.clock.after(0, () => {
      this.#timer = undefined;
      if (this.#drained.length > 0) this.#options.onDrained?.(this.#drained.splice(0));
      const { taken, linked } = this.#fullSets;
      if (this.#isDirty && taken > 0 && linked === taken && !this.#awaitsSuccessor()) this.#apply();
    });
  }

  /** A host that lags behind may learn at once of a new task and of the stop of the old one, which has to serve until then. */
  #awaitsSuccessor(): boolean {
    if (this.#toDrain.length === 0 || this.#unlinked.size === 0) return false;
    const serving = [...this.#endpoints].filter(
      ([, { isServing, serviceId }]) => isServing && this.#services.has(serviceId),
    );
    const byService = Map.groupBy(serving, ([, { serviceId }]) => serviceId);
    return byService.values().some((own) => own.every(([key]) => this.#unlinked.has(key)));
  }

  #apply(): void {
    const proxy = this.#options.ingressProxy;
    if (proxy === undefined) return;
    this.#isDirty = false;
    const endpoints: Endpoint[] = [];
    for (const [key, one] of this.#endpoints)
      if (this.#services.has(one.serviceId))
        endpoints.push(this.#unlinked.has(key) ? { ...one, isServing: false } : one);
    const applied = proxy.apply({
      settings: this.#settings,
      services: [...this.#services.values()],
      endpoints,
      certificates: [...this.#certificates.values()],
    });
    for (const taskId of this.#toDrain.splice(0))
      if (!this.#drains.has(taskId)) void this.#drain(proxy, taskId, applied);
  }

  async #drain(proxy: IngressProxy, taskId: string, applied: Promise<void>): Promise<void> {
    const drain = new AbortController();
    this.#drains.set(taskId, drain);
    await applied;
    await proxy.drained(taskId, drain.signal);
    if (this.#drains.get(taskId) !== drain) return;
    this.#drains.delete(taskId);
    this.#drained.push(taskId);
    this.#flushSoon();
  }
}
