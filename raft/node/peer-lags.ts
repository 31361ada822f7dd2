import type { MemberId } from '../types.ts';

interface Lag {
  /** The oldest entry that the peer was seen to lack, and since when. */
  awaited: { readonly index: number; readonly sinceMs: number } | null;
  worstMs: number;
  worstAtMs: number;
}

/** How long each follower has recently taken to store the leader's entries. Has no clock of its own. */
export class PeerLags {
  readonly #windowMs: number;
  readonly #lags = new Map<MemberId, Lag>();

  constructor(windowMs: number) {
    this.#windowMs = windowMs;
  }

  /** Called for each tick of a leader, whose log ends at `last`. */
  note(
    nowMs: number,
    last: number,
    peers: ReadonlyMap<MemberId, { readonly match: number }>,
  ): void {
    for (const id of this.#lags.keys()) if (!peers.has(id)) this.#lags.delete(id);
    for (const [id, { match }] of peers) {
      const lag = this.#lags.get(id) ?? { awaited: null, worstMs: 0, worstAtMs: nowMs };
      this.#lags.set(id, lag);
      if (lag.awaited !== null && match >= lag.awaited.index) lag.awaited = null;
      if (match < last) lag.awaited ??= { index: last, sinceMs: nowMs };
      const lagMs = nowMs - (lag.awaited?.sinceMs ?? nowMs);
      if (lagMs < lag.worstMs && nowMs - lag.worstAtMs < this.#windowMs) continue;
      lag.worstMs = lagMs;
      lag.worstAtMs = nowMs;
    }
  }

  /** The longest wait for this peer within the window. */
  worstMs(id: MemberId): number {
    return this.#lags.get(id)?.worstMs ?? Infinity;
  }
}
