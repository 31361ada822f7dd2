import { Endpoint, Network, NetworkHost, NetworkService } from '#proto';
import type { Node, Task } from '#proto';
import { NodeState } from '#proto';
import type { ReadTransaction, StoreEvent } from '../../store/types.ts';
import {
  authServersOf,
  dataPathAddress,
  dataPathPort,
  endpointOn,
  hasIpv6,
  hasSameKeys,
  hostOn,
  isSame,
  isToStop,
  networksOf,
  serviceOn,
  publishedNetwork,
} from './network-content.ts';
import { NetworkPublication } from './network-publication.ts';
import { routesOf } from '../../store/route-keys.ts';

/** Receives the effects of commits on networks. */
export interface IndexListener {
  /** The network has unpublished changes; `canWait` when they are not urgent. */
  changed(network: NetworkPublication, canWait: boolean): void;
  /** The node has joined or left the network. */
  moved(nodeId: string, networkId: string): void;
  /** The ingress network, which every node joins, was created or removed. */
  ingressChanged(networkId: string): void;
  /** A task that receives traffic should stop. */
  stopping(tx: ReadTransaction, task: Task): void;
}

/** Sets of ids by key. */
class Groups {
  readonly #groups = new Map<string, Set<string>>();

  of(key: string): ReadonlySet<string> {
    return this.#groups.get(key) ?? none;
  }

  add(key: string, id: string): void {
    const group = this.#groups.get(key);
    if (group === undefined) this.#groups.set(key, new Set([id]));
    else group.add(id);
  }

  delete(key: string, id: string): void {
    const group = this.#groups.get(key);
    group?.delete(id);
    if (group?.size === 0) this.#groups.delete(key);
  }

  clear(): void {
    this.#groups.clear();
  }
}
const none: ReadonlySet<string> = new Set();

/** The number of tasks of a node, or of a service, on each network. */
class Counts {
  readonly #counts = new Map<string, Map<string, number>>();

  of(key: string): ReadonlyMap<string, number> {
    return this.#counts.get(key) ?? noCounts;
  }

  /** Whether the count changed from 0 to 1 or from 1 to 0. */
  add(key: string, id: string, by: 1 | -1): boolean {
    let counts = this.#counts.get(key);
    if (counts === undefined) this.#counts.set(key, (counts = new Map()));
    const count = (counts.get(id) ?? 0) + by;
    if (count === 0) counts.delete(id);
    else counts.set(id, count);
    if (counts.size === 0) this.#counts.delete(key);
    return by === 1 ? count === 1 : count === 0;
  }

  clear(): void {
    this.#counts.clear();
  }
}
const noCounts: ReadonlyMap<string, number> = new Map();

/**
 * All networks with their nodes, tasks and services, updated from the store's commits. The cost of a
 * commit depends on its objects, and on the tasks of nodes that go up or down.
 */
export class NetworkIndex {
  readonly #listener: IndexListener;
  readonly #networks = new Map<string, NetworkPublication>();
  /** By node and by service: the networks of their tasks. */
  readonly #ofNode = new Counts();
  readonly #ofService = new Counts();
  /** By task: the networks it is published on. */
  readonly #ofTask = new Groups();
  /** By service: the networks it is published on, and those in its own spec. */
  readonly #publishedOn = new Groups();
  readonly #requestedBy = new Map<string, readonly string[]>();
  /** By node: the networks on which it has an address. */
  readonly #addressed = new Groups();
  /** By service name or id, lowercase: the services that allow connections from it. */
  readonly #allowing = new Groups();
  readonly #allowedBy = new Map<string, readonly string[]>();
  #ingressId: string | undefined;

  constructor(listener: IndexListener) {
    this.#listener = listener;
  }

  get ingressId(): string | undefined {
    return this.#ingressId;
  }

  /** All networks, including removed ones that still have tasks. */
  networks(): Iterable<NetworkPublication> {
    return this.#networks.values();
  }

  network(id: string): NetworkPublication | undefined {
    return this.#networks.get(id);
  }

  /** The existing networks that the node has joined. */
  networksOfNode(nodeId: string): readonly NetworkPublication[] {
    const ids = new Set(this.#ofNode.of(nodeId).keys());
    if (this.#ingressId !== undefined) ids.add(this.#ingressId);
    const networks = [...ids].map((id) => this.#networks.get(id));
    return networks.filter((one) => one?.network !== undefined) as readonly NetworkPublication[];
  }

  hasJoined(nodeId: string, networkId: string): boolean {
    if (this.#networks.get(networkId)?.network === undefined) return false;
    return networkId === this.#ingressId || this.#ofNode.of(nodeId).has(networkId);
  }

  /** Rebuilds the index from the current state of the store. */
  rebuild(tx: ReadTransaction): void {
    for (const step of this.rebuilding(tx)) step(tx);
  }

  /**
   * The steps of a rebuild for the objects in `image`; call each with the current state. Commits may be
   * processed in between.
   */
  *rebuilding(image: ReadTransaction): Generator<(tx: ReadTransaction) => void> {
    this.#clear();
    for (const { id } of image.list('network')) yield (tx) => this.#setNetwork(tx, id);
    for (const { id } of image.list('service')) yield (tx) => this.#setService(tx, id);
    for (const { id, networks } of image.list('task'))
      if (networks.length > 0) yield (tx) => this.#setTask(tx, id);
  }

  /** Processes a commit; `tx` reads the state after it. */
  take(tx: ReadTransaction, events: readonly StoreEvent[]): void {
    for (const event of events) {
      const { id } = event.object;
      switch (event.table) {
        case 'task':
          if (event.object.networks.length > 0 || this.#ofTask.of(id).size > 0)
            this.#setTask(tx, id);
          break;
        case 'node':
          if (isRelevant(event.object, event.old) || event.kind !== 'update') this.#setNode(tx, id);
          break;
        case 'service':
          this.#setService(tx, id);
          if (event.kind !== 'update') this.#reallow(tx, event.object.spec?.name ?? '', id);
          for (const serverId of authServersOf(tx, [event.object, event.old].flatMap(routesOf)))
            this.#setService(tx, serverId);
          break;
        case 'network':
          this.#setNetwork(tx, id);
          break;
        default:
          break;
      }
    }
  }

  #clear(): void {
    this.#networks.clear();
    for (const groups of [this.#ofTask, this.#publishedOn, this.#addressed, this.#allowing])
      groups.clear();
    this.#ofNode.clear();
    this.#ofService.clear();
    this.#requestedBy.clear();
    this.#allowedBy.clear();
    this.#ingressId = undefined;
  }

  #publication(id: string): NetworkPublication {
    let network = this.#networks.get(id);
    if (network === undefined) this.#networks.set(id, (network = new NetworkPublication(id)));
    return network;
  }

  #setNetwork(tx: ReadTransaction, id: string): void {
    const network = tx.get('network', id);
    const publication = this.#publication(id);
    const before = publication.network;
    const now = network === undefined ? undefined : publishedNetwork(network);
    if (!isSame(Network, before, now)) {
      publication.setNetwork(now);
      this.#listener.changed(publication, false);
    }
    const isIngress = network?.isIngress === true;
    if (isIngress !== (this.#ingressId === id)) {
      this.#ingressId = isIngress ? id : undefined;
      this.#listener.ingressChanged(id);
      for (const service of tx.list('service')) this.#setService(tx, service.id);
    } else if ((before === undefined) !== (now === undefined)) {
      const nodeIds = new Set([...publication.endpoints.values()].map(({ nodeId }) => nodeId));
      for (const nodeId of nodeIds) this.#listener.moved(nodeId, id);
    }
    const wanted = network?.hosts ?? {};
    for (const nodeId of new Set([...publication.hosts.keys(), ...Object.keys(wanted)])) {
      const known = publication.hosts.get(nodeId)?.addresses;
      const next = wanted[nodeId];
      const isKnown = known?.address === next?.address && known?.addressV6 === next?.addressV6;
      if (next === undefined) this.#addressed.delete(nodeId, id);
      else this.#addressed.add(nodeId, id);
      if (!isKnown) this.#setHost(tx, publication, nodeId, network);
    }
    this.#tidy(publication);
  }

  #setHost(
    tx: ReadTransaction,
    publication: NetworkPublication,
    nodeId: string,
    network: Network | undefined,
  ): void {
    const host = hostOn(network, publication.id, tx.get('node', nodeId), dataPathPort(tx));
    if (isSame(NetworkHost, publication.hosts.get(nodeId), host)) return;
    publication.set('hosts', nodeId, host);
    this.#listener.changed(publication, false);
  }

  /** The node's address or state may have changed. */
  #setNode(tx: ReadTransaction, nodeId: string): void {
    for (const id of this.#addressed.of(nodeId))
      this.#setHost(tx, this.#publication(id), nodeId, tx.get('network', id));
    for (const { id, networks } of tx.tasksOfNode(nodeId))
      if (networks.length > 0) this.#setTask(tx, id);
  }

  #setTask(tx: ReadTransaction, taskId: string): void {
    const task = tx.get('task', taskId);
    const before = this.#ofTask.of(taskId);
    const ids = new Set([...before, ...(task?.networks ?? []).map(({ networkId }) => networkId)]);
    let isStopping = false;
    for (const id of ids) {
      const publication = this.#publication(id);
      const old = publication.endpoints.get(taskId);
      const now = endpointOn(id, task, tx);
      if (!isSame(Endpoint, old, now)) {
        publication.set('endpoints', taskId, now);
        isStopping ||= old?.isServing === true && now?.isServing === false;
        // Only endpoints that stop serving are urgent, not new or removed ones.
        const isUrgent = now !== undefined && !now.isServing;
        this.#listener.changed(publication, !isUrgent);
        if (old === undefined && now !== undefined) this.#count(tx, now, 1);
        else if (old !== undefined && now === undefined) this.#count(tx, old, -1);
      }
      if (now === undefined) this.#ofTask.delete(taskId, id);
      else this.#ofTask.add(taskId, id);
      this.#tidy(publication);
    }
    if (isStopping && task !== undefined && isToStop(task)) this.#listener.stopping(tx, task);
  }

  /** Counts a task of a node and a service that joined or left a network. */
  #count(tx: ReadTransaction, endpoint: Endpoint, by: 1 | -1): void {
    const { nodeId, networkId, serviceId } = endpoint;
    if (this.#ofNode.add(nodeId, networkId, by)) this.#listener.moved(nodeId, networkId);
    if (this.#ofService.add(serviceId, networkId, by)) this.#setService(tx, serviceId);
  }

  #setService(tx: ReadTransaction, serviceId: string): void {
    const service = tx.get('service', serviceId);
    if (service === undefined) this.#requestedBy.delete(serviceId);
    else this.#requestedBy.set(serviceId, networksOf(service, this.#ingressId));
    this.#setAllowed(
      serviceId,
      (service?.spec?.allowFrom ?? []).map((ref) => ref.toLowerCase()),
    );
    const wanted = new Set(
      service === undefined
        ? []
        : [...(this.#requestedBy.get(serviceId) ?? []), ...this.#ofService.of(serviceId).keys()],
    );
    for (const id of new Set([...this.#publishedOn.of(serviceId), ...wanted])) {
      const publication = this.#publication(id);
      const now = service !== undefined && wanted.has(id) ? serviceOn(id, service, tx) : undefined;
      if (!isSame(NetworkService, publication.services.get(serviceId), now)) {
        publication.set('services', serviceId, now);
        this.#listener.changed(publication, false);
      }
      if (now === undefined) this.#publishedOn.delete(serviceId, id);
      else this.#publishedOn.add(serviceId, id);
      this.#tidy(publication);
    }
  }

  #setAllowed(serviceId: string, refs: readonly string[]): void {
    for (const ref of this.#allowedBy.get(serviceId) ?? []) this.#allowing.delete(ref, serviceId);
    for (const ref of refs) this.#allowing.add(ref, serviceId);
    if (refs.length === 0) this.#allowedBy.delete(serviceId);
    else this.#allowedBy.set(serviceId, refs);
  }

  /** Updates services that allow this one by name, whose id is now known or no longer valid. */
  #reallow(tx: ReadTransaction, name: string, id: string): void {
    for (const ref of [name.toLowerCase(), id])
      for (const serviceId of [...this.#allowing.of(ref)]) this.#setService(tx, serviceId);
  }

  #tidy(publication: NetworkPublication): void {
    if (publication.isEmpty) this.#networks.delete(publication.id);
  }
}

const isDown = (node: Node | undefined): boolean => node?.status?.state === NodeState.DOWN;

/** Whether the change of the node affects what is published about it. */
function isRelevant(node: Node, old: Node | undefined): boolean {
  return (
    isDown(node) !== isDown(old) ||
    dataPathAddress(node) !== dataPathAddress(old) ||
    hasIpv6(node) !== hasIpv6(old) ||
    !hasSameKeys(node, old)
  );
}
