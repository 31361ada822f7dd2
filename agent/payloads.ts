import type { Clock, Logger, Metrics, Ms } from '#lib';
import { PayloadState } from '#proto';
import type { Payload } from '#proto';
import type { AgentStorage } from './host/storage-port.ts';
import { StateSaver } from './host/state-saver.ts';
import type { AssignmentChange } from './session/assignments.ts';

const saveSoonMs: Ms = 500;

export interface PayloadsOptions {
  readonly nodeId: string;
  readonly storage: AgentStorage;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/**
 * The data of the secrets and configs that this node's tasks use, as sent by the managers. An encrypted copy is on
 * disk, so that a restarted agent can start tasks while no manager can be reached.
 */
export class Payloads {
  readonly #nodeId: string;
  readonly #payloads = new Map<string, Payload>();
  readonly #saver: StateSaver<PayloadState>;

  constructor(options: PayloadsOptions) {
    this.#nodeId = options.nodeId;
    this.#saver = new StateSaver({
      ...options,
      what: 'secrets',
      soonMs: saveSoonMs,
      write: (state) => options.storage.savePayloads(state),
      collect: () => ({ state: this.#state(), saved: () => undefined }),
    });
  }

  get(id: string): Payload | undefined {
    return this.#payloads.get(id);
  }

  restore(state: PayloadState): void {
    if (state.nodeId === this.#nodeId)
      for (const payload of state.payloads) this.#payloads.set(payload.id, payload);
  }

  /** Call this before the tasks of the same change are applied: new data is on disk when it resolves. */
  async apply({ isFull, payloads, removedPayloadIds }: AssignmentChange): Promise<void> {
    const added = payloads.filter(({ id }) => !this.#payloads.has(id));
    const kept = new Set(payloads.map(({ id }) => id));
    const removed = isFull
      ? [...this.#payloads.keys()].filter((id) => !kept.has(id))
      : removedPayloadIds.filter((id) => this.#payloads.has(id));
    for (const payload of added) this.#payloads.set(payload.id, payload);
    for (const id of removed) this.#payloads.delete(id);
    if (added.length > 0) await this.#saver.saveNow();
    else if (removed.length > 0) this.#saver.saveSoon();
  }

  /** Saves pending changes. */
  close(): Promise<void> {
    return this.#saver.close();
  }

  /** Simulates a crash. */
  abandon(): void {
    this.#saver.abandon();
  }

  #state(): PayloadState {
    return PayloadState.create({ nodeId: this.#nodeId, payloads: [...this.#payloads.values()] });
  }
}
