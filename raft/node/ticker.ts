import type { Clock } from '../ports.ts';
import { membersOf } from '../core/membership.ts';
import type { RaftCore } from '../core/raft-core.ts';

/** A leader without other members sends no heartbeats: longer ticks save CPU time. */
const aloneTicks = 20;

/** What the length of a tick depends on. */
type TickInputs = Pick<RaftCore, 'role' | 'membership'>;

/** The member's ticks. */
export class Ticker {
  readonly #core: TickInputs;
  readonly #clock: Clock;
  readonly #tickMs: number;
  readonly #tick: (nextMs: number) => void;
  #timer: { cancel(): void };

  /** `tick` gets the time until the next one. */
  constructor(core: TickInputs, clock: Clock, tickMs: number, tick: (nextMs: number) => void) {
    this.#core = core;
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#tick = tick;
    this.#timer = this.#start();
  }

  /** Call this after the number of members has changed. */
  restart(): void {
    this.stop();
    this.#timer = this.#start();
  }

  stop(): void {
    this.#timer.cancel();
  }

  #start(): { cancel(): void } {
    return this.#clock.after(this.#lengthMs, () => {
      this.#timer = this.#start();
      this.#tick(this.#lengthMs);
    });
  }

  get #lengthMs(): number {
    const { role, membership } = this.#core;
    const isAlone = role === 'leader' && membersOf(membership).length === 1;
    return this.#tickMs * (isAlone ? aloneTicks : 1);
  }
}
