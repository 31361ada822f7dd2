import { messageOf, Pacer } from '#lib';
import type { Basics, Clock, Logger } from '#lib';
import type { ImageIndex } from '#scheduler';
import type { Store } from '../../store/types.ts';

/** A control loop that runs on the leader only. It is idle once `stop` resolves. */
export interface LeaderLoop {
  start(): void | Promise<void>;
  stop(): void | Promise<void>;
}

/** Dependencies of every loop. */
export interface LoopDependencies extends Basics {
  readonly store: Store;
  /** Images on the nodes, as reported by their agents; omitted: unknown. */
  readonly images?: ImageIndex | undefined;
}

/** Loop factories by name (for the log). Loops are created for each term. */
export type LoopFactories = Readonly<Record<string, () => LeaderLoop>>;

/** The loops of one term of leadership. */
export class LeaderLoops {
  readonly #log: Logger;
  readonly #pacer: Pacer;
  readonly #running: { readonly name: string; readonly loop: LeaderLoop }[] = [];

  constructor(log: Logger, clock: Clock) {
    this.#log = log;
    this.#pacer = new Pacer(clock, { itemsMax: 1, bytesMax: Infinity });
  }

  /**
   * Starts the loops in order, each in its own turn of the event loop, since some begin by scanning
   * everything. A loop that fails to start is logged and does not affect the others.
   */
  async start(factories: LoopFactories): Promise<void> {
    for (const [name, make] of Object.entries(factories)) {
      try {
        const loop = make();
        this.#running.push({ name, loop });
        await loop.start();
        await this.#pacer.yield();
      } catch (error) {
        this.#log.error('leader loop failed to start', { loop: name, err: error });
      }
    }
  }

  /** Stops the loops in reverse order. */
  async stop(): Promise<void> {
    for (const { name, loop } of this.#running.splice(0).toReversed()) {
      try {
        await loop.stop();
      } catch (error) {
        this.#log.error('leader loop failed to stop', {
          loop: name,
          reason: messageOf(error),
        });
      }
    }
  }
}
