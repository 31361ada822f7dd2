/** The resolutions of the usage history, on which nodes, managers and clients agree. */
import type { Ms } from '#lib';

export interface UsageResolution {
  readonly stepMs: Ms;
  /** How far back it reaches. */
  readonly durationMs: Ms;
}

/** A node takes one sample in each of these steps. */
export const fineUsage: UsageResolution = { stepMs: 10_000, durationMs: 3_600_000 };
export const coarseUsage: UsageResolution = { stepMs: 300_000, durationMs: 86_400_000 };

/** In a column of a `UsageSeries`: the step has no value. */
export const noSample = -1;
