import type { Clock, Logger, Metrics, Ms, Timer } from '#lib';
import { deferred, messageOf } from '#lib';
import { HostProblemImpact } from '#proto';
import type { HostProblem, NodePressure } from '#proto';
import { findProblems, problemText, volumeDiskProblem } from './findings.ts';
import type { Disk, HostFacts } from './findings.ts';
import { nextPressures, troubledVolumeDisks } from './pressure.ts';
import type { PressureState } from './pressure.ts';
import { RejectedTables } from './rejected-tables.ts';
import type { OnTableWritten, TableName } from './rejected-tables.ts';

export interface HostMonitorOptions {
  /** Reads the state of the host; bounded in time. */
  readonly readFacts: () => Promise<HostFacts>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

const checkPeriodMs: Ms = 10_000;

/** Checks this host for problems every few seconds, whether or not it is in a cluster. */
export class HostMonitor {
  readonly #options: HostMonitorOptions;
  #facts: HostFacts | undefined;
  #pressures: readonly PressureState[] = [];
  #volumeDisks: readonly Disk[] = [];
  #clockAheadMs: Ms = 0;
  #logged = '';
  #timer: Timer | undefined;
  #isStopped = false;
  readonly #first = deferred<void>();
  readonly #tables = new RejectedTables();
  /** Called when the problems have changed. */
  onChange: () => void = () => undefined;

  constructor(options: HostMonitorOptions) {
    this.#options = options;
    options.metrics.observedGauge(
      'tessera_host_problems',
      'Problems of this host, as shown by tsctl info.',
      () => this.problems.length,
    );
    options.metrics.observedGauge(
      'tessera_host_pressures',
      'Resources of this host that are nearly exhausted, so that it gets no new tasks.',
      () => this.#pressures.length,
    );
  }

  /** Worst first; none before the first check. */
  get problems(): readonly HostProblem[] {
    if (this.#facts === undefined) return [];
    const found = [
      ...findProblems(this.#facts, this.#clockAheadMs),
      ...this.#volumeDisks.map(volumeDiskProblem),
    ];
    if (this.#facts.missingTools.includes('nft')) return found;
    return [...found, ...this.#tables.problems].toSorted((a, b) => b.impact - a.impact);
  }

  /** For the writer of a table: it is a problem while nft keeps rejecting it. */
  watchTable(table: TableName): OnTableWritten {
    return (error) => {
      this.#tables.note(table, error);
      this.#reportChange();
    };
  }

  /** Resources that are nearly exhausted. */
  get pressures(): readonly NodePressure[] {
    return this.#pressures.map(({ pressure }) => pressure);
  }

  /** Like `problems`, but waits for the first check. */
  async checkedProblems(): Promise<readonly HostProblem[]> {
    await this.#first.promise;
    return this.problems;
  }

  /** Checks now and then periodically until `stop`. */
  async start(): Promise<void> {
    await this.#check();
    this.#first.resolve();
    if (this.#isStopped) return;
    this.#timer = this.#options.clock.after(checkPeriodMs, () => void this.start());
  }

  /**
   * The problem that prevents networks on this host, with its remedy; empty if there is none. `isOverlay`: for overlay
   * networks, which need more than the node's own bridge.
   */
  networkProblem(isOverlay: boolean): string {
    const least = isOverlay ? HostProblemImpact.OVERLAY_NETWORKS : HostProblemImpact.NETWORKS;
    const found = this.problems.find(
      ({ impact }) => impact >= least && impact <= HostProblemImpact.NETWORKS,
    );
    return found === undefined ? '' : problemText(found);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** The current time of a manager, for comparison with the clock of this host. */
  setManagerTime(nowMs: Ms): void {
    this.#clockAheadMs = this.#options.clock.now() - nowMs;
  }

  async #check(): Promise<void> {
    const { readFacts, log, clock } = this.#options;
    try {
      this.#facts = await readFacts();
    } catch (error) {
      log.warn('host check failed', { err: messageOf(error) });
      return;
    }
    this.#volumeDisks = troubledVolumeDisks(this.#volumeDisks, this.#facts);
    const before = this.#pressures;
    this.#pressures = nextPressures(before, this.#facts, clock.monotonic());
    for (const { pressure } of this.#pressures)
      if (!before.some((one) => one.pressure === pressure))
        log.warn('this host gets no new tasks', { reason: pressure.what });
    this.#reportChange();
  }

  #reportChange(): void {
    const { log } = this.#options;
    const { problems } = this;
    const summary = problems.map(({ what }) => what).join('; ');
    if (summary === this.#logged) return;
    this.#logged = summary;
    if (summary === '') log.info('host problems resolved');
    for (const { what, remedy } of problems) log.warn('host problem found', { what, remedy });
    this.onChange();
  }
}
