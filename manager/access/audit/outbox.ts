/** The records of one manager that are not committed with a change, on their way to the leader. */
import { messageOf, rateLimitedLogger, withDeadline } from '#lib';
import type { Clock, Counter, Logger, Metrics, Ms, Timer } from '#lib';
import { AppendAuditRecordsRequest } from '#proto';
import type { AuditRecord } from '#proto';

export const refusalLimits = {
  periodMs: 60_000,
  /** In one period. */
  total: 60,
  /** Of one user or token, or from one host if the caller is not known. */
  perSource: 20,
} as const;
/** Records that wait for a leader; further ones are dropped. */
const waitingMax = 1_000;
/** So that they fit into a log entry with the records that they replace. */
const batchMax = 32;
/** Records that arrive within this time share a log entry. */
const delayMs: Ms = 200;
const retryMs: Ms = 2_000;
const stopDeadlineMs: Ms = 500;

export interface OutboxOptions {
  /** Commits the records. May be repeated. */
  readonly send: (request: AppendAuditRecordsRequest) => Promise<unknown>;
  /** Makes the record that stands for dropped ones. */
  readonly summary: (dropped: number) => AuditRecord;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

interface Waiting {
  readonly record: AuditRecord;
  readonly isRefusal: boolean;
}

export class Outbox {
  readonly #options: OutboxOptions;
  readonly #log: Logger;
  readonly #droppedTotal: Counter;
  readonly #waiting: Waiting[] = [];
  /** The refusals of this period by source. */
  readonly #counts = new Map<string, number>();
  #count = 0;
  #dropped = 0;
  #periodTimer: Timer | undefined;
  #sendTimer: Timer | undefined;
  #sending: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: OutboxOptions) {
    this.#options = options;
    this.#log = rateLimitedLogger(options.log, options.clock);
    this.#droppedTotal = options.metrics.counter(
      'tessera_audit_dropped_total',
      'Calls that have no audit record of their own, because there were too many.',
    );
    options.metrics.observedGauge(
      'tessera_audit_waiting_records',
      'Audit records of this manager that are not stored yet.',
      () => this.#waiting.length,
    );
  }

  add(record: AuditRecord, isRefusal = false): void {
    if (this.#isStopped) return;
    // Refusals leave room for the others.
    if (this.#waiting.length >= (isRefusal ? waitingMax / 2 : waitingMax)) return this.#drop();
    this.#waiting.push({ record, isRefusal });
    this.#sendAfter(delayMs);
  }

  /** `make` is called only if the limits leave room for it. */
  addRefusal(source: string, make: () => AuditRecord): void {
    const ofSource = this.#counts.get(source) ?? 0;
    if (this.#count >= refusalLimits.total || ofSource >= refusalLimits.perSource)
      return this.#drop();
    this.#startPeriod();
    this.#count++;
    this.#counts.set(source, ofSource + 1);
    this.add(make(), true);
  }

  /** Resolves when what is waiting has been sent, or sending has failed. */
  flush(): Promise<void> {
    this.#sending ??= this.#sendAll().finally(() => {
      this.#sending = undefined;
      if (this.#waiting.length > 0) this.#sendAfter(retryMs);
    });
    return this.#sending;
  }

  async stop(): Promise<void> {
    this.#addSummary();
    if (this.#waiting.length > 0)
      await withDeadline(
        this.#options.clock,
        stopDeadlineMs,
        'storing audit records',
        this.flush(),
      ).catch(() => undefined);
    this.#isStopped = true;
    this.#periodTimer?.cancel();
    this.#sendTimer?.cancel();
  }

  #drop(): void {
    this.#dropped++;
    this.#droppedTotal.inc();
    this.#startPeriod();
  }

  #startPeriod(): void {
    if (this.#isStopped) return;
    this.#periodTimer ??= this.#options.clock.after(refusalLimits.periodMs, () => {
      this.#periodTimer = undefined;
      this.#counts.clear();
      this.#count = 0;
      this.#addSummary();
    });
  }

  #addSummary(): void {
    if (this.#dropped === 0) return;
    // Without room, the count goes on.
    if (this.#waiting.length >= waitingMax / 2) return this.#startPeriod();
    this.add(this.#options.summary(Math.min(this.#dropped, 2 ** 32 - 1)), true);
    this.#dropped = 0;
  }

  #sendAfter(afterMs: Ms): void {
    if (this.#isStopped) return;
    this.#sendTimer ??= this.#options.clock.after(afterMs, () => {
      this.#sendTimer = undefined;
      void this.flush();
    });
  }

  async #sendAll(): Promise<void> {
    try {
      while (this.#waiting.length > 0 && !this.#isStopped) {
        const batch = this.#waiting.slice(0, batchMax);
        const of = (isRefusal: boolean): readonly AuditRecord[] =>
          batch.filter((one) => one.isRefusal === isRefusal).map(({ record }) => record);
        await this.#options.send(
          AppendAuditRecordsRequest.create({ records: of(false), refusals: of(true) }),
        );
        this.#waiting.splice(0, batch.length);
      }
    } catch (error) {
      if (!this.#isStopped)
        this.#log.warn('failed to store audit records, retrying', { reason: messageOf(error) });
    }
  }
}
