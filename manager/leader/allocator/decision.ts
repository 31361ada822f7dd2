/** Decisions of the allocator, to be written to the store. */
import type {
  HostAddresses,
  Network,
  NetworkAddress,
  NetworkAllocation,
  ServiceEndpoint,
} from '#proto';

/** A task that is assigned its addresses and becomes PENDING. */
export interface Grant {
  readonly taskId: string;
  readonly networks: readonly NetworkAddress[];
}

export type Decision =
  /** Creates the ingress network, with its allocation. */
  | { readonly kind: 'ingress'; readonly network: Network }
  | {
      readonly kind: 'network';
      readonly networkId: string;
      readonly allocation: NetworkAllocation;
    }
  /** Why a network cannot assign addresses; '' = it can. */
  | { readonly kind: 'error'; readonly networkId: string; readonly error: string }
  /** Nodes that are assigned an address on a network, and removed nodes. */
  | {
      readonly kind: 'hosts';
      readonly networkId: string;
      readonly given: ReadonlyMap<string, HostAddresses>;
      readonly gone: readonly string[];
    }
  | {
      readonly kind: 'service';
      readonly serviceId: string;
      readonly endpoint: ServiceEndpoint | undefined;
    }
  | { readonly kind: 'tasks'; readonly grants: readonly Grant[] }
  /**
   * Replaced tasks on DOWN nodes: frees their addresses. `heirs`: their slots' next tasks, keyed by replaced task id, which
   * get the addresses in the same write.
   */
  | {
      readonly kind: 'give-up';
      readonly taskIds: readonly string[];
      readonly heirs?: ReadonlyMap<string, Grant>;
    }
  /** Why a task has no addresses yet. */
  | { readonly kind: 'explain'; readonly taskId: string; readonly error: string };
