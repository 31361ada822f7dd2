import { messageOf } from '#lib';
import type { Clock, Logger, Ms } from '#lib';
import { isToolMissing } from '../../host/problems/tools.ts';

export interface HostSetupOptions {
  /** Called again after a failure. */
  readonly setUp: (signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly log: Logger;
}

const retryMs: Ms = 5_000;

/** Runs a setup step once; if a program is missing, retries until it is installed. */
export class HostSetup {
  readonly #options: HostSetupOptions;
  #isDone = false;
  #inFlight: Promise<void> | undefined;

  constructor(options: HostSetupOptions) {
    this.#options = options;
  }

  /** Concurrent calls share one attempt. */
  async done(signal: AbortSignal): Promise<void> {
    if (this.#isDone) return;
    this.#inFlight ??= this.#options.setUp(signal).finally(() => {
      this.#inFlight = undefined;
    });
    await this.#inFlight;
    this.#isDone = true;
  }

  /** False when a program is missing; retries in the background until `signal` is aborted. Rejects with other errors. */
  async begin(signal: AbortSignal): Promise<boolean> {
    try {
      await this.done(signal);
      return true;
    } catch (error) {
      if (!isToolMissing(error)) throw error;
      this.#options.log.warn('setting up the default bridge network failed, will retry', {
        err: messageOf(error),
      });
      this.#retry(signal);
      return false;
    }
  }

  #retry(signal: AbortSignal): void {
    this.#options.clock.after(retryMs, () => {
      if (!signal.aborted) this.done(signal).catch(() => this.#retry(signal));
    });
  }
}
