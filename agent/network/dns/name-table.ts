/** DNS records for the services on this node's networks, updated from changes of the view. Pure. */
import { EndpointMode } from '#proto';
import type { DnsName, Endpoint, Network, NetworkService } from '#proto';
import type { Change, ViewChanges } from '../view/view.ts';
import { canonical, reverseLookupAddress } from './address.ts';
import { RecordType, ResponseCode, failure } from './message.ts';
import type { Answer, AnswerRecord } from './message.ts';
import {
  declaredLookup,
  declaredPointer,
  isClusterName,
  podLookup,
  serverName,
  withoutNamespace,
} from './declared-names.ts';
import { Zone, addressed, recordsAt } from './zone.ts';
import type { Found } from './zone.ts';

/**
 * TTL of answers, seconds. Shorter than the time before the address of a removed task is reused.
 */
export const ttlSeconds = 1;

/** The sender of a query: a task or the host itself, and the networks whose names it can resolve. */
export interface DnsClient {
  readonly taskId: string;
  /** All of its networks are internal: it cannot resolve external names. */
  readonly isInternal: boolean;
  readonly networkIds: readonly string[];
}

const namesOf = ({ name, aliases }: NetworkService): ReadonlySet<string> =>
  new Set([name, ...aliases].map((each) => each.toLowerCase()).filter((each) => each !== ''));

/** "tasks.web" or "3.web", where the name may be an alias with dots; a plain "web" does not match. */
const qualified = /^(tasks|[1-9]\d{0,9})\.(.+)$/;

/** The part of a service that a name refers to: the service, all of its tasks, or one slot. */
type Part = 'service' | 'tasks' | number;

/** CNAME records in one answer; more are taken for a loop. */
const aliasesMax = 8;

export class NameTable {
  readonly #nodeId: string;
  readonly #zones = new Map<string, Zone>();
  /** This node's tasks by address, and the networks of each task, with its service. */
  readonly #taskAt = new Map<string, string>();
  readonly #networksOf = new Map<string, Map<string, string>>();
  /** Networks by the node's own and gateway addresses: queries from these come from the host itself. */
  readonly #hostAt = new Map<string, string>();
  /** Rotates the order of addresses in answers. */
  #turn = 0;

  constructor(nodeId: string) {
    this.#nodeId = nodeId;
  }

  apply({ networks, hosts, services, endpoints }: ViewChanges): void {
    for (const change of networks) this.#setNetwork(change);
    for (const { old, now } of hosts) {
      if ((now ?? old)?.nodeId !== this.#nodeId) continue;
      this.#setHostAddresses(old?.networkId, addressesOf(old?.addresses), 'delete');
      this.#setHostAddresses(now?.networkId, addressesOf(now?.addresses), 'set');
    }
    for (const change of services) this.#setService(change);
    for (const change of endpoints) this.#setEndpoint(change);
  }

  /** The client with this address; undefined when it is not on our networks. */
  clientAt(address: string): DnsClient | undefined {
    // Usually in canonical form already; IPv6 may have an interface or another notation.
    const isKnown = this.#taskAt.has(address) || this.#hostAt.has(address);
    const key = isKnown ? address : canonical(address);
    if (key === undefined) return undefined;
    const taskId = this.#taskAt.get(key);
    const networkId = this.#hostAt.get(key);
    if (taskId === undefined)
      return networkId === undefined
        ? undefined
        : { taskId: '', isInternal: false, networkIds: [networkId] };
    const networkIds = [...(this.#networksOf.get(taskId)?.keys() ?? [])];
    const isInternal = networkIds.every((id) => {
      const zone = this.#zones.get(id);
      return zone !== undefined && (zone.isInternal || zone.isIngress);
    });
    return { taskId, isInternal, networkIds };
  }

  /**
   * The answer for a client; undefined when the name does not belong to any of its networks.
   */
  answer(client: DnsClient, name: string, type: number, aliasCount = 0): Answer | undefined {
    const found = this.#find(client, name, type);
    if (found === undefined) return undefined;
    if (found === 'none') return own(ResponseCode.NXDOMAIN, []);
    const [alias] = found;
    if (alias?.type === RecordType.CNAME && type !== RecordType.CNAME) {
      if (aliasCount === aliasesMax) return failure(ResponseCode.SERVFAIL);
      const rest = this.answer(client, alias.target, type, aliasCount + 1);
      if (rest?.code === ResponseCode.SERVFAIL) return rest;
      const answer = own(rest?.code ?? ResponseCode.NOERROR, [alias, ...(rest?.records ?? [])]);
      const next = rest === undefined ? alias.target : rest.next;
      return next === undefined ? answer : { ...answer, next };
    }
    const wanted = found.filter((record) => type === record.type || type === RecordType.ANY);
    return own(ResponseCode.NOERROR, this.#rotated(wanted));
  }

  #find({ taskId, networkIds }: DnsClient, name: string, type: number): Found {
    const zones = networkIds.flatMap((id) => {
      const zone = this.#zones.get(id);
      const serviceId = this.#networksOf.get(taskId)?.get(id) ?? '';
      const isGuest = zone?.services.get(serviceId)?.service.isGuest === true;
      return zone === undefined || zone.isIngress ? [] : [{ zone, isGuest }];
    });
    zones.sort((a, b) => (a.zone.name < b.zone.name ? -1 : 1));
    const address = reverseLookupAddress(name);
    const answers = zones.map(({ zone, isGuest }): Found => {
      if (address !== undefined) return reverseLookup(zone, address);
      if (zone.namespace !== '' && name === serverName) return recordsAt(zone.gateway);
      const namespaces = [zone.namespace, ...(isGuest ? [] : zone.formerNamespaces)];
      const pod = podLookup(namespaces, name);
      if (pod !== undefined) return pod;
      const lookup = (one: string): Found =>
        declaredLookup(zone, one, type, taskId) ?? forwardLookup(zone, one, taskId);
      // A guest names the namespace: `db` is never another namespace's database.
      const plain = isGuest ? forwardLookup(zone, name, taskId) : lookup(name);
      const [short] = namespaces.flatMap((one) => withoutNamespace(one, name) ?? []);
      return plain ?? (short === undefined ? undefined : lookup(short));
    });
    const isOurs =
      answers.includes('none') ||
      (isClusterName(name) && zones.some(({ zone }) => zone.namespace !== ''));
    return answers.find((records) => typeof records === 'object') ?? (isOurs ? 'none' : undefined);
  }

  #rotated(records: readonly AnswerRecord[]): readonly AnswerRecord[] {
    if (records.length < 2) return records;
    const by = this.#turn++ % records.length;
    return [...records.slice(by), ...records.slice(0, by)];
  }

  #zone(id: string): Zone {
    let zone = this.#zones.get(id);
    if (zone === undefined) this.#zones.set(id, (zone = new Zone()));
    return zone;
  }

  #tidy(id: string): void {
    if (this.#zones.get(id)?.isEmpty === true) this.#zones.delete(id);
  }

  #setNetwork({ old, now }: Change<Network>): void {
    const id = now?.id ?? old?.id ?? '';
    const zone = this.#zone(id);
    zone.name = now?.spec?.name ?? '';
    zone.namespace = now?.spec?.namespace ?? '';
    zone.formerNamespaces = now?.formerNamespaces ?? [];
    zone.gateway = addressed(gatewaysOf(now).find((one) => !one.includes(':')) ?? '', '');
    zone.isIngress = now?.isIngress === true;
    zone.isInternal = now?.spec?.isInternal === true;
    this.#setHostAddresses(id, gatewaysOf(old), 'delete');
    this.#setHostAddresses(id, gatewaysOf(now), 'set');
    this.#tidy(id);
  }

  #setHostAddresses(
    networkId: string | undefined,
    addresses: readonly string[],
    how: 'set' | 'delete',
  ): void {
    for (const address of addresses) {
      const key = canonical(address);
      if (key === undefined || networkId === undefined) continue;
      if (how === 'set') this.#hostAt.set(key, networkId);
      else if (this.#hostAt.get(key) === networkId) this.#hostAt.delete(key);
    }
  }

  #setService({ old, now }: Change<NetworkService>): void {
    const networkId = now?.networkId ?? old?.networkId ?? '';
    const serviceId = now?.serviceId ?? old?.serviceId ?? '';
    const zone = this.#zone(networkId);
    if (old !== undefined) {
      for (const name of namesOf(old)) {
        const ids = zone.byName.get(name);
        ids?.delete(serviceId);
        if (ids?.size === 0) zone.byName.delete(name);
      }
      for (const { name } of old.dnsNames) {
        zone.declared.get(name)?.delete(serviceId);
        if (zone.declared.get(name)?.size === 0) zone.declared.delete(name);
      }
      zone.services.delete(serviceId);
      for (const key of [old, ...old.nameAddresses].flatMap(keysOf)) zone.pointers.delete(key);
    }
    if (now !== undefined) {
      for (const name of namesOf(now)) {
        const ids = zone.byName.get(name);
        if (ids === undefined) zone.byName.set(name, new Set([serviceId]));
        else ids.add(serviceId);
      }
      for (const one of now.dnsNames) {
        const byService = zone.declared.get(one.name) ?? new Map<string, DnsName>();
        zone.declared.set(one.name, byService.set(serviceId, one));
      }
      zone.services.set(serviceId, { service: now, ...addressed(now.address, now.addressV6) });
      for (const key of [now, ...now.nameAddresses].flatMap(keysOf))
        zone.pointers.set(key, { serviceId, slot: 0, isVirtual: true });
    }
    this.#tidy(networkId);
  }

  #setEndpoint({ old, now }: Change<Endpoint>): void {
    if (old !== undefined) this.#dropEndpoint(old);
    if (now !== undefined) this.#addEndpoint(now);
    this.#tidy(now?.networkId ?? old?.networkId ?? '');
  }

  #dropEndpoint(endpoint: Endpoint): void {
    const { networkId, serviceId, taskId } = endpoint;
    const zone = this.#zone(networkId);
    const tasks = zone.tasks.get(serviceId);
    tasks?.delete(taskId);
    if (tasks?.size === 0) zone.tasks.delete(serviceId);
    for (const key of keysOf(endpoint)) {
      if (endpoint.isServing) zone.pointers.delete(key);
      if (this.#taskAt.get(key) === taskId) this.#taskAt.delete(key);
    }
    const networkIds = this.#networksOf.get(taskId);
    networkIds?.delete(networkId);
    if (networkIds?.size === 0) this.#networksOf.delete(taskId);
  }

  #addEndpoint(endpoint: Endpoint): void {
    const { networkId, serviceId, taskId, slot, isServing, isStarted, isLost } = endpoint;
    const zone = this.#zone(networkId);
    const keys = keysOf(endpoint);
    let tasks = zone.tasks.get(serviceId);
    if (tasks === undefined) zone.tasks.set(serviceId, (tasks = new Map()));
    const addresses = addressed(endpoint.address, endpoint.addressV6);
    tasks.set(taskId, { slot, isServing, isStarted, isLost, ...addresses });
    if (isServing)
      for (const key of keys) zone.pointers.set(key, { serviceId, slot, isVirtual: false });
    if (endpoint.nodeId !== this.#nodeId) return;
    for (const key of keys) this.#taskAt.set(key, taskId);
    const networkIds = this.#networksOf.get(taskId);
    if (networkIds === undefined) this.#networksOf.set(taskId, new Map([[networkId, serviceId]]));
    else networkIds.set(networkId, serviceId);
  }
}

const own = (code: ResponseCode, records: readonly AnswerRecord[]): Answer => ({
  code,
  records,
  ttlSeconds,
  isOwn: true,
});

const addressesOf = (
  addresses: { readonly address: string; readonly addressV6: string } | undefined,
): readonly string[] => (addresses === undefined ? [] : [addresses.address, addresses.addressV6]);

/** Gateways of a network, on which the name server listens. */
export const gatewaysOf = (network: Network | undefined): readonly string[] =>
  (network?.allocation?.subnets ?? []).map(({ gateway }) => gateway).filter((one) => one !== '');

function keysOf(object: { readonly address: string; readonly addressV6: string }): string[] {
  return addressesOf(object)
    .map(canonical)
    .filter((key) => key !== undefined);
}

/** All records of a name. */
function forwardLookup(zone: Zone, name: string, asking: string): Found {
  const plain = zone.byName.get(name);
  if (plain !== undefined)
    return ownRecords(zone, plain, 'service', asking) ?? recordsOf(zone, plain, 'service');
  const [, prefix = '', base = ''] = qualified.exec(name) ?? [];
  const services = zone.byName.get(base);
  if (services === undefined) return undefined;
  if (prefix === 'tasks') return recordsOf(zone, services, 'tasks');
  const slot = Number(prefix);
  const records = ownRecords(zone, services, slot, asking) ?? recordsOf(zone, services, slot);
  return records.length === 0 ? 'none' : records;
}

/**
 * The querying task's own address, if the name refers to that task alone. Servers bind to their own name, and use it
 * in health checks, before they are serving.
 */
function ownRecords(
  zone: Zone,
  serviceIds: ReadonlySet<string>,
  part: 'service' | number,
  asking: string,
): readonly AnswerRecord[] | undefined {
  const [serviceId = ''] = serviceIds;
  const tasks = zone.tasks.get(serviceId);
  const own = tasks?.get(asking);
  if (tasks === undefined || own === undefined || serviceIds.size > 1) return undefined;
  // Its mapped ports exist only on the virtual IP.
  const { portMap = [] } = zone.services.get(serviceId)?.service ?? {};
  if (part === 'service' && portMap.some(({ port, targetPort }) => port !== targetPort))
    return undefined;
  const isMeant =
    part === 'service'
      ? tasks.size === 1 || (own.slot > 0 && tasks.values().every(({ slot }) => slot === own.slot))
      : part === own.slot;
  return isMeant ? recordsAt(own) : undefined;
}

/**
 * Task records cover the serving tasks or, if there are none, all started tasks: members of a clustered application
 * may need to find each other to become healthy.
 */
function recordsOf(zone: Zone, serviceIds: Iterable<string>, part: Part): readonly AnswerRecord[] {
  const records: AnswerRecord[] = [];
  const started: AnswerRecord[] = [];
  for (const id of serviceIds) {
    const named = zone.services.get(id);
    const isVirtual = named?.service.mode === EndpointMode.VIP && named.v4 !== undefined;
    if (part === 'service' && named !== undefined && isVirtual) records.push(...recordsAt(named));
    else
      for (const task of zone.tasks.get(id)?.values() ?? []) {
        if (typeof part === 'number' && task.slot !== part) continue;
        if (task.isServing) records.push(...recordsAt(task));
        else if (task.isStarted) started.push(...recordsAt(task));
      }
  }
  return records.length === 0 ? started : records;
}

/** The name for an address. */
function reverseLookup(zone: Zone, address: string): Found {
  const pointer = zone.pointers.get(address);
  const name = zone.services.get(pointer?.serviceId ?? '')?.service.name ?? '';
  if (pointer === undefined || name === '') return undefined;
  const target =
    declaredPointer(zone, address, pointer) ??
    (pointer.slot === 0 ? name : `${pointer.slot}.${name}`);
  return [{ type: RecordType.PTR, target }];
}
