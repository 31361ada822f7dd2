import type { Elements } from './table-contents.ts';
import type { Structure } from './listing.ts';
import type { Listener } from './find-conflicts.ts';
import type { StaleUdpPort } from './stale-udp-flows.ts';

export type FlowKind = 'connections' | 'datagrams';

export interface TableListing extends Structure {
  readonly elements: Elements;
}

/** What the load balancer needs from its host. */
export interface LoadBalancerHost {
  /** Applies one nft transaction. Rejects with RUNTIME_ERROR and nft's message; in that case nothing was applied. */
  apply(text: string): Promise<void>;
  /** The load balancer's table; undefined when it does not exist. */
  list(): Promise<TableListing | undefined>;
  /**
   * Deletes conntrack entries of flows that tasks at these addresses replied to: open TCP connections, or everything that
   * is not TCP. `isUnassigned` is checked right before the flows of an address are deleted; false keeps them.
   */
  deleteFlows(
    addresses: readonly string[],
    flows: FlowKind,
    isUnassigned: (address: string) => boolean,
  ): Promise<void>;
  /** Deletes unreplied UDP flows that reached these ports while no task was behind them. */
  deleteStaleUdpFlows(ports: readonly StaleUdpPort[]): Promise<void>;
  /** Sockets that host processes listen on. */
  listeners(): Promise<readonly Listener[]>;
}
