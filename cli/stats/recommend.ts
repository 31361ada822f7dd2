/**
 * Reservations and limits from a service's history. Pure. Reservations and the step after a kill follow Kubernetes' Vertical
 * Pod Autoscaler: the 90th percentile plus 15 %, and the larger of +20 % and +100 MiB.
 */
import type { Ms } from '#lib';
import type { UsageSeries } from '#proto';
import { sumOf } from './summary.ts';

const MiB = 2 ** 20;

/** Of one task. */
export interface Amounts {
  /** 1 = one CPU. */
  readonly cpus: number;
  readonly memoryBytes: number;
}

export interface Observed {
  /** How long at least one task was sampled. */
  readonly historyMs: Ms;
  /** The 90th percentile of the steps: for CPU that of the tasks' mean, for memory that of the largest task. */
  readonly usual: Amounts;
  /** The highest sample of any task. */
  readonly peak: Amounts;
  readonly oomKills: number;
  /** The highest memory limit at which a container was killed; 0 = none had a limit. */
  readonly oomLimitBytes: number;
}

/** Without CPUs if only kills are known. */
type Proposed = Partial<Amounts> & Pick<Amounts, 'memoryBytes'>;

export interface Recommendation {
  readonly reservations: Proposed;
  readonly limits: Proposed;
}

/** Less history says nothing beyond how the tasks start. */
export const historyMinMs: Ms = 60_000;

const reservationMargin = 1.15;
/** A sample is a mean over 10 seconds, which hides bursts, and a CPU limit throttles each of them. */
const cpuLimitMargin = 2;
const memoryLimitMargin = 1.5;
const reservationMin: Amounts = { cpus: 0.01, memoryBytes: 8 * MiB };
/** Leaves room for a start, a health check and `tsctl exec`. */
const limitMin: Amounts = { cpus: 0.5, memoryBytes: 32 * MiB };

/** The nearest rank; 0 without values. */
function percentile90(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.ceil((values.length * 9) / 10) - 1] ?? 0;
}

export function observe(series: UsageSeries, stepMs: Ms): Observed {
  const steps = series.tasks.flatMap((tasks, at) => (tasks > 0 ? [{ tasks, at }] : []));
  const peaks = (column: readonly number[]): number[] => steps.map(({ at }) => column[at] ?? 0);
  return {
    historyMs: Math.round(sumOf(steps.map(({ tasks }) => Math.min(1, tasks))) * stepMs),
    usual: {
      cpus: percentile90(steps.map(({ tasks, at }) => (series.cpus[at] ?? 0) / tasks)),
      memoryBytes: percentile90(peaks(series.peakMemoryBytes)),
    },
    peak: {
      cpus: Math.max(0, ...peaks(series.peakCpus)),
      memoryBytes: Math.max(0, ...peaks(series.peakMemoryBytes)),
    },
    oomKills: sumOf(series.oomKills),
    oomLimitBytes: Math.max(0, ...series.oomLimitBytes),
  };
}

/** Samples are 32-bit floats, so 0.2 arrives as 0.200000003, which must not be rounded up. */
const unitsIn = (value: number, unit: number): number => Math.ceil((value / unit) * (1 - 1e-6));

/** To hundredths of a CPU and to 8 MiB. */
const roundedUp = ({ cpus, memoryBytes }: Amounts, min: Amounts): Amounts => ({
  cpus: Math.max(min.cpus, unitsIn(cpus, 0.01) / 100),
  memoryBytes: Math.max(min.memoryBytes, unitsIn(memoryBytes, 8 * MiB) * 8 * MiB),
});

/** Undefined if there is too little history, unless a kill shows that a limit is too low. `reserved`: by containers with resources of their own. */
export function recommend(
  observed: Observed,
  reserved: Amounts = { cpus: 0, memoryBytes: 0 },
): Recommendation | undefined {
  const { historyMs, usual, peak, oomKills, oomLimitBytes } = observed;
  if (historyMs < historyMinMs && oomLimitBytes === 0) return undefined;
  // A killed task wanted more than any sample shows. Without a limit, it was the node that ran out.
  const killedAtBytes = oomLimitBytes || peak.memoryBytes;
  const neededBytes = oomKills === 0 ? 0 : Math.max(killedAtBytes * 1.2, killedAtBytes + 100 * MiB);
  const reservations = {
    cpus: usual.cpus * reservationMargin - reserved.cpus,
    memoryBytes:
      Math.max(usual.memoryBytes * reservationMargin, neededBytes) - reserved.memoryBytes,
  };
  const limits = {
    cpus: peak.cpus * cpuLimitMargin,
    memoryBytes: Math.max(peak.memoryBytes, neededBytes) * memoryLimitMargin,
  };
  const proposed = (amounts: Amounts, min: Amounts): Proposed => {
    const { cpus, memoryBytes } = roundedUp(amounts, min);
    return historyMs < historyMinMs ? { memoryBytes } : { cpus, memoryBytes };
  };
  return {
    reservations: proposed(reservations, reservationMin),
    limits: proposed(limits, limitMin),
  };
}
