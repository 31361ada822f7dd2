import { assert } from '#lib';
import { HostAddresses, NetworkDriver } from '#proto';
import type { Network } from '#proto';
import { AddressPool } from './address-pool.ts';
import type { Keeper } from './address-pool.ts';

/** The owner of an address: "task/ID", "service/ID", "service/ID/NAME" for a DNS name, or "node/ID". */
export type Owner = `task/${string}` | `service/${string}` | `node/${string}`;

export interface AddressRequest {
  /** A fixed address, of either family; '' = any. */
  readonly address: string;
  /** The owner's service, whose reserved addresses it may use. */
  readonly serviceId: string;
  /** The addresses that the task's slot had, to be assigned again if they are free; not on the ingress network. */
  readonly last?: (HostAddresses & { readonly slot: string }) | undefined;
}

export type AddressResult =
  | { readonly kind: 'taken'; readonly addresses: HostAddresses }
  /** No address is free; `text` has the numbers. */
  | { readonly kind: 'exhausted'; readonly text: string }
  /** The requested address belongs to another owner. */
  | { readonly kind: 'occupied'; readonly address: string; readonly owner: string };

export const anyAddress: AddressRequest = { address: '', serviceId: '' };

/** The addresses of one network and their owners. */
export class NetworkAddressPool {
  readonly networkId: string;
  readonly isOverlay: boolean;
  readonly #name: string;
  readonly #v4: AddressPool;
  readonly #v6: AddressPool | undefined;
  readonly #held = new Map<Owner, HostAddresses>();
  /** Nodes with an address. */
  readonly #nodes = new Set<string>();
  /** Tasks with an address but no node yet. */
  readonly #unplaced = new Set<string>();

  constructor(network: Network) {
    this.networkId = network.id;
    this.#name = network.spec?.name ?? network.id;
    this.isOverlay = network.spec?.driver !== NetworkDriver.BRIDGE;
    const pools = (network.allocation?.subnets ?? []).map((config) => new AddressPool(config));
    const v4 = pools.find(({ cidr }) => cidr.family === 4);
    assert(v4 !== undefined, `network ${network.id} has no IPv4 subnet`);
    this.#v4 = v4;
    this.#v6 = pools.find(({ cidr }) => cidr.family === 6);
  }

  addressesOf(owner: Owner): HostAddresses | undefined {
    return this.#held.get(owner);
  }

  hasNode(nodeId: string): boolean {
    return this.#nodes.has(nodeId);
  }

  get nodeCount(): number {
    return this.#nodes.size;
  }

  nodeIds(): Iterable<string> {
    return this.#nodes;
  }

  /** Whether more addresses are free than there are nodes. */
  hasRoomFor(nodeCount: number): boolean {
    return this.#free() > nodeCount;
  }

  /**
   * Number of addresses available to tasks and services now, with `nodeCount` nodes that have or may need
   * one, of which `wantedCount` are waiting and get theirs first.
   */
  freeFor(nodeCount: number, wantedCount: number): number {
    const kept = this.#keptForNodes(nodeCount - wantedCount);
    return Math.min(this.#free(), this.#v4.freeCount - kept) - wantedCount;
  }

  /**
   * Assigns addresses to a task without a node, and holds back one for the node it will run on:
   * otherwise the task could end up on a node that cannot join the network.
   */
  takeForTask(taskId: string, request: AddressRequest, nodeCount: number): AddressResult {
    const owner: Owner = `task/${taskId}`;
    const missing = this.isOverlay ? Math.max(0, nodeCount - this.#nodes.size) : 0;
    const kept = Math.min(this.#unplaced.size + 1, missing);
    const wanted = request.address === '' ? 1 : 0;
    const { freeCount, spareCount } = this.#v4;
    const count = this.#isReservedFor(request) ? spareCount : freeCount;
    if (count - wanted < kept) return this.#exhausted(kept);
    const taken = this.take(owner, request);
    if (taken.kind === 'taken') this.#unplaced.add(taskId);
    return taken;
  }

  /** Assigns a virtual address, leaving those held back for nodes. */
  takeForService(owner: Owner, nodeCount: number): AddressResult {
    const kept = this.#keptForNodes(nodeCount);
    if (!this.#held.has(owner) && this.#v4.freeCount <= kept) return this.#exhausted(kept);
    return this.take(owner);
  }

  take(owner: Owner, request: AddressRequest = anyAddress): AddressResult {
    const present = this.#held.get(owner);
    if (present !== undefined) return { kind: 'taken', addresses: present };
    const fixed = request.address === '' ? undefined : this.#fixed(owner, request);
    if (fixed?.kind === 'occupied') return fixed;
    const isForNode = owner.startsWith('node/');
    const v4 =
      fixed?.v4 ?? this.#takeAgain(this.#v4, owner, request) ?? this.#v4.takeNext(owner, isForNode);
    if (v4 === undefined) {
      if (fixed?.v6 !== undefined) this.#v6?.release(fixed.v6, owner);
      return this.#exhausted(0);
    }
    const v6 =
      fixed?.v6 ??
      this.#takeAgain(this.#v6, owner, request) ??
      this.#v6?.takeNear(v4, owner, isForNode);
    if (this.#v6 !== undefined && v6 === undefined) {
      this.#v4.release(v4, owner);
      return this.#exhausted(0);
    }
    const addresses = HostAddresses.create({
      address: this.#v4.format(v4),
      addressV6: v6 === undefined ? '' : (this.#v6?.format(v6) ?? ''),
    });
    this.#hold(owner, addresses);
    return { kind: 'taken', addresses };
  }

  /**
   * Records the stored addresses of an owner. Returns an address that has another owner as well.
   */
  occupy(owner: Owner, addresses: HostAddresses): string | undefined {
    const present = this.#held.get(owner);
    if (present?.address === addresses.address && present.addressV6 === addresses.addressV6)
      return undefined;
    if (present !== undefined) this.release(owner);
    this.#hold(owner, addresses);
    const isValid = (pool: AddressPool | undefined, address: string): boolean => {
      const offset = address === '' ? undefined : pool?.offsetOf(address);
      return offset === undefined || pool?.take(offset, owner) === true;
    };
    if (!isValid(this.#v4, addresses.address)) return addresses.address;
    return isValid(this.#v6, addresses.addressV6) ? undefined : addresses.addressV6;
  }

  /**
   * Sets whether a task has a node. Returns whether an address held back for its node became free.
   */
  setPlaced(taskId: string, isPlaced: boolean): boolean {
    if (isPlaced || !this.#held.has(`task/${taskId}`)) return this.#unplaced.delete(taskId);
    this.#unplaced.add(taskId);
    return false;
  }

  /** Releases the owner's addresses and returns them; undefined if it had none. */
  release(owner: Owner): HostAddresses | undefined {
    const held = this.#held.get(owner);
    if (held === undefined) return undefined;
    this.#held.delete(owner);
    const offsetV4 = this.#v4.offsetOf(held.address);
    if (offsetV4 !== undefined) this.#v4.release(offsetV4, owner);
    const offsetV6 = held.addressV6 === '' ? undefined : this.#v6?.offsetOf(held.addressV6);
    if (offsetV6 !== undefined) this.#v6?.release(offsetV6, owner);
    if (owner.startsWith('node/')) this.#nodes.delete(owner.slice(5));
    else if (owner.startsWith('task/')) this.#unplaced.delete(owner.slice(5));
    return held;
  }

  /** Reserves an address for the tasks of a service, or ends the reservation. */
  reserve(address: string, serviceId: string, isKept: boolean): void {
    for (const pool of [this.#v4, this.#v6]) {
      const offset = pool?.offsetOf(address);
      if (pool === undefined || offset === undefined) continue;
      if (isKept) pool.reserve(offset, serviceId);
      else pool.unreserve(offset, serviceId);
    }
  }

  /** Keeps addresses for the next task of a slot, as long as other addresses are free. */
  keep(addresses: HostAddresses, keeper: Keeper): void {
    for (const [pool, offset] of this.#offsetsOf(addresses)) pool.keep(offset, keeper);
  }

  unkeep(addresses: HostAddresses, slot: string): void {
    for (const [pool, offset] of this.#offsetsOf(addresses)) pool.unkeep(offset, slot);
  }

  /** Continues automatic assignment after this owner's address. */
  continueAfter(owner: Owner): void {
    const held = this.#held.get(owner);
    const offset = held === undefined ? undefined : this.#v4.offsetOf(held.address);
    if (offset !== undefined) this.#v4.continueAfter(offset);
  }

  /** Why no address can be assigned, with numbers. */
  exhaustion(nodeCount: number): string {
    return this.#exhausted(this.#keptForNodes(nodeCount)).text;
  }

  /** In a stable order, for comparison. */
  owners(): readonly (readonly [Owner, HostAddresses])[] {
    return [...this.#held].toSorted(([a], [b]) => (a < b ? -1 : 1));
  }

  #fixed(
    owner: Owner,
    { address, serviceId }: AddressRequest,
  ):
    | { readonly kind: 'fixed'; readonly v4: number | undefined; readonly v6: number | undefined }
    | Extract<AddressResult, { kind: 'occupied' }> {
    const v4 = this.#v4.offsetOf(address);
    const v6 = v4 === undefined ? this.#v6?.offsetOf(address) : undefined;
    const pool = v4 === undefined ? this.#v6 : this.#v4;
    const offset = v4 ?? v6;
    if (pool === undefined || offset === undefined)
      return { kind: 'occupied', address, owner: 'outside' };
    const keeper = pool.reservedFor(offset);
    if (keeper !== undefined && keeper !== serviceId)
      return { kind: 'occupied', address, owner: `service/${keeper}` };
    const present = pool.ownerOf(offset);
    if (present !== undefined) return { kind: 'occupied', address, owner: present };
    pool.take(offset, owner);
    return { kind: 'fixed', v4, v6 };
  }

  /** Whether the slot's previous address is reserved for this task. */
  #isReservedFor({ last }: AddressRequest): boolean {
    const offset = last && this.#v4.offsetOf(last.address);
    return last !== undefined && offset !== undefined && this.#v4.isReservedFor(offset, last.slot);
  }

  #takeAgain(
    pool: AddressPool | undefined,
    owner: Owner,
    { last }: AddressRequest,
  ): number | undefined {
    if (pool === undefined || last === undefined) return undefined;
    const offset = pool.offsetOf(pool === this.#v4 ? last.address : last.addressV6);
    return offset === undefined ? undefined : pool.takeAgain(offset, last.slot, owner);
  }

  #offsetsOf({ address, addressV6 }: HostAddresses): readonly (readonly [AddressPool, number])[] {
    const v4 = this.#v4.offsetOf(address);
    const v6 = addressV6 === '' ? undefined : this.#v6?.offsetOf(addressV6);
    return [
      ...(v4 === undefined ? [] : [[this.#v4, v4] as const]),
      ...(v6 === undefined || this.#v6 === undefined ? [] : [[this.#v6, v6] as const]),
    ];
  }

  #hold(owner: Owner, addresses: HostAddresses): void {
    this.#held.set(owner, addresses);
    if (owner.startsWith('node/')) this.#nodes.add(owner.slice(5));
  }

  #free(): number {
    return Math.min(this.#v4.freeCount, this.#v6?.freeCount ?? Infinity);
  }

  #keptForNodes(nodeCount: number): number {
    const missing = this.isOverlay ? Math.max(0, nodeCount - this.#nodes.size) : 0;
    return Math.min(this.#unplaced.size, missing);
  }

  #exhausted(kept: number): Extract<AddressResult, { kind: 'exhausted' }> {
    const pool =
      this.#v6 !== undefined && this.#v6.freeCount < this.#v4.freeCount ? this.#v6 : this.#v4;
    const { length, family } = pool.cidr;
    const subnet = `${pool.format(0)}/${length}`;
    // Addresses held back for nodes count as used.
    const used = pool.usedCount + (family === 4 ? Math.min(kept, pool.freeCount) : 0);
    const text = `network ${this.#name}: ${used} of ${pool.capacity} addresses of ${subnet} in use`;
    return { kind: 'exhausted', text };
  }
}
