/** Why a leader should transfer leadership. */
export type WedgeReason = 'slow-disk' | 'late-loop';

export interface WedgeLimits {
  readonly tickMs: number;
  readonly writeStallMs: number;
  readonly loopLagMs: number;
  readonly handOverPauseMs: number;
}

/** This many late ticks ... */
const LATE_TICKS = 3;
/** ... within this many milliseconds indicate a problem. */
const LATE_WINDOW_MS = 10_000;

/**
 * Detects that this member has stalled: a write takes too long, or the event loop is repeatedly late. Has no clock of its own.
 */
export class WedgeWatch {
  readonly #limits: WedgeLimits;
  #tickDueMs: number;
  #lateAtMs: readonly number[] = [];
  #writeSinceMs: number | null = null;

  constructor(limits: WedgeLimits, nowMs: number) {
    this.#limits = limits;
    this.#tickDueMs = nowMs + limits.tickMs;
  }

  writeBegan(nowMs: number): void {
    this.#writeSinceMs = nowMs;
  }

  writeEnded(): void {
    this.#writeSinceMs = null;
  }

  /** A tick happened; the next one is due in `nextMs`. */
  ticked(nowMs: number, nextMs = this.#limits.tickMs): void {
    const lateMs = nowMs - this.#tickDueMs;
    this.#tickDueMs = nowMs + nextMs;
    const recent = this.#lateAtMs.filter((atMs) => nowMs - atMs < LATE_WINDOW_MS);
    this.#lateAtMs = lateMs > this.#limits.loopLagMs ? [...recent, nowMs] : recent;
  }

  /** How long the current write has taken; 0 without one. */
  writingMs(nowMs: number): number {
    return nowMs - (this.#writeSinceMs ?? nowMs);
  }

  /** The current problem, or null. */
  reason(nowMs: number): WedgeReason | null {
    if (this.writingMs(nowMs) > this.#limits.writeStallMs) return 'slow-disk';
    return this.#lateAtMs.length >= LATE_TICKS ? 'late-loop' : null;
  }
}
