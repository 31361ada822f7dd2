/** The metrics interface. Names follow Prometheus: `tessera_<module>_<what>_<unit>`. */
export type Labels = Readonly<Record<string, string>>;

export interface Counter {
  /** Adds `value` (default 1, >= 0). */
  inc(labels?: Labels, value?: number): void;
}
export interface Gauge {
  set(value: number, labels?: Labels): void;
}
export interface Histogram {
  observe(value: number, labels?: Labels): void;
}

/** A second registration of a name returns the existing metric. Help is one sentence. */
export interface Metrics {
  counter(name: string, help: string, labelNames?: readonly string[]): Counter;
  gauge(name: string, help: string, labelNames?: readonly string[]): Gauge;
  /** A gauge that calls `read` at each scrape; the last registration of a name wins. */
  observedGauge(name: string, help: string, read: () => number): void;
  /** Like `observedGauge`, with one value for each set of labels that exists at the time of the scrape. */
  observedGauges(
    name: string,
    help: string,
    labelNames: readonly string[],
    read: () => readonly (readonly [Labels, number])[],
  ): void;
  /** The same for counters that are kept elsewhere. */
  observedCounters: Metrics['observedGauges'];
  /** `buckets`: upper bounds, ascending, in the unit of the name (seconds, bytes). */
  histogram(
    name: string,
    help: string,
    buckets: readonly number[],
    labelNames?: readonly string[],
  ): Histogram;
}

/** Seconds, from 0.1 ms to 30 s. */
export const durationBuckets: readonly number[] = [
  0.0001, 0.0005, 0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30,
];

const noop = { inc: () => undefined, set: () => undefined, observe: () => undefined };

/** Discards everything. */
export const silentMetrics: Metrics = {
  counter: () => noop,
  gauge: () => noop,
  observedGauge: () => undefined,
  observedGauges: () => undefined,
  observedCounters: () => undefined,
  histogram: () => noop,
};
