/**
 * Network policies of the tasks on this host: a chain for each direction that is limited, and a set of addresses for each
 * selector in their rules. Pure.
 */
import { labelsOfSlot, matchesLabels, namespaceLabel } from '#proto';
import type { Endpoint, Expression, NetworkService } from '#proto';
import { gatewaysOf } from '../dns/name-table.ts';
import { endpointKey, serviceKey } from '../view/view.ts';
import type { ViewChanges } from '../view/view.ts';
import { bareAddress, bareAddresses, linkLocalOf } from './addresses.ts';
import type { BareAddress } from './addresses.ts';
import { basePolicyParts, directions, peerSet, policyChain, policyMap } from './policy-parts.ts';
import type { Family, Part } from './structure.ts';
import type { TableContents } from './table-contents.ts';

type Labels = Readonly<Record<string, string>>;

/** What rules can select: a task on one network, or the name server. */
interface Member {
  readonly labels: Labels;
  readonly addresses: readonly BareAddress[];
}

/** The name server stands in for the pods that policies for Kubernetes allow for DNS. */
const nameServerLabels: Labels = { [namespaceLabel]: 'kube-system', 'k8s-app': 'kube-dns' };

interface PeerSet {
  readonly family: Family;
  readonly labels: readonly Expression[];
  users: number;
}

/** What a local task uses on one network. */
interface Guard {
  readonly parts: readonly Part[];
  readonly elements: readonly (readonly [map: string, key: string])[];
}

export class Policies {
  readonly #contents: TableContents;
  readonly #nodeId: string;
  /** By service key. */
  readonly #services = new Map<string, NetworkService>();
  /** By service key, then endpoint key. */
  readonly #endpoints = new Map<string, Map<string, Endpoint>>();
  /** By endpoint key; the name server by network. */
  readonly #members = new Map<string, Member>();
  /** By endpoint key. */
  readonly #guards = new Map<string, Guard>();
  /** By name. */
  readonly #sets = new Map<string, PeerSet>();

  constructor(contents: TableContents, nodeId: string) {
    this.#contents = contents;
    this.#nodeId = nodeId;
  }

  /** Removes before it adds: an address may pass from one task to another within one message. */
  apply({ networks, services, endpoints }: ViewChanges): void {
    const added = new Map<string, Endpoint>();
    for (const { old, now } of networks) this.#removeMember((now ?? old)?.id ?? '');
    for (const { old, now } of endpoints) {
      if (old !== undefined && now !== undefined && placeOf(old) === placeOf(now)) continue;
      if (old !== undefined) this.#forget(old);
      if (now === undefined) continue;
      const known = this.#endpoints.get(serviceOf(now)) ?? new Map<string, Endpoint>();
      this.#endpoints.set(serviceOf(now), known.set(keyOf(now), now));
      added.set(keyOf(now), now);
    }
    for (const { old, now } of services) {
      const key = serviceOf(now ?? old ?? { networkId: '', serviceId: '' });
      if (now === undefined) this.#services.delete(key);
      else this.#services.set(key, now);
      for (const [one, endpoint] of this.#endpoints.get(key) ?? []) {
        this.#removeMember(one);
        this.#unguard(one);
        added.set(one, endpoint);
      }
    }
    for (const { now } of networks) {
      const addresses = gatewaysOf(now).flatMap((text) => bareAddress(text) ?? []);
      if (now !== undefined) this.#addMember(now.id, { labels: nameServerLabels, addresses });
    }
    for (const endpoint of added.values()) this.#add(endpoint);
  }

  #forget(endpoint: Endpoint): void {
    const known = this.#endpoints.get(serviceOf(endpoint));
    known?.delete(keyOf(endpoint));
    if (known?.size === 0) this.#endpoints.delete(serviceOf(endpoint));
    this.#removeMember(keyOf(endpoint));
    this.#unguard(keyOf(endpoint));
  }

  #add(endpoint: Endpoint): void {
    const service = this.#services.get(serviceOf(endpoint));
    if (service === undefined) return;
    const labels = labelsOfSlot(service.labels, endpoint.slot);
    const addresses = bareAddresses(endpoint.address, endpoint.addressV6);
    if (namespaceLabel in labels) this.#addMember(keyOf(endpoint), { labels, addresses });
    if (endpoint.nodeId !== this.#nodeId) return;
    const policies = service.networkPolicies.filter(({ tasks }) => matchesLabels(labels, tasks));
    const parts: Part[] = [];
    const elements: [string, string][] = [];
    for (const direction of directions) {
      const limits = policies.flatMap((policy) => policy[direction] ?? []);
      if (limits.length === 0) continue;
      const rules = limits.flatMap((one) => one.rules);
      const selectors = rules.flatMap(({ peers }) => peers.filter(({ cidr }) => cidr === ''));
      for (const { family, address } of [...addresses, ...linkLocalOf(endpoint.address)]) {
        const chain = policyChain(family, direction, rules);
        parts.push(
          ...basePolicyParts,
          ...selectors.map((one) => this.#useSet(family, one.labels)),
          chain,
        );
        elements.push([policyMap(direction, family), address]);
        this.#contents.set(policyMap(direction, family), address, `jump ${chain.name}`);
      }
    }
    for (const part of parts) this.#contents.use(part);
    if (parts.length > 0) this.#guards.set(keyOf(endpoint), { parts, elements });
  }

  #unguard(key: string): void {
    const { parts = [], elements = [] } = this.#guards.get(key) ?? {};
    this.#guards.delete(key);
    for (const [map, address] of elements) this.#contents.delete(map, address);
    for (const part of parts) {
      this.#contents.release(part);
      const set = this.#sets.get(part.name);
      if (set === undefined || --set.users > 0) continue;
      this.#sets.delete(part.name);
      const addresses = this.#contents.elements.get(part.name)?.keys() ?? [];
      for (const address of [...addresses]) this.#contents.delete(part.name, address);
    }
  }

  #useSet(family: Family, labels: readonly Expression[]): Part {
    const part = peerSet(family, labels);
    const set = this.#sets.get(part.name) ?? { family, labels, users: 0 };
    this.#sets.set(part.name, set);
    if (set.users++ === 0)
      for (const member of this.#members.values())
        for (const address of selected(set, member)) this.#contents.set(part.name, address);
    return part;
  }

  #addMember(key: string, member: Member): void {
    this.#members.set(key, member);
    for (const [name, set] of this.#sets)
      for (const address of selected(set, member)) this.#contents.set(name, address);
  }

  #removeMember(key: string): void {
    const member = this.#members.get(key);
    if (member === undefined) return;
    this.#members.delete(key);
    for (const [name, set] of this.#sets)
      for (const address of selected(set, member)) this.#contents.delete(name, address);
  }
}

const keyOf = ({ networkId, taskId }: Endpoint): string => endpointKey(networkId, taskId);

const serviceOf = ({ networkId, serviceId }: Pick<Endpoint, 'networkId' | 'serviceId'>): string =>
  serviceKey(networkId, serviceId);

const placeOf = ({ nodeId, serviceId, slot, address, addressV6 }: Endpoint): string =>
  [nodeId, serviceId, slot, address, addressV6].join();

const selected = (set: PeerSet, { labels, addresses }: Member): readonly string[] =>
  matchesLabels(labels, set.labels)
    ? addresses.flatMap(({ family, address }) => (family === set.family ? address : []))
    : [];
