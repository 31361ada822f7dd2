/**
 * Access control on isolated networks, and for isolated services: for each service with tasks on this host, the set of
 * addresses that may connect to them: its own addresses and those of the services it allows. Pure.
 */
import type { Endpoint, Network, NetworkService } from '#proto';
import { serviceKey } from '../view/view.ts';
import { bareAddress, bareAddresses } from './addresses.ts';
import type { BareAddress } from './addresses.ts';
import { families, guardParts } from './structure.ts';
import type { Part } from './structure.ts';
import type { TableContents } from './table-contents.ts';

interface Guarded {
  readonly networkId: string;
  /** Services whose tasks may connect: its own first. */
  readonly allowedIds: readonly string[];
  readonly parts: readonly Part[];
}

export class Isolation {
  readonly #contents: TableContents;
  readonly #nodeId: string;
  /** CIDRs by network. */
  readonly #subnets = new Map<string, readonly string[]>();
  /** Ids of networks, and keys of services. */
  readonly #isolated = new Set<string>();
  /** By service key, then task. */
  readonly #endpoints = new Map<string, Map<string, Endpoint>>();
  readonly #allowed = new Map<string, readonly string[]>();
  readonly #guarded = new Map<string, Guarded>();
  /** By service key: the keys of the guarded services that allow it. */
  readonly #allowedBy = new Map<string, Set<string>>();

  constructor(contents: TableContents, nodeId: string) {
    this.#contents = contents;
    this.#nodeId = nodeId;
  }

  setNetwork(id: string, network: Network | undefined): void {
    const subnets = network && (network.allocation?.subnets ?? []).map(({ subnet }) => subnet);
    const isFlipped = this.#setIsolated(id, network?.spec?.isIsolated === true);
    if (!isFlipped && this.#subnets.get(id)?.join() === subnets?.join()) return;
    const keys = [...this.#endpoints.keys()].filter((key) => key.startsWith(`${id}/`));
    for (const key of keys) this.#stopGuard(key);
    if (subnets === undefined) this.#subnets.delete(id);
    else this.#subnets.set(id, subnets);
    for (const key of keys) this.#startGuard(key);
  }

  setService(key: string, service: NetworkService | undefined): void {
    const ids = service?.allowFromIds ?? [];
    const isFlipped = this.#setIsolated(key, service?.isIsolated === true);
    if (!isFlipped && (this.#allowed.get(key) ?? []).join() === ids.join()) return;
    this.#stopGuard(key);
    if (ids.length === 0) this.#allowed.delete(key);
    else this.#allowed.set(key, ids);
    this.#startGuard(key);
  }

  setEndpoint(old: Endpoint | undefined, now: Endpoint | undefined): void {
    if (old !== undefined) this.#removeEndpoint(old);
    if (now !== undefined) this.#addEndpoint(now);
  }

  /** Returns whether that is a change. */
  #setIsolated(key: string, isIsolated: boolean): boolean {
    if (!isIsolated) return this.#isolated.delete(key);
    const isNew = !this.#isolated.has(key);
    this.#isolated.add(key);
    return isNew;
  }

  #addEndpoint(endpoint: Endpoint): void {
    const key = serviceKey(endpoint.networkId, endpoint.serviceId);
    const endpoints = this.#endpoints.get(key) ?? new Map<string, Endpoint>();
    endpoints.set(endpoint.taskId, endpoint);
    this.#endpoints.set(key, endpoints);
    for (const guarded of this.#allowedBy.get(key) ?? [])
      for (const address of addressesOf(endpoint))
        this.#contents.set(...allowedKey(guarded, address));
    if (endpoint.nodeId !== this.#nodeId) return;
    if (this.#guarded.has(key)) this.#guard(key, endpoint);
    else this.#startGuard(key);
  }

  #removeEndpoint(endpoint: Endpoint): void {
    const key = serviceKey(endpoint.networkId, endpoint.serviceId);
    const endpoints = this.#endpoints.get(key);
    endpoints?.delete(endpoint.taskId);
    if (endpoints?.size === 0) this.#endpoints.delete(key);
    for (const { family, address } of addressesOf(endpoint)) {
      for (const guarded of this.#allowedBy.get(key) ?? [])
        this.#contents.delete(...allowedKey(guarded, { family, address }));
      this.#contents.delete(`guarded${family}`, address);
    }
    if (this.#guarded.has(key) && this.#localOf(key).length === 0) this.#stopGuard(key);
  }

  /** Starts guarding a service if it or its network is isolated, and it has tasks here. */
  #startGuard(key: string): void {
    const networkId = key.slice(0, key.indexOf('/'));
    if (!this.#isolated.has(networkId) && !this.#isolated.has(key)) return;
    const subnets = this.#subnets.get(networkId);
    const local = this.#localOf(key);
    if (subnets === undefined || local.length === 0 || this.#guarded.has(key)) return;
    const own = key.slice(networkId.length + 1);
    const allowedIds = [...new Set([own, ...(this.#allowed.get(key) ?? [])])];
    const parts = families.flatMap((family) => {
      const ofFamily = subnets.filter((subnet) => familyOf(subnet) === family);
      return guardParts(family, nameOf(key), ofFamily);
    });
    for (const part of parts) this.#contents.use(part);
    this.#guarded.set(key, { networkId, allowedIds, parts });
    for (const id of allowedIds) {
      const from = serviceKey(networkId, id);
      const guards = this.#allowedBy.get(from) ?? new Set();
      guards.add(key);
      this.#allowedBy.set(from, guards);
      for (const endpoint of this.#endpoints.get(from)?.values() ?? [])
        for (const address of addressesOf(endpoint))
          this.#contents.set(...allowedKey(key, address));
    }
    for (const endpoint of local) this.#guard(key, endpoint);
  }

  /** No effect when the service is not guarded. */
  #stopGuard(key: string): void {
    const guarded = this.#guarded.get(key);
    if (guarded === undefined) return;
    for (const endpoint of this.#localOf(key))
      for (const { family, address } of addressesOf(endpoint))
        this.#contents.delete(`guarded${family}`, address);
    for (const id of guarded.allowedIds) {
      const from = serviceKey(guarded.networkId, id);
      for (const endpoint of this.#endpoints.get(from)?.values() ?? [])
        for (const address of addressesOf(endpoint))
          this.#contents.delete(...allowedKey(key, address));
      const guards = this.#allowedBy.get(from);
      guards?.delete(key);
      if (guards?.size === 0) this.#allowedBy.delete(from);
    }
    for (const part of guarded.parts) this.#contents.release(part);
    this.#guarded.delete(key);
  }

  #guard(key: string, endpoint: Endpoint): void {
    for (const { family, address } of addressesOf(endpoint))
      this.#contents.set(`guarded${family}`, address, `goto guard${family}_${nameOf(key)}`);
  }

  #localOf(key: string): readonly Endpoint[] {
    const endpoints = this.#endpoints.get(key)?.values() ?? [];
    return [...endpoints].filter(({ nodeId }) => nodeId === this.#nodeId);
  }
}

const addressesOf = ({ address, addressV6 }: Endpoint): readonly BareAddress[] =>
  bareAddresses(address, addressV6);
const nameOf = (key: string): string => key.replaceAll(/[^0-9A-Za-z]/g, '_');
const familyOf = (subnet: string) => bareAddress(subnet.split('/')[0] ?? '')?.family;

function allowedKey(guardedKey: string, { family, address }: BareAddress): [string, string] {
  return [`allowed${family}_${nameOf(guardedKey)}`, address];
}
