import { formatCidr, parseCidr } from '#lib';
import type { Cidr } from '#lib';
import { Availability, NodeState } from '#proto';
import type { Network, Node } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { NetworkAddressPool } from './network-address-pool.ts';
import type { Owner } from './network-address-pool.ts';
import { Segments } from './segments.ts';
import type { Segment } from './segments.ts';
import { Waiters } from './waiters.ts';

export interface NetworkRecord {
  /** As stored; undefined if only references to it are known. */
  network: Network | undefined;
  /** Set once its subnets are chosen. */
  pool: NetworkAddressPool | undefined;
  readonly waiters: Waiters;
  /** Nodes waiting for an address on it. */
  readonly pendingNodes: Set<string>;
  /** Removed nodes whose address is to be released. */
  readonly removedNodes: Set<string>;
  /** Why it has no subnets. */
  refusal: string;
}

const getsNoTasks = ({ spec, status }: Node): boolean =>
  (spec?.availability ?? Availability.ACTIVE) !== Availability.ACTIVE ||
  status?.state === NodeState.DOWN;

/** Routes of the nodes. Most nodes have the same ones, so each is stored once. */
class NodeRoutes {
  readonly #byNode = new Map<string, readonly string[]>();
  readonly #counts = new Map<string, number>();
  /** By CIDR string; excludes default routes. */
  readonly #blocks = new Map<string, Cidr>();

  /** Returns whether the set of blocked ranges has changed. */
  note(nodeId: string, routes: readonly string[]): boolean {
    const before = this.#byNode.get(nodeId) ?? [];
    if (before.length === routes.length && before.every((one, at) => one === routes[at]))
      return false;
    const known = this.#blocks.size;
    let isFreed = false;
    for (const route of new Set(routes)) this.#count(route, 1);
    const grown = this.#blocks.size > known;
    for (const route of new Set(before)) isFreed = this.#count(route, -1) || isFreed;
    if (routes.length === 0) this.#byNode.delete(nodeId);
    else this.#byNode.set(nodeId, routes);
    return grown || isFreed;
  }

  blocks(): Iterable<Cidr> {
    return this.#blocks.values();
  }

  /** Returns whether a range was unblocked. */
  #count(route: string, change: 1 | -1): boolean {
    const count = (this.#counts.get(route) ?? 0) + change;
    if (count > 0) {
      this.#counts.set(route, count);
      const cidr = count === 1 && change === 1 ? parseCidr(route) : undefined;
      if (cidr !== undefined && cidr.length > 0) this.#blocks.set(formatCidr(cidr), cidr);
      return false;
    }
    this.#counts.delete(route);
    const cidr = parseCidr(route);
    return cidr !== undefined && this.#blocks.delete(formatCidr(cidr));
  }
}

/** All networks with their addresses, and which of them need a decision. */
export class NetworkTable {
  readonly segments: Segments;
  readonly #records = new Map<string, NetworkRecord>();
  readonly routes = new NodeRoutes();
  /** Ids of all nodes. */
  readonly nodes = new Set<string>();
  /** Nodes that accept no tasks: paused, drained or DOWN. */
  readonly #closed = new Set<string>();
  /** Networks without an allocation that have not been refused one. */
  readonly unallocated = new Set<string>();
  readonly refused = new Set<string>();
  /** Networks with freed addresses or new subnets: waiting tasks may be retried. */
  readonly freed = new Set<string>();
  /** Networks whose nodes have changed. */
  readonly dirtyNodes = new Set<string>();
  /** Networks whose error may have changed. */
  readonly dirtyErrors = new Set<string>();
  ingressId = '';

  constructor(tx: ReadTransaction) {
    const [cluster] = tx.list('cluster');
    this.segments = new Segments(cluster);
    for (const node of tx.list('node')) {
      this.nodes.add(node.id);
      if (getsNoTasks(node)) this.#closed.add(node.id);
      this.routes.note(node.id, node.description?.routes ?? []);
    }
    for (const network of tx.list('network')) {
      this.note(network);
      if (network.allocation !== undefined && network.spec?.subnets.length === 0)
        this.segments.continueAfter(network.allocation);
    }
  }

  record(networkId: string): NetworkRecord {
    let record = this.#records.get(networkId);
    if (record === undefined) {
      record = {
        network: undefined,
        pool: undefined,
        waiters: new Waiters(),
        pendingNodes: new Set(),
        removedNodes: new Set(),
        refusal: '',
      };
      this.#records.set(networkId, record);
    }
    return record;
  }

  pool(networkId: string): NetworkAddressPool | undefined {
    return this.#records.get(networkId)?.pool;
  }

  /** Adds or updates a network. Returns whether it now has addresses to assign. */
  note(network: Network): boolean {
    const record = this.record(network.id);
    record.network = network;
    if (network.isIngress) this.ingressId = network.id;
    if (network.allocation === undefined) {
      record.pool = undefined;
      this.segments.claim(network);
      if (!this.refused.has(network.id)) this.unallocated.add(network.id);
      return false;
    }
    const isNew = record.pool === undefined;
    if (isNew) this.open(record, network);
    this.#noteHosts(record, network);
    return isNew;
  }

  /** Called once its subnets are known. */
  open(record: NetworkRecord, network: Network): NetworkAddressPool {
    const pool = new NetworkAddressPool(network);
    record.pool = pool;
    record.refusal = '';
    this.unallocated.delete(network.id);
    this.refused.delete(network.id);
    if (network.allocation !== undefined) this.segments.note(network.id, network.allocation);
    this.freed.add(network.id);
    this.dirtyErrors.add(network.id);
    if (network.isIngress)
      for (const nodeId of this.nodes) this.requestNodeAddress(network.id, nodeId);
    return pool;
  }

  /** Chooses an allocation for a network. */
  choose(network: Network): Segment {
    return this.segments.choose(network, this.routes.blocks());
  }

  forget(networkId: string): void {
    if (this.ingressId === networkId) this.ingressId = '';
    this.segments.forget(networkId);
    this.#records.delete(networkId);
    for (const set of [this.unallocated, this.refused, this.dirtyNodes, this.dirtyErrors])
      set.delete(networkId);
    // A subnet was freed.
    this.#retryRefused();
  }

  /** Adds or updates a node. */
  noteNode(node: Node): void {
    const { id: nodeId, description } = node;
    if (this.routes.note(nodeId, description?.routes ?? [])) this.#retryRefused();
    const isClosed = getsNoTasks(node);
    if (isClosed !== this.#closed.has(nodeId)) {
      if (isClosed) this.#closed.add(nodeId);
      else this.#closed.delete(nodeId);
      // Addresses may have been held back for it, or because of it.
      for (const networkId of this.#records.keys()) this.noteFreed(networkId);
    }
    if (this.nodes.has(nodeId)) return;
    this.nodes.add(nodeId);
    if (this.ingressId !== '') this.requestNodeAddress(this.ingressId, nodeId);
  }

  removeNode(nodeId: string): void {
    if (this.routes.note(nodeId, [])) this.#retryRefused();
    this.nodes.delete(nodeId);
    this.#closed.delete(nodeId);
    for (const [networkId, record] of this.#records) {
      record.pendingNodes.delete(nodeId);
      // An address may have been held back for it.
      this.noteFreed(networkId);
      if (record.pool?.hasNode(nodeId) !== true) continue;
      record.removedNodes.add(nodeId);
      this.dirtyNodes.add(networkId);
    }
  }

  /**
   * The number of nodes that have an address in the pool, or may need one for a task. Paused, drained and DOWN nodes
   * without an address count too, unless a node that accepts tasks already has one.
   */
  nodeCountOf(pool: NetworkAddressPool): number {
    const count = this.nodes.size;
    // With this many free addresses, nothing needs to be held back.
    if (pool.hasRoomFor(count)) return count;
    let closedCount = 0;
    for (const nodeId of this.#closed) if (pool.hasNode(nodeId)) closedCount++;
    const isOpen = pool.nodeCount > closedCount;
    return isOpen ? count - (this.#closed.size - closedCount) : count;
  }

  /** Requests an address for the node. */
  requestNodeAddress(networkId: string, nodeId: string): void {
    const record = this.record(networkId);
    const { pool } = record;
    if (!this.nodes.has(nodeId) || pool?.isOverlay === false || pool?.hasNode(nodeId) === true)
      return;
    record.pendingNodes.add(nodeId);
    this.dirtyNodes.add(networkId);
  }

  /** The network's name, or its id if unknown. */
  nameOf(networkId: string): string {
    return `network ${this.#records.get(networkId)?.network?.spec?.name ?? networkId}`;
  }

  /** Why a network without subnets cannot assign addresses. */
  unavailableReason(networkId: string): string {
    const record = this.#records.get(networkId);
    const why = record?.network === undefined ? 'does not exist' : 'has no subnet yet';
    const refusal = record?.refusal ?? '';
    return `${this.nameOf(networkId)}${refusal === '' ? ` ${why}` : `: ${refusal}`}`;
  }

  /** Addresses may have become free for waiting owners. */
  noteFreed(networkId: string): void {
    const record = this.#records.get(networkId);
    if (record === undefined || (record.waiters.isEmpty && record.pendingNodes.size === 0)) return;
    this.freed.add(networkId);
  }

  /** Releases the owner's addresses. Returns owners waiting for exactly these. */
  release(networkId: string, owner: Owner): readonly Owner[] {
    const record = this.#records.get(networkId);
    const freed = record?.pool?.release(owner);
    if (record === undefined || freed === undefined) return [];
    this.noteFreed(networkId);
    return [
      ...record.waiters.takeFixed(freed.address),
      ...record.waiters.takeFixed(freed.addressV6),
    ];
  }

  /** Removes and returns the owners waiting for exactly this owner's addresses. */
  waitersFor(networkId: string, owner: Owner): readonly Owner[] {
    const record = this.#records.get(networkId);
    const held = record?.pool?.addressesOf(owner);
    if (record === undefined || held === undefined) return [];
    return [...record.waiters.takeFixed(held.address), ...record.waiters.takeFixed(held.addressV6)];
  }

  /** Ends the reservation of an address. Returns owners waiting for it. */
  unreserve(networkId: string, address: string, serviceId: string): readonly Owner[] {
    const record = this.#records.get(networkId);
    if (record?.pool === undefined) return [];
    record.pool.reserve(address, serviceId, false);
    this.noteFreed(networkId);
    return [...record.waiters.takeFixed(address)];
  }

  #retryRefused(): void {
    for (const id of this.refused) this.unallocated.add(id);
    this.refused.clear();
  }

  #noteHosts(record: NetworkRecord, { id, hosts }: Network): void {
    const { pool } = record;
    if (pool === undefined) return;
    for (const [nodeId, addresses] of Object.entries(hosts)) {
      pool.occupy(`node/${nodeId}`, addresses);
      record.pendingNodes.delete(nodeId);
      if (this.nodes.has(nodeId)) continue;
      record.removedNodes.add(nodeId);
      this.dirtyNodes.add(id);
    }
    for (const nodeId of [...pool.nodeIds()])
      if (!Object.hasOwn(hosts, nodeId)) {
        pool.release(`node/${nodeId}`);
        this.freed.add(id);
        if (record.network?.isIngress === true) this.requestNodeAddress(id, nodeId);
      }
  }
}
