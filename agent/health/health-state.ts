/**
 * A container's health as a state machine: what a check changes, and when the next one is due. Follows Docker's rules,
 * except that until a check has passed, extra checks run whose failures do not count. So a task that is ready
 * after a second need not wait for the end of the first interval. Pure.
 */
import type { Ms } from '#lib';
import type { HealthFailure } from '#proto';
import { HealthState, HealthStatus } from '#proto';
import type { HealthTimes } from './health-plan.ts';

/** Number of failed checks whose output is kept. */
const failuresMax = 3;
/** Delay of the first extra check. Later delays are half the container's age, so it waits little longer than needed. */
const firstPauseMs: Ms = 500;
/** Applies even if the interval is shorter. */
const pauseMinMs: Ms = 100;

export const startingHealth = (startedAtMs: number): HealthStatus =>
  HealthStatus.create({ state: HealthState.STARTING, startedAtMs });

/** The container age after which failures count, even if no check has passed. */
const countedFromMs = ({ startPeriodMs, intervalMs }: HealthTimes): Ms =>
  startPeriodMs > 0 ? startPeriodMs : intervalMs;

/** `ageMs`: the container's age when the check began. `failure`: undefined if it passed. */
export function afterCheck(
  times: HealthTimes,
  status: HealthStatus,
  ageMs: Ms,
  failure: HealthFailure | undefined,
): HealthStatus {
  if (failure === undefined)
    return { ...status, state: HealthState.HEALTHY, failingStreak: 0, failures: [] };
  const isCounted = status.state !== HealthState.STARTING || ageMs >= countedFromMs(times);
  const failingStreak = status.failingStreak + (isCounted ? 1 : 0);
  return {
    ...status,
    state: failingStreak >= times.retries ? HealthState.UNHEALTHY : status.state,
    failingStreak,
    failures: [...status.failures, failure].slice(-failuresMax),
  };
}

/** From the end of a check, or from the start of the container, to the next check. */
export function pauseMs(times: HealthTimes, status: HealthStatus, ageMs: Ms): Ms {
  const leftMs = countedFromMs(times) - ageMs;
  if (status.state !== HealthState.STARTING || leftMs <= 0)
    return Math.max(pauseMinMs, times.intervalMs);
  const regularMs = times.startPeriodMs > 0 ? times.startIntervalMs : times.intervalMs;
  return Math.max(
    pauseMinMs,
    Math.min(regularMs, leftMs, Math.max(firstPauseMs, Math.round(ageMs / 2))),
  );
}
