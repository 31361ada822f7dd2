/** How much history a manager keeps. docs/guides/events.md states these numbers. */
import type { Ms } from '#lib';

export const historyAgeMaxMs: Ms = 7 * 24 * 3_600_000;

export const eventBytesMax = 128 << 20;
/** Kept even if the disk is short of space. */
export const eventBytesMin = 4 << 20;
/** Events of one class that are recorded per minute; see `EventRecorder`. */
export const eventsPerMinuteMax = 5_000;

export const outputBytesMax = 16 << 10;
export const outputLinesMax = 200;
/** So that one service in a crash loop does not displace the outputs of the others. */
export const outputsPerServiceMax = 20;
export const outputsMax = 2_000;
/** Kept even if the disk is short of space. */
export const outputsMin = 200;
