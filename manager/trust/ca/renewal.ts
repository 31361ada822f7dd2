import { backoffMs } from '#lib';
import type { Ms, Random } from '#lib';

/** The validity period of a certificate, milliseconds since the epoch. */
export interface Validity {
  readonly notBeforeMs: Ms;
  readonly notAfterMs: Ms;
}

/** Certificates are backdated by this much, for hosts whose clock is behind. */
export const backdateMs = 60 * 60 * 1000;

/**
 * When to renew: at a random point between 50 % and 80 % of the certificate's lifetime, counted from when
 * it was issued, so that nodes that joined together do not renew at the same time.
 */
export function renewalAtMs(validity: Validity, random: Random): Ms {
  const issuedMs = Math.min(validity.notBeforeMs + backdateMs, validity.notAfterMs);
  const lifeMs = validity.notAfterMs - issuedMs;
  return issuedMs + lifeMs * (0.5 + 0.3 * random.next());
}

/** The delay after the `attempt`-th consecutive failure (0 = first): 1 s, doubled up to 10 minutes. */
export function renewalRetryMs(attempt: number, random: Random): Ms {
  return backoffMs({ baseMs: 1000, maxMs: 600_000, jitter: 0.5 }, attempt, random);
}
