import type { Owner } from './network-address-pool.ts';

/** Owners waiting for an address of one network, either any or a specific one. */
export class Waiters {
  /** Tasks, in order of arrival. */
  readonly #any = new Set<Owner>();
  /** Retried before tasks: a service can get an address that a task must leave to its node. */
  readonly #services = new Set<Owner>();
  /** Owners with a reserved address, waiting for one for their node, and tasks of slots that keep their addresses. */
  readonly #first = new Set<Owner>();
  readonly #fixed = new Map<string, Set<Owner>>();
  readonly #addressOf = new Map<Owner, string>();

  get anyCount(): number {
    return this.#any.size + this.#services.size + this.#first.size;
  }

  get isEmpty(): boolean {
    return this.anyCount + this.#fixed.size === 0;
  }

  /** `address`: the requested address; '' = any. */
  add(owner: Owner, address: string): void {
    if (address === '') {
      (owner.startsWith('service/') ? this.#services : this.#any).add(owner);
      return;
    }
    this.#addressOf.set(owner, address);
    const owners = this.#fixed.get(address);
    if (owners === undefined) this.#fixed.set(address, new Set([owner]));
    else owners.add(owner);
  }

  /** The owner is retried first whenever an address is released: it may get one that counts as used. */
  addFirst(owner: Owner): void {
    this.#first.add(owner);
  }

  remove(owner: Owner): void {
    this.#any.delete(owner);
    this.#services.delete(owner);
    this.#first.delete(owner);
    const address = this.#addressOf.get(owner);
    if (address === undefined) return;
    this.#addressOf.delete(owner);
    const owners = this.#fixed.get(address);
    owners?.delete(owner);
    if (owners?.size === 0) this.#fixed.delete(address);
  }

  /** Removes and returns the owners waiting for this address. */
  takeFixed(address: string): Iterable<Owner> {
    const owners = this.#fixed.get(address) ?? [];
    this.#fixed.delete(address);
    for (const owner of owners) this.#addressOf.delete(owner);
    return owners;
  }

  /** Removes and returns all owners added with `addFirst`, and up to `count` others waiting for any address. */
  takeAny(count: number): readonly Owner[] {
    const taken = [...this.#first];
    this.#first.clear();
    const end = taken.length + count;
    for (const waiting of [this.#services, this.#any])
      for (const owner of waiting) {
        if (taken.length >= end) return taken;
        waiting.delete(owner);
        taken.push(owner);
      }
    return taken;
  }

  takeAll(): readonly Owner[] {
    const all = [
      ...this.#first,
      ...this.#services,
      ...this.#any,
      ...[...this.#fixed.values()].flatMap((owners) => [...owners]),
    ];
    this.#any.clear();
    this.#services.clear();
    this.#first.clear();
    this.#fixed.clear();
    this.#addressOf.clear();
    return all;
  }
}
