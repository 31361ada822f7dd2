import { DnsNameKind, ServiceEndpoint, isUnstartedContainer } from '#proto';
import type { NameAddress, NetworkAddress, PortConfig, Service } from '#proto';
import { publishedPortsOf } from '../../store/network-keys.ts';
import {
  attachmentsOf,
  hasVirtualAddresses,
  needsAddresses,
  needsIngress,
} from '../../base/tasks/network-needs.ts';
import type { NetworkTable } from './network-table.ts';
import type { Owner } from './network-address-pool.ts';
import { choosePorts, PublishedPorts } from './published-ports.ts';
import { SlotAddresses } from './slot-addresses.ts';

const reservingAttachmentsOf = (spec: Service['spec']) =>
  isUnstartedContainer(spec) ? [] : attachmentsOf(spec?.task);

/** Number of a service's tasks per network. */
type LiveTasks = Map<string, number>;

/** Services with their virtual addresses and ports, and which of them need a decision. */
export class ServiceTable {
  readonly #networks: NetworkTable;
  readonly #services = new Map<string, Service>();
  readonly #ports = new PublishedPorts();
  readonly #publishing = new Set<string>();
  readonly #live = new Map<string, LiveTasks>();
  readonly dirty = new Set<string>();
  readonly slots: SlotAddresses;

  constructor(networks: NetworkTable) {
    this.#networks = networks;
    this.slots = new SlotAddresses(networks);
  }

  get isAnyPublishing(): boolean {
    return this.#publishing.size > 0;
  }

  get(serviceId: string): Service | undefined {
    return this.#services.get(serviceId);
  }

  /** Adds or updates a service. Returns owners that may retry because it released an address. */
  note(service: Service): readonly Owner[] {
    const { id } = service;
    const old = this.#services.get(id);
    this.#services.set(id, service);
    this.slots.noteService(id, service);
    this.#ports.note(id, publishedPortsOf(service));
    if (isIdle(old) && isIdle(service)) return [];
    if (needsIngress(service)) this.#publishing.add(id);
    else this.#publishing.delete(id);
    const retry = this.#unreserve(old, service);
    this.#reserve(service);
    this.dirty.add(id);
    return [...retry, ...this.#noteAddresses(old, service)];
  }

  forget(serviceId: string): readonly Owner[] {
    const old = this.#services.get(serviceId);
    if (old === undefined) return [];
    const retry = this.#unreserve(old, undefined);
    this.#services.delete(serviceId);
    this.slots.noteService(serviceId, undefined);
    this.#ports.forget(serviceId);
    this.#publishing.delete(serviceId);
    this.dirty.delete(serviceId);
    const owner: Owner = `service/${serviceId}`;
    const released = networksOf(old).flatMap((networkId) => {
      this.#networks.record(networkId).waiters.remove(owner);
      return this.#networks.release(networkId, owner);
    });
    return [...retry, ...released, ...this.#releaseNames(old, [])];
  }

  /** Reserves fixed addresses on a network once its subnets are known. */
  reserveOn(networkId: string): void {
    const pool = this.#networks.pool(networkId);
    for (const service of this.#services.values())
      for (const one of reservingAttachmentsOf(service.spec))
        if (one.network === networkId)
          for (const address of one.addresses) pool?.reserve(address, service.id, true);
  }

  /** Ports that a node has assigned to a task with mode=host; empty = the task has released them. */
  noteHostPorts(taskId: string, ports: readonly PortConfig[]): void {
    this.#ports.note(taskId, ports);
  }

  /** Counts a task that attached to, or left, a network. */
  countTask(serviceId: string, networkId: string, change: 1 | -1): void {
    let live = this.#live.get(serviceId);
    if (live === undefined) this.#live.set(serviceId, (live = new Map<string, number>()));
    const count = (live.get(networkId) ?? 0) + change;
    if (count > 0) {
      live.set(networkId, count);
      return;
    }
    live.delete(networkId);
    if (live.size === 0) this.#live.delete(serviceId);
    // The last task on a network the service has left: its virtual address can be released.
    if (this.#services.has(serviceId)) this.dirty.add(serviceId);
  }

  /**
   * Computes the endpoint of a service; existing assignments are kept. On a network that the
   * service has left, its virtual address stays while tasks are attached.
   */
  endpointOf(service: Service): ServiceEndpoint | undefined {
    const owner: Owner = `service/${service.id}`;
    let error = '';
    const take = (networkId: string, holder: Owner): readonly NetworkAddress[] => {
      const record = this.#networks.record(networkId);
      const { pool } = record;
      const taken = pool?.takeForService(holder, this.#networks.nodeCountOf(pool));
      if (taken?.kind === 'taken') return [{ networkId, ...taken.addresses }];
      record.waiters.add(owner, '');
      this.#networks.dirtyErrors.add(networkId);
      error ||=
        taken?.kind === 'exhausted' ? taken.text : this.#networks.unavailableReason(networkId);
      return [];
    };
    const addresses = this.#wantedNetworks(service).flatMap((networkId) => take(networkId, owner));
    const nameAddresses = wantedNames(service).flatMap(({ networkId, name }) =>
      take(networkId, `${owner}/${name}`).map((one) => ({ name, ...one })),
    );
    const chosen = choosePorts(service, this.#ports);
    error ||= chosen.error;
    if (addresses.length + nameAddresses.length + chosen.ports.length === 0 && error === '')
      return undefined;
    const endpoint = ServiceEndpoint.create({
      virtualAddresses: addresses,
      nameAddresses,
      ports: chosen.ports,
      error,
    });
    this.#ports.note(service.id, publishedPortsOf({ ...service, endpoint }));
    return endpoint;
  }

  #wantedNetworks(service: Service): readonly string[] {
    if (!hasVirtualAddresses(service)) return [];
    const requested = attachmentsOf(service.spec?.task).map(({ network }) => network);
    const kept = (service.endpoint?.virtualAddresses ?? [])
      .map(({ networkId }) => networkId)
      .filter((id) => !requested.includes(id) && this.#live.get(service.id)?.has(id) === true);
    return [...requested, ...kept];
  }

  #reserve({ id, spec }: Service): void {
    for (const { network, addresses } of reservingAttachmentsOf(spec))
      for (const address of addresses) this.#networks.pool(network)?.reserve(address, id, true);
  }

  /** Ends reservations the service no longer needs. */
  #unreserve(old: Service | undefined, now: Service | undefined): readonly Owner[] {
    if (old === undefined) return [];
    const kept = reservingAttachmentsOf(now?.spec);
    return reservingAttachmentsOf(old.spec).flatMap(({ network, addresses }) => {
      const still = kept.find((one) => one.network === network)?.addresses ?? [];
      return addresses
        .filter((address) => !still.includes(address))
        .flatMap((address) => this.#networks.unreserve(network, address, old.id));
    });
  }

  #noteAddresses(old: Service | undefined, service: Service): readonly Owner[] {
    const owner: Owner = `service/${service.id}`;
    const present = service.endpoint?.virtualAddresses ?? [];
    const retry: Owner[] = [];
    for (const networkId of new Set([...networksOf(old), ...networksOf(service)])) {
      this.#networks.record(networkId).waiters.remove(owner);
      if (!present.some((one) => one.networkId === networkId))
        retry.push(...this.#networks.release(networkId, owner));
    }
    for (const { networkId, address, addressV6 } of present)
      this.#networks.pool(networkId)?.occupy(owner, { address, addressV6 });
    const named = service.endpoint?.nameAddresses ?? [];
    retry.push(...this.#releaseNames(old, named));
    for (const { networkId, name, address, addressV6 } of named)
      this.#networks.pool(networkId)?.occupy(`${owner}/${name}`, { address, addressV6 });
    return retry;
  }

  /** Also of names whose address was taken but not stored. */
  #releaseNames(old: Service | undefined, kept: readonly NameOnNetwork[]): readonly Owner[] {
    if (old === undefined) return [];
    return [...wantedNames(old), ...(old.endpoint?.nameAddresses ?? [])].flatMap(
      ({ networkId, name }) =>
        kept.some((one) => one.networkId === networkId && one.name === name)
          ? []
          : this.#networks.release(networkId, `service/${old.id}/${name}`),
    );
  }
}

type NameOnNetwork = Pick<NameAddress, 'networkId' | 'name'>;

/** The DNS names that need a virtual address of their own. */
function wantedNames({ spec }: Service): readonly NameOnNetwork[] {
  const networkId = attachmentsOf(spec?.task)[0]?.network;
  if (networkId === undefined) return [];
  return (spec?.endpoint?.dnsNames ?? []).flatMap(({ kind, name }) =>
    kind === DnsNameKind.OWN_VIP ? { networkId, name } : [],
  );
}

/** Has no assignments and needs none. */
function isIdle(service: Service | undefined): boolean {
  return service === undefined || (service.endpoint === undefined && !needsAddresses(service));
}

/** All networks on which the service may have an address. */
function networksOf(service: Service | undefined): readonly string[] {
  if (service === undefined) return [];
  const requested = attachmentsOf(service.spec?.task).map(({ network }) => network);
  const given = (service.endpoint?.virtualAddresses ?? []).map(({ networkId }) => networkId);
  return [...new Set([...requested, ...given])];
}
