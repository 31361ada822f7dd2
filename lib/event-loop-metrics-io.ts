import { monitorEventLoopDelay } from 'node:perf_hooks';
import prometheus from 'prom-client';
import type { Ms } from './clock.ts';

/** Each sample wakes up the process: 100 per second take half a percent of a CPU. */
const sampleEveryMs: Ms = 100;

/** For prom-client's own histogram, which cannot be turned off. */
export const neverMs: Ms = 2 ** 31 - 1;

/** Replaces prom-client's gauges of these names: how late timers fire, since the previous scrape. */
export function watchEventLoop(registry: prometheus.Registry): void {
  const samples = monitorEventLoopDelay({ resolution: sampleEveryMs });
  samples.enable();
  // A sample is the time between two calls of a timer, which includes its period.
  const delay = (nanoseconds: number): number =>
    Math.max(0, nanoseconds / 1e9 - sampleEveryMs / 1000);
  const readings: Readonly<Record<string, () => number>> = {
    min: () => delay(samples.min),
    max: () => delay(samples.max),
    mean: () => delay(samples.mean),
    stddev: () => samples.stddev / 1e9,
    p50: () => delay(samples.percentile(50)),
    p90: () => delay(samples.percentile(90)),
    p99: () => delay(samples.percentile(99)),
  };
  const names = Object.keys(readings);
  for (const [at, [name, read]] of Object.entries(readings).entries()) {
    const fullName = `tessera_nodejs_eventloop_lag_${name}_seconds`;
    registry.removeSingleMetric(fullName);
    new prometheus.Gauge({
      name: fullName,
      help: `Delay of timers by the event loop (${name}) since the previous scrape.`,
      registers: [registry],
      // A scrape reads the metrics in the order of their registration.
      collect() {
        // Right after another scrape there is no sample: the previous values stay.
        if (samples.count > 0) this.set(read());
        if (at === names.length - 1) samples.reset();
      },
    });
  }
}
