/** Port for a task's network: its namespace, addresses and published ports on this host. */
import type { NetworkAddress, PortConfig } from '#proto';
import type { TaskLink } from '../network/overlay/task-links.ts';

export interface NetworkRequest {
  readonly taskId: string;
  readonly hostname: string;
  /**
   * For a task without networks: the node's own bridge with NAT, the host's network namespace, or only loopback.
   */
  readonly mode: 'bridge' | 'host' | 'none';
  /** Task.networks: one link each, in this order. */
  readonly networks: readonly NetworkAddress[];
  /** mode=host ports only. */
  readonly ports: readonly PortConfig[];
}

export interface NetworkAttachment {
  readonly taskId: string;
  /** Empty = the host's own. */
  readonly namespacePath: string;
  /** IPv4 address on its first network, else on the node's own bridge; empty if it has none. */
  readonly address: string;
  /** One per network, in their order. */
  readonly links: readonly TaskLink[];
  /** published_port filled in. */
  readonly ports: readonly PortConfig[];
  /** Whether the ports accept connections. False until `setPorts` opens them. */
  readonly arePortsOpen: boolean;
}

/** Listening ports, e.g. `80/tcp`, with the number of connections that are not accepted yet. */
export interface ListeningSockets extends ReadonlyMap<string, number> {
  /** Sockets that cannot be reached from outside, by the same keys: their address. */
  readonly loopback?: ReadonlyMap<string, string>;
}

/** Concurrent calls share one batch of changes to the host. All are idempotent by task. */
export interface TaskNetworks {
  /** Call this first, once: creates bridge, NAT and forwarding, or repairs them. */
  start(signal: AbortSignal): Promise<void>;
  /**
   * FAILED_PRECONDITION if a port is in use; LIMIT_EXCEEDED if no address is free; UNAVAILABLE if one of the task's
   * networks is not ready on this node within ten seconds.
   */
  attach(request: NetworkRequest, signal: AbortSignal): Promise<NetworkAttachment>;
  /** Opens or closes the task's ports. Existing connections stay open. Succeeds for unknown tasks. */
  setPorts(taskId: string, areOpen: boolean, signal: AbortSignal): Promise<void>;
  /** Succeeds for unknown tasks. */
  detach(taskId: string, signal: AbortSignal): Promise<void>;
  list(signal: AbortSignal): Promise<readonly NetworkAttachment[]>;
  /** Listening sockets in the network namespace of this process, except those on loopback. */
  sockets(pid: number): Promise<ListeningSockets>;
}
