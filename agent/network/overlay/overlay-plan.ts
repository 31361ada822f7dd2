import type { Endpoint, Network, NetworkHost, NetworkService } from '#proto';
import { hostKey } from '../view/view.ts';
import type { Change, NetworkView, ViewChanges } from '../view/view.ts';
import { macOf } from '../bridge/subnet.ts';
import { tunnelAddressOf } from '../wireguard/tunnel-address.ts';
import { entryKey } from './entries.ts';
import type { Entries } from './entries.ts';
import type { TaskLink } from './task-links.ts';
import { bridgeName, vxlanName } from './names.ts';
import {
  hostEntries,
  isEncrypted,
  networkEntries,
  rangesOf,
  dataPathEntries,
} from './network-plan.ts';
import { keepUsed, noUplinks } from './uplinks.ts';
import type { Uplinks } from './uplinks.ts';

/** A task or node that uses an address, according to the managers. */
interface Claim {
  readonly nodeId: string;
  readonly addressV6: string;
  readonly isHost: boolean;
  readonly isServing: boolean;
}

/** One address of a network, with all its claims and the local task that has it. */
interface Slot {
  readonly networkId: string;
  readonly address: string;
  /** By task id, or by node id for the address of a node. */
  readonly claims: Map<string, Claim>;
  /** Links of local tasks, by task id. */
  readonly links: Map<string, TaskLink>;
  entries: Entries;
}

const nothing: Entries = new Map();

/** Adds to a set in a map of sets. */
function addTo<K, V>(index: Map<K, Set<V>>, key: K, value: V): void {
  const set = index.get(key);
  if (set === undefined) index.set(key, new Set([value]));
  else set.add(value);
}

function removeFrom<K, V>(index: Map<K, Set<V>>, key: K, value: V): void {
  const set = index.get(key);
  if (set?.delete(value) === true && set.size === 0) index.delete(key);
}

/**
 * The desired state of this host's networks, updated incrementally: the cost of a change does not depend on the size of
 * the network.
 */
export class OverlayPlan {
  readonly #nodeId: string;
  readonly #tableMark: string;
  readonly #desired = new Map<string, string>();
  readonly #dirty = new Set<string>();
  readonly #slots = new Map<string, Slot>();
  /** Slots by the `hostKey` of their claims, and by network id. */
  readonly #byHost = new Map<string, Set<Slot>>();
  readonly #byNetwork = new Map<string, Set<Slot>>();
  /** Task ids by link name. */
  readonly #tasks = new Map<string, string>();
  /** Services by their virtual address: by network, then CIDR. */
  readonly #virtual = new Map<string, Map<string, Set<string>>>();
  /** VXLAN addresses and ports, shared by networks. */
  #dataPaths: Entries = nothing;
  /** `hostKey`s by data-path address. */
  readonly #peers = new Map<string, Set<string>>();
  #hasRules = false;
  /** Entries of each network that do not depend on its tasks. */
  readonly #bases = new Map<string, Entries>();
  /** Networks that the managers have removed, but that still have tasks here. */
  readonly #lingering = new Set<string>();
  #uplinks = noUplinks;
  /** Source address of packets of encrypted networks; empty = no tunnel. */
  #tunnelAddress = '';
  #view: NetworkView | undefined;

  constructor(nodeId: string, tableMark: string) {
    this.#nodeId = nodeId;
    this.#tableMark = tableMark;
  }

  get desired(): Entries {
    return this.#desired;
  }

  /** Local task ids by link name. */
  get tasks(): ReadonlyMap<string, string> {
    return this.#tasks;
  }

  get isDirty(): boolean {
    return this.#dirty.size > 0;
  }

  /** Keys whose desired values have changed since the last call. */
  takeDirty(): ReadonlySet<string> {
    const dirty = new Set(this.#dirty);
    this.#dirty.clear();
    return dirty;
  }

  apply(view: NetworkView, changes: ViewChanges): void {
    this.#view = view;
    const networkIds = new Set<string>();
    for (const { old, now } of changes.networks) networkIds.add((now ?? old)?.id ?? '');
    for (const change of changes.hosts) this.#changeHost(change, networkIds);
    for (const change of changes.endpoints) this.#changeEndpoint(change);
    for (const change of changes.services) this.#changeService(change);
    for (const id of networkIds) this.#refreshNetwork(id);
  }

  get uplinks(): Uplinks {
    return this.#uplinks;
  }

  setUplinks(read: Uplinks): void {
    const ids = [...(this.#view?.networks.keys() ?? [])];
    const used = ids.flatMap(
      (id) => this.#view?.hosts.get(hostKey(id, this.#nodeId))?.dataPathAddress ?? [],
    );
    const old = this.#uplinks;
    this.#uplinks = keepUsed(read, old, used);
    const { mtus, source } = this.#uplinks;
    const isSame =
      source === old.source &&
      mtus.size === old.mtus.size &&
      [...mtus].every(([key, mtu]) => old.mtus.get(key) === mtu);
    if (!isSame) for (const id of ids) this.#refreshNetwork(id);
  }

  /** Empty = no tunnel. */
  setTunnelAddress(address: string): void {
    if (address === this.#tunnelAddress) return;
    this.#tunnelAddress = address;
    for (const network of this.#view?.networks.values() ?? [])
      if (isEncrypted(network)) this.#refreshNetwork(network.id);
  }

  attach(taskId: string, links: readonly TaskLink[]): void {
    for (const link of links) {
      const slot = this.#slot(link.networkId, link.address);
      slot.links.set(taskId, link);
      this.#tasks.set(link.link, taskId);
      this.#refresh(slot);
    }
  }

  detach(taskId: string, links: readonly TaskLink[]): void {
    for (const link of links) {
      const slot = this.#slot(link.networkId, link.address);
      slot.links.delete(taskId);
      this.#tasks.delete(link.link);
      this.#put(entryKey('member', link.link), undefined);
      this.#refresh(slot);
      if (this.#lingering.has(link.networkId)) this.#refreshNetwork(link.networkId);
    }
  }

  #changeHost({ old, now }: Change<NetworkHost>, networkIds: Set<string>): void {
    const { networkId = '', nodeId = '' } = now ?? old ?? {};
    if (nodeId === this.#nodeId) {
      networkIds.add(networkId);
      return;
    }
    const key = hostKey(networkId, nodeId);
    const [before = '', after = ''] = [old?.dataPathAddress, now?.dataPathAddress];
    removeFrom(this.#peers, before, key);
    if (after !== '') addTo(this.#peers, after, key);
    for (const address of new Set([before, after])) this.#refreshPeer(address);
    const claim = (host: NetworkHost | undefined): Claim | undefined =>
      host && {
        nodeId,
        addressV6: host.addresses?.addressV6 ?? '',
        isHost: true,
        isServing: true,
      };
    this.#claim(networkId, old?.addresses?.address ?? '', nodeId, undefined, nodeId);
    this.#claim(networkId, now?.addresses?.address ?? '', nodeId, claim(now), nodeId);
    if (targetOf(networkId, old, this.#view) !== targetOf(networkId, now, this.#view))
      for (const slot of this.#byHost.get(key) ?? []) this.#refresh(slot);
  }

  #changeEndpoint({ old, now }: Change<Endpoint>): void {
    const { networkId = '', taskId = '' } = now ?? old ?? {};
    if (old !== undefined) this.#claim(networkId, old.address, taskId, undefined, old.nodeId);
    if (now === undefined) return;
    const { nodeId, addressV6, isServing } = now;
    const claim: Claim = { nodeId, addressV6, isHost: false, isServing };
    this.#claim(networkId, now.address, taskId, claim, nodeId);
  }

  #changeService({ old, now }: Change<NetworkService>): void {
    const cidrsOf = (service: NetworkService | undefined): readonly string[] =>
      (service === undefined ? [] : [service, ...service.nameAddresses]).flatMap((one) => [
        ...(one.address === '' ? [] : [`${one.address}/32`]),
        ...(one.addressV6 === '' ? [] : [`${one.addressV6}/128`]),
      ]);
    const { networkId = '', serviceId = '' } = now ?? old ?? {};
    const virtual = this.#virtual.get(networkId) ?? new Map<string, Set<string>>();
    this.#virtual.set(networkId, virtual);
    for (const cidr of cidrsOf(old)) removeFrom(virtual, cidr, serviceId);
    for (const cidr of cidrsOf(now)) addTo(virtual, cidr, serviceId);
    for (const cidr of new Set([...cidrsOf(old), ...cidrsOf(now)]))
      this.#refreshVirtual(networkId, cidr);
    if (virtual.size === 0) this.#virtual.delete(networkId);
  }

  /** `claim` undefined removes the claim. */
  #claim(
    networkId: string,
    address: string,
    claimant: string,
    claim: Claim | undefined,
    nodeId: string,
  ): void {
    if (address === '') return;
    const slot = this.#slot(networkId, address);
    const index = hostKey(networkId, nodeId);
    if (claim === undefined) slot.claims.delete(claimant);
    else slot.claims.set(claimant, claim);
    const isClaimedByNode = [...slot.claims.values()].some((one) => one.nodeId === nodeId);
    if (isClaimedByNode) addTo(this.#byHost, index, slot);
    else removeFrom(this.#byHost, index, slot);
    this.#refresh(slot);
  }

  #slot(networkId: string, address: string): Slot {
    const key = `${networkId} ${address}`;
    const known = this.#slots.get(key);
    if (known !== undefined) return known;
    const slot: Slot = {
      networkId,
      address,
      claims: new Map(),
      links: new Map(),
      entries: nothing,
    };
    this.#slots.set(key, slot);
    addTo(this.#byNetwork, networkId, slot);
    return slot;
  }

  #refresh(slot: Slot): void {
    // Tasks keep running when the MTU of their network changes.
    for (const { link, bridge, mtu } of slot.links.values()) {
      const [, now = mtu] = this.#desired.get(entryKey('bridge', bridge))?.split(' ') ?? [];
      this.#put(entryKey('member', link), `${bridge} task ${now}`);
    }
    const entries = this.#slotEntries(slot);
    this.#replace(slot.entries, entries);
    slot.entries = entries;
    if (slot.claims.size > 0 || slot.links.size > 0) return;
    this.#slots.delete(`${slot.networkId} ${slot.address}`);
    removeFrom(this.#byNetwork, slot.networkId, slot);
  }

  #slotEntries(slot: Slot): Entries {
    const { networkId, address } = slot;
    if (!this.#bases.has(networkId)) return nothing;
    const entries = new Map<string, string>();
    const bridge = bridgeName(networkId);
    const vxlan = vxlanName(networkId);
    const mac = macOf(address);
    const claim = strongest(slot.claims);
    const isRemote = claim !== undefined && claim.nodeId !== this.#nodeId;
    const hasTunnel = this.#bases.get(networkId)?.has(entryKey('vxlan', vxlan)) === true;
    const remote = isRemote ? this.#view?.hosts.get(hostKey(networkId, claim.nodeId)) : undefined;
    const target = targetOf(networkId, remote, this.#view);
    if (target !== undefined && target !== '' && hasTunnel) {
      entries.set(entryKey('neigh', vxlan, address), mac);
      if (claim?.addressV6) entries.set(entryKey('neigh', vxlan, claim.addressV6), mac);
      entries.set(entryKey('fdb', vxlan, mac), target);
      entries.set(entryKey('port', bridge, mac), vxlan);
    } else if (!isRemote) {
      const link = [...slot.links.values()].at(-1);
      if (link !== undefined) entries.set(entryKey('port', bridge, mac), link.link);
    }
    return entries;
  }

  #refreshNetwork(id: string): void {
    const view = this.#view;
    const network = view?.networks.get(id);
    const base = network === undefined ? undefined : this.#baseOf(network);
    const old = this.#bases.get(id) ?? nothing;
    const hasLinks = [...(this.#byNetwork.get(id) ?? [])].some(({ links }) => links.size > 0);
    if (base === undefined && hasLinks) {
      this.#lingering.add(id);
      return;
    }
    this.#lingering.delete(id);
    if (base === undefined) this.#bases.delete(id);
    else this.#bases.set(id, base);
    this.#replace(old, base ?? nothing);
    for (const cidr of this.#virtual.get(id)?.keys() ?? []) this.#refreshVirtual(id, cidr);
    for (const slot of [...(this.#byNetwork.get(id) ?? [])]) this.#refresh(slot);
    this.#refreshHost();
  }

  #baseOf(network: Network): Entries | undefined {
    const self = this.#view?.hosts.get(hostKey(network.id, this.#nodeId));
    return networkEntries(network, self, this.#uplinks, this.#tunnelAddress);
  }

  #refreshHost(): void {
    const hasV6 = [...this.#bases.keys()].some((id) => {
      const network = this.#view?.networks.get(id);
      return network !== undefined && rangesOf(network).v6 !== undefined;
    });
    // Host-wide settings are never reverted: other programs may depend on them by now.
    for (const [key, value] of hostEntries(this.#bases.size > 0, hasV6, this.#tableMark))
      this.#put(key, value);
    const wires = dataPathEntries(this.#bases);
    this.#replace(this.#dataPaths, wires);
    this.#dataPaths = wires;
    const hasRules = this.#bases.size > 0;
    if (hasRules !== this.#hasRules) {
      this.#hasRules = hasRules;
      for (const address of this.#peers.keys()) this.#refreshPeer(address);
    }
    // Without networks the rules are not needed.
    if (this.#bases.size === 0) this.#put(entryKey('table'), undefined);
  }

  /** VXLAN packets are accepted from the data-path addresses of other nodes, for all networks. */
  #refreshPeer(address: string): void {
    if (address === '') return;
    const isThere = this.#hasRules && this.#peers.has(address);
    const set = address.includes(':') ? 'peers6' : 'peers';
    this.#put(entryKey('element', set, address), isThere ? '' : undefined);
  }

  #refreshVirtual(networkId: string, cidr: string): void {
    const key = entryKey('address', bridgeName(networkId), cidr);
    const isThere = this.#bases.has(networkId) && this.#virtual.get(networkId)?.has(cidr) === true;
    if (this.#bases.get(networkId)?.has(key) === true) return;
    this.#put(key, isThere ? '' : undefined);
  }

  #replace(old: Entries, now: Entries): void {
    for (const key of old.keys()) if (!now.has(key)) this.#put(key, undefined);
    for (const [key, value] of now) this.#put(key, value);
  }

  #put(key: string, value: string | undefined): void {
    if (this.#desired.get(key) === value) return;
    if (value === undefined) this.#desired.delete(key);
    else this.#desired.set(key, value);
    this.#dirty.add(key);
  }
}

/** Underlay address for frames to a node. On an encrypted network, a node without a key has none. */
function targetOf(
  networkId: string,
  host: NetworkHost | undefined,
  view: NetworkView | undefined,
): string | undefined {
  const network = view?.networks.get(networkId);
  if (network === undefined || host === undefined) return undefined;
  return isEncrypted(network) ? tunnelAddressOf(host.tunnelKeys) : host.dataPathAddress;
}

/**
 * While an address moves, it may have two claims for a moment. A node wins over a task, then a serving task over one that
 * does not serve, then the higher id; independent of the order of messages.
 */
function strongest(claims: ReadonlyMap<string, Claim>): Claim | undefined {
  let best: readonly [string, Claim] | undefined;
  for (const one of claims) if (best === undefined || isStronger(one, best)) best = one;
  return best?.[1];
}

function isStronger(a: readonly [string, Claim], b: readonly [string, Claim]): boolean {
  if (a[1].isHost !== b[1].isHost) return a[1].isHost;
  if (a[1].isServing !== b[1].isServing) return a[1].isServing;
  return a[0] > b[0];
}
