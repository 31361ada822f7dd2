/** Port for the state that the agent keeps across restarts. Real: files (`storage-io.ts`). */
import type { AgentState, NetworkState, PayloadState, UsageState } from '#proto';

/** Size limit of the encoded state: about 10,000 tasks. */
export const agentStateBytesMax = 64 << 20;

export interface AgentStorage {
  /**
   * undefined if nothing is saved, or if it cannot be read, which is logged. NEWER_FORMAT if a newer version wrote it.
   */
  load(): Promise<AgentState | undefined>;
  /**
   * Replaces the saved state atomically: after a power cut it is either the old or the new one. LIMIT_EXCEEDED if it is
   * larger than `agentStateBytesMax`; RUNTIME_ERROR for disk errors.
   */
  save(state: AgentState): Promise<void>;
  /** Like `load` and `save`, for this node's networks. */
  loadNetworks(): Promise<NetworkState | undefined>;
  saveNetworks(state: NetworkState): Promise<void>;
  /** Likewise for the secrets and configs of its tasks. */
  loadPayloads(): Promise<PayloadState | undefined>;
  savePayloads(state: PayloadState): Promise<void>;
  /** Likewise for the history of its usage. */
  loadUsage(): Promise<UsageState | undefined>;
  saveUsage(state: UsageState): Promise<void>;
  /** For a node that leaves the cluster. */
  clear(): Promise<void>;
}
