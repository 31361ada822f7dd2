import type { Clock, Logger, Metrics, Ms, Timer } from '#lib';
import { ClusterError, messageOf, withDeadline } from '#lib';

/** State to save, with a callback for when it is on disk. */
export interface Savable<S> {
  readonly state: S;
  saved(): void;
}

export interface StateSaverOptions<S> {
  /** For logs and metrics. */
  readonly what: 'assignments' | 'networks' | 'secrets' | 'usage';
  /** Replaces the saved state. */
  readonly write: (state: S) => Promise<void>;
  /** How long `saveSoon` collects changes. */
  readonly soonMs: Ms;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Returns the current state; called when a save begins. */
  readonly collect: () => Savable<S>;
}

/** A save that takes longer counts as failed. */
const saveDeadlineMs: Ms = 10_000;
/** Retry delay after a failure. */
const retryMs: Ms = 30_000;

/**
 * Saves agent state, one save at a time: requests made during a save share the next one. After a failure, which is
 * logged and counted, the agent continues and retries later: the state is needed after a restart, until the first full
 * set from the managers replaces it.
 */
export class StateSaver<S> {
  readonly #options: StateSaverOptions<S>;
  readonly #saves;
  #running: Promise<boolean> | undefined;
  #next: Promise<boolean> | undefined;
  #timer: Timer | undefined;
  #retry: Timer | undefined;
  /** A write is in progress, possibly past its deadline; a second one would write to the same file. */
  #isWriting = false;
  #isAbandoned = false;
  #isClosed = false;

  constructor(options: StateSaverOptions<S>) {
    this.#options = options;
    this.#saves = options.metrics.counter(
      'tessera_agent_saves_total',
      'Saves of the assignments, networks, secrets and usage history to disk, by outcome.',
      ['what', 'outcome'],
    );
  }

  /** Resolves once the current state is on disk: true, or false if the save failed. */
  saveNow(): Promise<boolean> {
    if (this.#isAbandoned) return Promise.resolve(false);
    if (this.#running === undefined) return this.#begin();
    this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      return this.#isAbandoned ? false : this.#begin();
    });
    return this.#next;
  }

  saveSoon(): void {
    if (this.#isAbandoned) return;
    this.#timer ??= this.#options.clock.after(this.#options.soonMs, () => void this.saveNow());
  }

  /** Saves pending changes. */
  async close(): Promise<void> {
    const isWaiting = this.#timer !== undefined || this.#retry !== undefined;
    this.#isClosed = true;
    this.#cancelTimer();
    if (isWaiting) await this.saveNow();
    await this.#running;
  }

  /** Simulates a crash: nothing more is written. */
  abandon(): void {
    this.#isAbandoned = true;
    this.#cancelTimer();
  }

  #begin(): Promise<boolean> {
    this.#cancelTimer();
    const save = this.#save().finally(() => {
      this.#running = undefined;
    });
    this.#running = save;
    return save;
  }

  async #save(): Promise<boolean> {
    const { clock, write, what, log } = this.#options;
    const savable = this.#options.collect();
    try {
      if (this.#isWriting) throw new ClusterError('UNAVAILABLE', 'the disk does not answer');
      this.#isWriting = true;
      const written = write(savable.state).finally(() => (this.#isWriting = false));
      await withDeadline(clock, saveDeadlineMs, `saving the ${what}`, written);
      this.#saves.inc({ what, outcome: 'ok' });
      savable.saved();
      return true;
    } catch (error) {
      this.#saves.inc({ what, outcome: 'failed' });
      log.error(`saving ${what} failed`, { err: messageOf(error) });
      if (!this.#isAbandoned && !this.#isClosed)
        this.#retry = clock.after(retryMs, () => void this.saveNow());
      return false;
    }
  }

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#retry?.cancel();
    this.#timer = undefined;
    this.#retry = undefined;
  }
}
