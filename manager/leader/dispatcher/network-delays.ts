import type { Ms } from '#lib';

/** Shorter delays fit into the default grace period several times. */
const notableMs: Ms = 500;
const delaysMax = 8;
const rememberedMs: Ms = 600_000;
/** TCP doubles its wait with each loss: this covers a period, and one more loss in a row than was seen. */
const delayFactor = 4;
const graceMaxMs: Ms = 15_000;

interface Link {
  /** Arrival minus departure of the last heartbeat. The clocks differ, so only its changes have a meaning. */
  transitMs: Ms;
  delays: readonly { readonly ms: Ms; readonly atMs: Ms }[];
}

/** Learns how long the network holds up the heartbeats of each node. One that a busy agent sends late does not count. */
export class NetworkDelays {
  readonly #links = new Map<string, Link>();

  arrived(nodeId: string, sentAtMs: Ms, atMs: Ms): void {
    const transitMs = atMs - sentAtMs;
    const link = this.#links.get(nodeId) ?? { transitMs, delays: [] };
    const ms = transitMs - link.transitMs;
    link.transitMs = transitMs;
    if (ms > notableMs) link.delays = [...link.delays, { ms, atMs }].slice(-delaysMax);
    this.#links.set(nodeId, link);
  }

  /** The grace period that the node's link needs; 0 for a good one. A single delay changes nothing. */
  graceMs(nodeId: string, nowMs: Ms): Ms {
    const delays = this.#links.get(nodeId)?.delays ?? [];
    if (delays.length < 2) return 0;
    const recent = delays.filter(({ atMs }) => nowMs - atMs < rememberedMs).map(({ ms }) => ms);
    const [, secondMs = 0] = recent.toSorted((a, b) => b - a);
    return Math.min(graceMaxMs, delayFactor * secondMs);
  }

  /** The node has a new session, and possibly a new clock. */
  restart(nodeId: string): void {
    const link = this.#links.get(nodeId);
    if (link !== undefined) link.transitMs = Infinity;
  }

  forget(nodeId: string): void {
    this.#links.delete(nodeId);
  }

  clear(): void {
    this.#links.clear();
  }
}
