/** What the agent needs for floating addresses (docs/guides/addresses.md). */
import type { AddressPlan, AddressProbe, AddressReport, WorkProbeAddress } from '#proto';

export interface FloatingAddresses {
  /** Only for plans from a manager: until the first call, what an earlier agent has set up is left as it is. */
  apply(plans: readonly AddressPlan[]): void;
  reports(): readonly AddressReport[];
  /** Called when `reports` has changed. */
  onReports: (() => void) | undefined;
  /** True once the cluster has removed this node. The other nodes no longer hear it, so it must hold nothing. */
  isRemoved: () => boolean;
  probe(request: WorkProbeAddress): Promise<AddressProbe>;
  /** Gives up all addresses and removes the files, when the node leaves the cluster. */
  leave(): Promise<void>;
  /** The node keeps its addresses. */
  close(): Promise<void>;
}
