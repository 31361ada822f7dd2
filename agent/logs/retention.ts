/** Keeps a node's logs within the cluster's limits of age and size. */
import { CoalescingTimer, messageOf } from '#lib';
import type { Basics, Counter, Ms } from '#lib';
import type { LogOrigin, LogRetention } from '#proto';
import type { LogStore } from '../runtime/log-port.ts';
import type { Runtime } from '../runtime/port.ts';
import { diskBytesOf, planRetention } from './plan-retention.ts';
import type { ContainerLog, RetentionLimits } from './plan-retention.ts';

const defaults: RetentionLimits = { ageMaxMs: 7 * 24 * 3_600_000, bytesMax: 1 << 30 };
const checkPeriodMs: Ms = 600_000;
const retryMs: Ms = 1_000;

export interface RetentionOptions extends Basics {
  readonly store: LogStore;
  readonly runtime: Pick<Runtime, 'removeLogs'>;
  readonly originOf: (containerId: string) => LogOrigin | undefined;
}

export class Retention {
  readonly #options: RetentionOptions;
  readonly #timer: CoalescingTimer;
  readonly #removed: Counter;
  /** Undefined while they are not known: the defaults could remove what the cluster is set to keep. */
  #limits: RetentionLimits | undefined;
  /** Output that may still arrive before the next check. */
  #roomBytes = 0;
  #isChecking = false;
  /** A check was asked for during the one in progress. */
  #isDue = false;

  constructor(options: RetentionOptions) {
    this.#options = options;
    const { clock, metrics, store } = options;
    this.#timer = new CoalescingTimer(clock, () => void this.#check());
    this.#removed = metrics.counter(
      'tessera_logs_removed_bytes_total',
      "Output that this node removed because of the cluster's limit of age or size.",
      ['reason'],
    );
    metrics.observedGauge('tessera_logs_disk_bytes', 'Disk space used by container logs.', () =>
      this.#logs().reduce((sum, log) => sum + diskBytesOf(log), 0),
    );
    metrics.observedGauge(
      'tessera_logs_kept',
      'Logs of containers whose task is no longer in the history.',
      () => store.kept.size,
    );
  }

  setLimits({ ageMaxMs = defaults.ageMaxMs, bytesMax }: LogRetention): void {
    this.#limits = { ageMaxMs, bytesMax: bytesMax || defaults.bytesMax };
    this.checkWithin(0);
  }

  noteOutput(bytes: number): void {
    this.#roomBytes -= bytes;
    if (this.#roomBytes < 0) this.checkWithin(0);
  }

  checkWithin(delayMs: Ms): void {
    if (this.#limits !== undefined) this.#timer.fireWithin(delayMs);
  }

  stop(): void {
    this.#limits = undefined;
    this.#timer.cancel();
  }

  #logs(): readonly ContainerLog[] {
    const { store, originOf } = this.#options;
    const byContainer = Map.groupBy(store.files(), ({ containerId }) => containerId);
    // A removal that was interrupted leaves a record without files.
    return [...new Set([...byContainer.keys(), ...store.kept.keys()])].map((id) => {
      const files = byContainer.get(id) ?? [];
      const kept = store.kept.get(id);
      const lastAtMs = Math.max(0, ...files.map((file) => file.lastAtMs));
      const endedAtMs = files.some(({ isLive }) => isLive) ? undefined : lastAtMs;
      const serviceId = originOf(id)?.serviceId ?? '';
      const isKept = kept !== undefined;
      return { id, serviceId, isKept, endedAtMs: kept?.endedAtMs ?? endedAtMs, files };
    });
  }

  async #check(): Promise<void> {
    this.#isDue = this.#isChecking;
    if (this.#isChecking || this.#limits === undefined) return;
    this.#isChecking = true;
    let delayMs = retryMs;
    try {
      delayMs = await this.#enforce(this.#limits);
    } catch (error) {
      this.#options.log.warn('removing old logs failed', { err: messageOf(error) });
    }
    this.#isChecking = false;
    this.checkWithin(this.#isDue ? 0 : delayMs);
  }

  /** Returns the time until the next check. */
  async #enforce(limits: RetentionLimits): Promise<Ms> {
    const { store, runtime, clock } = this.#options;
    const logs = this.#logs();
    const nowMs = clock.now();
    const { removed, shortened, roomBytes } = planRetention(logs, limits, nowMs);
    this.#roomBytes = roomBytes;
    const reasons = new Map(removed.map(({ id, reason }) => [id, reason]));
    const targets = new Map(shortened.map(({ name, bytes }) => [name, bytes]));
    let delayMs = checkPeriodMs;
    for (const { id, files, isKept, endedAtMs = nowMs } of logs) {
      const reason = reasons.get(id);
      for (const { name, begin, end } of files) {
        const bytes = reason === undefined ? targets.get(name) : 0;
        if (bytes !== undefined)
          this.#removed.inc({ reason: reason ?? 'size' }, end - begin - bytes);
      }
      if (isKept && reason === undefined)
        delayMs = Math.min(delayMs, Math.max(retryMs, endedAtMs + limits.ageMaxMs - nowMs));
    }
    const remove = async (): Promise<void> => {
      for (const { id } of removed) if (store.kept.has(id)) await runtime.removeLogs(id);
    };
    await Promise.all([
      remove(),
      ...shortened.map(({ name, bytes }) => store.shorten(name, bytes)),
    ]);
    return delayMs;
  }
}
