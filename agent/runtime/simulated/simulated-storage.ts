import { ClusterError } from '#lib';
import { AgentState, NetworkState, PayloadState, UsageState } from '#proto';
import type { AgentStorage } from '../../host/storage-port.ts';

/** Storage in memory that outlives the agent. State is encoded and decoded, as on disk. */
export class SimulatedStorage implements AgentStorage {
  #bytes: Uint8Array | undefined;
  #networkBytes: Uint8Array | undefined;
  #payloadBytes: Uint8Array | undefined;
  #usageBytes: Uint8Array | undefined;
  /** While true, saves fail. */
  isFull = false;
  saveCount = 0;

  load(): Promise<AgentState | undefined> {
    return Promise.resolve(this.#bytes === undefined ? undefined : AgentState.decode(this.#bytes));
  }

  save(state: AgentState): Promise<void> {
    if (this.isFull) return this.#refused();
    this.#bytes = AgentState.encode(state);
    this.saveCount++;
    return Promise.resolve();
  }

  loadNetworks(): Promise<NetworkState | undefined> {
    const bytes = this.#networkBytes;
    return Promise.resolve(bytes === undefined ? undefined : NetworkState.decode(bytes));
  }

  saveNetworks(state: NetworkState): Promise<void> {
    if (this.isFull) return this.#refused();
    this.#networkBytes = NetworkState.encode(state);
    return Promise.resolve();
  }

  loadPayloads(): Promise<PayloadState | undefined> {
    const bytes = this.#payloadBytes;
    return Promise.resolve(bytes === undefined ? undefined : PayloadState.decode(bytes));
  }

  savePayloads(state: PayloadState): Promise<void> {
    if (this.isFull) return this.#refused();
    this.#payloadBytes = PayloadState.encode(state);
    return Promise.resolve();
  }

  loadUsage(): Promise<UsageState | undefined> {
    const bytes = this.#usageBytes;
    return Promise.resolve(bytes === undefined ? undefined : UsageState.decode(bytes));
  }

  saveUsage(state: UsageState): Promise<void> {
    if (this.isFull) return this.#refused();
    this.#usageBytes = UsageState.encode(state);
    return Promise.resolve();
  }

  clear(): Promise<void> {
    this.#usageBytes = undefined;
    this.#bytes = undefined;
    this.#networkBytes = undefined;
    this.#payloadBytes = undefined;
    return Promise.resolve();
  }

  #refused(): Promise<void> {
    return Promise.reject(new ClusterError('RUNTIME_ERROR', 'no space left on device'));
  }
}
