import { ClusterError, hasCode, sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import { invalidCredential } from './subject.ts';

/** An address is throttled after this many failures in one window. */
const failuresMax = 20;
const windowMs: Ms = 60_000;
const delayMs: Ms = 1_000;
/** Delayed attempts per address; further ones are refused at once. */
const delayedMax = 8;
/** Further addresses are counted as one. */
const addressCountMax = 10_000;

/** Slows down addresses whose attempts fail. An attempt that succeeds is only delayed. */
export class Throttle {
  readonly #clock: Clock;
  readonly #failures = new Map<string, number>();
  readonly #delayed = new Map<string, number>();
  #windowStartMs: Ms = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `work` fails with UNAUTHENTICATED; for a throttled address that becomes LIMIT_EXCEEDED. */
  async attempt<T>(address: string, work: () => Promise<T>): Promise<T> {
    const host = address.replace(/:\d+$/, '');
    const key = this.#keyOf(host);
    const isThrottled = (this.#failures.get(key) ?? 0) >= failuresMax;
    if (isThrottled) await this.#delay(key, host);
    try {
      return await work();
    } catch (error) {
      if (!hasCode(error, 'UNAUTHENTICATED')) throw error;
      this.#failures.set(key, (this.#failures.get(key) ?? 0) + 1);
      throw isThrottled ? tooMany(host, invalidCredential().message) : error;
    }
  }

  #keyOf(host: string): string {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#windowStartMs >= windowMs) {
      this.#failures.clear();
      this.#windowStartMs = nowMs;
    }
    return this.#failures.has(host) || this.#failures.size < addressCountMax ? host : 'others';
  }

  async #delay(key: string, host: string): Promise<void> {
    const count = this.#delayed.get(key) ?? 0;
    if (count >= delayedMax) throw tooMany(host, 'try again in a minute');
    this.#delayed.set(key, count + 1);
    await sleep(this.#clock, delayMs);
    const left = (this.#delayed.get(key) ?? 1) - 1;
    if (left === 0) this.#delayed.delete(key);
    else this.#delayed.set(key, left);
  }
}

function tooMany(host: string, advice: string): ClusterError {
  return new ClusterError('LIMIT_EXCEEDED', `too many failed attempts from ${host}: ${advice}`);
}
