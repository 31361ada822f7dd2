/** Describes the host periodically and after changes, one description at a time. */
import { ClusterError, messageOf, withDeadline } from '#lib';
import type { Clock, Logger, Ms, Timer } from '#lib';
import { NodeDescription } from '#proto';
import type { VolumeReport } from '#proto';

const periodMs: Ms = 20_000;
/** A description waits this long for each of its parts, and then uses the part's last value. */
const waitMs: Ms = 10_000;
/** Without a report the managers refuse or wait, so the last one stands until a listing has run for this long. */
const listingMaxMs: Ms = 60_000;
/** A node with more copies of volumes reports none: a part of them would say that the others are missing. */
const reportedCopiesMax = 2_000;

export interface DescriberOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly describeHost: () => Promise<NodeDescription>;
  readonly listVolumes: () => Promise<VolumeReport>;
  /** Not called before `start` or after `stop`. */
  readonly onChange: (description: NodeDescription) => void;
}

/** A read that has outlasted the wait for it. */
interface LateRead {
  readonly beganAtMs: Ms;
  /** A later description has needed a new read. */
  isOutdated: boolean;
}

type PartName = 'describing' | 'listing volumes';

export class Describer {
  readonly #options: DescriberOptions;
  /** Reads cannot be cancelled, and a second one would only queue behind the first in the thread pool. */
  readonly #late = new Map<PartName, LateRead>();
  #host: NodeDescription | undefined;
  #report: VolumeReport | undefined;
  #description = NodeDescription.create();
  /** Undefined unless started. */
  #timer: Timer | undefined;
  #isDescribing = false;
  #isRepeated = false;

  constructor(options: DescriberOptions) {
    this.#options = options;
  }

  get description(): NodeDescription {
    return this.#description;
  }

  /** Call it before `start`, until it succeeds. */
  async describe(): Promise<void> {
    await this.#read('describing', async () => {
      this.#host = await this.#options.describeHost();
    });
    if (this.#host === undefined)
      throw new ClusterError('DEADLINE_EXCEEDED', 'the host has not been described yet');
    await this.#read('listing volumes', () => this.#listVolumes());
    this.#publish();
  }

  start(): void {
    this.#schedule(periodMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** During a description, one more follows it. */
  describeNow(): void {
    if (this.#timer !== undefined) this.#schedule(0);
  }

  #schedule(delayMs: Ms): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(delayMs, () => {
      this.#schedule(periodMs);
      if (this.#isDescribing) this.#isRepeated = true;
      else void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#isDescribing = true;
    this.#isRepeated = false;
    await this.describe().catch((error: unknown) => this.#warn(error));
    this.#isDescribing = false;
    if (this.#isRepeated) this.describeNow();
  }

  async #listVolumes(): Promise<void> {
    try {
      const report = await this.#options.listVolumes();
      this.#report = report.copies.length > reportedCopiesMax ? undefined : report;
    } catch (error) {
      this.#options.log.warn('listing cluster volumes failed', { err: messageOf(error) });
      this.#report = undefined;
    }
  }

  /** Resolves when `read` has ended or is late. The result of a late read is published when it ends. */
  async #read(name: PartName, read: () => Promise<void>): Promise<void> {
    const { clock, log } = this.#options;
    const earlier = this.#late.get(name);
    if (earlier !== undefined) {
      earlier.isOutdated = true;
      return;
    }
    const late = { beganAtMs: clock.monotonic(), isOutdated: false };
    const reading = read();
    try {
      await withDeadline(clock, waitMs, name, Promise.allSettled([reading]));
    } catch (error) {
      log.warn('host description is late', { err: messageOf(error) });
      this.#late.set(name, late);
      void reading
        .catch((failure: unknown) => this.#warn(failure))
        .then(() => {
          this.#late.delete(name);
          this.#publish();
          if (late.isOutdated) this.describeNow();
        });
      return;
    }
    await reading;
  }

  #publish(): void {
    const { clock, onChange } = this.#options;
    if (this.#host === undefined) return;
    const listingSinceMs = this.#late.get('listing volumes')?.beganAtMs ?? Infinity;
    if (clock.monotonic() - listingSinceMs >= listingMaxMs) this.#report = undefined;
    const description = { ...this.#host, volumeReport: this.#report };
    if (JSON.stringify(description) === JSON.stringify(this.#description)) return;
    this.#description = description;
    if (this.#timer !== undefined) onChange(description);
  }

  #warn(error: unknown): void {
    this.#options.log.warn('host description failed', { err: messageOf(error) });
  }
}
