import { assert, cidrEnd, cidrSize, formatIpAddress, parseCidr, parseIpAddress } from '#lib';
import type { Cidr, Ms } from '#lib';
import type { SubnetConfig } from '#proto';

/** Addresses beyond this offset are assigned only on explicit request. */
const offsetMax = 1 << 24;

/** A slot that keeps an address for its next task. */
export interface Keeper {
  readonly slot: string;
  /** When its last task stopped; Infinity = not stopped yet. */
  readonly idleSinceMs: Ms;
  /** The next task is about to be created, or is waiting for the address, so the address is reserved. */
  readonly isReserved: boolean;
}

/** `awaited`: only reserved for the next task of a slot. */
type Use = 'free' | 'awaited' | 'taken';

/**
 * The addresses of one subnet and their owners. Addresses are numbered by their offset. Automatic
 * assignment takes the next free one after the last, so that a released address is not reused
 * immediately.
 */
export class AddressPool {
  readonly cidr: Cidr;
  /** Range of automatic assignment. */
  readonly #first: number;
  readonly #last: number;
  /** Size of that range, without the gateway. */
  readonly capacity: number;
  readonly #gateway: number;
  readonly #owners = new Map<number, string>();
  /** Addresses reserved for the tasks of a service. */
  readonly #reserved = new Map<number, string>();
  /** Addresses kept for slots. Unless reserved, they go to other owners when no other address is free. */
  readonly #kept = new Map<number, Keeper>();
  /** Number of owned or reserved addresses in the range. */
  #busyCount = 0;
  /** How many of the busy addresses are only reserved for the next task of a slot. */
  #awaitedCount = 0;
  #cursor: number;

  /** `config`: as allocated, with subnet and gateway. */
  constructor(config: SubnetConfig) {
    const cidr = parseCidr(config.subnet);
    const gateway = parseIpAddress(config.gateway);
    assert(cidr !== undefined && gateway !== undefined, `${config.subnet} is not allocated`);
    this.cidr = cidr;
    const range = parseCidr(config.ipRange) ?? cidr;
    // Excludes the network address and, for IPv4, the broadcast address.
    const size = cidrSize(cidr);
    const end = cidr.family === 4 && size > 2n ? size - 2n : size - 1n;
    const rangeEnd = cidrEnd(range) - cidr.base;
    this.#first = Math.max(1, this.#clamp(range.base - cidr.base));
    this.#last = this.#clamp(rangeEnd < end ? rangeEnd : end);
    this.#gateway = this.#clamp(gateway.value - cidr.base);
    this.#cursor = this.#first - 1;
    const isGatewayInside = this.#isInside(this.#gateway);
    this.capacity = Math.max(0, this.#last - this.#first + 1 - Number(isGatewayInside));
  }

  get freeCount(): number {
    return this.capacity - this.#busyCount;
  }

  /** Free addresses plus those reserved for slots, which a node may take since a task cannot run without its node. */
  get spareCount(): number {
    return this.freeCount + this.#awaitedCount;
  }

  get usedCount(): number {
    return this.#busyCount;
  }

  format(offset: number): string {
    return formatIpAddress({ family: this.cidr.family, value: this.cidr.base + BigInt(offset) });
  }

  /** undefined if it is not in this subnet, or its offset is not a safe integer. */
  offsetOf(address: string): number | undefined {
    const parsed = parseIpAddress(address);
    if (parsed === undefined || parsed.family !== this.cidr.family) return undefined;
    const offset = parsed.value - this.cidr.base;
    if (offset < 0n || offset >= cidrSize(this.cidr)) return undefined;
    return offset <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(offset) : undefined;
  }

  ownerOf(offset: number): string | undefined {
    return offset === this.#gateway ? 'gateway' : this.#owners.get(offset);
  }

  /** The service this address is reserved for. */
  reservedFor(offset: number): string | undefined {
    return this.#reserved.get(offset);
  }

  /**
   * Assigns the next free address, or else the address of the longest-idle slot; undefined if
   * there is none. `isForNode`: as a last resort, takes an address reserved for a slot.
   */
  takeNext(owner: string, isForNode = false): number | undefined {
    if ((isForNode ? this.spareCount : this.freeCount) <= 0) return undefined;
    const count = this.#last - this.#first + 1;
    let offset = this.#cursor;
    let idlest: number | undefined;
    let awaited: number | undefined;
    let sinceMs = Infinity;
    for (let step = 0; step < count; step++) {
      offset = offset >= this.#last ? this.#first : offset + 1;
      if (offset === this.#gateway || this.#isTaken(offset)) continue;
      const keeper = this.#kept.get(offset);
      if (keeper === undefined) return this.#takeAt(offset, owner);
      if (keeper.isReserved) {
        awaited ??= offset;
        continue;
      }
      if (idlest !== undefined && keeper.idleSinceMs >= sinceMs) continue;
      idlest = offset;
      sinceMs = keeper.idleSinceMs;
    }
    const last = idlest ?? (isForNode ? awaited : undefined);
    return last === undefined ? undefined : this.#takeAt(last, owner);
  }

  /** Assigns this address if it is free and in the automatic range, else the next free one. */
  takeNear(offset: number, owner: string, isForNode = false): number | undefined {
    const isValid = this.#isInside(offset) && !this.#kept.has(offset);
    return (
      (isValid ? this.takeAgain(offset, '', owner) : undefined) ?? this.takeNext(owner, isForNode)
    );
  }

  /** Assigns the address that the slot had; undefined if it is in use or kept for another slot. */
  takeAgain(offset: number, slot: string, owner: string): number | undefined {
    if (offset === this.#gateway || this.#isTaken(offset)) return undefined;
    if ((this.#kept.get(offset)?.slot ?? slot) !== slot) return undefined;
    this.#own(offset, owner);
    return offset;
  }

  /** Whether the address is reserved for the next task of the slot. */
  isReservedFor(offset: number, slot: string): boolean {
    const keeper = this.#kept.get(offset);
    return keeper?.isReserved === true && keeper.slot === slot && !this.#isTaken(offset);
  }

  /** Keeps an address for the next task of a slot. If several slots had it, the most recent one wins. */
  keep(offset: number, keeper: Keeper): void {
    const present = this.#kept.get(offset);
    const isOlder = present !== undefined && present.idleSinceMs > keeper.idleSinceMs;
    if (isOlder && present.slot !== keeper.slot) return;
    const before = this.#useOf(offset);
    this.#kept.set(offset, keeper);
    this.#count(offset, before);
  }

  unkeep(offset: number, slot: string): void {
    if (this.#kept.get(offset)?.slot !== slot) return;
    const before = this.#useOf(offset);
    this.#kept.delete(offset);
    this.#count(offset, before);
  }

  /** Sets the owner, ignoring reservations. False if another owner has it. */
  take(offset: number, owner: string): boolean {
    const present = this.ownerOf(offset);
    if (present !== undefined) return present === owner;
    this.#own(offset, owner);
    return true;
  }

  /** Continues automatic assignment after this address. */
  continueAfter(offset: number): void {
    if (this.#isInside(offset)) this.#cursor = offset;
  }

  /** False if the owner did not have it. */
  release(offset: number, owner: string): boolean {
    if (this.#owners.get(offset) !== owner) return false;
    const before = this.#useOf(offset);
    this.#owners.delete(offset);
    this.#count(offset, before);
    return true;
  }

  /** Reserves an address for the tasks of a service. False if it is reserved for another. */
  reserve(offset: number, serviceId: string): boolean {
    const present = this.#reserved.get(offset);
    if (present !== undefined) return present === serviceId;
    const before = this.#useOf(offset);
    this.#reserved.set(offset, serviceId);
    this.#count(offset, before);
    return true;
  }

  unreserve(offset: number, serviceId: string): void {
    if (this.#reserved.get(offset) !== serviceId) return;
    const before = this.#useOf(offset);
    this.#reserved.delete(offset);
    this.#count(offset, before);
  }

  /** In a stable order, for comparison. */
  owners(): readonly (readonly [number, string])[] {
    return [...this.#owners].toSorted(([a], [b]) => a - b);
  }

  #takeAt(offset: number, owner: string): number {
    this.#cursor = offset;
    this.#own(offset, owner);
    return offset;
  }

  #own(offset: number, owner: string): void {
    const before = this.#useOf(offset);
    this.#owners.set(offset, owner);
    this.#count(offset, before);
  }

  #count(offset: number, before: Use): void {
    if (!this.#isInside(offset) || offset === this.#gateway) return;
    const use = this.#useOf(offset);
    this.#busyCount += Number(use !== 'free') - Number(before !== 'free');
    this.#awaitedCount += Number(use === 'awaited') - Number(before === 'awaited');
  }

  #useOf(offset: number): Use {
    if (this.#isTaken(offset)) return 'taken';
    return this.#kept.get(offset)?.isReserved === true ? 'awaited' : 'free';
  }

  #isTaken(offset: number): boolean {
    return this.#owners.has(offset) || this.#reserved.has(offset);
  }

  #isInside(offset: number): boolean {
    return offset >= this.#first && offset <= this.#last;
  }

  #clamp(offset: bigint): number {
    return offset > BigInt(offsetMax) ? offsetMax : Number(offset);
  }
}
