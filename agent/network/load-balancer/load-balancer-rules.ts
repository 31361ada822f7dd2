/**
 * Computes a node's load balancer rules from changes of the network state: virtual addresses, published ports, isolation,
 * and the return path of replies. The work is proportional to the change. Pure.
 */
import type { Endpoint, Network, NetworkHost, NetworkService, PortConfig } from '#proto';
import { serviceKey } from '../view/view.ts';
import type { Change, ViewChanges } from '../view/view.ts';
import { bareAddress, bareAddresses, bridgeMac, markOf, zoneOf } from './addresses.ts';
import { BackendPool } from './backend-pool.ts';
import { ReleasedAddresses } from './released-addresses.ts';
import { Frontends } from './frontends.ts';
import type { Claim, Frontend } from './frontends.ts';
import { HostPorts } from './host-ports.ts';
import { IngressGuard } from './ingress-guard.ts';
import { Isolation } from './isolation.ts';
import { Policies } from './policies.ts';
import { frontendKeys, portName, protocolNumber } from './published-port.ts';
import type { Family } from './structure.ts';
import { families } from './structure.ts';
import { TableContents } from './table-contents.ts';
import { staleUdpPort } from './stale-udp-flows.ts';
import type { StaleUdpPort } from './stale-udp-flows.ts';

interface KnownService {
  readonly service: NetworkService;
  readonly claims: ReadonlyMap<string, Claim>;
}

export class LoadBalancerRules {
  readonly contents = new TableContents();
  readonly releasedAddresses = new ReleasedAddresses();
  readonly #nodeId: string;
  readonly #dispatch = new Frontends(this.contents, ({ kind, key }) => {
    // Virtual addresses without backends reject packets, so no flow is recorded.
    if (kind !== 'vip') this.#noteNewUdpPort(key);
  });
  readonly #hostPorts = new HostPorts(this.contents, (key) => this.#noteNewUdpPort(key));
  readonly #isolation: Isolation;
  readonly #ingressGuard: IngressGuard;
  readonly #policies: Policies;
  /** By service key, family and slot; slot 0 has all tasks. */
  readonly #pools = new Map<string, BackendPool>();
  readonly #services = new Map<string, KnownService>();
  /** UDP ports that gained their first backend, by frontend key. */
  readonly #newUdpPorts = new Map<string, StaleUdpPort>();
  #hostOwned: ReadonlySet<string> = new Set();
  #havePortsChanged = false;

  constructor(nodeId: string) {
    this.#nodeId = nodeId;
    this.#isolation = new Isolation(this.contents, nodeId);
    this.#policies = new Policies(this.contents, nodeId);
    this.#ingressGuard = new IngressGuard(this.contents, nodeId);
  }

  apply(changes: ViewChanges): void {
    for (const change of changes.networks) this.#network(change);
    for (const change of changes.hosts) this.#host(change);
    for (const change of changes.services) this.#service(change);
    for (const change of changes.endpoints) this.#endpoint(change);
    this.#policies.apply(changes);
  }

  /** Ports that a task publishes on this node only, forwarded to its first address of each family; empty = none. */
  setHostPorts(taskId: string, addresses: readonly string[], ports: readonly PortConfig[]): void {
    this.#hostPorts.set(taskId, addresses, ports);
    this.#ingressGuard.setHostPorts(taskId, ports);
  }

  /**
   * Ports, by `portName`, that are left to host processes: on all addresses, or only for the host's own connections
   * to 127.0.0.1.
   */
  setHostOwnedPorts(everywhere: ReadonlySet<string>, onLoopback: ReadonlySet<string>): void {
    const changed = everywhere.symmetricDifference(this.#hostOwned);
    this.#hostOwned = everywhere;
    for (const [key, { service }] of changed.size === 0 ? [] : this.#services)
      if (service.ports.some((port) => changed.has(portName(port)))) this.#open(key, service);
    const before = this.contents.elements.get('kept')?.keys() ?? [];
    for (const name of [...before]) if (!onLoopback.has(name)) this.contents.delete('kept', name);
    for (const name of onLoopback) this.contents.set('kept', name);
  }

  /** All ports that services publish, including those left to host processes. */
  publishedPorts(): readonly PortConfig[] {
    return [...this.#services.values()].flatMap(({ service }) => service.ports);
  }

  /** Whether services have published or unpublished ports since the last call. */
  takeHavePortsChanged(): boolean {
    const haveChanged = this.#havePortsChanged;
    this.#havePortsChanged = false;
    return haveChanged;
  }

  /** UDP ports that gained their first backend since the last call. */
  takeNewUdpPorts(): readonly StaleUdpPort[] {
    const opened = [...this.#newUdpPorts.values()];
    this.#newUdpPorts.clear();
    return opened;
  }

  #noteNewUdpPort(key: string): void {
    const port = staleUdpPort(key);
    if (port !== undefined) this.#newUdpPorts.set(key, port);
  }

  #network({ old, now }: Change<Network>): void {
    const id = (now ?? old)?.id ?? '';
    this.#isolation.setNetwork(id, now);
    this.#ingressGuard.setNetwork(id, now);
    for (const { family, address } of gatewaysOf(old))
      this.contents.delete(`gateways${family}`, address);
    for (const { family, address } of gatewaysOf(now))
      this.contents.set(`gateways${family}`, address);
  }

  /**
   * Replies return through the node that forwarded the request, even when a client uses the same source port for
   * connections through several nodes.
   */
  #host({ old, now }: Change<NetworkHost>): void {
    this.#ingressGuard.setHost(old, now);
    for (const { mac, mark } of this.#originsOf(old)) {
      this.contents.delete('origins', mac);
      this.contents.delete('origin_links', mark);
      this.contents.delete('origin_zones', mac);
    }
    for (const { mac, mark, zone } of this.#originsOf(now)) {
      this.contents.set('origins', mac, mark);
      this.contents.set('origin_links', mark, mac);
      this.contents.set('origin_zones', mac, zone);
    }
  }

  #originsOf(host: NetworkHost | undefined) {
    const address = bareAddress(host?.addresses?.address ?? '');
    if (host === undefined || host.nodeId === this.#nodeId || address?.family !== 4) return [];
    const mark = markOf(address.address);
    return [{ mac: bridgeMac(address.address), mark: String(mark), zone: String(zoneOf(mark)) }];
  }

  #service({ old, now }: Change<NetworkService>): void {
    const named = now ?? old;
    if (named === undefined) return;
    const key = serviceKey(named.networkId, named.serviceId);
    this.#isolation.setService(key, now);
    this.#ingressGuard.setService(key, now);
    const before = new Set(old?.ports.map(portName));
    const after = new Set(now?.ports.map(portName));
    if (before.symmetricDifference(after).size > 0) this.#havePortsChanged = true;
    this.#open(key, now);
  }

  /** Claims the frontends of a service and releases those it no longer has. */
  #open(key: string, service: NetworkService | undefined): void {
    const before = this.#services.get(key)?.claims ?? new Map<string, Claim>();
    const wanted = new Map(
      (service === undefined ? [] : this.#frontendsOf(service)).map((frontend) => [
        JSON.stringify(frontend),
        frontend,
      ]),
    );
    for (const [name, claim] of before) if (!wanted.has(name)) this.#dispatch.release(claim);
    const claims = new Map<string, Claim>();
    for (const [name, frontend] of wanted) {
      const pool = this.#pool(key, frontend.family, frontend.slot);
      claims.set(name, before.get(name) ?? this.#dispatch.claim(frontend, pool));
    }
    if (service === undefined) this.#services.delete(key);
    else this.#services.set(key, { service, claims });
    for (const family of families) this.#dropUnused(key, family, 0);
    for (const { frontend } of before.values())
      this.#dropUnused(key, frontend.family, frontend.slot);
  }

  #frontendsOf(service: NetworkService): readonly Frontend[] {
    const { sessionAffinitySeconds: affinitySeconds } = service;
    const named = service.nameAddresses.flatMap((at) => {
      const one = service.dnsNames.find(({ name }) => name === at.name);
      return one === undefined ? [] : [{ at, ports: one.ports, slot: one.slot }];
    });
    const virtual = [{ at: service, ports: service.portMap, slot: 0 }, ...named].flatMap(
      ({ at, ports, slot }) => {
        const portMap = ports
          .filter(({ port, targetPort }) => port !== targetPort)
          .map((one) => [`${protocolNumber(one)} . ${one.port}`, one.targetPort] as const);
        const shared = {
          kind: 'vip',
          targetPort: undefined,
          portMap,
          affinitySeconds,
          slot,
        } as const;
        return bareAddresses(at.address, at.addressV6).map(
          ({ family, address: key }): Frontend => ({ ...shared, family, key }),
        );
      },
    );
    const published = service.ports
      .filter((port) => !this.#hostOwned.has(portName(port)))
      .flatMap((port) =>
        frontendKeys(port).map(
          (place): Frontend => ({ ...place, targetPort: port.targetPort, affinitySeconds }),
        ),
      );
    return [...virtual, ...published];
  }

  #endpoint({ old, now }: Change<Endpoint>): void {
    const named = now ?? old;
    if (named === undefined) return;
    this.#isolation.setEndpoint(old, now);
    this.#ingressGuard.setEndpoint(old, now);
    for (const family of families) {
      const before = addressOf(old, family);
      const after = addressOf(now, family);
      // The task of a global service stays on its lost node.
      const isLost = now?.isLost === true;
      if (before !== undefined && (before !== after || (isLost && old?.isLost !== true)))
        this.releasedAddresses.release(before);
      if (before !== undefined && before !== after)
        this.contents.delete(`selves${family}`, `${before} . ${before}`);
      if (after !== undefined) {
        if (!isLost) this.releasedAddresses.assign(after);
        // A task that connects to itself through a virtual address needs its source address translated.
        if (now?.nodeId === this.#nodeId)
          this.contents.set(`selves${family}`, `${after} . ${after}`);
      }
      this.#serve(named, family, now?.isServing === true ? after : undefined);
    }
  }

  #serve(endpoint: Endpoint, family: Family, address: string | undefined): void {
    const { networkId, serviceId, taskId } = endpoint;
    if (serviceId === '') return;
    const key = serviceKey(networkId, serviceId);
    for (const slot of new Set([0, endpoint.slot])) {
      if (address === undefined) {
        this.#pools.get(poolKey(key, family, slot))?.remove(taskId);
        this.#dropUnused(key, family, slot);
        continue;
      }
      const mark = markOf(addressOf(endpoint, 4) ?? address);
      this.#pool(key, family, slot).put({ taskId, address, mark });
    }
  }

  #pool(key: string, family: Family, slot = 0): BackendPool {
    const name = poolKey(key, family, slot);
    const pool = this.#pools.get(name) ?? new BackendPool();
    this.#pools.set(name, pool);
    return pool;
  }

  #dropUnused(key: string, family: Family, slot = 0): void {
    const name = poolKey(key, family, slot);
    if (this.#pools.get(name)?.isUnused !== true) return;
    // A waiting claim is not subscribed to its pool yet, but still needs it.
    const claims = [...(this.#services.get(key)?.claims.values() ?? [])];
    if (!claims.some(({ frontend }) => (frontend.slot ?? 0) === slot)) this.#pools.delete(name);
  }
}

const poolKey = (key: string, family: Family, slot: number): string => `${key}/${family}/${slot}`;

function gatewaysOf(network: Network | undefined) {
  const subnets = network?.allocation?.subnets ?? [];
  return subnets.flatMap(({ gateway }) => bareAddress(gateway) ?? []);
}

function addressOf(endpoint: Endpoint | undefined, family: Family): string | undefined {
  if (endpoint === undefined) return undefined;
  const text = family === 4 ? endpoint.address : endpoint.addressV6;
  const bare = bareAddress(text);
  return bare?.family === family ? bare.address : undefined;
}
