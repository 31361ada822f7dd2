import { assert, doCidrsOverlap, formatCidr, formatIpAddress, hash32, parseCidr } from '#lib';
import type { Cidr } from '#lib';
import { NetworkAllocation, NetworkDriver, SubnetConfig } from '#proto';
import type { Cluster, Network } from '#proto';
import { SubnetPool, TakenSubnets } from './subnet-pools.ts';

/** Lower VNIs are commonly used by other software. */
const vniMin = 4097;
const vniMax = (1 << 24) - 1;
/** Maximum number of routes listed in an error. */
const shownMax = 5;

export type Segment =
  | { readonly kind: 'chosen'; readonly allocation: NetworkAllocation }
  | { readonly kind: 'refused'; readonly error: string };

/** The first host address of a subnet. */
function firstAddress({ family, base }: Cidr): string {
  return formatIpAddress({ family, value: base + 1n });
}

const poolDefault = '10.0.0.0/8';
const subnetLengthDefault = 24;
const subnetLengthV6 = 64;

/** The address pools that subnets are taken from. */
export interface PoolSettings {
  readonly v4: readonly Cidr[];
  readonly v4Length: number;
  /**
   * The ingress network contains every node and all tasks with published ports, so it is larger.
   */
  readonly ingressLength: number;
  readonly v6: Cidr;
  readonly v6Length: number;
}

function required(text: string): Cidr {
  const cidr = parseCidr(text);
  assert(cidr !== undefined, `${text} is not a CIDR, but is stored as a pool`);
  return cidr;
}

/** The cluster's own /48 in fd00::/8, derived from its id (RFC 4193). */
function ownPoolV6(clusterId: string): Cidr {
  const high = BigInt(hash32(`${clusterId}/a`) & 0xff);
  const low = BigInt(hash32(`${clusterId}/b`));
  const globalId = (high << 32n) | low;
  return { family: 6, base: (0xfdn << 120n) | (globalId << 80n), length: 48 };
}

function poolSettings(cluster: Cluster | undefined): PoolSettings {
  const networks = cluster?.spec?.networks;
  const texts = networks?.addressPools ?? [];
  const v4 = (texts.length > 0 ? texts : [poolDefault]).map(required);
  const v4Length = networks?.subnetLength || subnetLengthDefault;
  const widest = Math.min(...v4.map(({ length }) => length));
  const poolV6 = networks?.addressPoolV6 ?? '';
  return {
    v4,
    v4Length,
    ingressLength: Math.min(v4Length, Math.max(v4Length - 8, widest + 4)),
    v6: poolV6 === '' ? ownPoolV6(cluster?.id ?? '') : required(poolV6),
    v6Length: subnetLengthV6,
  };
}

/** The VNIs and subnets of all networks; allocates those of new networks. */
export class Segments {
  readonly #settings: PoolSettings;
  readonly #v4: SubnetPool;
  readonly #v6: SubnetPool;
  readonly #taken = new TakenSubnets();
  readonly #vnis = new Map<number, string>();
  readonly #byNetwork = new Map<string, NetworkAllocation>();
  /** Subnets requested by networks without an allocation; not assigned to others. */
  readonly #claims = new Map<string, readonly Cidr[]>();
  #vniCursor = vniMin - 1;

  constructor(cluster: Cluster | undefined) {
    this.#settings = poolSettings(cluster);
    this.#v4 = new SubnetPool(this.#settings.v4, this.#settings.v4Length);
    this.#v6 = new SubnetPool([this.#settings.v6], this.#settings.v6Length);
  }

  /** Records the subnets a network requests. */
  claim({ id, spec }: Network): void {
    this.forget(id);
    const requested = cidrsOf(spec?.subnets ?? []);
    if (requested.length > 0) this.#claims.set(id, requested);
  }

  /** Records a network's allocation, replacing an earlier one. */
  note(networkId: string, allocation: NetworkAllocation): void {
    this.forget(networkId);
    this.#byNetwork.set(networkId, allocation);
    if (allocation.vni !== 0) {
      this.#vnis.set(allocation.vni, networkId);
      this.#vniCursor = Math.max(this.#vniCursor, allocation.vni);
    }
    for (const cidr of cidrsOf(allocation.subnets)) this.#taken.add(cidr);
  }

  /** Continues automatic allocation after these subnets. */
  continueAfter(allocation: NetworkAllocation): void {
    for (const cidr of cidrsOf(allocation.subnets))
      (cidr.family === 4 ? this.#v4 : this.#v6).continueAfter(cidr);
  }

  forget(networkId: string): void {
    this.#claims.delete(networkId);
    const allocation = this.#byNetwork.get(networkId);
    if (allocation === undefined) return;
    this.#byNetwork.delete(networkId);
    if (this.#vnis.get(allocation.vni) === networkId) this.#vnis.delete(allocation.vni);
    for (const cidr of cidrsOf(allocation.subnets)) this.#taken.remove(cidr);
  }

  /**
   * Chooses an allocation. Subnets never overlap `blocks`, the routes of nodes; default routes are
   * ignored.
   */
  choose(network: Network, blocks: Iterable<Cidr>): Segment {
    const { spec } = network;
    const isOverlay = spec?.driver !== NetworkDriver.BRIDGE;
    const vni = isOverlay ? this.#nextVni() : 0;
    if (vni === undefined)
      return { kind: 'refused', error: 'all VXLAN network identifiers are in use' };
    const subnets: SubnetConfig[] = [];
    const blocked = [...this.#claims.values()].flat();
    blocked.push(...blocks);
    const conflictWith = (cidr: Cidr): Cidr | undefined =>
      this.#taken.overlapping(cidr) ?? blocked.find((block) => doCidrsOverlap(block, cidr));
    for (const family of spec?.isIpv6 === true ? ([4, 6] as const) : ([4] as const)) {
      const requested = spec?.subnets.find(({ subnet }) => parseCidr(subnet)?.family === family);
      if (requested !== undefined) {
        const cidr = parseCidr(requested.subnet);
        assert(cidr !== undefined, `network ${network.id} requests ${requested.subnet}`);
        const other = this.#taken.overlapping(cidr);
        if (other !== undefined)
          return { kind: 'refused', error: `${requested.subnet} overlaps ${formatCidr(other)}` };
        subnets.push({ ...requested, gateway: requested.gateway || firstAddress(cidr) });
        continue;
      }
      const cidr =
        this.#largerPool(network, family)?.next(conflictWith) ??
        this.#poolFor(network, family).next(conflictWith);
      if (cidr === undefined) return { kind: 'refused', error: this.#exhaustion(family, blocked) };
      subnets.push(SubnetConfig.create({ subnet: formatCidr(cidr), gateway: firstAddress(cidr) }));
    }
    return { kind: 'chosen', allocation: NetworkAllocation.create({ vni, subnets }) };
  }

  /** Many stacks share the network of a namespace, so it gets 16 times the addresses, if they are free. */
  #largerPool({ spec }: Network, family: 4 | 6): SubnetPool | undefined {
    if (family === 6 || !spec?.namespace) return undefined;
    const { v4, v4Length, ingressLength } = this.#settings;
    return new SubnetPool(v4, Math.max(ingressLength, v4Length - 4));
  }

  #poolFor(network: Network, family: 4 | 6): SubnetPool {
    if (family === 6) return this.#v6;
    const { v4, ingressLength } = this.#settings;
    return network.isIngress ? new SubnetPool(v4, ingressLength) : this.#v4;
  }

  #exhaustion(family: 4 | 6, blocked: readonly Cidr[]): string {
    const { v4, v4Length, v6, v6Length } = this.#settings;
    const pools = (family === 4 ? v4 : [v6]).map(formatCidr).join(', ');
    const length = family === 4 ? v4Length : v6Length;
    const inPools = blocked.filter((block) =>
      (family === 4 ? v4 : [v6]).some((pool) => doCidrsOverlap(pool, block)),
    );
    const shown = inPools.slice(0, shownMax).map(formatCidr).join(', ');
    const routes = shown === '' ? '' : ` (node routes cover ${shown})`;
    return (
      `no /${length} subnet is left in ${pools}${routes}, ${this.#byNetwork.size} in use:` +
      ' remove a network, or specify --subnet'
    );
  }

  #nextVni(): number | undefined {
    for (let step = 0; step <= this.#vnis.size; step++) {
      this.#vniCursor = this.#vniCursor >= vniMax ? vniMin : this.#vniCursor + 1;
      if (!this.#vnis.has(this.#vniCursor)) return this.#vniCursor;
    }
    return undefined;
  }
}

export function cidrsOf(subnets: readonly SubnetConfig[]): readonly Cidr[] {
  return subnets.flatMap(({ subnet }) => parseCidr(subnet) ?? []);
}
