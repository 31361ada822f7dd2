import { NodeRole } from '#proto';
import type { PeerIdentity } from './peer-identity.ts';

export interface ConnectionLimits {
  readonly worker: number;
  readonly manager: number;
}

/** Far above what an agent needs. Remote clients use manager certificates. */
const defaults: ConnectionLimits = { worker: 1_000, manager: 8_000 };

type Peer = Pick<PeerIdentity, 'nodeId' | 'role'>;

/** Limits connections per node certificate, so that a faulty node does not lock out the others. */
export class NodeConnections {
  readonly #limits: ConnectionLimits;
  readonly #counts = new Map<string, number>();

  constructor(limits: ConnectionLimits = defaults) {
    this.#limits = limits;
  }

  /** Returns false when the limit is reached; the caller closes the connection. */
  admit({ nodeId, role }: Peer): boolean {
    const count = this.#counts.get(nodeId) ?? 0;
    const { manager, worker } = this.#limits;
    if (count >= (role === NodeRole.MANAGER ? manager : worker)) return false;
    this.#counts.set(nodeId, count + 1);
    return true;
  }

  /** An admitted connection was closed. */
  forget({ nodeId }: Peer): void {
    const count = (this.#counts.get(nodeId) ?? 1) - 1;
    if (count === 0) this.#counts.delete(nodeId);
    else this.#counts.set(nodeId, count);
  }
}
