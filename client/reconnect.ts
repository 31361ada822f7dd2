/** Retry policy for streams that resume on another manager when their manager is lost. */
import { ClusterError, hasCode, sleep } from '#lib';
import type { Clock } from '#lib';

/** What a front end passes to everything that waits. */
export interface WaitContext {
  readonly clock: Clock;
  /** Ends the wait, but not the operation in the cluster. */
  readonly signal: AbortSignal;
}

/** Consecutive attempts before giving up. */
export const reconnectMax = 60;
export const reconnectDelayMs = 500;

const transientCodes = new Set([
  'UNAVAILABLE',
  'NO_LEADER',
  'NOT_LEADER',
  'LIMIT_EXCEEDED',
  'CANCELLED',
]);

/** Error details that mark a failed connection to tesserad, as opposed to an error that it returned. */
export const notReached = { connection: 'failed' } as const;

export const isNotReached = ({ details }: ClusterError): boolean =>
  details['connection'] === notReached.connection;

/** Whether a retry may succeed. */
export const isTransient = (error: unknown): boolean =>
  error instanceof ClusterError && (transientCodes.has(error.code) || isNotReached(error));

const lostCodes = new Set(['NO_LEADER', 'NOT_LEADER', 'OUTCOME_UNKNOWN', 'CANCELLED']);

/** Whether a stream ended because the connection or the leader was lost, rather than because the request failed. */
export const isLost = (error: unknown): boolean =>
  error instanceof ClusterError && (lostCodes.has(error.code) || isNotReached(error));

/** Whether a watch cannot resume from its version. */
export const isTooOld = (error: unknown): boolean =>
  hasCode(error, 'VERSION_COMPACTED') || hasCode(error, 'VERSION_UNKNOWN');

/** Repeats a read while no manager is available. The signal ends only the pauses. */
export async function whileTransient<T>(
  { clock, signal }: WaitContext,
  read: () => Promise<T>,
): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await read();
    } catch (error) {
      if (!isTransient(error) || tries === reconnectMax) throw error;
    }
    await sleep(clock, reconnectDelayMs, signal);
  }
}
