import { backoffMs, messageOf, sleep } from '#lib';
import type { Clock, Logger, Ms, Random } from '#lib';

const retry = { baseMs: 250, maxMs: 5_000, jitter: 0.5 };
/** Longest `Retry-After` that is honoured. */
const retryAfterMsMax = 30_000;

export interface RetryOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Minimum wait before another attempt, ms; undefined = the error is final. */
  readonly delayAfter: (error: unknown) => Ms | undefined;
}

/** Retries `work` after temporary failures, up to `triesMax` attempts. */
export async function retrying<T>(
  { clock, random, log, delayAfter }: RetryOptions,
  triesMax: number,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  for (let tried = 1; ; tried++) {
    try {
      return await work();
    } catch (error) {
      signal.throwIfAborted();
      const wantedMs = delayAfter(error);
      if (tried >= triesMax || wantedMs === undefined) throw error;
      const delayMs = Math.max(
        Math.min(wantedMs, retryAfterMsMax),
        backoffMs(retry, tried - 1, random),
      );
      log.info('registry request failed, retrying', { err: messageOf(error), delayMs });
      await sleep(clock, delayMs, signal);
    }
  }
}
