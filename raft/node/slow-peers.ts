import type { Transport } from '../ports.ts';
import type { MemberId } from '../types.ts';
import type { RaftCore } from '../core/raft-core.ts';
import type { RaftMessage } from '../message.ts';
import type { NodeSettings } from './options.ts';

interface Silence {
  ticks: number;
  /** The peer is gone, or it is campaigning: waiting for it does not help. */
  isHopeless: boolean;
}

/**
 * Gives a silent member more time while the transport finds its process alive: followers do not campaign against such a
 * leader, and a leader does not step down for such followers. This only affects when elections happen, not their safety.
 */
export class SlowPeers {
  readonly #core: RaftCore;
  readonly #transport: Transport;
  readonly #settings: NodeSettings;
  /** Of the members that this one expects messages from. */
  #silences = new Map<MemberId, Silence>();

  constructor(core: RaftCore, transport: Transport, settings: NodeSettings) {
    this.#core = core;
    this.#transport = transport;
    this.#settings = settings;
  }

  heard({ from, kind }: RaftMessage): void {
    if (!this.#silences.has(from)) return;
    this.#silences.set(from, { ticks: 0, isHopeless: kind === 'pre-vote' || kind === 'vote' });
  }

  ticked(): void {
    if (this.#transport.isAlive === undefined) return;
    const { role, leaderId, peers } = this.#core;
    const ids = role === 'leader' ? [...peers.keys()] : [leaderId].filter((id) => id !== 0);
    const { tickMs, heartbeatTicks, slowPeerMs } = this.#settings;
    const before = this.#silences;
    this.#silences = new Map();
    for (const id of ids) {
      const silence = before.get(id) ?? { ticks: 0, isHopeless: false };
      this.#silences.set(id, silence);
      silence.ticks++;
      // After two missed heartbeats, so that the answer is there before the election timeout.
      const isDue = silence.ticks % (2 * heartbeatTicks) === 0;
      if (isDue && !silence.isHopeless && silence.ticks * tickMs <= slowPeerMs)
        void this.#probe(id, silence);
    }
  }

  async #probe(id: MemberId, silence: Silence): Promise<void> {
    // A process that is there again after it was gone has been restarted, and has lost its role.
    if ((await this.#transport.isAlive?.(id)) !== true) silence.isHopeless = true;
    if (!silence.isHopeless && this.#silences.get(id) === silence) this.#core.excuse(id);
  }
}
