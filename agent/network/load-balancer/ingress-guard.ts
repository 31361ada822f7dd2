/**
 * Restricts access on the ingress network to published ports, and for nodes to routed ports, because unrelated services
 * share that network. Covers the tasks of this host. Pure.
 */
import { PortConfig } from '#proto';
import type { Endpoint, Network, NetworkHost, NetworkService } from '#proto';
import { hostKey, serviceKey } from '../view/view.ts';
import { bareAddresses } from './addresses.ts';
import { protocolNumber } from './published-port.ts';
import { families, routedParts } from './structure.ts';
import type { TableContents } from './table-contents.ts';

interface Element {
  readonly map: string;
  readonly key: string;
  readonly value: string;
}

const parts = families.flatMap(routedParts);

export class IngressGuard {
  readonly #contents: TableContents;
  readonly #nodeId: string;
  readonly #networkIds = new Set<string>();
  /** By service key. */
  readonly #ports = new Map<string, readonly PortConfig[]>();
  readonly #routedPorts = new Map<string, readonly number[]>();
  /** Keys of the services with routed ports and tasks on this host. The parts exist while there are any. */
  readonly #routedHere = new Set<string>();
  /** The nodes on the ingress network, by `hostKey`. */
  readonly #hosts = new Map<string, NetworkHost>();
  /** Endpoints on this host, by service key, then task. */
  readonly #endpoints = new Map<string, Map<string, Endpoint>>();
  /** Ports with mode=host, by task: they are forwarded to its address on the ingress network, if it has one. */
  readonly #hostPorts = new Map<string, readonly PortConfig[]>();
  /** By service key. */
  readonly #elements = new Map<string, readonly Element[]>();
  /** Reference count per element: several ports may have the same target. */
  readonly #useCounts = new Map<string, number>();

  constructor(contents: TableContents, nodeId: string) {
    this.#contents = contents;
    this.#nodeId = nodeId;
  }

  setNetwork(id: string, network: Network | undefined): void {
    const isIngress = network?.isIngress === true;
    if (isIngress === this.#networkIds.has(id)) return;
    if (isIngress) this.#networkIds.add(id);
    else this.#networkIds.delete(id);
    for (const key of this.#endpoints.keys()) if (key.startsWith(`${id}/`)) this.#refresh(key);
  }

  setService(key: string, service: NetworkService | undefined): void {
    if (service === undefined || service.ports.length === 0) this.#ports.delete(key);
    else this.#ports.set(key, service.ports);
    if (service === undefined || service.routedPorts.length === 0) this.#routedPorts.delete(key);
    else this.#routedPorts.set(key, [...service.routedPorts, ...service.formerRoutedPorts]);
    this.#refresh(key);
  }

  setHost(old: NetworkHost | undefined, now: NetworkHost | undefined): void {
    if (old !== undefined && this.#hosts.delete(hostKey(old.networkId, old.nodeId)))
      this.#admit(old, -1);
    if (now === undefined || !this.#networkIds.has(now.networkId)) return;
    this.#hosts.set(hostKey(now.networkId, now.nodeId), now);
    this.#admit(now, 1);
  }

  setEndpoint(old: Endpoint | undefined, now: Endpoint | undefined): void {
    for (const [endpoint, isThere] of [
      [old, false],
      [now, true],
    ] as const) {
      if (endpoint?.nodeId !== this.#nodeId) continue;
      const key = serviceKey(endpoint.networkId, endpoint.serviceId);
      const endpoints = this.#endpoints.get(key) ?? new Map<string, Endpoint>();
      if (isThere) endpoints.set(endpoint.taskId, endpoint);
      else endpoints.delete(endpoint.taskId);
      if (endpoints.size === 0) this.#endpoints.delete(key);
      else this.#endpoints.set(key, endpoints);
      this.#refresh(key);
    }
  }

  setHostPorts(taskId: string, ports: readonly PortConfig[]): void {
    if (ports.length === 0) this.#hostPorts.delete(taskId);
    else this.#hostPorts.set(taskId, ports);
    for (const [key, endpoints] of this.#endpoints) if (endpoints.has(taskId)) this.#refresh(key);
  }

  #refresh(key: string): void {
    const isGuarded = this.#networkIds.has(key.slice(0, key.indexOf('/')));
    const endpoints = isGuarded ? [...(this.#endpoints.get(key)?.values() ?? [])] : [];
    const ports = this.#ports.get(key) ?? [];
    const routed = this.#routedPorts.get(key) ?? [];
    const elements = endpoints.flatMap((endpoint) =>
      elementsOf(endpoint, [...ports, ...(this.#hostPorts.get(endpoint.taskId) ?? [])], routed),
    );
    this.#setRouted(key, endpoints.length > 0 && routed.length > 0);
    const before = this.#elements.get(key) ?? [];
    for (const element of elements) this.#count(element, 1);
    for (const element of before) this.#count(element, -1);
    if (elements.length === 0) this.#elements.delete(key);
    else this.#elements.set(key, elements);
  }

  #setRouted(key: string, isRouted: boolean): void {
    if (isRouted === this.#routedHere.has(key)) return;
    if (isRouted) this.#routedHere.add(key);
    if (this.#routedHere.size === 1) {
      for (const part of parts)
        if (isRouted) this.#contents.use(part);
        else this.#contents.release(part);
      for (const host of this.#hosts.values()) this.#admit(host, isRouted ? 1 : -1);
    }
    if (!isRouted) this.#routedHere.delete(key);
  }

  #admit({ addresses }: NetworkHost, change: 1 | -1): void {
    if (this.#routedHere.size === 0 || addresses === undefined) return;
    for (const { family, address } of bareAddresses(addresses.address, addresses.addressV6))
      this.#count({ map: `nodes${family}`, key: address, value: '' }, change);
  }

  #count({ map, key, value }: Element, change: 1 | -1): void {
    const name = `${map} ${key}`;
    const count = (this.#useCounts.get(name) ?? 0) + change;
    if (count === 0) this.#useCounts.delete(name);
    else this.#useCounts.set(name, count);
    if (count === 0) this.#contents.delete(map, key);
    else if (change === 1) this.#contents.set(map, key, value);
  }
}

/** The elements that guard the task and open its ports. */
function elementsOf(
  { address, addressV6 }: Endpoint,
  ports: readonly PortConfig[],
  routed: readonly number[],
): readonly Element[] {
  const tcp = protocolNumber(PortConfig.create());
  return bareAddresses(address, addressV6).flatMap((bare) => [
    {
      map: `guarded${bare.family}`,
      key: bare.address,
      value: routed.length > 0 ? `goto from_proxies${bare.family}` : 'goto published_only',
    },
    ...routed.map((port) => ({
      map: `routed${bare.family}`,
      key: `${bare.address} . ${tcp} . ${port}`,
      value: '',
    })),
    ...ports.map((port) => ({
      map: `open${bare.family}`,
      key: `${bare.address} . ${protocolNumber(port)} . ${port.targetPort}`,
      value: '',
    })),
  ]);
}
